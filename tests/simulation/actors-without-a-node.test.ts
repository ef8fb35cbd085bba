// Tests spawned actors for which there is no node at present.
import {
	actor,
	currentActor,
	currentTask,
	killActor,
	place,
	spawnActor,
	stopActor,
	supervise,
	tell,
	watchActor,
} from "skein";
import { explore } from "skein/testing";
import { expect, it, vi } from "vitest";
import { numbers, pause } from "./promises/notes.js";

const CORDON = "skein/unschedulable";
const ONE_NODE = { nodes: 1, runs: 1, faults: false };
const RESTART = { limit: 3, within: "5s" } as const;

@actor({ restart: RESTART })
class Greeter {
	greet(): string {
		return "hello";
	}
}

@actor()
class Porter extends Greeter {
	async greetLate(): Promise<string> {
		await pause(2_000);
		return this.greet();
	}
}

@actor({ restart: RESTART, timeout: "2s" })
class Clerk extends Greeter {}

@actor()
class Usher extends Greeter {}

const STARTS = {
	"an actor with `restart`": () => spawnActor(Greeter),
	"a supervised actor": () => supervise({ restart: RESTART, children: { porter: [Porter] } }).children.porter,
};
const KINDS = Object.keys(STARTS) as (keyof typeof STARTS)[];
const taintsOf = (key: string) => (["NoSchedule", "NoExecute"] as const).map((effect) => ({ key, effect }));

it.for(KINDS)("%s comes back when its only node is uncordoned", (kind) =>
	explore(async ({ cluster }) => {
		const greeter = STARTS[kind]();
		await greeter.greet();
		await cluster.program.changeNode("node-1", { addTaints: taintsOf(CORDON) });
		await pause(60_000);
		await cluster.program.changeNode("node-1", { removeTaints: [{ key: CORDON }] });
		expect(await greeter.greet()).toBe("hello");
	}, ONE_NODE),
);

it.for(KINDS)("%s comes back when its only node is drained and replaced", (kind) =>
	explore(async ({ cluster }) => {
		const greeter = STARTS[kind]();
		await greeter.greet();
		await cluster.program.changeNode("node-1", { addTaints: taintsOf(CORDON) });
		await pause(10_000);
		await cluster.runtimeOf("node-1")!.shutdown({ grace: "10s" });
		await pause(10_000);
		cluster.restart("node-1");
		expect(await greeter.greet()).toBe("hello");
	}, ONE_NODE),
);

it.for([
	[true, "ok"],
	[false, "threw"],
] as const)("a tree outlasts the crash of its only node only with `waitForNodes`: %s", ([waits, status]) =>
	explore(async ({ cluster }) => {
		using _ = vi.spyOn(process, "emitWarning").mockReturnValue();
		const where = waits ? place().waitForNodes() : place();
		const { greeter } = where.supervise({
			restart: { limit: 2, within: "1h" },
			children: { greeter: [Usher] },
		}).children;
		await greeter.greet();
		cluster.kill("node-1");
		await pause(300_000);
		cluster.restart("node-1");
		expect(await greeter.greet().outcome()).toMatchObject({ status });
	}, ONE_NODE),
);

it("the children of `place().supervise` have its placement and its timeout", () =>
	explore(
		async ({ cluster }) => {
			await cluster.program.changeNode("node-3", { setLabels: { role: "door" } });
			await pause(1_000);
			const doors = place().withNodeSelector({ role: "door" }).withTimeout("1s");
			const { children } = doors.supervise({ children: { a: [Porter], b: [Porter], c: [Porter] } });
			for (const porter of Object.values(children)) {
				const call = porter.greet();
				await call;
				expect(call.node).toBe("node-3");
			}
			await expect(children.a.greetLate()).rejects.toMatchObject({ code: "SKEIN_TASK_DEADLINE" });
		},
		{ ...ONE_NODE, nodes: 3 },
	));

it.for(KINDS)("%s ends if another taint keeps it off its only node", (kind) =>
	explore(async ({ cluster }) => {
		const greeter = STARTS[kind]();
		await greeter.greet();
		using warnings = vi.spyOn(process, "emitWarning").mockReturnValue();
		await cluster.program.changeNode("node-1", { addTaints: [...taintsOf("retired"), ...taintsOf(CORDON)] });
		const { value } = await watchActor(greeter).next();
		expect(value).toMatchObject({ reason: "crashed", error: { code: "SKEIN_UNSCHEDULABLE" } });
		expect(warnings).toHaveBeenCalledWith(expect.stringMatching(/cannot restart: .*retired/), expect.anything());
	}, ONE_NODE),
);

