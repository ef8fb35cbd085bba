/**
 * A pool that is created with its first call. Calls that arrive before it is ready wait for it, in order.
 *
 * W1  if the pool cannot be created, the waiting calls are refused, and the next call tries again.
 */
import { failureFrame } from "@skein/codec";
import {
	bareFrame,
	errorMessage,
	type Frame,
	FrameKind,
	isSkeinError,
	keepFrame,
	type Pool,
	type PoolCall,
	type PoolStats,
	SkeinError,
} from "@skein/kernel";

const NOTHING: PoolStats = { threads: 0, queued: 0, running: 0, completed: 0, threadsLost: 0, messages: 0 };

export function createLatePool(make: () => Promise<Pool>): Pool {
	return new LatePool(make);
}

class LatePool implements Pool {
	readonly #create: () => Promise<Pool>;
	readonly #waiting = new Map<PoolCall, Frame>();
	#pool: Pool | undefined;
	#creating: Promise<void> | undefined;
	#closed = false;

	constructor(make: () => Promise<Pool>) {
		this.#create = make;
	}

	submit(call: PoolCall, frame: Frame): void {
		if (this.#pool !== undefined) {
			this.#pool.submit(call, frame);
			return;
		}
		call.phase = "queued";
		this.#waiting.set(call, keepFrame(frame));
		this.#creating ??= this.#open();
	}

	takeBack(call: PoolCall): boolean {
		if (!this.#waiting.has(call)) return this.#pool?.takeBack(call) ?? false;
		this.abort(call);
		return true;
	}

	abort(call: PoolCall, grace?: number): void {
		if (this.#waiting.has(call)) this.#respond(call, bareFrame(FrameKind.cancelled, 0));
		else this.#pool?.abort(call, grace);
	}

	hurry(call: PoolCall): void {
		if (!this.#waiting.has(call)) this.#pool?.hurry(call);
	}

	kill(call: PoolCall): void {
		if (this.#waiting.has(call)) this.abort(call);
		else this.#pool?.kill(call);
	}

	calls(): readonly PoolCall[] {
		return [...this.#waiting.keys(), ...(this.#pool?.calls() ?? [])];
	}

	stats(): PoolStats {
		const { queued, ...others } = this.#pool?.stats() ?? NOTHING;
		return { ...others, queued: queued + this.#waiting.size };
	}

	async close(): Promise<void> {
		this.#closed = true;
		this.#refuse(closed());
		await this.#creating;
		await this.#pool?.close();
	}

	async #open(): Promise<void> {
		try {
			this.#pool = await this.#create();
		} catch (error) {
			this.#creating = undefined;
			this.#refuse(asSkeinError(error));
			return;
		}
		if (this.#closed) this.#refuse(closed());
		for (const [call, frame] of [...this.#waiting]) this.#submitNow(this.#pool, call, frame);
	}

	#submitNow(pool: Pool, call: PoolCall, frame: Frame): void {
		if (!this.#waiting.delete(call)) return;
		try {
			pool.submit(call, frame);
		} catch (error) {
			this.#respond(call, failureFrame(FrameKind.refused, asSkeinError(error)));
		}
	}

	#refuse(error: SkeinError): void {
		for (const call of [...this.#waiting.keys()]) this.#respond(call, failureFrame(FrameKind.refused, error));
	}

	#respond(call: PoolCall, frame: Frame): void {
		this.#waiting.delete(call);
		call.phase = "done";
		call.onReply(frame);
	}
}

const closed = (): SkeinError => new SkeinError("SKEIN_RUNTIME_CLOSED", "the node was closed before the call started");

function asSkeinError(error: unknown): SkeinError {
	if (isSkeinError(error)) return error;
	const message = errorMessage(error);
	return new SkeinError("SKEIN_FUNCTION_LOAD", message, { cause: error });
}
