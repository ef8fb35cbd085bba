// What one exchange of the SQL store claims and cancels.
import { SkeinError } from "@skein/kernel";
import { expect, it, vi } from "vitest";
import type { RunConsumer } from "../../src/run-store.js";
import { SqliteHost } from "../../src/sqlite/sqlite-host.js";
import { START, simulate } from "./simulate.js";
import { DAY, newRun } from "./store-under-test.js";

it("a node whose lease has ended in a stall of the store gets a second to renew it", () =>
	simulate(
		async (world, pass) => {
			const holder = await world.node();
			const { id } = await world.start(holder, "long");
			const other = await world.node();
			holder.freeze();
			await pass(13_000, other);
			await holder.store.setDrained(false);
			await pass(2_000, other);
			expect(other.claimed).toEqual([]);
			await pass(13_000, other);
			await pass(1_000, other);
			expect((await world.expectNext(other, id)).head.lost).toBe(1);
		},
		DAY,
		10_000,
	));

it("a run is claimed again if the store has refused both its result and its release", () =>
	simulate(
		async (world, pass) => {
			const node = await world.node();
			const attempt = await world.start(node);
			const refusal = new SkeinError("SKEIN_CONFIG_INVALID", "password authentication failed");
			const exchange = vi.spyOn(SqliteHost.prototype, "exchange").mockRejectedValue(refusal);
			try {
				await expect(attempt.complete()).rejects.toBe(refusal);
				await expect(attempt.lose()).rejects.toBe(refusal);
			} finally {
				exchange.mockRestore();
			}
			expect(node.warnings.splice(0)).toContain(refusal);
			const other = await world.node();
			for (let times = 0; times < 3; times += 1) {
				await pass(30_000, node);
				await pass(0, other);
			}
			expect([...node.claimed, ...other.claimed]).toMatchObject([{ id: attempt.id, head: { lost: 1 } }]);
		},
		DAY,
		60_000,
	));

it.each(["idle", "busy"])("a run is claimed again if a failover has lost its end, and its node is %s", (load) =>
	simulate(
		async (world, pass) => {
			const node = await world.node();
			const attempt = await world.start(node);
			const others = load === "busy" ? [await world.start(node)] : [];
			const exchange = vi.spyOn(SqliteHost.prototype, "exchange");
			exchange.mockImplementationOnce(async function (this: SqliteHost, sent) {
				exchange.mockRestore();
				const tables = ["runs", "owners"];
				for (const table of tables) this.all(`CREATE TABLE replica_${table} AS SELECT * FROM ${table}`);
				const outcome = await this.exchange(sent);
				for (const table of tables) this.all(`REPLACE INTO ${table} SELECT * FROM replica_${table}`);
				return outcome;
			});
			await attempt.complete();
			await node.store.setDrained(false);
			for (let times = 0; times < 6; times += 1) await pass(20_000, node);
			expect(node.claimed).toMatchObject([attempt, ...others].map(({ id }) => ({ id, head: { lost: 1 } })));
		},
		DAY,
		60_000,
	),
);

it("signals are stored once if their node begins to claim runs while they are in flight", () =>
	simulate(async (world) => {
		const { store } = world;
		const id = await world.add();
		const node: RunConsumer = {
			...{ name: "late", free: () => 0, hasFunction: () => true },
			...{ take() {}, cancelled() {}, warn() {} },
		};
		const exchange = vi.spyOn(SqliteHost.prototype, "exchange");
		exchange.mockImplementationOnce(function (this: SqliteHost, sent) {
			exchange.mockRestore();
			void store.claim({ use: (ask) => ask(store), onOpen() {} }, node).stop();
			return this.exchange(sent);
		});
		await Promise.all(["paid", "shipped"].map((name) => store.signal(id, { name, bytes: new Uint8Array() })));
		expect((await store.signals(id, 0)).map(({ name }) => name)).toEqual(["paid", "shipped"]);
	}));

it.each([0, 1])("large arguments are claimed a few at a time, with priority %i", (priority) =>
	simulate(async (world, pass) => {
		const args = new Uint8Array(1_500_000);
		for (let runs = 0; runs < 7; runs += 1) await world.add(undefined, { args, head: { priority } });
		const node = await world.node();
		await node.store.setDrained(false);
		expect(node.claimed).toHaveLength(3);
		await pass(1, node);
		for (const attempt of await node.nextOnes(7)) expect(attempt.args.length).toBe(args.length);
	}),
);

