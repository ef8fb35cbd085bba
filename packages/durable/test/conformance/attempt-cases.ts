/** Attempts: their numbers and tokens, their leases, their journals, and what a stale one can still do. */
import { realClock } from "@skein/kernel";
import { expect } from "vitest";
import { drainRuns } from "../../src/drain-runs.js";
import { type Attempt, bytesOf, textOf, until } from "./fake-node.js";
import { type Declare, FUNCTION, forever, HOUR, NO_RUN, UNKNOWN } from "./store-under-test.js";

const QUEUE_KINDS = { plain: {}, ranked: { priority: 1 } } as const;
const SHORT_LEASE = { lease: 1_000 };

const countsOf = ({ head: { attempts = 0, lost = 0 } }: Attempt) => ({ attempts, lost });

export function attemptCases(it: Declare): void {
	it("the first attempt has the number 0, the head and the arguments, and others get its result", async (world) => {
		const head = { retries: 3, contract: "c1", calls: ["c0"] };
		const id = await world.add("k", { head, args: "order" });
		const ended = (await world.connect()).ended(id, forever());
		expect(await world.store.find(id)).toMatchObject({ ...head, id, key: "k", function: FUNCTION, status: "waiting" });
		const attempt = await world.expectNext(await world.node(), id);
		expect(attempt.run).toMatchObject({ queueKind: "plain", isNew: true, head });
		expect([countsOf(attempt), textOf(attempt.args)]).toEqual([{ attempts: 0, lost: 0 }, "order"]);
		expect([await world.status(id), await world.store.endTimes([id])]).toEqual(["running", []]);
		await attempt.complete("sold");
		expect(await ended).toMatchObject({ status: "completed", function: FUNCTION });
		expect(textOf((await ended).bytes)).toBe("sold");
		expect(await world.store.endTimes([NO_RUN, id])).toEqual([{ id, at: expect.any(Number) }]);
		expect(await world.store.endTimes([])).toEqual([]);
	});

	it("a wait for an end rejects for an unknown run, and with the reason of its signal", async (world) => {
		await expect(world.store.ended(NO_RUN, forever())).rejects.toMatchObject(UNKNOWN);
		const [id, abort, reason] = [await world.add(), new AbortController(), new Error("enough")];
		const [aborted, other] = [world.store.ended(id, abort.signal, true), world.end(id)];
		abort.abort(reason);
		await expect(aborted).rejects.toBe(reason);
		await expect(world.store.ended(id, abort.signal)).rejects.toBe(reason);
		await world.store.cancel(id);
		expect(await other).toBe("cancelled");
	});

	for (const [queueKind, head] of Object.entries(QUEUE_KINDS)) {
		it(`a ${queueKind} run that is put back counts no loss, and one without an outcome counts one`, async (world) => {
			const node = await world.node();
			const attempts = [await world.start(node, "k", { head })];
			for (const end of ["sleep", "lose", "lose", "sleep"] as const) {
				await attempts.at(-1)![end](1);
				attempts.push(await world.expectNext(node, attempts[0]!.id));
			}
			expect(attempts.map(countsOf)).toEqual([0, 0, 1, 2, 2].map((count) => ({ attempts: count, lost: count })));
			expect(attempts.map(({ run }) => run.queueKind)).toEqual(attempts.map(() => queueKind));
			for (const [index, { token }] of attempts.slice(1).entries())
				expect(token).toBeGreaterThan(attempts[index]!.token);
		});

		it(`a cancelled ${queueKind} run stays so, whatever its attempt stores, and its node is notified`, async (world) => {
			const node = await world.node();
			for (const end of ["complete", "fail", "park", "lose"] as const) {
				const attempt = await world.start(node, end, { head });
				expect(await world.store.cancel(attempt.id)).toBe(true);
				await until(() => node.cancels.includes(attempt.id));
				await attempt[end]();
				expect([await world.end(attempt.id), await world.status(attempt.id)]).toEqual(["cancelled", "cancelled"]);
			}
			await world.expectIdle(node, head);
			expect([await world.ids("failed"), await world.ids("sleeping")]).toEqual([[], []]);
		});
	}

	it("of a cancel and a result at the same time, exactly one counts", async (world) => {
		const node = await world.node();
		await Promise.all(Array.from({ length: 8 }, () => world.add()));
		for (const attempt of await node.nextOnes(8)) {
			const [isCancelled] = await Promise.all([world.store.cancel(attempt.id), attempt.complete("done")]);
			expect(await world.end(attempt.id)).toBe(isCancelled ? "cancelled" : "completed done");
		}
	});

	it("an outcome that is sent again after an outage changes nothing", async (world) => {
		const node = await world.node();
		const [completed, failed, asleep] = [await world.start(node), await world.start(node), await world.start(node)];
		await completed.run.complete(bytesOf("done"), false);
		await completed.complete("done");
		await failed.run.fail(failed.head, bytesOf("error"));
		await failed.fail("error");
		await asleep.run.sleep(asleep.head, HOUR);
		await asleep.sleep(HOUR);
		expect([await world.end(completed.id), await world.end(failed.id)]).toEqual(["completed done", "failed error"]);
		await world.expectIdle(node);
		expect(await world.store.count()).toMatchObject({ waiting: 0, sleeping: 1, failed: 1 });
	});
}

