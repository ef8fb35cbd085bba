/**
 * The shared memory of a ring of frames between two threads. One thread writes and the other reads.
 *
 * Positions count all bytes since the beginning, modulo 2^31, because V8 stores larger numbers as separate objects. A
 * frame is stored in one piece at `position & (RING_BYTES - 1)`, which is a multiple of 8. A length of 0 there means that
 * the next frame is at the beginning of the memory.
 *
 * The words that the writer and the reader share, and who may write each of them:
 *
 * ```
 * word  written by  meaning
 * HEAD  reader      everything before it is free again
 * TAIL  writer      everything before it can be read
 * SLEEP reader      0: awake · else a count of sleeps
 * WANTS writer      1: it found no capacity and must be woken when there is some; only the reader sets it back to 0
 * LEFT  reader      how many tasks continue although their calls have settled
 * OWN   reader      the number that the operating system has given the reading thread, or 0
 * LOADS reader      0, or 1 + the index of the function whose module it imports: a thread that ends during an import cannot report it
 * REQUIRE both      whether the reading thread is inside `require()`, and whether it is about to be terminated (`require-guard.ts`)
 * TURNS reader      how often it has begun to read
 * SENTTELLS reader  how many tells the reading thread has made, less those that have ended without a confirmation from outside it
 * CONFIRMEDTELLS the node and other threads: how many of them they have confirmed (`tell-counter.ts`)
 * BUSYCHANGES reader how often it has become busy with direct calls, or idle again (`busy-flag.ts`)
 * WATCHAFTER reader 0, or after how many milliseconds of being blocked one of its direct tasks may be overdue
 * OVERDUEAT reader  0, or when the direct task that has not reached its first await is overdue, in seconds of the process
 * CLOSED both       1: the ring takes no more frames. The node sets it when the reading thread has ended; see also `peer-ring.ts`
 * SPINS reader      1: the node polls this ring instead of sleeping, so the thread may do the same (`spinner.ts`)
 * ```
 */
/** A power of two. There is capacity for several milliseconds of the shortest calls. */
export const RING_BYTES: number = 256 * 1024;

export const WORD = {
	head: 0,
	tail: 1,
	sleep: 2,
	wants: 3,
	loads: 4,
	left: 5,
	own: 6,
	require: 7,
	turns: 8,
	sentTells: 9,
	confirmedTells: 10,
	busyChanges: 11,
	watchAfter: 12,
	closed: 13,
	overdueAt: 14,
	spins: 15,
} as const;
const WORD_BYTES = 64;

/** Flags in the header of a frame in the ring. */
export const IN_RING = {
	/** The ring has only the frame's header. Its bytes are in the next message of the port. */
	posted: 0x20,
	/** The reader has started the call. */
	started: 0x40,
	/** The writer withdrew the call before it was started. */
	withdrawn: 0x80,
} as const;

export interface RingMemory {
	readonly shared: SharedArrayBuffer;
	readonly words: Int32Array;
	readonly bytes: Uint8Array;
	readonly view: DataView;
	/** The same memory as `bytes`. */
	readonly integers: Int32Array;
}

export const allocateRing = (): SharedArrayBuffer => new SharedArrayBuffer(WORD_BYTES + RING_BYTES);

export function openRing(shared: SharedArrayBuffer): RingMemory {
	return {
		shared,
		words: new Int32Array(shared, 0, WORD_BYTES / 4),
		bytes: new Uint8Array(shared, WORD_BYTES),
		view: new DataView(shared, WORD_BYTES),
		integers: new Int32Array(shared, WORD_BYTES),
	};
}

export const isRingClosed = ({ words }: RingMemory): boolean => Atomics.load(words, WORD.closed) !== 0;

/** Brings a position, or the distance between two, back into the range of positions. */
export const around = (position: number): number => position & 0x7fff_ffff;

/** How many bytes a frame of `length` bytes takes in a ring. */
export const paddedSize = (length: number): number => (length + 7) & ~7;

export const ringFlags = (view: DataView, at: number): number => view.getUint8(at + 5);

/**
 * A frame belongs to the side that claims it first: its reader with `started`, or its writer with `withdrawn`. Returns false
 * if the other side was first.
 */
export function claim({ integers, view }: RingMemory, at: number, flag: number): boolean {
	if ((ringFlags(view, at) & (IN_RING.started | IN_RING.withdrawn)) !== 0) return false;
	const index = (at + 4) >> 2;
	const word = Atomics.load(integers, index);
	if ((word & ((IN_RING.started | IN_RING.withdrawn) << 8)) !== 0) return false;
	return Atomics.compareExchange(integers, index, word, word | (flag << 8)) === word;
}
