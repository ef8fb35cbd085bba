// Tests the memory limits of events, and orders of updates that a cluster rarely produces.
import { createVirtualClock } from "@skein/testkit";
import { expect, it } from "vitest";
import { EventFeed } from "../src/events/event-feed.js";
import { EventLog, LogBudget } from "../src/events/event-log.js";
import { LogMirror } from "../src/events/log-mirror.js";

const [OLD, NEW] = ["1-000000000000", "2-000000000000"];
const MEBIBYTE = new Uint8Array(2 ** 20);

function createMirror() {
	const clock = createVirtualClock();
	const mirror = new LogMirror({ clock, budget: new LogBudget(), emptySeries: "0-000000000000" });
	const send = (series: string, first: number, last: number, flags = {}): void => {
		const entries = Array.from({ length: last - first + 1 }, () => new Uint8Array());
		mirror.receive("node", { id: "", isActive: false, slice: { series, first, entries }, ...flags });
	};
	/** The list grows by the numbers of events, and by gaps as negative numbers. */
	const listen = (after?: string): number[] => {
		const seen: number[] = [];
		mirror.add(
			{
				onBatch: ({ events, missed }) =>
					seen.push(...(missed > 0 ? [-missed] : []), ...events.map(({ number }) => number)),
			},
			after,
		);
		return seen;
	};
	return { clock, send, listen };
}

it("a listener that comes from a faster gateway gets no event twice", () => {
	const { send, listen } = createMirror();
	send(OLD, 1, 2);
	const seen = listen(`${OLD}.4`);
	send(OLD, 3, 3);
	send(OLD, 1, 5);
	send(OLD, 4, 4);
	expect(seen).toEqual([5]);
});

it("a listener that is ahead in a later series does not get that series again after a late event of the earlier one", () => {
	const { send, listen } = createMirror();
	send(OLD, 1, 7);
	const seen = listen(`${NEW}.4`);
	send(OLD, 8, 8);
	send(NEW, 1, 5);
	expect(seen.slice(seen.lastIndexOf(-1))).toEqual([-1, 5]);
});

it("the log of an earlier series that turns up late is a gap, and is not replayed", () => {
	const { send, listen } = createMirror();
	const seen = listen();
	send(NEW, 1, 1);
	send(OLD, 1, 3, { isSnapshot: true });
	expect(seen).toEqual([1, -1]);
});

it("a listener learns of a series that came and went while it was disconnected", () => {
	const { send, listen } = createMirror();
	listen();
	send(OLD, 1, 1);
	send(NEW, 1, 1);
	send(OLD, 2, 2);
	expect([listen(`${OLD}.1`), listen(`${OLD}.2`)]).toEqual([[2, -1], []]);
});

it("a log that was given away and does not arrive is a gap", async () => {
	const { clock, send, listen } = createMirror();
	send(OLD, 1, 1, { isSnapshot: true, isCopy: true });
	const seen = listen(`${OLD}.1`);
	await clock.advance(3_000);
	expect(seen).toEqual([-1]);
});

it("the quietest logs lose their events, but not their numbers, when all are too large", () => {
	const budget = new LogBudget();
	const logs = Array.from({ length: 65 }, () => new EventLog(budget, OLD));
	for (const log of logs) log.merge({ series: OLD, first: 1, entries: [MEBIBYTE] });
	expect([logs[0]!.snapshot().first, logs[64]!.snapshot().first]).toEqual([2, 1]);
});

it("a feed that is not read replaces its backlog with a snapshot", async () => {
	const feed = new EventFeed((id) => ({ id, isActive: true, isSnapshot: true }));
	for (let first = 1; first <= 40; first += 1)
		feed.send({ id: "a", isActive: true, slice: { series: OLD, first, entries: [MEBIBYTE] } });
	void feed.flush();
	const kinds: unknown[] = [];
	for await (const batch of feed.read(new AbortController().signal)) {
		if (batch === "flush") break;
		kinds.push(...batch.map(({ isSnapshot }) => isSnapshot));
	}
	expect(kinds).toEqual([true]);
});

it.each(["updates", "snapshots", "both"])(
	"a batch of a feed with %s exceeds the limit only if it has one",
	async (kind) => {
		const expected = [[200_000], [900_000], [100_000, 100_000], [100_000]];
		const updateOf = (id: string) => {
			const entries = [new Uint8Array(expected.flat()[Number(id)]!)];
			return { id, isActive: true, slice: { series: OLD, first: 1, entries } };
		};
		const feed = new EventFeed(updateOf);
		for (const id of Object.keys(expected.flat()))
			if (kind === "updates" || (kind === "both" && id === "0")) feed.send(updateOf(id));
			else feed.sendSnapshot(id);
		void feed.flush();
		const lengths: unknown[] = [];
		for await (const batch of feed.read(new AbortController().signal)) {
			if (batch === "flush") break;
			lengths.push(batch.map(({ slice }) => slice!.entries[0]!.length));
		}
		expect(lengths).toEqual([[], ...expected]);
	},
);