export function leaseCases(it: Declare): void {
	for (const [queueKind, head] of Object.entries(QUEUE_KINDS)) {
		it(
			`another node gets the ${queueKind} runs of a frozen one, whose attempts then store nothing`,
			async (world) => {
				const ends = ["complete", "fail", "park", "sleep", "restart", "lose"] as const;
				const frozen = await world.node({ slots: ends.length });
				await Promise.all(ends.map((end) => world.add(end, { head })));
				const stale = await frozen.nextOnes(ends.length);
				await Promise.all(stale.map((attempt) => attempt.step("charge", "paid")));
				frozen.freeze();
				await frozen.claims.stop();
				const node = await world.node();
				const latest = await node.nextOnes(ends.length);
				for (const attempt of latest) {
					const old = stale.find(({ id }) => id === attempt.id)!;
					expect([countsOf(attempt), attempt.run.isNew]).toEqual([{ attempts: 1, lost: 1 }, false]);
					expect(attempt.token).toBeGreaterThan(old.token);
					expect((await attempt.open()).map(({ name }) => name)).toEqual(["charge"]);
					expect(await old.step("ship")).toBeUndefined();
					await old.run.report(bytesOf("stale"));
					const end = old.head.key as (typeof ends)[number];
					await (end === "sleep" ? old.sleep(0) : end === "restart" ? old.restart("stale") : old[end]());
					expect(await world.status(attempt.id), end).toBe("running");
					expect(await attempt.step("ship"), end).toBeDefined();
					await attempt.complete("latest");
					expect(await world.end(attempt.id), end).toBe("completed latest");
					expect(await world.store.progress(attempt.id, 0, forever())).toBeUndefined();
				}
				await world.expectIdle(node, head);
			},
			{ lease: 2_000 },
		);

		it(
			`a drain ends although a lost node has a ${queueKind} run, which continues after it`,
			async (world) => {
				const lost = await world.node({ slots: 1 });
				const { id } = await world.start(lost, undefined, { head });
				lost.freeze();
				await lost.claims.stop();
				expect(await drainRuns(world.store, realClock, { grace: 0, deadline: Number.POSITIVE_INFINITY })).toBe(
					"leases-expired",
				);
				await world.store.setDrained(false);
				expect(countsOf(await world.expectNext(await world.node(), id))).toEqual({ attempts: 1, lost: 1 });
			},
			{ lease: 2_000 },
		);
	}

	it(
		"a node keeps its runs for longer than the lease, even after it has stopped claiming",
		async (world) => {
			const stopping = await world.node({ slots: 1 });
			const held = [await world.start(stopping), await world.start(stopping, undefined, { head: QUEUE_KINDS.ranked })];
			await stopping.claims.stop();
			// The lease of this later run ends first, although the others have begun before it.
			const lost = await world.node({ slots: 1 });
			const { id } = await world.start(lost);
			lost.freeze();
			const node = await world.node();
			await world.expectNext(node, id);
			await world.expectIdle(node);
			await world.expectIdle(node, QUEUE_KINDS.ranked);
			for (const attempt of held) await attempt.complete("held");
			for (const attempt of held) expect(await world.end(attempt.id)).toBe("completed held");
		},
		{ lease: 3_000 },
	);

	it(
		"a run of a lost node waits for the end of its lease, and keeps its slot under a limit",
		async (world) => {
			const head = { limit: { key: "customer", concurrency: 1, per: 1_000 } };
			const frozen = await world.node({ slots: 1 });
			const since = realClock.now();
			const { id } = await world.start(frozen, "first", { head });
			frozen.freeze();
			const [next, node] = [await world.add("second", { head }), await world.node()];
			const attempt = await world.expectNext(node, id);
			expect(realClock.now() - since).toBeGreaterThan(SHORT_LEASE.lease * 0.9);
			await attempt.complete();
			await world.expectNext(node, next);
		},
		SHORT_LEASE,
	);
}

