/**
 * The shared memory of a ring of slots. Several threads may write and several may read.
 *
 * The *position* of a message in the order of all messages has two parts: the lap, which counts the rounds through the
 * ring, and the slot. Laps wrap around after a million (fewer in rings of more than 1,024 slots), so that every word
 * stays below 2^31: V8 stores larger numbers as separate objects.
 *
 * ```
 * word    meaning                                                       changed by
 * TAIL    the position that the next producer claims, or one before it  producers
 * HEAD    the position that the next consumer takes, or one before it   consumers
 * WRITING twice the turn in which messages are written; and 1 more      see ring.ts, R7
 *         after the end, when nothing more is claimed
 * END     the close state, if the memory belongs to another process     see END
 * DROPPED messages that were dropped while the ring was full: 64 bits  producers
 * WRITER  0 for many producers; else the only one, or FREE              that producer, or a thread that sees it exit
 * READER  the same for consumers; or ALL_CONSUMERS for a broadcast      the same
 * READING the turn from which messages are taken                        consumers
 * FEWEST  how many slots are used while few messages wait; 0 for all    nobody
 * HEARD   for a broadcast: the position up to which departed consumers  see broadcast-ring.ts
 *         have released messages
 * JOINS   how many consumers have joined                                the same
 * PLACES  how many consumer slots were used                             the same
 * ITEMS   the gate at which consumers sleep                             see gate.ts
 * ROOM    the gate at which producers sleep                             see gate.ts
 * PEERS   by peer, from 1: the thread that it is, counted from 1; or 0  that thread, or one that sees it exit
 * ```
 *
 * Each slot has two words and then its message: its state, and the length of the message in bytes. If each consumer gets
 * each message, their records follow the slots.
 */
import { allocateShared } from "../arithmetic/shared-memory.js";
import { type Doorbell, threadDoorbell } from "./gate.js";

/** Words that different threads write are in different cache lines, to avoid false sharing. */
export const WORD = {
	tail: 0,
	head: 16,
	writing: 32,
	end: 33,
	dropped: 34,
	writer: 36,
	reader: 37,
	reading: 38,
	fewest: 39,
	heard: 40,
	joins: 41,
	places: 42,
	items: 48,
	room: 64,
	peers: 80,
} as const;
/** `wanted` is a request to the process that hosts the ring. `regular` means that this process did not crash. */
export const END = { none: 0, wanted: 1, regular: 2 } as const;
/** Stands for a producer or consumer while there is none. */
export const FREE = 256;
/** Stands for all consumers if each one gets each message. */
const ALL_CONSUMERS = 512;
/** The maximum number of broadcast consumers, and the words for each. Each has its own cache line. */
export const MAX_READERS = 128;
export const READER_WORDS = 16;
/** The words in the record of a broadcast consumer. See broadcast-ring.ts. */
export const READER_RECORD = { owner: 0, next: 1, held: 2, missed: 3, process: 4, away: 5 } as const;
/** How many threads have distinct peer ids. Any further threads share the last one. */
const MAX_PEERS = 255;
const HEADER_WORDS = WORD.peers + MAX_PEERS + 1;
const SLOT_WORDS = 2;

/** More slots than this would leave too few laps. */
export const MAX_SLOTS: number = 2 ** 20;

export interface RingShape {
	readonly slots: number;
	/** The bytes of the longest message. */
	readonly messageBytes: number;
}

/** What is written in the memory of a new ring. */
export interface NewRing extends RingShape {
	/** How many slots are in use while the backlog is small: at most half. Default: always all. */
	readonly fewest?: number | undefined;
	/** Whether only one thread at a time writes. Default: "many". */
	readonly producers?: Ends | undefined;
	readonly consumers?: Consumers | undefined;
}

/** How many threads use the same side of a ring. */
export type Ends = "one" | "many";
/** With "all", each of them gets each message. Otherwise a message goes to one of them. */
export type Consumers = Ends | "all";

