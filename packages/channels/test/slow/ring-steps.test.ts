// Tests the ring and its gates in every order of their atomic steps. The rule numbers are those of ring.ts and gate.ts.
import { afterEach, expect, it, vi } from "vitest";
import { Gate } from "../../src/ring/gate.js";
import { CLOSED, NONE, OCCUPIED, Ring } from "../../src/ring/ring.js";
import { allocateRing, type Ends, openMemory, slotWord } from "../../src/ring/ring-memory.js";
import { blockUntil } from "../../src/ring/ring-side.js";
import { everyInterleaving, watched } from "../every-interleaving.js";

type Act = (ring: Ring) => unknown;
type Results = readonly (readonly unknown[])[];

interface PlayOptions {
	readonly isMortal?: boolean;
	/** What happens before the parties begin. */
	readonly before?: readonly Act[];
	readonly fewest?: number;
	readonly producers?: Ends;
	readonly consumers?: Ends;
}

/** Runs parties that share a ring. Afterwards `check` gets their results and the ring. Messages are single numbers. */
function play(
	slots: number,
	parties: readonly (readonly Act[])[],
	check: (results: Results, ring: Ring) => void,
	{ isMortal = false, before = [], fewest, ...ends }: PlayOptions = {},
): void {
	const shape = { slots, fewest, messageBytes: 4, ...ends };
	const own = openMemory(allocateRing(shape), shape);
	const memory = { ...own, hasOneProducer: false, hasOneConsumer: false };
	for (const act of before) act(new Ring(memory, parties.length + 1));
	const seen = { ...own, words: watched(own.words) };
	const lengths = new Set(Array.from({ length: slots }, (_, slot) => slotWord(memory, slot) + 1));
	const states = everyInterleaving({
		words: memory.words,
		isOwn: (at, isPlain) => lengths.has(at) || (isPlain && lengths.has(at + 1)),
		isMortal,
		parties: parties.map((acts, i) => acts.map((act) => () => act(new Ring(seen, i + 1)))),
		check: (results) => check(results, new Ring(memory, parties.length + 1)),
	});
	expect(states).toBeGreaterThan(50);
}

const messageWord = (ring: Ring, slot: number): number => slotWord(ring.memory, slot) + 2;

/** Writes into a slot if there is one. */
function write(ring: Ring, slot: number, message: number): number {
	if (slot < 0) return slot;
	Atomics.store(ring.memory.words, messageWord(ring, slot), message);
	ring.commit(slot, 4);
	return message;
}

function read(ring: Ring, slot: number): number {
	if (slot < 0) return slot;
	const message = Atomics.load(ring.memory.words, messageWord(ring, slot));
	ring.release(slot);
	return message;
}

const trySend =
	(message: number): Act =>
	(ring) =>
		write(ring, ring.claim(), message);
const tryReceive: Act = (ring) => read(ring, ring.take());
const send =
	(message: number): Act =>
	(ring) => {
		const slot = ring.claim();
		return write(ring, slot === NONE ? blockUntil(ring.space, () => ring.claim()) : slot, message);
	};
const receive: Act = (ring) => {
	const slot = ring.take();
	return read(ring, slot === NONE ? blockUntil(ring.items, () => ring.take()) : slot);
};

/** What is left in a ring when all parties have finished. */
function rest(ring: Ring): number[] {
	const messages: number[] = [];
	for (let slot = ring.take(); slot >= 0; slot = ring.take()) messages.push(read(ring, slot));
	return messages;
}
const messagesIn = (results: readonly unknown[]): number[] =>
	results.filter((result) => (result as number) > 0) as number[];

/** Gates are tested separately from rings that several parties share, because together they have too many states. */
const withoutGates = (): void => void vi.spyOn(Gate.prototype, "wake").mockReturnValue();
afterEach(() => vi.restoreAllMocks());

it("one to one, a sleeping side is woken, and messages keep their order (G2, R2)", () => {
	play(
		1,
		[
			[send(1), send(2)],
			[receive, receive],
		],
		([, received]) => expect(received).toEqual([1, 2]),
	);
});

