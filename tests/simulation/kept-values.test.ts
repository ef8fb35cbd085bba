// Tests random graphs of calls that use each other's kept results, while nodes die.
import * as fc from "fast-check";
import { actor, currentTask, distributed, type JoinHandle, tell } from "skein";
import type { Shared } from "skein/objects";
import { createTestCluster, type TestCluster } from "skein/testing";
import { expect, it, vi } from "vitest";

/** Large enough to stay on its node. */
const LENGTH = 10_000;

/** Adds up what it gets, and spoils it afterwards. */
const addUp = distributed(
	{ idempotent: true, retries: 5 },
	async (own: number, ...others: Float64Array[]): Promise<Float64Array> => {
		const sum = new Float64Array(LENGTH).fill(own);
		for (const other of others) for (let i = 0; i < LENGTH; i += 1) sum[i]! += other[i]!;
		await new Promise((resolve) => setTimeout(resolve, 10 * own));
		for (const other of others) other.fill(-1);
		return sum;
	},
);

/** Of each step: its own number, the earlier steps whose results it uses, and whether the program frees its result early. */
const step = fc.record({
	own: fc.integer({ min: 1, max: 9 }),
	uses: fc.array(fc.nat(30), { maxLength: 3 }),
	isFreed: fc.boolean(),
});
const graphs = fc
	.array(step, { minLength: 2, maxLength: 12 })
	.map((steps) => steps.map((one, at) => ({ ...one, uses: at === 0 ? [] : one.uses.map((use) => use % at) })));

const kills = fc.array(fc.record({ after: fc.integer({ min: 1, max: 90 }), node: fc.integer({ min: 1, max: 3 }) }), {
	maxLength: 2,
});

async function killAll(cluster: TestCluster, deaths: readonly { after: number; node: number }[]): Promise<void> {
	for (const { after, node } of deaths) {
		await cluster.advance(`${after}ms`);
		cluster.restart(`node-${node}`);
	}
}

async function expectNothingKept(cluster: TestCluster): Promise<void> {
	await cluster.advance("1s");
	const runtimes = [cluster.program, ...["node-1", "node-2", "node-3"].map((node) => cluster.runtimeOf(node))];
	// A node keeps an object, or a copy of one, as long as such a call runs.
	const holding = runtimes.flatMap((runtime) => runtime?.tasks().tasks ?? []);
	expect(holding.filter(({ function: name }) => name.startsWith("skein/objects/"))).toEqual([]);
}

it("the results are those of a plain run, whenever nodes die, and in the end no node keeps anything", async () => {
	await fc.assert(
		fc.asyncProperty(graphs, kills, kills, fc.nat(), async (steps, early, late, seed) => {
			await using cluster = createTestCluster({ nodes: 3, seed });
			const kept: Shared<Float64Array>[] = [];
			const plain: number[] = [];
			for (const { own, uses } of steps) {
				kept.push(cluster.program.spawnFn(addUp, own, ...uses.map((use) => kept[use]!)).keep());
				plain.push(uses.reduce((sum, use) => sum + plain[use]!, own));
			}
			const check = async (at: number): Promise<void> => {
				const numbers = await cluster.program.spawnFn(addUp, 0, kept[at]!);
				expect([numbers.length, numbers[0], numbers.at(-1)]).toEqual([LENGTH, plain[at], plain[at]]);
				expect((await kept[at]!.value())[0]).toBe(plain[at]);
			};
			await killAll(cluster, early);
			await Promise.all(steps.map((_, at) => check(at)));
			await Promise.all(kept.filter((_, at) => steps[at]!.isFreed).map((value) => value.free()));
			await killAll(cluster, late.slice(0, 1));
			// The last node dies while results are computed again.
			const checks = steps.map(({ isFreed }, at) => (isFreed ? undefined : check(at)));
			await Promise.all([...checks, killAll(cluster, late.slice(1))]);
			await Promise.all(kept.map((value) => value.free()));
			await expectNothingKept(cluster);
		}),
		{ numRuns: 15, seed: 46 },
	);
});