it.for([RESTART, { ...RESTART, limit: 0 }])(
	"`stopActor` does not wait for a child's node without a limit: %o",
	(restart) =>
		explore(async ({ cluster }) => {
			// With the limit 0 the outer supervisor restarts the inner one.
			const tree = supervise({ children: { inner: { restart, children: { porter: [Porter] } } } });
			const { porter } = tree.children.inner;
			await porter.greet();
			await cluster.program.changeNode("node-1", { addTaints: taintsOf(CORDON) });
			await pause(60_000);
			const call = porter.greet().outcome();
			const start = performance.now();
			await stopActor(tree);
			expect(performance.now() - start).toBeLessThan(6_000);
			expect(await call).toMatchObject({ error: { code: "SKEIN_ACTOR_GONE" } });
			await pause(1_000);
			expect(cluster.program.metrics().waiting).toBe(0);
		}, ONE_NODE),
);

it.for([
	["`restart`", () => spawnActor(Clerk)],
	["a supervisor", () => supervise({ restart: RESTART, children: { clerk: [Clerk] } }).children.clerk],
] as const)("the `timeout` of a class with %s limits the calls, but not the wait of the restart", ([, start]) =>
	explore(async ({ cluster }) => {
		const clerk = start();
		await clerk.greet();
		await cluster.program.changeNode("node-1", { addTaints: taintsOf(CORDON) });
		await pause(60_000);
		const before = performance.now();
		await expect(clerk.greet()).rejects.toMatchObject({ code: "SKEIN_TASK_DEADLINE" });
		expect(performance.now() - before).toBeLessThan(3_000);
		await cluster.program.changeNode("node-1", { removeTaints: [{ key: CORDON }] });
		expect(await clerk.greet()).toBe("hello");
	}, ONE_NODE),
);

@actor({ restart: RESTART })
class Register {
	#notes = 0;
	constructor(startTime = 0) {
		currentActor().onStart(() => pause(startTime));
	}
	note(): number {
		this.#notes += 1;
		return this.#notes;
	}
	where(): string {
		return currentTask().node;
	}
}

it.for([
	["`restart`", () => spawnActor(Register)],
	[
		"a sibling",
		() => supervise({ strategy: "restForOne", restart: RESTART, children: { a: [Usher], b: [Register] } }).children.b,
	],
] as const)("a call times out while an actor with %s waits for a cordoned node, and a tell waits", ([, start]) =>
	explore(async ({ cluster }) => {
		const register = start();
		await register.note();
		await cluster.program.changeNode("node-1", { addTaints: taintsOf(CORDON) });
		await pause(10_000);
		tell(register).note();
		const calls = Promise.allSettled([register.note(), pause(1_000).then(() => register.note())]);
		const timedOut = { reason: { code: "SKEIN_TASK_DEADLINE", message: expect.stringContaining("cordoned") } };
		expect(await Promise.race([calls, pause(33_000)])).toMatchObject([timedOut, timedOut]);
		await cluster.program.changeNode("node-1", { removeTaints: [{ key: CORDON }] });
		expect(await register.note()).toBe(2);
	}, ONE_NODE),
);

it("a call does not time out because an actor of another supervisor waits for a cordoned node", () =>
	explore(
		async ({ cluster }) => {
			const on = (role: string) => place().withNodeSelector({ role });
			for (const [at, role] of ["one", "tree", "tree"].entries())
				await cluster.program.changeNode(`node-${at + 1}`, { setLabels: { role } });
			const stalled = on("one").spawnActor(Greeter);
			await stalled.greet();
			const children = { slow: [Register, 10_000], next: [Register] } as const;
			const { slow, next } = on("tree")
				.withTimeout("2s")
				.supervise({ strategy: "restForOne", restart: RESTART, children }).children;
			await next.note();
			await cluster.program.changeNode("node-1", { addTaints: taintsOf(CORDON) });
			await pause(10_000);
			await cluster.runtimeOf(await slow.where())!.shutdown({ grace: "1s" });
			await pause(1_000);
			expect(await next.note()).toBe(1);
			killActor(stalled);
		},
		{ ...ONE_NODE, nodes: 3 },
	));

