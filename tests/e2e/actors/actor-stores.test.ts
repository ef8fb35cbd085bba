// Tests nodes that do not share their actor store, and clusters that share one.
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { actor, actorOf, actorState, createRuntime, currentActor, currentTask, type SkeinConfig } from "skein";
import { expect, it, onTestFinished, vi } from "vitest";
import { runCommand } from "../../support/run-command.js";
import { CLI } from "../../support/start-node.js";

@actor()
class Cart {
	readonly items = actorState<string[]>([]);
	async add(item: string): Promise<string> {
		await this.items.update((items) => [...items, item]);
		return `${currentTask().node}: ${this.items.value}`;
	}
	visit(): void {}
	async plan(method = "add"): Promise<number> {
		await currentActor().remind(method, "1h", "tea");
		return (await currentActor().reminders()).length;
	}
}

@actor()
class Visitor {
	node(): string {
		return currentTask().node;
	}
}

@actor()
class Alarm {
	readonly hasRung = actorState(false);
	async set(): Promise<void> {
		await currentActor<Alarm>().remind("ring", { every: "1s" });
	}
	ring(): void {
		const alarms = new BroadcastChannel("alarms");
		alarms.postMessage(currentActor().key);
		alarms.close();
	}
}

const KEYS = Array.from({ length: 8 }, (_, at) => `key ${at}`);

async function setUp() {
	const folder = await mkdtemp(join(tmpdir(), "skein-stores-"));
	const warn = vi.spyOn(process, "emitWarning").mockReturnValue();
	onTestFinished(async () => {
		warn.mockRestore();
		await rm(folder, { recursive: true });
	});
	async function start(name: string, config: SkeinConfig) {
		const own = { transport: `unix://${folder}/${name}.sock`, node: { name }, pool: { threads: 1 } };
		const runtime = await createRuntime({ ...own, ...config });
		onTestFinished(() => runtime.shutdown());
		return runtime;
	}
	const warnings = (): string[] => warn.mock.calls.map(([text]) => String(text)).filter((text) => /store/.test(text));
	return { folder, start, warnings };
}