export function journalCases(it: Declare): void {
	it("the next attempt gets the entries in order, with all their fields", async (world) => {
		const node = await world.node();
		const first = await world.start(node);
		const entries = [
			{ group: "step", name: "charge", bytes: bytesOf("paid"), beside: 2 },
			{ group: "step", name: "7", failed: true, bytes: bytesOf("error"), isInner: true },
			{ group: "time", name: 0, bytes: bytesOf("soon") },
			{ group: "sleep", name: 0, bytes: bytesOf("") },
		] as const;
		const numbers: number[] = [];
		for (const entry of entries) numbers.push((await first.write(entry))!);
		expect(numbers).toEqual([...new Set(numbers)].sort((one, other) => one - other));
		await first.sleep(0);
		const second = await world.expectNext(node, first.id);
		const journal = await second.open();
		expect(journal.map(({ since, bytes, ...entry }) => ({ ...entry, bytes: textOf(bytes) }))).toEqual(
			entries.map((entry, at) => ({ ...entry, bytes: textOf(entry.bytes), number: numbers[at], token: first.token })),
		);
		for (const { since } of journal) expect(Math.abs(Date.parse(since!) - Date.now())).toBeLessThan(HOUR);
		expect(second.run.isNew).toBe(false);
		expect(await second.step("ship")).toBeGreaterThan(numbers.at(-1)!);
	});

	it("an attempt can use the journal through another node", async (world) => {
		const { id, token } = await world.start(await world.node());
		expect(await world.store.openJournal(id, token, true)).toEqual([]);
		await world.store.addEntries(id, token, [{ group: "step", name: "charge", bytes: bytesOf("") }], 0);
		expect((await world.store.history(id))!.journal).toMatchObject([{ name: "charge" }]);
	});

	it("an earlier attempt that opens the journal late cannot write, and does not lock the latest one out", async (world) => {
		const node = await world.node();
		const old = await world.start(node);
		await old.lose();
		const latest = await world.expectNext(node, old.id);
		await latest.step("charge");
		expect(await old.step("stale")).toBeUndefined();
		expect(await latest.step("ship")).toBeDefined();
	});

	it("the errors that a run retries are left out, and the others stay", async (world) => {
		const node = await world.node();
		const first = await world.start(node);
		await first.write({ group: "step", name: "handled", failed: true });
		await first.step("refund");
		await first.retries(await first.write({ group: "step", name: "retried", failed: true }));
		await first.sleep(0);
		const second = await world.expectNext(node, first.id);
		expect((await second.open()).map(({ name }) => name)).toEqual(["handled", "refund"]);
		await second.step("retried");
		await second.sleep(0);
		const third = await world.expectNext(node, first.id);
		expect((await third.open()).map(({ name }) => name)).toEqual(["handled", "refund", "retried"]);
	});

	it("isFinal is true only for the attempt that has stored it", async (world) => {
		const node = await world.node();
		const first = await world.start(node);
		await first.step("charge");
		expect(await first.run.isFinal()).toBe(false);
		await first.write({ group: "final", name: first.token });
		expect(await first.run.isFinal()).toBe(true);
		await first.fail();
		await world.store.retry(first.id);
		const second = await world.expectNext(node, first.id);
		await second.open();
		expect(await second.run.isFinal()).toBe(false);
	});

	it("the history has the arguments, the latest attempt and the journal, even after a cancel", async (world) => {
		const node = await world.node();
		const historyOf = async (id: string) => {
			const { args, attempt, journal } = (await world.store.history(id))!;
			return [textOf(args), attempt, ...journal.flatMap(({ group, name }) => (group === "step" ? [name] : []))];
		};
		for (const end of ["complete", "fail"] as const) {
			const first = await world.start(node, end, { args: "order" });
			await first.step("charge");
			await first.sleep(0, { attempts: 1, failures: 1 });
			const second = await world.expectNext(node, first.id);
			await second.step("ship");
			await second[end]();
			expect(await historyOf(first.id)).toEqual(["order", 1, "charge", "ship"]);
		}
		const [plain, parked] = [await world.start(node, "plain", { args: "a" }), await world.start(node, "parked")];
		await Promise.all([plain.complete(), parked.step("charge").then(() => parked.park())]);
		expect([await historyOf(plain.id), await historyOf(parked.id)]).toEqual([
			["a", 0],
			["", 0, "charge"],
		]);
		await world.store.cancel(parked.id);
		expect((await world.store.history(parked.id))!.journal).toMatchObject([{ name: "charge" }]);
		expect(await world.store.history(NO_RUN)).toBeUndefined();
	});
}