it("several writers: each message arrives once and whole, those of one writer in order (R1, R2)", () => {
	withoutGates();
	play(3, [[trySend(1), trySend(2)], [trySend(3)]], ([a, b], ring) => {
		const all = rest(ring);
		expect(all.toSorted()).toEqual(messagesIn([...a!, ...b!]).toSorted());
		expect(messagesIn(a!)).toEqual(all.filter((message) => message < 3));
	});
});

it("several readers: each message goes to one of them (R1)", () => {
	withoutGates();
	const before = [trySend(1), trySend(2), trySend(3)];
	const check = ([a, b]: Results, ring: Ring): void => {
		expect([...messagesIn([...a!, ...b!]).toSorted(), ...rest(ring)]).toEqual([1, 2, 3]);
		expect(a).toEqual(a!.toSorted());
	};
	play(3, [[tryReceive, tryReceive], [tryReceive]], check, { before });
});

it("what was accepted before the end arrives, and nothing is accepted after a reader has seen the end (R4)", () => {
	withoutGates();
	play(2, [[trySend(1), trySend(2)], [tryReceive, tryReceive], [(ring) => ring.close()]], ([sent, received], ring) => {
		const left = rest(ring);
		expect([...messagesIn(received!), ...left]).toEqual(messagesIn(sent!));
		if (received!.includes(CLOSED)) expect(left).toEqual([]);
	});
});

it("a thread that finds a free slot or a message is not blocked by one that is between two steps (R3)", () => {
	withoutGates();
	play(2, [[trySend(1)], [trySend(2)]], (results) => expect(results).toEqual([[1], [2]]));
	play(2, [[trySend(1), trySend(2), tryReceive], [tryReceive]], ([a, b], ring) =>
		expect([...messagesIn([a![2], b![0]]), ...rest(ring)].toSorted()).toEqual([1, 2]),
	);
});

it("a message that is dropped for a new one is not delivered, and no other is lost (R1)", () => {
	withoutGates();
	const overwrite: Act = (ring) => write(ring, ring.claim(true), 3);
	play(2, [[trySend(1), trySend(2), overwrite], [tryReceive]], ([sent, received], ring) => {
		const { dropped } = ring;
		const all = [...messagesIn(received!), ...rest(ring)];
		expect(all).toEqual(messagesIn(sent!).slice(dropped));
	});
});

it.each<readonly [Ends, Ends, Act[][]]>([
	["one", "one", [[trySend(1), trySend(2)], [tryReceive, tryReceive], [(ring) => ring.close()]]],
	["one", "many", [[trySend(1), trySend(2)], [tryReceive], [tryReceive]]],
	["many", "one", [[trySend(1)], [trySend(2)], [tryReceive, tryReceive]]],
	[
		"many",
		"many",
		[
			[trySend(1), tryReceive],
			[trySend(2), tryReceive],
		],
	],
])(
	"producers: %s, consumers: %s: each message arrives once, whole and in order (R6)",
	(producers, consumers, parties) => {
		withoutGates();
		const check = (results: Results, ring: Ring): void => {
			const sent = results.flatMap((done, i) => messagesIn(done.filter((_, act) => parties[i]![act] !== tryReceive)));
			const read = results.map((done, i) => messagesIn(done.filter((_, act) => parties[i]![act] === tryReceive)));
			expect([...read.flat(), ...rest(ring)].toSorted()).toEqual(sent.toSorted());
			if (producers === "one") for (const one of read) expect(one).toEqual(one.toSorted());
		};
		play(1, parties, check, { producers, consumers });
	},
);

it("a side for one thread refuses others until that thread has left it, or has ended (R5, R6)", () => {
	withoutGates();
	const ends = { producers: "one", consumers: "one" } as const;
	const leave: Act = (ring) => ring.vacate();
	const takeOver: Act = (ring) => {
		ring.evict(1);
		return write(ring, ring.claim(), 3);
	};
	const isSent = ([a, b]: Results, ring: Ring): void => {
		const sent = messagesIn([a![0], a![1], b![0]]);
		expect(sent.length).toBeGreaterThan(0);
		if (sent.length === 1) expect([...a!, ...b!]).toContain(OCCUPIED);
		expect(
			rest(ring)
				.filter((message) => sent.includes(message))
				.toSorted(),
		).toEqual(sent.toSorted());
	};
	play(2, [[trySend(1), leave], [trySend(2)]], isSent, ends);
	play(3, [[trySend(1), takeOver], [trySend(2)]], isSent, { isMortal: true, ...ends });
});

