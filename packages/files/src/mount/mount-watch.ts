/** Counts what a mount does, says when its source is in trouble, and lets requests fail at once while it is. */
import { type Clock, type FileSource, type Patience, type Timer, wait } from "@skein/kernel";
import { DurationTally, type MountMetrics } from "@skein/runtime/seam";
import { errnoOf } from "../file-error.js";

/** Milliseconds. Single failures are ordinary. Trouble is when no request succeeds for so long. */
const TROUBLE = 3_000;

export interface MountWatchOptions {
	readonly folder: string;
	readonly clock: Clock;
	readonly log: (message: string) => void;
}

export class MountWatch {
	readonly counts = {
		reads: 0,
		readBytes: 0,
		hits: 0,
		fetchedBytes: 0,
		stored: 0,
		storedBytes: 0,
		sourceErrors: 0,
		errors: 0,
	};
	readonly #options: MountWatchOptions;
	readonly #fetched = new DurationTally();
	/** A folder of this machine that is slow means only that the machine is busy. */
	#isHere = false;
	#waiting = 0;
	/** Since when requests wait or fail, without any data. */
	#since = 0;
	#timer: Timer | undefined;
	#failure: Error | undefined;
	#trouble: string | undefined;

	constructor(options: MountWatchOptions) {
		this.#options = options;
	}

	metrics(): MountMetrics {
		return { folder: this.#options.folder, ...this.counts, fetched: this.#fetched.value, trouble: this.#trouble };
	}

	/** Returns the source for reading, with every attempt counted. */
	around(source: FileSource): FileSource {
		const { clock } = this.#options;
		this.#isHere = source.isHere;
		return {
			isHere: source.isHere,
			nameOf: (path) => source.nameOf(path),
			stat: (path, patience) => this.#watch(patience, (watched) => source.stat(path, watched)),
			list: (path, patience) => this.#watch(patience, (watched) => source.list(path, watched)),
			read: async (path, order, patience) => {
				const start = clock.now();
				const bytes = await this.#watch(patience, (watched) => source.read(path, order, watched));
				this.#fetched.add(clock.now() - start);
				this.counts.fetchedBytes += bytes.length;
				return bytes;
			},
			close: () => source.close(),
		};
	}

	async #watch<T>({ signal, heard }: Patience, work: (patience: Patience) => Promise<T>): Promise<T> {
		const { clock } = this.#options;
		if (this.#waiting === 0 && this.#failure === undefined) this.#since = clock.now();
		this.#waiting += 1;
		this.#timer ??= clock.schedule(TROUBLE, () => this.#look());
		try {
			const onData = (): void => {
				this.#since = clock.now();
				heard();
			};
			const result = await work({ signal, heard: onData });
			this.#answered();
			return result;
		} catch (error) {
			if (signal.aborted || isOfSource(error)) {
				this.counts.sourceErrors += 1;
				this.#failure = (signal.aborted ? signal.reason : error) as Error;
			} else this.#answered();
			throw error;
		} finally {
			this.#waiting -= 1;
		}
	}

	#answered(): void {
		this.#since = this.#options.clock.now();
		this.#failure = undefined;
		if (this.#trouble !== undefined) this.#options.log("the source is responding again");
		this.#trouble = undefined;
	}

	#look(): void {
		const { clock, log } = this.#options;
		this.#timer = undefined;
		const isSilent = this.#waiting > 0 && !this.#isHere;
		if (this.#trouble !== undefined || (!isSilent && this.#failure === undefined)) return;
		const left = this.#since + TROUBLE - clock.now();
		if (left > 0) this.#timer = clock.schedule(left, () => this.#look());
		else {
			this.#trouble = `the source is unhealthy: ${this.#failure?.message ?? `it has not responded for ${TROUBLE / 1000} s`}`;
			log(this.#trouble);
		}
	}
}

/** Milliseconds between two requests to a source that has failed. */
const PAUSE = 500;

export interface SourceHealthOptions {
	readonly clock: Clock;
	/** Sends a small request to the source. */
	readonly ask: () => Promise<unknown>;
}

/**
 * Whether the source of a mount answers. After one failure, everything fails at once until the source answers again.
 * The kernel repeats a failed read, and programs go on reading, so each of them would otherwise wait for the whole time
 * limit.
 */
export class SourceHealth {
	readonly #options: SourceHealthOptions;
	#failure: Error | undefined;
	#isClosed = false;

	constructor(options: SourceHealthOptions) {
		this.#options = options;
	}

	async use<T>(work: () => Promise<T>): Promise<T> {
		if (this.#failure !== undefined) throw this.#failure;
		try {
			return await work();
		} catch (error) {
			if (isOfSource(error) && this.#failure === undefined) {
				this.#failure = error as Error;
				void this.#askAgain();
			}
			throw error;
		}
	}

	/** Sends no more requests. */
	close(): void {
		this.#isClosed = true;
	}

	async #askAgain(): Promise<void> {
		while (!this.#isClosed && this.#failure !== undefined) {
			try {
				await this.#options.ask();
				this.#failure = undefined;
			} catch (error) {
				// Any other error is an answer of the source, too.
				if (!isOfSource(error)) this.#failure = undefined;
				else await wait(this.#options.clock, PAUSE);
			}
		}
	}
}

const isOfSource = (error: unknown): boolean => /^(EIO|ETIMEDOUT)$/.test(errnoOf(error) ?? "EIO");