/** How often `fill` has run. All simulated nodes are in this thread. */
let fills = 0;
const fill = distributed({ idempotent: true }, ({ pattern }: { pattern: Float64Array }): Float64Array => {
	fills += 1;
	return new Float64Array(LENGTH).fill(pattern[0]!);
});
const fillOnce = distributed((value: number): Float64Array => new Float64Array(LENGTH).fill(value));
const firstOf = distributed(({ numbers }: { numbers: Float64Array }): number => numbers[0]!);

/** Resolves when the program has noticed it. */
async function loseAll(cluster: TestCluster): Promise<void> {
	for (const node of ["node-1", "node-2", "node-3"]) cluster.restart(node);
	await cluster.advance("10s");
}

it("a lost result is computed once for all that need it, from the arguments as they were at the spawn", async () => {
	await using cluster = createTestCluster();
	const { program } = cluster;
	fills = 0;
	const pattern = new Float64Array(2 ** 17).fill(3);
	const handle = program.spawnFn(fill, { pattern });
	pattern.fill(4);
	const first = handle.keep();
	const [left, right] = [program.spawnFn(addUp, 1, first).keep(), program.spawnFn(addUp, 2, first).keep()];
	const sum = program.spawnFn(addUp, 0, left, right).keep();
	expect(await program.spawnFn(firstOf, { numbers: sum })).toBe(9);
	await Promise.all([first.free(), left.free(), right.free()]);
	await loseAll(cluster);
	expect(fills).toBe(1);
	expect(await Promise.all([1, 2, 3].map(() => program.spawnFn(firstOf, { numbers: sum })))).toEqual([9, 9, 9]);
	expect(fills).toBe(2);
	await sum.free();
	await expectNothingKept(cluster);
});

it("a call that is not idempotent gets its argument although that was lost after the call was sent", async () => {
	await using cluster = createTestCluster();
	const handle = cluster.program.spawnFn(addUp, 5);
	const numbers = handle.keep();
	await cluster.advance("1s");
	const other = handle.node === "node-1" ? "node-2" : "node-1";
	const call = cluster.program.place().onNode(other).spawnFn(firstOf, { numbers });
	cluster.kill(handle.node!);
	expect(await call).toBe(5);
});

it("a call gets its argument although the call that had begun to fetch it was aborted", async () => {
	await using cluster = createTestCluster();
	const numbers = cluster.program.place().onNode("node-1").spawnFn(fillOnce, 7).keep();
	await cluster.advance("1s");
	cluster.delay("node-1", "node-2", "200ms");
	const there = cluster.program.place().onNode("node-2");
	const [first, second] = [there.spawnFn(firstOf, { numbers }), there.spawnFn(firstOf, { numbers })];
	await cluster.advance("100ms");
	first.abort();
	expect(await second).toBe(7);
});

it("a result that cannot be computed again fails with the name of its call and of its node", async () => {
	await using cluster = createTestCluster();
	const { program } = cluster;
	const large = program.spawnFn(fill, { pattern: new Float64Array(2 ** 18) }).keep();
	const once = program.spawnFn(fillOnce, 1).keep();
	const next = program.spawnFn(addUp, 1, once).keep();
	await cluster.advance("1s");
	await loseAll(cluster);
	const gone = (message: RegExp) => ({ code: "SKEIN_OBJECT_GONE", message: expect.stringMatching(message) });
	await expect(large.value()).rejects.toMatchObject(gone(/fill \(task \S+\), kept on node node-\d, was freed, or/));
	const lost = /addUp \(task \S+\), kept on node node-\d, was lost, and could not be recomputed: /.source;
	await expect(next.value()).rejects.toMatchObject(gone(new RegExp(`${lost}the result of \\S*fillOnce`)));
	await once.free();
	const call = program.spawnFn(firstOf, { numbers: next });
	await expect(call).rejects.toMatchObject(gone(new RegExp(`${lost}an argument of \\S*addUp was freed`)));
});