it.each([
	[2, 1],
	[2, 2],
	[4, 4],
])("a ring that grows to %i slots, and has %i messages, keeps their order and shrinks (R7)", (slots, waiting) => {
	withoutGates();
	const before = Array.from({ length: waiting }, (_, i) => i + 1);
	const check = ([sent, received]: Results, ring: Ring): void => {
		expect([...messagesIn(received!), ...rest(ring)]).toEqual([...before, ...messagesIn(sent!)]);
		expect(ring.slots).toBe(1);
	};
	play(slots, [[trySend(9)], waiting === 1 ? [tryReceive] : [tryReceive, tryReceive]], check, {
		fewest: 1,
		before: before.map(trySend),
	});
});

it("a ring that grows loses nothing at its end, and releases what a killed thread held (R4, R5, R7)", () => {
	withoutGates();
	const grows = { fewest: 1, before: [trySend(1)] };
	const isWhole = ([sent, received]: Results, ring: Ring): void =>
		expect([...messagesIn(received!), ...rest(ring)]).toEqual([1, ...messagesIn(sent!)]);
	play(2, [[trySend(2)], [tryReceive], [(ring) => ring.close()]], isWhole, grows);
	const after: Act = (ring) => ring.evict(1);
	const isUsable = ([, received]: Results, ring: Ring): void => {
		expect([[1], [1, 2]]).toContainEqual([...messagesIn(received!), ...rest(ring)]);
		expect([trySend(3)(ring), trySend(4)(ring)]).toEqual([3, 4]);
	};
	play(2, [[trySend(2), after], [tryReceive]], isUsable, { ...grows, isMortal: true });
});

it("a writer that waits for a ring to grow is woken (G2, R7)", () => {
	const before = [trySend(1), trySend(2)];
	const check = ([, received]: Results): void => expect(received).toEqual([1, 2]);
	play(2, [[send(3)], [receive, receive]], check, { fewest: 1, before });
});

it("a slot that was claimed and released blocks no thread", () => {
	const giveBack: Act = (ring) => ring.abandon(ring.claim());
	play(1, [[giveBack, send(1)], [receive]], ([, received]) => expect(received).toEqual([1]));
});

it("the slots of a thread that is killed between two steps are released, and no thread sleeps forever (R5)", () => {
	const after =
		(act: Act): Act =>
		(ring) => {
			ring.evict(1);
			return act(ring);
		};
	// The reader sleeps until there is a message. If the first one was interrupted, it gets the second one.
	play(2, [[trySend(1), after(trySend(2))], [receive]], (results) => expect([1, 2]).toContain(results[1]![0]), {
		isMortal: true,
	});
	const isFree = (_: Results, ring: Ring): void => {
		rest(ring);
		expect(ring.claim()).toBe(0);
	};
	play(1, [[tryReceive, after(tryReceive)], [send(1)]], isFree, { isMortal: true });
});

it("two sleepers are woken by the second of two wake-ups, whenever they went to sleep (G1, G2, G3)", () => {
	const words = new Int32Array(new SharedArrayBuffer(64));
	const PUBLISHED = 8;
	const gate = new Gate(watched(words), 0);
	const sleeper = () => blockUntil(gate, () => (Atomics.load(words, PUBLISHED) === 2 ? 1 : NONE));
	const waker = () => {
		Atomics.add(words, PUBLISHED, 1);
		gate.wake();
	};
	const parties = [[sleeper], [sleeper], [waker, waker]];
	expect(everyInterleaving({ words, isOwn: () => false, parties, check: () => undefined })).toBeGreaterThan(50);
});
