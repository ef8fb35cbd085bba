// Tests nodes that know only one address, over real sockets.
import { createRuntime, currentTask, distributed, type Runtime } from "skein";
import { expect, it, onTestFinished, vi } from "vitest";

const where = distributed(async (): Promise<string> => currentTask().node);

async function start(name: string, seed?: string, transport?: string): Promise<Runtime> {
	const runtime = await createRuntime({
		...(transport !== undefined && { transport }),
		node: { name },
		pool: { threads: transport === undefined ? 0 : 1 },
		discovery: { static: seed === undefined ? [] : [seed] },
	});
	onTestFinished(() => runtime.shutdown());
	await runtime.ready;
	return runtime;
}

const namesOf = (runtime: Runtime): string[] =>
	runtime
		.nodes()
		.map(({ name }) => name)
		.sort();

it("the eleventh node that knows one address meets all others, and so does a program", async () => {
	const names = Array.from({ length: 11 }, (_, index) => `node-${index + 10}`);
	const nodes = [await start(names[0]!, undefined, "tcp://127.0.0.1:0")];
	const seed = nodes[0]!.address;
	const early = await start("program", seed);
	nodes.push(...(await Promise.all(names.slice(1, -1).map((name) => start(name, seed, "tcp://127.0.0.1:0")))));
	for (const one of nodes) await vi.waitFor(() => expect(namesOf(one)).toHaveLength(11), 60_000);
	nodes.push(await start(names.at(-1)!, seed, "tcp://127.0.0.1:0"));
	const all = [...names, "program"];
	// The program was there before the nodes, and nobody can dial it.
	for (const one of [early, ...nodes]) await vi.waitFor(() => expect(namesOf(one)).toEqual(all), 60_000);
	const late = await start("late", seed);
	await vi.waitFor(() => expect(namesOf(late)).toEqual(["late", ...names]), 60_000);
	expect(await late.place().onNode("node-20").spawnFn(where)).toBe("node-20");
});

it("a program finds a node by a name in DNS", async () => {
	const node = await start("named", undefined, "tcp://127.0.0.1:0");
	const name = node.address.replace("tcp://127.0.0.1", "localhost");
	const program = await createRuntime({ node: { name: "finder" }, pool: { threads: 0 }, discovery: { dns: [name] } });
	onTestFinished(() => program.shutdown());
	expect(await program.spawnFn(where)).toBe("named");
});

it("a program reads what becomes of the nodes, until it is shut down", async () => {
	const first = await start("first", undefined, "tcp://127.0.0.1:0");
	const program = await start("reader", first.address);
	const seen: string[] = [];
	const read = (async () => {
		for await (const { kind, node } of program.events()) seen.push(`${node} ${kind}`);
	})();
	const second = await start("second", first.address, "tcp://127.0.0.1:0");
	await vi.waitFor(() => expect(seen).toEqual(["second joined"]), 60_000);
	await second.shutdown();
	await vi.waitFor(() => expect(seen).toEqual(["second joined", "second left"]), 60_000);
	await program.shutdown();
	await read;
});
