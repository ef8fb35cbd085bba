/**
 * Calls that no channel could take yet, in the order of their arrival. Aborted ones are skipped.
 *
 * Q1  a waiting call costs only its bytes and one entry in a list. Small frames are stored one after the other in large
 *     buffers, and a buffer is released when the last call in it has left.
 * Q2  an empty queue keeps a small buffer. Under an adaptive limit it becomes empty after nearly every call.
 */
import {
	type Frame,
	frameOrigin,
	frameRemaining,
	keepFrame,
	LARGE_FRAME_BYTES,
	type PoolCall,
	setFrameRemaining,
} from "@skein/kernel";

/** A buffer that fills up is followed by one of twice its size, within these bounds. */
const [MIN_CHUNK_BYTES, MAX_CHUNK_BYTES] = [LARGE_FRAME_BYTES, 256 * 1024];
/** The list is compacted when this many entries at its front are finished, and they are at least half of it. */
const COMPACT_AT_ENTRIES = 4_096;

interface Chunk {
	readonly bytes: Uint8Array;
	readonly view: DataView;
	used: number;
}

export class CallQueue {
	/** The number of calls that still have to run. */
	size = 0;
	#calls: PoolCall[] = [];
	/** For each call, the chunk with its frame, or a frame of its own. */
	#homes: (Chunk | Frame)[] = [];
	#starts: number[] = [];
	#head = 0;
	#last: Chunk | undefined;
	/** Where `frameOf` found its last call. Lookups come in queue order. */
	#found = 0;
	readonly #lent: Frame = {
		bytes: new Uint8Array(),
		view: new DataView(new ArrayBuffer(0)),
		start: 0,
		end: 0,
		attachments: undefined,
	};

	push(call: PoolCall, frame: Frame): void {
		const { home, start } = this.#store(frame);
		this.#calls.push(call);
		this.#homes.push(home);
		this.#starts.push(start);
		this.size += 1;
	}

	/** Puts calls that had left the queue in front of all others. This copies the whole list, but it happens rarely. */
	putBack(calls: readonly PoolCall[], frames: readonly Frame[]): void {
		const stored = frames.map((frame) => this.#store(frame));
		this.#calls = [...calls, ...this.#calls.slice(this.#head)];
		this.#homes = [...stored.map(({ home }) => home), ...this.#homes.slice(this.#head)];
		this.#starts = [...stored.map(({ start }) => start), ...this.#starts.slice(this.#head)];
		this.#head = 0;
		this.size += calls.length;
	}

	/** The next call that is still queued. It stays first until `shift`. */
	peek(): PoolCall | undefined {
		while (this.#head < this.#calls.length) {
			const call = this.#calls[this.#head]!;
			if (call.phase === "queued") return call;
			this.#advance();
		}
		return undefined;
	}

	/** The frame of the call that `peek` returned. It is valid until the next call of this function. */
	frame(): Frame {
		const home = this.#homes[this.#head]!;
		if ("end" in home) return home;
		const lent = this.#lent;
		lent.bytes = home.bytes;
		lent.view = home.view;
		lent.start = this.#starts[this.#head]!;
		lent.end = lent.start + home.view.getUint32(lent.start, true);
		return lent;
	}

	/** A copy of the frame of a call that waits here. A large frame shares its memory with the copy. */
	frameOf(call: PoolCall): Frame | undefined {
		const after = this.#calls.indexOf(call, Math.max(this.#head, this.#found));
		const at = after >= 0 ? after : this.#calls.indexOf(call, this.#head);
		if (at < 0) return undefined;
		this.#found = at;
		const home = this.#homes[at]!;
		if ("end" in home) return keepFrame(home);
		const start = this.#starts[at]!;
		return keepFrame({ ...home, start, end: start + home.view.getUint32(start, true), attachments: undefined });
	}

	/** For each call that waits here, the origin of the thread that has made it. */
	*callers(): Generator<number> {
		for (let at = this.#head; at < this.#calls.length; at += 1) {
			const home = this.#homes[at]!;
			if (this.#calls[at]!.phase === "queued")
				yield frameOrigin(home.view, "end" in home ? home.start : this.#starts[at]!);
		}
	}

	shift(): void {
		this.size -= 1;
		this.#advance();
	}

	/** Records that a call left the queue without being sent. */
	forget(): void {
		this.size -= 1;
	}

	#store(frame: Frame): { home: Chunk | Frame; start: number } {
		const length = frame.end - frame.start;
		if (frame.attachments !== undefined || length > LARGE_FRAME_BYTES) return { home: keepFrame(frame), start: 0 };
		const chunk = this.#chunkFor(length);
		const start = chunk.used;
		chunk.bytes.set(frame.bytes.subarray(frame.start, frame.end), start);
		chunk.used += length;
		return { home: chunk, start };
	}

	#chunkFor(length: number): Chunk {
		const size = this.#last?.bytes.length ?? 0;
		if (this.#last === undefined || size - this.#last.used < length) {
			const bytes = new Uint8Array(Math.min(Math.max(MIN_CHUNK_BYTES, 2 * size), MAX_CHUNK_BYTES));
			this.#last = { bytes, view: new DataView(bytes.buffer), used: 0 };
		}
		return this.#last;
	}

	#advance(): void {
		this.#head += 1;
		const isEmpty = this.#head === this.#calls.length;
		if (!isEmpty && (this.#head < COMPACT_AT_ENTRIES || this.#head < this.#calls.length / 2)) return;
		if (isEmpty && this.#last?.bytes.length !== MIN_CHUNK_BYTES) this.#last = undefined;
		this.#calls = this.#calls.slice(this.#head);
		this.#homes = this.#homes.slice(this.#head);
		this.#starts = this.#starts.slice(this.#head);
		this.#head = 0;
	}
}

/** Counts the time that a call waits in the queue against its deadline. The call's frame has the time that is left. */
export function enterQueue(call: PoolCall, { view, start }: Frame, now: number): void {
	call.phase = "queued";
	call.position = -1;
	call.since = now;
	const remaining = frameRemaining(view, start);
	if (remaining !== 0) call.expires = now + remaining;
}

export function leaveQueue({ expires }: PoolCall, { view, start }: Frame, clock: { now(): number }): void {
	if (expires !== undefined) setFrameRemaining(view, start, Math.max(1, Math.ceil(expires - clock.now())));
}