it("a result that is freed while it is computed again leaves nothing behind", async () => {
	await using cluster = createTestCluster();
	const first = cluster.program.spawnFn(addUp, 9).keep();
	const second = cluster.program.spawnFn(addUp, 9, first).keep();
	await cluster.advance("1s");
	await first.free();
	await loseAll(cluster);
	const waiting = second.value().catch((error: unknown) => error);
	await cluster.advance("130ms");
	await second.free();
	expect(await waiting).toMatchObject({ code: "SKEIN_OBJECT_GONE" });
	await expectNothingKept(cluster);
});

@actor()
class FirstNumbers {
	readonly #seen: number[] = [];

	note(...all: Float64Array[]): number[] {
		this.#seen.push(...all.map((numbers) => numbers[0]!));
		return [...this.#seen];
	}
}

/** Resolves when the result is ready, with its node and the two others. */
async function keepOne(cluster: TestCluster, handle: JoinHandle<Float64Array>) {
	const numbers = handle.keep();
	await cluster.advance("1s");
	return { numbers, node: handle.node!, others: ["node-1", "node-2", "node-3"].filter((name) => name !== handle.node) };
}

it("messages to an actor keep their order although an argument was lost after they were sent (W246)", async () => {
	await using cluster = createTestCluster();
	fills = 0;
	const { numbers, node, others } = await keepOne(
		cluster,
		cluster.program.spawnFn(fill, { pattern: Float64Array.of(5) }),
	);
	const seen = cluster.program.place().onNode(others[0]!).spawnActor(FirstNumbers);
	await seen.note();
	tell(seen).note(numbers);
	const calls = [seen.note(Float64Array.of(1)), seen.note(numbers, numbers), seen.note(Float64Array.of(2))];
	cluster.kill(node);
	expect(await Promise.all(calls)).toEqual([
		[5, 1],
		[5, 1, 5, 5],
		[5, 1, 5, 5, 2],
	]);
	expect(fills).toBe(2);
});

it("a message whose argument cannot be computed again fails with the reason, and the actor continues", async () => {
	await using cluster = createTestCluster();
	const there = cluster.program.place().onNode("node-1");
	const [once, unread] = [there.spawnFn(fillOnce, 1).keep(), there.spawnFn(fillOnce, 1).keep()];
	const { numbers } = await keepOne(cluster, there.spawnFn(addUp, 1, once));
	const seen = cluster.program.place().onNode("node-2").spawnActor(FirstNumbers);
	await seen.note();
	const calls = [seen.note(unread), seen.note(numbers), seen.note(Float64Array.of(2))];
	cluster.kill("node-1");
	const gone = (text: string) => ({ error: { code: "SKEIN_OBJECT_GONE", message: expect.stringContaining(text) } });
	expect(await Promise.all(calls.map((call) => call.outcome()))).toMatchObject([
		gone("its node is gone"),
		gone("could not be recomputed"),
		{ value: [2] },
	]);
});

const withNode = distributed((numbers: Float64Array): string => `${numbers[0]} on ${currentTask().node}`);

it("the members of a gang keep their slots although an argument was lost after they were sent", async () => {
	await using cluster = createTestCluster();
	const { numbers, node, others } = await keepOne(cluster, cluster.program.spawnFn(addUp, 5));
	const members = cluster.program.place().spawnGroup(
		[
			[withNode, numbers],
			[withNode, numbers],
		],
		"STRICT_SPREAD",
	);
	cluster.kill(node);
	expect((await Promise.all(members)).toSorted()).toEqual(others.map((name) => `5 on ${name}`));
});

it("a gang waits for a result that is not ready, fails with its error, and ends if a member is aborted meanwhile", async () => {
	await using cluster = createTestCluster();
	const { program } = cluster;
	const spawnPair = (numbers: Shared<Float64Array>, own = Float64Array.of(1)) =>
		program.place().spawnGroup([
			[firstOf, { numbers: own }],
			[firstOf, { numbers }],
		]);
	const own = Float64Array.of(1);
	const pair = spawnPair(program.spawnFn(addUp, 9).keep(), own);
	own.fill(2);
	expect(await Promise.all(pair)).toEqual([1, 9]);
	for (const member of spawnPair(program.spawnFn(fillOnce, 1n as never).keep()))
		await expect(member).rejects.toThrow("BigInt");
	const [aborted, other] = spawnPair(program.spawnFn(addUp, 9).keep());
	aborted.abort();
	await expect(other).rejects.toMatchObject({ code: "SKEIN_TASK_CANCELLED" });
});

it("a member of a gang fails if its lost argument would need a resource of the kind that the gang holds", async () => {
	await using cluster = createTestCluster();
	const placer = cluster.program.place().withResources({ cpu: 1 });
	const { numbers, node } = await keepOne(cluster, placer.spawnFn(addUp, 5));
	const [member] = placer.spawnGroup([[withNode, numbers]]);
	cluster.kill(node);
	await expect(member).rejects.toMatchObject({ code: "SKEIN_OBJECT_GONE" });
	expect(await placer.spawnFn(firstOf, { numbers })).toBe(5);
});

it("a detached call does not wait forever for a caller that has ended to replace its argument", async () => {
	await using cluster = createTestCluster();
	const caller = cluster.runtimeOf("node-3")!.place();
	const { numbers } = await keepOne(cluster, caller.onNode("node-1").spawnFn(addUp, 5));
	cluster.delay("node-1", "node-2", "2s");
	caller.onNode("node-2").withResources({ cpu: 4 }).spawnFn(firstOf, { numbers }).detach();
	await cluster.advance("100ms");
	cluster.kill("node-3");
	const wholeNode = cluster.program.place().onNode("node-2").withResources({ cpu: 4 });
	const next = wholeNode.spawnFn(firstOf, { numbers: Float64Array.of(1) });
	await cluster.advance("8s");
	expect(next.status).toBe("pending");
	await cluster.advance("30s");
	expect(await next.outcome()).toEqual({ status: "ok", value: 1 });
});

it("a handle whose result is kept gives that result through `catch`, and fetches it only if it is awaited", async () => {
	await using cluster = createTestCluster();
	const handle = cluster.program.spawnFn(fillOnce, 7);
	const kept = handle.keep();
	expect((await handle.catch(() => [0]).catch(() => [1]))?.[0]).toBe(7);
	await kept.free();
	const onError = vi.fn((error: unknown) => error);
	const caught = handle.catch(onError);
	await cluster.advance("1s");
	expect(onError).not.toHaveBeenCalled();
	expect(await caught).toMatchObject({ code: "SKEIN_OBJECT_GONE" });
	expect(await caught).toBe(onError.mock.lastCall![0]);
	expect(onError).toHaveBeenCalledOnce();
});

it("`catch` of a handle whose result is kept is called once with the error of the call", async () => {
	await using cluster = createTestCluster();
	const handle = cluster.program.spawnFn(addUp, 9);
	handle.keep();
	const rethrow = vi.fn((error: unknown) => Promise.reject(error));
	const caught = handle.catch(rethrow);
	handle.abort();
	await expect(caught).rejects.toMatchObject({ code: "SKEIN_TASK_CANCELLED" });
	expect(rethrow).toHaveBeenCalledOnce();
});

it("the outcome of a call whose kept result cannot be fetched has the error that says why", async () => {
	await using cluster = createTestCluster();
	const handle = cluster.program.spawnFn(fillOnce, 7);
	expect(await cluster.program.spawnFn(firstOf, { numbers: handle.keep() })).toBe(7);
	await loseAll(cluster);
	expect(await handle.outcome()).toMatchObject({ status: "threw", error: { code: "SKEIN_OBJECT_GONE" } });
});

it("a cluster does not get the kept results that a killed node of an earlier one has read", async () => {
	for (const value of [3, 4]) {
		await using cluster = createTestCluster();
		const node = cluster.program.place().onNode("node-1");
		expect(await node.spawnFn(firstOf, { numbers: node.spawnFn(fillOnce, value).keep() })).toBe(value);
		cluster.kill("node-1");
	}
});