it("K1, K3: a node that joins with another store warns, and takes only actors that do not save", async () => {
	const { folder, start, warnings } = await setUp();
	// The store in use wins, although the other is older.
	const other = { store: `file:${folder}/other` };
	const earlier = await start("earlier", { actors: other });
	await earlier.run(() => actorOf(Cart, KEYS[0]!).add("plum"));
	await earlier.shutdown();
	const a = await start("a", { actors: { store: `file:${folder}/states` } });
	await a.run(() => actorOf(Cart, "first").add("pear"));
	const b = await start("b", { actors: other, discovery: { static: [a.address] } });
	await expect.poll(warnings, { timeout: 60_000 }).toHaveLength(1);

	const carts = await b.run(() => Promise.all(KEYS.map((key) => actorOf(Cart, key).add("pear"))));
	expect(carts).toEqual(KEYS.map(() => "a: pear"));
	let visitors = 0;
	const visit = () => b.run(() => Promise.all(KEYS.map(() => actorOf(Visitor, String(visitors++)).node())));
	await expect.poll(visit, { timeout: 60_000 }).toContain("b");
	expect(warnings()).toEqual([
		expect.stringMatching(/^node b uses a different actor store than node a, so it does not host keyed/),
	]);

	const drained = await runCommand(process.execPath, [CLI, "drain", "a", "--seed", a.address]);
	expect(drained.stdout).toMatch(/still has \d+ actors that no other node can take/);
	await a.shutdown();
	await expect.poll(() => b.nodes(), { timeout: 60_000 }).toHaveLength(1);
	expect(await b.run(() => actorOf(Cart, "last").add("tea"))).toBe("b: tea");
	expect(warnings().slice(1)).toEqual([
		expect.stringMatching(/^node b no longer finds a node with the cluster's earlier actor store/),
	]);
});

it("K1: a node without threads gets the warning, although its store is the oldest", async () => {
	const { folder, start, warnings } = await setUp();
	const other = { store: `file:${folder}/other` };
	const earlier = await start("earlier", { actors: other });
	await earlier.run(() => actorOf(Cart, "ann").add("plum"));
	await earlier.shutdown();
	const a = await start("a", { actors: { store: `file:${folder}/states` } });
	const web = await start("web", { actors: other, pool: { threads: 0 }, discovery: { static: [a.address] } });
	await expect.poll(() => a.nodes()).toHaveLength(2);

	expect(await web.run(() => actorOf(Cart, "ann").add("pear"))).toBe("a: pear");
	await expect.poll(warnings).not.toHaveLength(0);
	expect(warnings()).toEqual([expect.stringMatching(/^node web uses a different actor store than node a/)]);
});

it.for([1, 0])("K4: all reminders fire beside a node with another store and %i threads", async (threads) => {
	const { folder, start, warnings } = await setUp();
	const actors = { store: `file:${folder}/states` };
	const keys = Array.from({ length: 30 }, (_, at) => String(at));
	const earlier = await start("earlier", { actors });
	await earlier.run(() => Promise.all(keys.map((key) => actorOf(Alarm, key).set())));
	await earlier.shutdown({ grace: "1m" });
	const b = await start("b", { actors: { store: `file:${folder}/other` }, pool: { threads } });
	const a = await start("a", { actors, discovery: { static: [b.address] } });
	await expect.poll(() => a.nodes()).toHaveLength(2);

	// A node that was alone for a moment has fired each reminder once.
	const rings = new Map<string, number>();
	const alarms = new BroadcastChannel("alarms");
	onTestFinished(() => alarms.close());
	alarms.onmessage = ({ data }) => rings.set(data, (rings.get(data) ?? 0) + 1);
	await expect.poll(() => keys.filter((key) => (rings.get(key) ?? 0) < 2), { timeout: 30_000 }).toEqual([]);
	expect(warnings()).toEqual([expect.stringMatching(/^node b uses a different actor store than node a/)]);
});

it("K4: nodes compare their stores when one has a reminder, although no actor is active", async () => {
	const { folder, start, warnings } = await setUp();
	const actors = { store: `file:${folder}/states` };
	const earlier = await start("earlier", { actors });
	await earlier.run(() => actorOf(Cart, "ann").plan());
	await earlier.shutdown();
	const a = await start("a", { actors });
	await start("b", { actors: { store: `file:${folder}/other` }, discovery: { static: [a.address] } });
	await expect.poll(warnings).toEqual([expect.stringMatching(/^node b uses a different actor store than node a/)]);
});

it("a second cluster in a store has its own reminders, and its own states once it has a namespace", async () => {
	const { folder, start, warnings } = await setUp();
	const store = `file:${folder}/states`;
	const production = await start("production", { actors: { store }, cluster: { name: "production" } });
	await production.run(() => Promise.all([actorOf(Cart, "ann").plan(), actorOf(Cart, "ann").add("pear")]));
	const staging = await start("staging", { actors: { store }, cluster: { name: "staging" } });
	const shared = staging.run(() => actorOf(Cart, "ann"));
	expect([await shared.plan("visit"), await shared.add("fig")]).toEqual([1, "staging: pear,fig"]);
	const actors = { store, renamedFrom: "production" };
	const renamed = await start("renamed", { actors, cluster: { name: "live" } });
	expect(await renamed.run(() => actorOf(Cart, "ann").plan("visit"))).toBe(2);
	const apart = await start("apart", { actors: { store, namespace: "staging" }, cluster: { name: "staging" } });
	const ann = apart.run(() => actorOf(Cart, "ann"));
	expect([await ann.plan(), await ann.add("plum")]).toEqual([1, "apart: plum"]);
	expect(warnings()).toEqual([expect.stringContaining("Give this cluster its own actors.namespace")]);
});
