// A damaged row of the SQL store holds up no other run, is reported, keeps its data, and continues after a repair.
import { expect, it, vi } from "vitest";
import { SqliteHost } from "../../src/sqlite/sqlite-host.js";
import type { FakeNode } from "./fake-node.js";
import { simulate } from "./simulate.js";
import { DAY, HOUR, MINUTE, type StoreUnderTest } from "./store-under-test.js";

/** Runs a statement as an operator would. Returns the first value of its result. */
async function sql({ store }: StoreUnderTest, text: string, ...values: string[]): Promise<string> {
	using exchange = vi.spyOn(SqliteHost.prototype, "exchange");
	await store.setDrained(false);
	const [row = {}] = await (exchange.mock.contexts[0] as SqliteHost).all<object>(text, ...values);
	return Object.values(row)[0];
}

/** Returns a function that checks that the damaged head is unchanged, and repairs it. */
async function damage(world: StoreUnderTest, id: string, text = "{!"): Promise<() => Promise<void>> {
	const read = () => sql(world, "SELECT head FROM runs WHERE id = ?", id);
	const write = (head: string) => sql(world, "UPDATE runs SET head = ? WHERE id = ?", head, id);
	const intact = await read();
	await write(text);
	return async () => {
		expect(await read()).toBe(text);
		await write(intact);
	};
}

function expectReport(node: FakeNode, id: string): void {
	expect([...new Set(node.warnings.splice(0))]).toEqual([expect.stringContaining(`the run ${id} is damaged`)]);
}

const cron = { expression: "0 1 1 1 *", timeZone: "UTC", missed: "run" } as const;

it.for([
	["waits", {}, "{!"],
	["has a priority", { head: { priority: 1 } }, "{!"],
	["sleeps", { delay: HOUR }, "{!"],
	["sleeps", { delay: HOUR }, "null"],
	["sleeps", { delay: HOUR }, "5"],
	["sleeps", { delay: HOUR }, '{"function":"f","limit":{}}'],
	["is a schedule", { head: { cron } }, "{!"],
] as const)("a run that %s (%j) and has the head %s holds up no other", ([, options, text]) =>
	simulate(async (world, pass) => {
		const id = await world.add("damaged", { ...options, args: "order" });
		const intact = await world.add("intact", "head" in options && "cron" in options.head ? { delay: HOUR } : options);
		const repair = await damage(world, id, text);
		await pass(HOUR);
		const node = await world.node();
		for (const time of [0, MINUTE]) {
			await pass(time, node);
			expect(node.claimed).toMatchObject([{ id: intact }]);
			expectReport(node, id);
		}
		await repair();
		await pass(MINUTE, node);
		const [, repaired] = await node.nextOnes(2);
		expect([repaired!.head.key, Buffer.from(repaired!.args).toString()]).toEqual([
			expect.stringMatching(/^damaged/),
			"order",
		]);
	}),
);

it("a damaged run of a lost node keeps its journal, and the node's other runs are requeued", () =>
	simulate(
		async (world, pass) => {
			const lost = await world.node();
			const [damaged, intact] = [await world.start(lost), await world.start(lost)];
			await damaged.step("charge");
			const repair = await damage(world, damaged.id);
			lost.freeze();
			await pass(0, lost);
			await pass(11_000);
			const node = await world.node();
			for (const time of [0, 1_000]) await pass(time, node);
			await (await world.expectNext(node, intact.id)).complete();
			expectReport(node, damaged.id);
			expect(await damaged.step("ship")).toBeUndefined();
			await repair();
			await pass(MINUTE, node);
			const next = await world.expectNext(node, damaged.id);
			expect([next.run.isNew, await next.open()]).toMatchObject([false, [{ name: "charge" }]]);
		},
		DAY,
		10_000,
	));

it("a child ends although its waiting parent is damaged, and the parent is woken after a repair", () =>
	simulate(async (world, pass) => {
		const node = await world.node();
		const parent = await world.start(node);
		const child = await world.expectNext(node, await world.call(parent, 0));
		await parent.park({ runs: [child.id] });
		const repair = await damage(world, parent.id);
		await child.complete("done");
		expect(await world.end(child.id)).toBe("completed done");
		expectReport(node, parent.id);
		await repair();
		await pass(MINUTE, node);
		await world.expectNext(node, parent.id);
	}));

it("a damaged run that has ended hides no other result, and is not pruned with the others", () =>
	simulate(async (world, pass) => {
		const node = await world.node();
		const attempts = [await world.start(node, "damaged"), await world.start(node, "intact")];
		for (const attempt of attempts) await attempt.complete("done");
		const [damaged, intact] = attempts.map(({ id }) => id) as [string, string];
		const repair = await damage(world, damaged);
		const ends = [damaged, intact].map((id) => world.end(id).catch((error) => error.code));
		expect(await Promise.all(ends)).toEqual(["SKEIN_DURABLE_FORMAT", "completed done"]);
		await pass(2 * DAY, node);
		expect(await world.status(intact)).toBeUndefined();
		expectReport(node, damaged);
		await repair();
		expect(await world.end(damaged)).toBe("completed done");
	}, DAY));

it.for(["[!", "null"])("a rate limit whose record is %s allows no start for one period", (text) =>
	simulate(async (world, pass) => {
		const head = { limit: { key: "mail", rate: 5, per: HOUR } };
		const node = await world.node();
		await world.start(node, "first", { head });
		await sql(world, "UPDATE limits SET starts = ?", text);
		const [limited, plain] = [await world.add("second", { head }), await world.add()];
		await pass(MINUTE, node);
		expect(node.claimed.splice(0)).toMatchObject([{ id: plain }]);
		expect(node.warnings.splice(0)).toEqual([expect.stringContaining('the rate limit "mail" is damaged')]);
		await pass(HOUR, node);
		await world.expectNext(node, limited);
	}),
);