/** What happens to a message if no slot is free. */
export type WhenFull = "wait" | "fail" | "drop-newest" | "drop-oldest";

/** The number of words from one slot to the next. Messages begin at multiples of 8 bytes. */
const strideOf = (messageBytes: number): number => SLOT_WORDS + 2 * Math.ceil(messageBytes / 8);

/** A range of slots that is an independent ring, with a TAIL and a HEAD of its own. */
export interface Part {
	readonly first: number;
	readonly last: number;
	readonly tail: number;
	readonly head: number;
}

/** Each further part doubles the number of slots, up to the maximum. So no part has more than half of them. */
function partsOf({ slots, fewest = slots, messageBytes }: NewRing): readonly Part[] {
	const ends: number[] = [];
	for (let end = fewest; end < slots; end *= 2) ends.push(end);
	const afterSlots = HEADER_WORDS + slots * strideOf(messageBytes);
	return [...ends, slots].map((end, i) => {
		const [tail, head] = i === 0 ? [WORD.tail, WORD.head] : [afterSlots + 32 * i - 32, afterSlots + 32 * i - 16];
		return { first: i === 0 ? 0 : ends[i - 1]!, last: end - 1, tail, head };
	});
}

export const bytesOfRing = (shape: NewRing): number =>
	4 * (HEADER_WORDS + shape.slots * strideOf(shape.messageBytes) + 32 * (partsOf(shape).length - 1)) +
	(shape.consumers === "all" ? 4 * READER_WORDS * MAX_READERS : 0);

/** Memory costs nothing until it is written. So this leaves the slots alone. */
export const allocateRing = (shape: NewRing): SharedArrayBuffer =>
	prepareRing(allocateShared(bytesOfRing(shape)), shape);

/** Initializes a ring in zeroed memory. */
export function prepareRing<T extends ArrayBufferLike>(shared: T, shape: NewRing): T {
	const words = new Int32Array(shared);
	for (const { first, tail, head } of partsOf(shape)) words[tail] = words[head] = first;
	words[WORD.fewest] = shape.fewest ?? 0;
	if (shape.producers === "one") words[WORD.writer] = FREE;
	if (shape.consumers === "one") words[WORD.reader] = FREE;
	if (shape.consumers === "all") words[WORD.reader] = ALL_CONSUMERS;
	return shared;
}

export interface RingMemory extends RingShape {
	readonly shared: ArrayBufferLike;
	readonly bell: Doorbell;
	readonly words: Int32Array;
	readonly stride: number;
	readonly parts: readonly Part[];
	readonly hasOneProducer: boolean;
	readonly hasOneConsumer: boolean;
	/** The word at which the consumers' records start. 0 unless this is a broadcast ring. */
	readonly readers: number;
}

/** Returns a thread's peer id, from 1, which marks the slots that it holds. A thread keeps its id for life. */
export function enterRing(memory: RingMemory, thread: number): number {
	const known = findPeer(memory, thread);
	if (known !== 0) return known;
	let peer = 1;
	while (peer < MAX_PEERS && Atomics.compareExchange(memory.words, WORD.peers + peer, 0, thread + 1) !== 0) peer += 1;
	return peer;
}

/** The peer id of a thread. 0 if it has none. */
export const findPeer = ({ words }: RingMemory, thread: number): number =>
	Math.max(words.subarray(WORD.peers, WORD.peers + MAX_PEERS).indexOf(thread + 1), 0);

/** The threads that have a peer id. */
export const threadsIn = ({ words }: RingMemory): readonly number[] =>
	[...words.subarray(WORD.peers, WORD.peers + MAX_PEERS)].flatMap((entry) => (entry === 0 ? [] : [entry - 1]));

/** Must be called after everything that the thread held was released. */
export const leaveRing = ({ words }: RingMemory, peer: number): void => void Atomics.store(words, WORD.peers + peer, 0);

