// Tests `place().withSignal(signal)`: the signal of a request stops the calls that the request has made.
import { createRuntime, type Runtime } from "skein";
import { afterAll, beforeAll, expect, it } from "vitest";
import { add, untilAborted, whereAmI } from "../fixtures/functions.js";

let node: Runtime;
let program: Runtime;
beforeAll(async () => {
	node = await createRuntime({ transport: "memory://signals", node: { name: "far" }, pool: { threads: 1 } });
	program = await createRuntime({ pool: { threads: 1 }, discovery: { static: [node.address] } });
});
afterAll(() => Promise.all([program.shutdown(), node.shutdown()]));

it("a signal stops its own calls, wherever they run or wait, and no others", async () => {
	const [one, other] = [new AbortController(), new AbortController()];
	const underOne = program.place().withSignal(one.signal);
	const far = underOne.onNode("far").spawnFn(untilAborted);
	const waits = underOne.inZone("mars").waitForNodes().spawnFn(whereAmI);
	const stays = program.place().withSignal(other.signal).onNode("far").spawnFn(untilAborted);
	await program.place().onNode("far").spawnFn(whereAmI);
	one.abort();
	expect(await Promise.all([far.outcome(), waits.outcome()])).toEqual([
		{ status: "cancelled" },
		{ status: "cancelled" },
	]);
	expect(stays.status).toBe("running");
	other.abort();
	expect(await stays.outcome()).toEqual({ status: "cancelled" });
});

it("a signal that has fired already lets no call begin, and one that fires later harms no call that has ended", async () => {
	const fired = program.place().withSignal(AbortSignal.abort()).spawnFn(whereAmI);
	expect(await fired.outcome()).toEqual({ status: "cancelled" });
	const controller = new AbortController();
	const place = program.place().withSignal(controller.signal);
	const sums = await Promise.all(Array.from({ length: 200 }, (_, i) => place.spawnFn(add, i, 1)));
	expect(sums.at(-1)).toBe(200);
	controller.abort();
	expect(() => program.place().withSignal({} as AbortSignal)).toThrow("expects an AbortSignal, such as request.signal");
});
