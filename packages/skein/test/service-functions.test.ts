// A node offers the listed functions of a service before it loads their code. Other nodes could not call one that is missing there.
import "@skein/actors/service";
import "@skein/channels/service";
import "@skein/data/service";
import { DurableService } from "@skein/durable/service";
import "@skein/files";
import "@skein/mesh/service";
import "@skein/mesh/word-service";
import "@skein/objects";
import "@skein/process";
import "@skein/process/gpus";
import { listFunctions } from "@skein/registry";
import { serviceFunctions } from "@skein/runtime/seam";
import "@skein/sync-nodes";
import "@skein/telemetry/profile";
import "@skein/telemetry/introspection";
import { expect, it } from "vitest";

await import(new DurableService({}).module);

it.each(Object.entries(serviceFunctions))("the list has exactly the functions of the service %s", (name, listed) => {
	const defined = listFunctions().filter(({ service }) => service === name);
	expect(defined.map(({ id }) => id).toSorted()).toEqual(listed.toSorted());
});
