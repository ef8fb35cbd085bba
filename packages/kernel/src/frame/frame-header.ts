/**
 * The fixed 32-byte header of every frame, on links between nodes and in worker channels between threads alike.
 *
 * ```
 *  0 u32 length     the whole frame in bytes, header included
 *  4 u8  kind       FrameKind
 *  5 u8  flags      1: attachments follow the payload; 2: CALL and OK, the payload is in the encoding of the
 *                   function's contract; 4: CALL with flag 2, the caller takes the contents of shared values in the result;
 *                   the upper five bits: on a link the number of the frame, in worker channels the pool's ring's own
 *  6 u16 attempt    0 for the first
 *  8 u32 call       slot and generation, chosen by the caller
 * 12 u32 target     CALL: index in the callee's function table; ABORT: an AbortMode; CANCELLED: a CancelCause; LOST: a LostCause; ITEMS, CREDIT, END:
 *                   which stream of the call; OK: KEPT if the caller has taken over the result where it is; else 0
 * 16 u32 remaining  CALL: milliseconds left until the deadline, 0 for none; replies: microseconds of thread time, 0 when it was not measured;
 *                   ITEMS: values in the frame; CREDIT: values more
 * 20 u32 sections   bytes of optional sections between the header and the payload
 * 24 u32 origin     CALL: half of the task id, drawn by the runtime that spawned the task; from a thread up to its node: the
 *                   number that the worker channel has for the call of the task which makes this one, NO_CALL when none does
 * 28 u32 sequence   CALL: the other half, counted by that runtime; CREDIT: bytes more
 * ```
 * All numbers are little-endian. A frame passes from a link to a worker channel and back by patching `call` and
 * `target` in place: nobody between caller and worker reads the payload.
 */

export const HEADER_BYTES = 32;

export const FrameKind = {
	call: 1,
	ok: 2,
	threw: 3,
	cancelled: 4,
	/** The node did not admit the call; the payload is an encoded error. It did not run. */
	refused: 5,
	/** Says what should happen to a call that was sent: see AbortMode. */
	abort: 6,
	/** The thread that ran the call ended; the payload is an encoded error. The call may have run. */
	lost: 7,
	/** On links: a `Control` message. In worker channels: a request in JSON, such as to move the clock. */
	control: 8,
	ping: 9,
	pong: 10,
	hello: 11,
	/** Response to a hello that cannot be accepted; the payload is an encoded reason. The link closes. */
	reject: 12,
	/** In worker channels: the thread has started the call and did not finish it at once. On links: the call cannot be withdrawn. */
	started: 13,
	/** In worker channels only: gives a function the index that later calls use for it; the payload is JSON. */
	define: 14,
	/** On links only: a part of a long frame. */
	part: 15,
	/** Values of a stream of a call, sent to the caller. */
	items: 16,
	/** How many more values and bytes of a stream its reader accepts; no payload. */
	credit: 17,
	/** A stream ends before its call does. The payload is an encoded error, or empty. */
	end: 18,
	/** The same three kinds, sent to the callee. */
	itemsDown: 24,
	creditDown: 25,
	endDown: 26,
	/** In worker channels only: how far a map of a task has come; the payload is JSON. */
	mapProgress: 27,
	/** In worker channels only: what the node has to know of the thread's direct calls; the payload is JSON. */
	directCalls: 28,
} as const;
export type FrameKind = (typeof FrameKind)[keyof typeof FrameKind];

/** What an ABORT asks for, in its `target`. */
export const AbortMode = {
	/** The task's signal fires. A task that has not started never runs. */
	abort: 0,
	/**
	 * The thread that runs the task is ended. In worker channels: the thread completes the call now, whatever its task
	 * does.
	 */
	kill: 1,
	/** The call continues when its link ends, and when the task that made it ends. */
	detach: 2,
	/** In worker channels only: the task's signal fires, but what the task then returns counts. */
	hurry: 3,
	/** The result stays on the node that runs the call. That node offers it to the caller on the stream KEPT_STREAM. */
	keep: 4,
	/**
	 * On links only: the node withdraws the call if it has not started (`CancelCause.withdrawn`), and else responds with
	 * STARTED.
	 */
	withdraw: 5,
} as const;
export type AbortMode = (typeof AbortMode)[keyof typeof AbortMode];

/** The `target` of an OK without a payload, whose caller has taken over the result where it is. */
export const KEPT = 1;

/** In the `target` of THREW: the call of a durable run has ended because the run continues later, which is not a failure. */
export const SUSPENDED = 1;

/** Why a call was cancelled, in the `target` of CANCELLED. */
export const CancelCause = { abort: 0, deadline: 1, runTimeout: 2, withdrawn: 3 } as const;
export type CancelCause = (typeof CancelCause)[keyof typeof CancelCause];

/**
 * What a thread reports about a task that has started, in the `target` of STARTED: whether it waits for something of Skein, and which
 * programs it has started. Their numbers are in `remaining`. Between `holds` and `releases`, a task whose result is kept reads
 * its arguments or waits until its node has space for the result. With `runs`, `remaining` is what is left of the task's
 * `runTimeout`, or 0 if that time does not count now. Two concern no task: with `full` the thread has passed `pool.recycle.memory`, and
 * with `stale` it asks to be replaced, because the state of its modules blocks tasks.
 */
export const TaskEvent = {
	begins: 0,
	waits: 1,
	resumes: 2,
	starts: 3,
	ended: 4,
	holds: 5,
	releases: 6,
	runs: 7,
	full: 8,
	stale: 9,
} as const;

/** Whether a lost call can have run, in the `target` of LOST. */
export const LostCause = { mayHaveRun: 0, neverBegan: 1 } as const;
export type LostCause = (typeof LostCause)[keyof typeof LostCause];

