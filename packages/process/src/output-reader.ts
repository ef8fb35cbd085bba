/**
 * Reads the stdout and stderr of a program on its node, as one sequence.
 *
 * While the program runs, they are read only as fast as the caller takes them. After its exit they are read ahead, so that
 * a slow caller does not use up the time that the program's children have to finish.
 */
import type { Readable } from "node:stream";
import { type Clock, nextTurn, realClock } from "@skein/kernel";
import type { ProgramOutput } from "./process-run.js";

const MAX_READ_AHEAD_BYTES = 16 * 2 ** 20;

export class OutputReader {
	readonly #sources: readonly Readable[];
	readonly #clock: Clock;
	readonly #chunks: ProgramOutput[] = [];
	#bufferedBytes = 0;
	#mode: "on demand" | "ahead" | "discard" = "on demand";
	#hasRead = false;
	#wake = (): void => undefined;
	#onClosed = (): void => undefined;

	constructor(stdout: Readable, stderr: Readable, clock: Clock = realClock) {
		this.#sources = [stdout, stderr];
		this.#clock = clock;
		for (const source of this.#sources) source.on("readable", () => this.#update()).on("close", () => this.#update());
	}

	async *read(): AsyncGenerator<ProgramOutput, void> {
		for (;;) {
			if (this.#chunks.length === 0) this.#pull();
			const chunk = this.#chunks.shift();
			if (chunk !== undefined) {
				this.#bufferedBytes -= chunk[1].length;
				yield chunk;
			} else if (this.#isClosed) return;
			else
				await new Promise<void>((resolve) => {
					this.#wake = resolve;
				});
		}
	}

	/** Reads ahead from now on. Resolves when both outputs have closed, or with whether they were used in that time. */
	async drain(timeoutMs: number): Promise<"closed" | "active" | "idle"> {
		if (this.#mode === "on demand") this.#mode = "ahead";
		this.#hasRead = false;
		await new Promise<void>((resolve) => {
			// After the event loop was blocked, the timer runs before the pipes are polled.
			const timer = this.#clock.schedule(timeoutMs, () => nextTurn(resolve));
			this.#onClosed = () => {
				timer.cancel();
				resolve();
			};
			this.#update();
		});
		if (this.#isClosed) return "closed";
		return this.#hasRead || this.#bufferedBytes >= MAX_READ_AHEAD_BYTES ? "active" : "idle";
	}

	/** Called when the caller has left. A detached program and its daemons can continue writing. */
	discard(): void {
		this.#mode = "discard";
		this.#update();
	}

	/** Ends the sequence after what has been read. */
	close(): void {
		if (this.#mode !== "discard") for (const source of this.#sources) source.destroy();
	}

	get #isClosed(): boolean {
		return this.#sources.every(({ destroyed }) => destroyed);
	}

	#update(): void {
		while (this.#mode === "discard" || (this.#mode === "ahead" && this.#bufferedBytes < MAX_READ_AHEAD_BYTES))
			if (!this.#pull()) break;
		this.#wake();
		if (this.#isClosed) this.#onClosed();
	}

	/** Returns false if there was nothing to read. */
	#pull(): boolean {
		let hasRead = false;
		for (const stream of [1, 2] as const) {
			const bytes = this.#sources[stream - 1]!.read() as Buffer | null;
			if (bytes === null) continue;
			hasRead = true;
			if (this.#mode === "discard") continue;
			this.#chunks.push([stream, bytes]);
			this.#bufferedBytes += bytes.length;
		}
		this.#hasRead ||= hasRead;
		return hasRead;
	}
}
