// Tests Temporal in simulated clusters: as a clock, in journals and saved states, and where Skein takes a time.
import { actor, actorOf, actorState, currentActor, distributed, spawnFn } from "skein";
import { durable, RetryAfterError, sleep, sleepUntil, step } from "skein/durable";
import { sleepUntil as pauseUntil } from "skein/sync";
import { createTestCluster } from "skein/testing";
import { expect, it } from "vitest";

const readClocks = distributed(() => {
	const { Now } = Temporal;
	const readers = [Now.zonedDateTimeISO, Now.plainDateTimeISO, Now.plainDateISO, Now.plainTimeISO];
	const times = [Now.instant(), Now.zonedDateTimeISO(), ...readers.map((read) => read("Asia/Tokyo"))];
	return { date: Date.now(), times };
});

it("Temporal.Now shows the time of a simulated node, and the real one outside", async () => {
	await using cluster = createTestCluster({ nodes: 1, seed: 1 });
	await cluster.program.run(async () => {
		cluster.skew("node-1", "20h");
		const { date, times } = await spawnFn(readClocks);
		const now = Temporal.Instant.fromEpochMilliseconds(date);
		const [local, tokyo] = [now.toZonedDateTimeISO(Temporal.Now.timeZoneId()), now.toZonedDateTimeISO("Asia/Tokyo")];
		const expected = [now, local, tokyo, tokyo.toPlainDateTime(), "2026-01-02", tokyo.toPlainTime()];
		expect(times.map(String)).toEqual(expected.map(String));
	});
	expect(Temporal.Now.instant().epochMilliseconds).toBeGreaterThanOrEqual(Math.floor(performance.timeOrigin));
});

const later = distributed({ idempotent: true }, async (by: Temporal.Duration) => {
	const due = await step("due", () => Temporal.Now.zonedDateTimeISO("Asia/Tokyo").add(by));
	await sleepUntil(due);
	return { due, woke: await step("woke", () => Temporal.Now.instant()) };
});

it("a workflow stores a ZonedDateTime, and sleeps until then across a restart", async () => {
	await using cluster = createTestCluster({ nodes: 1, seed: 1 });
	await cluster.program.run(async () => {
		const run = await durable().spawnFn(later, Temporal.Duration.from({ hours: 2, nanoseconds: 1 }));
		await cluster.advance("1h");
		cluster.restart("node-1");
		const { due, woke } = await run.result();
		expect([due.timeZoneId, due.hour, due.nanosecond]).toEqual(["Asia/Tokyo", 11, 1]);
		expect(Math.floor((woke.epochMilliseconds - due.epochMilliseconds) / 60_000)).toBe(0);
	});
});

@actor()
class Trial {
	readonly #state = actorState({ ends: Temporal.PlainDate.from("2026-01-31[u-ca=japanese]") });
	async extend(): Promise<Temporal.PlainDate> {
		await this.#state.update(({ ends }) => ({ ends: ends.add({ days: 1 }) }));
		return this.#state.value.ends;
	}
	async remindAfter(delay: Temporal.Duration): Promise<void> {
		await currentActor<Trial>().remind("extend", delay as never);
	}
}

it("an actor saves a PlainDate", async () => {
	await using cluster = createTestCluster({ nodes: 1, seed: 1 });
	await cluster.program.run(async () => {
		await actorOf(Trial, "ann").extend();
		cluster.restart("node-1");
		await cluster.advance("1m");
		expect(String(await actorOf(Trial, "ann").extend())).toBe("2026-02-02[u-ca=japanese]");
	});
});

const waitFiveSeconds = distributed(async () => {
	const start = Date.now();
	const due = Temporal.Instant.fromEpochMilliseconds(start + 5_000);
	const { retryAfterMs } = new RetryAfterError("busy", due);
	await pauseUntil(due);
	return [retryAfterMs, Date.now() - start];
});

it("an instant is accepted where a Date is, and what is no instant is refused", async () => {
	await using cluster = createTestCluster({ nodes: 1, seed: 1 });
	await cluster.program.run(async () => {
		expect(await spawnFn(waitFiveSeconds)).toEqual([5_000, 5_000]);
		const day = Temporal.PlainDate.from("2026-02-01") as never;
		const refusal = "Temporal.PlainDate 2026-02-01 is not an exact time; pass a Temporal.Instant or ZonedDateTime";
		await expect(sleepUntil(day)).rejects.toThrow(refusal);
		expect(() => pauseUntil(day)).toThrow(refusal);
	});
});

it("a Temporal.Duration is refused with the conversion to write, and so is a key", async () => {
	await using cluster = createTestCluster({ nodes: 1, seed: 1 });
	await cluster.program.run(async () => {
		const delay = Temporal.Duration.from({ seconds: 5 });
		const advice = 'a Temporal.Duration is not accepted; pass its total("milliseconds")';
		await expect(sleep(delay as never)).rejects.toThrow(advice);
		expect(() => new RetryAfterError("busy", delay as never)).toThrow(advice);
		await expect(actorOf(Trial, "ann").remindAfter(delay)).rejects.toThrow(advice);
		expect(() => durable({ steps: { backoff: delay as never } })).toThrow("backoff must be an object such as");
		expect(() => durable({ key: delay as never })).toThrow("key must be");
		expect(() => actorOf(Trial, delay as never)).toThrow(/key/);
	});
});
