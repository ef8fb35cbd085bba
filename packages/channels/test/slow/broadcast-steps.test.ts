// Tests a ring in which every reader gets every message, in every order of its atomic steps. The rule numbers are those of
// broadcast-ring.ts.
import { afterEach, expect, it, vi } from "vitest";
import { BroadcastRing } from "../../src/ring/broadcast-ring.js";
import { Gate } from "../../src/ring/gate.js";
import { NONE } from "../../src/ring/ring.js";
import { allocateRing, openMemory, slotWord } from "../../src/ring/ring-memory.js";
import { blockUntil } from "../../src/ring/ring-side.js";
import { everyInterleaving, watched } from "../every-interleaving.js";

type Act = (ring: BroadcastRing) => unknown;
type Results = readonly (readonly unknown[])[];

/** Runs parties that share a ring. Each act has a ring object of its own, so an act that reads is one reader. */
function play(
	slots: number,
	parties: readonly (readonly Act[])[],
	check: (results: Results, ring: BroadcastRing) => void,
	{ isMortal = false, before = [] }: { readonly isMortal?: boolean; readonly before?: readonly Act[] } = {},
): void {
	const shape = { slots, messageBytes: 4, consumers: "all" } as const;
	const memory = openMemory(allocateRing(shape), shape);
	for (const act of before) act(new BroadcastRing(memory, parties.length + 1));
	const seen = { ...memory, words: watched(memory.words) };
	const lengths = new Set(Array.from({ length: slots }, (_, slot) => slotWord(memory, slot) + 1));
	const states = everyInterleaving({
		words: memory.words,
		isOwn: (at, isPlain) => lengths.has(at) || (isPlain && lengths.has(at + 1)),
		isMortal,
		parties: parties.map((acts, i) => acts.map((act) => () => act(new BroadcastRing(seen, i + 1)))),
		check: (results) => check(results, new BroadcastRing(memory, parties.length + 1)),
	});
	expect(states).toBeGreaterThan(50);
}

function write(ring: BroadcastRing, slot: number, message: number): number {
	if (slot < 0) return slot;
	Atomics.store(ring.memory.words, slotWord(ring.memory, slot) + 2, message);
	ring.commit(slot, 4);
	return message;
}

function read(ring: BroadcastRing, slot: number): number {
	const message = Atomics.load(ring.memory.words, slotWord(ring.memory, slot) + 2);
	ring.release(slot);
	return message;
}

const trySend =
	(message: number, overwrites = false): Act =>
	(ring) =>
		write(ring, ring.claim(overwrites), message);
const send =
	(message: number): Act =>
	(ring) => {
		const slot = ring.claim();
		return write(ring, slot === NONE ? blockUntil(ring.space, () => ring.claim()) : slot, message);
	};
/** Reads so many messages as one reader, and leaves. */
const receive =
	(count: number): Act =>
	(ring) => {
		const got = Array.from({ length: count }, () => {
			const slot = ring.take();
			return read(ring, slot === NONE ? blockUntil(ring.items, () => ring.take()) : slot);
		});
		ring.vacate();
		return got;
	};
/** Reads what is there without waiting, and reports what it has missed. */
const tryReceive =
	(count: number): Act =>
	(ring) => {
		const got: number[] = [];
		for (let i = 0; i < count; i++) {
			const slot = ring.take();
			if (slot >= 0) got.push(read(ring, slot));
		}
		const missed = ring.missed();
		ring.vacate();
		return { got, missed };
	};

const rest = (ring: BroadcastRing): number[] => {
	const got: number[] = [];
	for (let slot = ring.take(); slot >= 0; slot = ring.take()) got.push(read(ring, slot));
	return got;
};

/** Gates are tested separately, because together they have too many states. */
const withoutGates = (): void => void vi.spyOn(Gate.prototype, "wake").mockReturnValue();
afterEach(() => vi.restoreAllMocks());

it("a reader that waits for a message, and a writer that waits for a free slot, are woken (G2, B1)", () => {
	play(1, [[trySend(1)], [receive(1)]], ([, got]) => expect(got).toEqual([[1]]));
	play(1, [[send(2)], [receive(1)]], ([sent, got]) => expect([sent, got]).toEqual([[2], [[1]]]), {
		before: [trySend(1)],
	});
});

it("two readers that begin at the same time receive the same messages (B5)", () => {
	withoutGates();
	const check = ([a, b]: Results): void => expect([a, b]).toEqual([[[1, 2]], [[1, 2]]]);
	play(2, [[receive(2)], [receive(2)]], check, { before: [trySend(1), trySend(2)] });
});

it("a message that somebody reads or has not read is not overwritten, even if the reader comes just then (B1, B3, B4)", () => {
	withoutGates();
	const reads: Act = (ring) => {
		const slot = ring.take();
		if (slot < 0) return slot;
		const at = slotWord(ring.memory, slot) + 2;
		const seen = [Atomics.load(ring.memory.words, at), Atomics.load(ring.memory.words, at)];
		ring.vacate();
		return seen;
	};
	const isSteady = ([, readers]: Results): void => {
		const [seen] = readers as [number | number[]];
		if (typeof seen !== "number") expect(seen[0]).toBe(seen[1]);
	};
	// The message was read by a reader that has left, so a writer may overwrite it.
	const before = [trySend(1), tryReceive(1)];
	play(1, [[trySend(2)], [reads]], isSteady, { before });
	play(1, [[trySend(2, true)], [reads]], isSteady, { before });
});

it("each message is either received or counted as missed (B2)", () => {
	withoutGates();
	const check = ([sent, readers]: Results): void => {
		const [received] = readers as [unknown];
		const { got, missed } = received as { got: number[]; missed: number };
		expect(got).toEqual(got.toSorted());
		// It may come after the first message was overwritten, and end before the second one is there.
		if (got.length > 0) expect([0, 1]).toContain(got[0]! - 1 - missed);
		expect(missed).toBeLessThanOrEqual(1);
		expect(sent).toContain(2);
	};
	play(
		1,
		[[trySend(2, true)], [tryReceive(1)]],
		(results) => {
			if (!results[0]!.includes(NONE)) check(results);
		},
		{ before: [trySend(1)] },
	);
});

it("a thread that is killed between two steps blocks no other (B1, R5)", () => {
	const after =
		(act: Act): Act =>
		(ring) => {
			ring.evict(1);
			return act(ring);
		};
	withoutGates();
	const isFree = (_: Results, ring: BroadcastRing): void => {
		expect(rest(ring).length).toBeLessThanOrEqual(1);
		expect(ring.claim()).toBe(0);
	};
	// A reader is killed, and then a writer.
	play(1, [[tryReceive(1), after(() => 0)], [trySend(2)]], isFree, { isMortal: true, before: [trySend(1)] });
	play(1, [[trySend(2), after(() => 0)], [tryReceive(1)]], isFree, {
		isMortal: true,
		before: [trySend(1), tryReceive(1)],
	});
});