it("a call waits for a restart that has a node, and takes longer than its timeout", () =>
	explore(async ({ cluster }) => {
		const register = place().withTimeout("2s").spawnActor(Register, 10_000);
		await register.note();
		await cluster.program.changeNode("node-1", { addTaints: taintsOf(CORDON) });
		await pause(10_000);
		const noted = register.note();
		await cluster.program.changeNode("node-1", { removeTaints: [{ key: CORDON }] });
		expect(await noted).toBe(1);
	}, ONE_NODE));

it("`stopActor` waits for the node of a first start, so that earlier calls are handled", () =>
	explore(async ({ cluster }) => {
		const spare = place().withNodeSelector({ role: "spare" }).waitForNodes();
		const greeter = spare.spawnActor(Greeter);
		const handled = greeter.greet();
		const stopping = stopActor(greeter, { drain: true });
		await pause(120_000);
		await cluster.program.changeNode("node-1", { setLabels: { role: "spare" } });
		expect(await handled).toBe("hello");
		await stopping;
	}, ONE_NODE));

it("a new actor does not wait for a cordoned node", () =>
	explore(async ({ cluster }) => {
		await cluster.program.changeNode("node-1", { addTaints: taintsOf(CORDON) });
		await pause(1_000);
		await expect(spawnActor(Greeter).greet()).rejects.toMatchObject({ code: "SKEIN_UNSCHEDULABLE" });
	}, ONE_NODE));

it("`killActor` fails the calls of a pending actor, and leaves no request for a node", () =>
	explore(async ({ cluster }) => {
		const spare = place().withNodeSelector({ role: "spare" }).waitForNodes();
		const [kept, ...killed] = numbers(200).map(() => spare.spawnActor(Greeter));
		const calls = killed.map((greeter) => greeter.greet().catch(({ code }: { code: string }) => code));
		await pause(1_000);
		for (const greeter of killed) killActor(greeter);
		expect(new Set(await Promise.all(calls))).toEqual(new Set(["SKEIN_ACTOR_GONE"]));
		await pause(1_000);
		expect(cluster.program.metrics().waiting).toBe(1);
		await cluster.program.changeNode("node-1", { setLabels: { role: "spare" } });
		expect(await kept!.greet()).toBe("hello");
	}, ONE_NODE));

@actor()
class Standby extends Greeter {}

@actor({ restart: RESTART })
class Doorman extends Greeter {}

it("the home warns once of actors that wait for their first node, and they go on waiting", () =>
	explore(async ({ cluster }) => {
		using warnings = vi.spyOn(process, "emitWarning").mockReturnValue();
		const spare = place().withNodeSelector({ role: "spare" }).waitForNodes();
		const standbys = [spare.spawnActor(Standby), spare.spawnActor(Standby)];
		for (const standby of standbys) tell(standby).greet();
		const stopping = Promise.all(standbys.map((standby) => stopActor(standby, { drain: true })));
		await pause(29_000);
		expect(warnings.mock.calls).toEqual([]);
		await pause(100_000);
		const message = expect.stringMatching(/Standby has waited for a node for 30 s: .*role.*killActor/);
		expect(warnings.mock.calls).toEqual([[message, { type: "SkeinWarning", code: "SKEIN_UNSCHEDULABLE" }]]);
		await cluster.program.changeNode("node-1", { setLabels: { role: "spare" } });
		await stopping;
		expect(cluster.program.metrics().deadLetters).toBe(0);
	}, ONE_NODE));

it("the home warns of a restart that waits for a cordoned node", () =>
	explore(async ({ cluster }) => {
		using warnings = vi.spyOn(process, "emitWarning").mockReturnValue();
		const doorman = spawnActor(Doorman);
		await doorman.greet();
		await cluster.program.changeNode("node-1", { addTaints: taintsOf(CORDON) });
		await pause(60_000);
		const message = expect.stringMatching(/Doorman has waited for a node .*skein\/unschedulable/);
		expect(warnings).toHaveBeenCalledWith(message, expect.anything());
		killActor(doorman);
	}, ONE_NODE));

it("`withPendingTimeout` limits the wait of `stopActor` and of tells for a first node", () =>
	explore(async ({ cluster }) => {
		const spare = place().withNodeSelector({ role: "spare" }).waitForNodes().withPendingTimeout("5s");
		const greeter = spare.spawnActor(Greeter);
		tell(greeter).greet();
		const start = performance.now();
		await stopActor(greeter);
		expect(performance.now() - start).toBeLessThan(6_000);
		await pause(100);
		expect(cluster.program.metrics().deadLetters).toBe(1);
	}, ONE_NODE));
