import { createRuntime } from "skein";
import { expect, it } from "vitest";
import { add } from "../fixtures/functions.js";

/** The installed package looks at this with each call. */
const watch = (globalThis as unknown as Record<symbol, { pass: ((station: string) => void) | undefined }>)[
	Symbol.for("skein.station-watch")
]!;

async function stationsOf(call: () => PromiseLike<unknown>): Promise<unknown[]> {
	const passed: unknown[] = [];
	watch.pass = (station) => passed.push(station);
	await call();
	watch.pass = undefined;
	return passed;
}

it("a call to another node passes the stations in this order, encoded and decoded once by its caller", async () => {
	const node = await createRuntime({ transport: "memory://stations", node: { name: "there" }, pool: { threads: 1 } });
	const program = await createRuntime({
		node: { name: "here" },
		pool: { threads: 0 },
		discovery: { static: [node.address] },
	});
	await program.spawnFn(add, 1, 1);
	const passed = await stationsOf(() => program.spawnFn(add, 1, 2));
	await program.shutdown();
	await node.shutdown();
	const there = ["runtime", "codec", "scheduler", "transport", "node", "pool"];
	expect(passed).toEqual([...there, "node", "transport", "codec", "runtime"]);
});

it("a call on this node passes no transport", async () => {
	const runtime = await createRuntime({ pool: { threads: 1 } });
	await runtime.spawnFn(add, 1, 1);
	const passed = await stationsOf(() => runtime.spawnFn(add, 1, 2));
	await runtime.shutdown();
	expect(passed).toEqual(["runtime", "codec", "scheduler", "node", "pool", "node", "codec", "runtime"]);
});
