import { createRuntime } from "@skein/runtime";
import { callHere } from "@skein/runtime/seam";
import { expect, it } from "vitest";
import { IntrospectionService, relay } from "../src/introspection-service.js";

it("a node relays only read-only queries for its caller", async () => {
	await using runtime = await createRuntime({ pool: { threads: 0 }, services: [new IntrospectionService()] });
	const here = callHere(runtime.place());
	expect(await here.spawnFn(relay, "$skein/channels", [])).toEqual([]);
	for (const id of ["my-app/pay", "$skein/changeNode", "skein/durable/change"])
		await expect(here.spawnFn(relay, id, [])).rejects.toMatchObject({ code: "SKEIN_ACCESS_DENIED" });
});