it("runs with and without a limit start in order if they share the slots", () =>
	simulate(async (world, pass) => {
		const limit = { key: "customer", concurrency: 9, per: 1_000 };
		const keys = ["plain 1", "limited 1", "limited 2", "plain 2", "limited 3"];
		for (const key of keys) {
			await world.add(key, { head: key.startsWith("limited") ? { limit } : {} });
			await pass(1);
		}
		const node = await world.node({ slots: 1, total: 1 });
		for (const key of keys) {
			const attempt = await node.next();
			expect(attempt.head.key).toBe(key);
			await attempt.complete();
		}
	}));

it("one exchange claims the highest priorities of all limits, and no more than the node takes", () =>
	simulate(async (world) => {
		for (const [key, priorities] of Object.entries({ a: [9, 7, 1], b: [8, 6], c: [2] }))
			for (const priority of priorities)
				await world.add(undefined, { head: { priority, limit: { key, concurrency: 9, per: 1_000 } } });
		const node = await world.node({ slots: 4 });
		await node.store.setDrained(false);
		expect(node.claimed.map(({ head }) => head.priority)).toEqual([9, 8, 7, 6]);
	}));

it("a cancel reaches a child that its own exchange has stored", () =>
	simulate(async (world) => {
		const { id } = await world.start(await world.node({ slots: 1 }));
		const [child] = await Promise.all([world.add(undefined, { head: { parent: id } }), world.store.cancel(id)]);
		expect(await world.status(child)).toBe("cancelled");
	}));

it("a run that is given back keeps its place and has not begun, unless it was cancelled meanwhile", () =>
	simulate(async (world, pass) => {
		const node = await world.node({ slots: 2 });
		const [first, cancelled] = [await world.start(node), await world.start(node)];
		await pass(1);
		const later = await world.add();
		await pass(1);
		await node.claims.stop();
		await world.store.cancel(cancelled.id);
		for (const { run } of [first, cancelled]) await run.giveBack!();
		const other = await world.node({ slots: 1 });
		const again = await world.expectNext(other, first.id);
		expect([again.run.isNew, again.head]).toEqual([true, first.head]);
		await again.complete();
		await world.expectNext(other, later);
		expect(await world.status(cancelled.id)).toBe("cancelled");
	}));

it("a cancel reaches the children that the journal of their parent does not have yet", () =>
	simulate(async (world) => {
		const parent = await world.start(await world.node({ slots: 1 }));
		const head = { parent: parent.id };
		const children = [await world.add(undefined, { head }), await world.add(undefined, { head, delay: DAY })];
		await world.store.cancel(parent.id);
		expect(await Promise.all(children.map((id) => world.status(id)))).toEqual(["cancelled", "sleeping"]);
	}));

/** Lets the request fail after its exchange has committed. */
async function loseReply(request: () => Promise<unknown>): Promise<void> {
	const error = new SkeinError("SKEIN_TRANSPORT_UNREACHABLE", "the thread has stopped", {
		details: { isInDoubt: true },
	});
	const exchange = vi.spyOn(SqliteHost.prototype, "exchange");
	exchange.mockImplementationOnce(async function (this: SqliteHost, sent) {
		exchange.mockRestore();
		await this.exchange(sent);
		throw error;
	});
	await expect(request()).rejects.toBe(error);
}

it.each([{ reuse: "after-end" }, { isDebounced: true, delay: 1 }] as const)(
	"a call with %j that is repeated after its commit gets its own run, although that has ended",
	(options) =>
		simulate(async (world, pass) => {
			const call = newRun("sync", options);
			await loseReply(() => world.store.add(call));
			await pass(1);
			const attempt = await (await world.node()).next();
			await attempt.complete();
			expect(await world.store.add(call)).toBe(attempt.id);
			expect(await world.store.add(call)).not.toBe(attempt.id);
		}),
);

it.each([{}, { overlap: "skip" }] as const)(
	"a retry that is repeated after its commit triggers a schedule with %j once",
	(rule) =>
		simulate(async (world, pass) => {
			const cron = { expression: "0 0 1 1 *", timeZone: "UTC", missed: "run", ...rule } as const;
			const id = await world.add("report", { head: { cron } });
			await loseReply(() => world.store.retry(id, START));
			await pass(100);
			await world.store.retry(id, START);
			expect(await world.ids("waiting")).toHaveLength(1);
		}),
);

it("a run is claimed again if the reply with its claim was lost, although its node keeps renewing a lease", () =>
	simulate(
		async (world, pass) => {
			const node = await world.node();
			await world.start(node);
			const run = newRun();
			await loseReply(() => node.store.add(run));
			expect([await world.status(run.id), node.claimed]).toEqual(["running", []]);
			const other = await world.node();
			for (let times = 0; times < 9; times += 1) for (const one of [node, other]) await pass(5_000, one);
			expect([...node.claimed, ...other.claimed].map(({ id }) => id)).toContain(run.id);
		},
		DAY,
		60_000,
	));
