import { ByteWriter, encodeArguments } from "@skein/codec";
import { expect, it, vi } from "vitest";
import { compilePlan } from "../../src/call/call-plan.js";
import { SpawnedCall } from "../../src/call/spawned-call.js";
import { CallStarter } from "../../src/call-starter.js";
import type { Caller } from "../../src/caller.js";
import { type KeptValue, SharedValue } from "../../src/kept/shared-value.js";
import { registeredAs } from "../registered-as.js";

it("a call that waits for many kept results is not encoded again for each of them", async () => {
	const resolvers: ((kept: KeptValue) => void)[] = [];
	const parts = Array.from({ length: 20 }, () => new SharedValue(new Promise((resolve) => resolvers.push(resolve))));
	const start = vi.fn((_: SpawnedCall, args: unknown[]) => encodeArguments(new ByteWriter(), args));
	const entry = registeredAs("app/f");
	const call = new SpawnedCall(entry, compilePlan(entry, {}), {} as never, undefined);
	new CallStarter({ start } as unknown as Caller, undefined as never).beginWhenReady(call, [parts], undefined);
	for (const resolve of resolvers) {
		resolve({ object: undefined, value: 1, byteLength: 1 });
		await new Promise(setImmediate);
	}
	expect(start.mock.results.map(({ type }) => type)).toEqual(["throw", "return"]);
});