/** Used in place of a call's number where there is no call. */
export const NO_CALL = 0xffff_ffff;

const OFFSET = {
	length: 0,
	kind: 4,
	flags: 5,
	attempt: 6,
	call: 8,
	target: 12,
	remaining: 16,
	sections: 20,
	origin: 24,
	sequence: 28,
} as const;

const TYPED = 2;
const TAKES_CONTENTS = 4;
/** The frame's number begins at this bit of the flags. */
const NUMBER_SHIFT = 3;
const OTHER_FLAGS = (1 << NUMBER_SHIFT) - 1;
/** The number wraps around to 0 after this. */
const LAST_NUMBER = 0xff >>> NUMBER_SHIFT;

export interface FrameFields {
	readonly kind: FrameKind;
	readonly call?: number;
	readonly target?: number;
	readonly attempt?: number;
	readonly remaining?: number;
	readonly sections?: number;
	readonly origin?: number;
	readonly sequence?: number;
}

/** Writes a header for `payloadBytes` bytes of sections and payload that follow it. */
export function writeHeader(view: DataView, at: number, fields: FrameFields, payloadBytes: number): void {
	view.setUint32(at, HEADER_BYTES + payloadBytes, true);
	view.setUint8(at + OFFSET.kind, fields.kind);
	view.setUint8(at + OFFSET.flags, 0);
	view.setUint16(at + OFFSET.attempt, fields.attempt ?? 0, true);
	view.setUint32(at + OFFSET.call, fields.call ?? 0, true);
	view.setUint32(at + OFFSET.target, fields.target ?? 0, true);
	view.setUint32(at + OFFSET.remaining, fields.remaining ?? 0, true);
	view.setUint32(at + OFFSET.sections, fields.sections ?? 0, true);
	view.setUint32(at + OFFSET.origin, fields.origin ?? 0, true);
	view.setUint32(at + OFFSET.sequence, fields.sequence ?? 0, true);
}

export const frameLength = (view: DataView, at: number): number => view.getUint32(at + OFFSET.length, true);
export const frameKind = (view: DataView, at: number): number => view.getUint8(at + OFFSET.kind);
export const frameTyped = (view: DataView, at: number): boolean => (view.getUint8(at + OFFSET.flags) & TYPED) !== 0;
/** Marks the payload as written in the encoding of the contract. The header must not have other flags yet. */
export const setFrameTyped = (view: DataView, at: number): void => view.setUint8(at + OFFSET.flags, TYPED);
/** Like `setFrameTyped`, for a call. */
export const setCallTyped = (view: DataView, at: number): void =>
	view.setUint8(at + OFFSET.flags, TYPED | TAKES_CONTENTS);
/** False for typed calls of releases before 0.3.0. Where a contract names `Shared`, they accept only an address. */
export const callTakesContents = (view: DataView, at: number): boolean =>
	(view.getUint8(at + OFFSET.flags) & TAKES_CONTENTS) !== 0;
/** A typed frame has no attachments, because whatever is attached to a message makes the frame a generic one. */
export const setFrameGeneric = (view: DataView, at: number): void => view.setUint8(at + OFFSET.flags, 0);
/** Frames have a number on links only. */
export const frameNumber = (view: DataView, at: number): number => view.getUint8(at + OFFSET.flags) >>> NUMBER_SHIFT;
export const nextFrameNumber = (number: number): number => (number + 1) & LAST_NUMBER;
export const setFrameNumber = (view: DataView, at: number, number: number): void =>
	view.setUint8(at + OFFSET.flags, (view.getUint8(at + OFFSET.flags) & OTHER_FLAGS) | (number << NUMBER_SHIFT));
export const frameAttempt = (view: DataView, at: number): number => view.getUint16(at + OFFSET.attempt, true);
export const frameCall = (view: DataView, at: number): number => view.getUint32(at + OFFSET.call, true);
export const frameTarget = (view: DataView, at: number): number => view.getUint32(at + OFFSET.target, true);
export const frameRemaining = (view: DataView, at: number): number => view.getUint32(at + OFFSET.remaining, true);
export const frameSequence = (view: DataView, at: number): number => view.getUint32(at + OFFSET.sequence, true);
export const frameOrigin = (view: DataView, at: number): number => view.getUint32(at + OFFSET.origin, true);
export const frameSections = (view: DataView, at: number): number => view.getUint32(at + OFFSET.sections, true);

/** The id of a task as a string is the same for the handle and inside the task, on every node. */
export const formatTaskId = (origin: number, sequence: number): string =>
	`${origin.toString(36)}-${sequence.toString(36)}`;

export const setFrameAttempt = (view: DataView, at: number, attempt: number): void =>
	view.setUint16(at + OFFSET.attempt, attempt, true);

export const setFrameSections = (view: DataView, at: number, bytes: number): void =>
	view.setUint32(at + OFFSET.sections, bytes, true);
export const setFrameRemaining = (view: DataView, at: number, value: number): void =>
	view.setUint32(at + OFFSET.remaining, value, true);
export const setFrameOrigin = (view: DataView, at: number, origin: number): void =>
	view.setUint32(at + OFFSET.origin, origin, true);
export const setFrameCall = (view: DataView, at: number, call: number): void =>
	view.setUint32(at + OFFSET.call, call, true);
export const setFrameTarget = (view: DataView, at: number, target: number): void =>
	view.setUint32(at + OFFSET.target, target, true);
export const setFrameLength = (view: DataView, at: number, length: number): void => view.setUint32(at, length, true);

/** Where the payload of the frame at `at` begins. */
export const payloadStart = (view: DataView, at: number): number => at + HEADER_BYTES + frameSections(view, at);