/** Releases what an ended thread held, and then its peer id. */
export function evictThread(ring: { readonly memory: RingMemory; evict(peer: number): void }, thread: number): void {
	const peer = findPeer(ring.memory, thread);
	if (peer === 0) return;
	ring.evict(peer);
	leaveRing(ring.memory, peer);
}

export function openMemory(shared: ArrayBufferLike, shape: RingShape, bell: Doorbell = threadDoorbell): RingMemory {
	const { slots, messageBytes } = shape;
	const words = new Int32Array(shared);
	const fewest = words[WORD.fewest]!;
	const isForAll = words[WORD.reader] === ALL_CONSUMERS;
	const stride = strideOf(messageBytes);
	return {
		slots,
		messageBytes,
		shared,
		bell,
		words,
		stride,
		parts: partsOf({ slots, messageBytes, fewest: fewest > 0 ? fewest : slots }),
		hasOneProducer: words[WORD.writer] !== 0,
		hasOneConsumer: words[WORD.reader] !== 0 && !isForAll,
		readers: isForAll ? HEADER_WORDS + slots * stride : 0,
	};
}

/** The index in `words` of a slot's state. The next word is the length of the message. */
export const slotWord = ({ stride }: RingMemory, slot: number): number => HEADER_WORDS + slot * stride;

/** Where the message of a slot begins, in bytes. */
export const messageStart = (memory: RingMemory, slot: number): number => 4 * (slotWord(memory, slot) + SLOT_WORDS);

/** Turn numbers wrap around after this many turns of each part. */
const TURN_MODULUS = 2 ** 20;

/** The parts of a ring that grows: the turns in which they are used (R7 in ring.ts), and what was written to them and read. */
export const partOf = ({ parts }: RingMemory, turn: number): Part => parts[(turn >>> 0) % parts.length]!;

/** Begins the next turn of the producers. Returns false if consumers still use its part. */
export function beginTurn({ words, parts }: RingMemory, writing: number): boolean {
	if (parts.length === 1) return false;
	const turns = TURN_MODULUS * parts.length;
	const next = ((writing >>> 1) + 1) % turns;
	const ahead = (next - Atomics.load(words, WORD.reading) + turns) % turns;
	if (ahead >= parts.length) return false;
	Atomics.compareExchange(words, WORD.writing, writing, 2 * next);
	return true;
}

/**
 * Called when nothing is left in the part of the consumers. Returns true if there may be something elsewhere.
 */
export function leaveTurn({ words, parts }: RingMemory, reading: number, writing: number): boolean {
	const turns = TURN_MODULUS * parts.length;
	const turn = writing >>> 1;
	const used = turn % parts.length;
	if (turn !== reading) Atomics.compareExchange(words, WORD.reading, reading, (reading + 1) % turns);
	else {
		if (used === 0 || (writing & 1) !== 0) return false;
		const first = (turn - used + parts.length) % turns;
		Atomics.compareExchange(words, WORD.writing, writing, 2 * first);
	}
	return true;
}

const sizeOf = ({ first, last }: Part): number => last - first + 1;

/** How many slots lie before the TAIL or the HEAD, counted from the first lap. */
export function countTo({ words, slots, parts }: RingMemory, side: "tail" | "head"): number {
	const indexBits = 32 - Math.clz32(slots - 1);
	let count = 0;
	for (const part of parts) {
		const position = Atomics.load(words, part[side]);
		count += (position >>> indexBits) * sizeOf(part) + (position & (2 ** indexBits - 1)) - part.first;
	}
	return count;
}

/** How many slots the parts have that are in use now. */
export function countSlots({ words, parts }: RingMemory): number {
	const first = Atomics.load(words, WORD.reading) >>> 0;
	const last = (Atomics.load(words, WORD.writing) >>> 1) % parts.length;
	let slots = 0;
	for (let turn = first; ; turn++) {
		const part = turn % parts.length;
		slots += sizeOf(parts[part]!);
		if (part === last || turn === first + parts.length - 1) return slots;
	}
}
