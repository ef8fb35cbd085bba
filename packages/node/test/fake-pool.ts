/** A pool without threads. The test completes the calls itself. */
import {
	type Frame,
	FrameKind,
	frameIn,
	HEADER_BYTES,
	type Pool,
	type PoolCall,
	type PoolStats,
	SlotTable,
	writeHeader,
} from "@skein/kernel";

const STATS: PoolStats = { threads: 1, queued: 0, running: 0, completed: 0, threadsLost: 0, messages: 0 };

export class FakePool implements Pool {
	readonly aborted: PoolCall[] = [];
	readonly killed: PoolCall[] = [];
	/** The frames as they were submitted. */
	readonly frames: Uint8Array[] = [];
	/** The next `submit` throws this. */
	failure: Error | undefined;
	readonly #calls = new SlotTable<PoolCall>();

	submit(call: PoolCall, { bytes, start, end }: Frame): void {
		if (this.failure !== undefined) throw this.failure;
		call.id = this.#calls.add(call);
		call.phase = "started";
		this.frames.push(bytes.slice(start, end));
	}

	/** Calls that wait for a thread. */
	readonly unstarted = new Set<PoolCall>();

	takeBack(call: PoolCall): boolean {
		if (!this.unstarted.delete(call)) return false;
		this.answer(call, FrameKind.cancelled);
		return true;
	}

	/** What a thread, or the queue before it, does at once when a call is aborted. */
	onAbort: (call: PoolCall) => void = () => undefined;

	abort(call: PoolCall): void {
		call.aborted = true;
		this.aborted.push(call);
		this.onAbort(call);
	}

	hurry(): void {}

	kill(call: PoolCall): void {
		call.aborted = true;
		this.killed.push(call);
	}

	calls(): readonly PoolCall[] {
		return this.#calls.values();
	}

	stats(): PoolStats {
		return STATS;
	}

	async close(): Promise<void> {}

	/** Completes a call as a thread would: with the pool's own number in the frame, which lies inside a longer run of bytes. */
	answer(call: PoolCall, kind: FrameKind = FrameKind.ok, before = 0): void {
		this.#calls.delete(call.id);
		const frame = frameIn(new Uint8Array(before + HEADER_BYTES));
		frame.start = before;
		writeHeader(frame.view, before, { kind, call: call.id }, 0);
		call.onReply(frame);
	}
}
