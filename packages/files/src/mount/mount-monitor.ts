/** Collects a mount's metrics, reports when its source is unhealthy, and makes requests fail fast while it is. */
import { type Clock, type FileSource, type IdleTimer, type Timer, wait } from "@skein/kernel";
import { DurationTally, type MountMetrics } from "@skein/runtime/seam";
import { isSourceFailure } from "../file-error.js";

/** Single failures are normal. A source is unhealthy when no request has succeeded for this long. */
const UNHEALTHY_AFTER_MS = 3_000;

export interface MountMonitorOptions {
	readonly folder: string;
	readonly clock: Clock;
	readonly log: (message: string) => void;
}

export class MountMonitor {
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
	readonly #options: MountMonitorOptions;
	readonly #fetched = new DurationTally();
	/** A slow local directory only means that the machine is busy. */
	#isHere = false;
	#inFlight = 0;
	/** Since when requests have been waiting or failing without any data. */
	#since = 0;
	#timer: Timer | undefined;
	#failure: Error | undefined;
	#problem: string | undefined;

	constructor(options: MountMonitorOptions) {
		this.#options = options;
	}

	metrics(): MountMetrics {
		return { folder: this.#options.folder, ...this.counts, fetched: this.#fetched.value, trouble: this.#problem };
	}

	/** Wraps a source for reading, so that every attempt is counted. */
	wrap(source: FileSource): FileSource {
		const { clock } = this.#options;
		this.#isHere = source.isHere;
		return {
			isHere: source.isHere,
			nameOf: (path) => source.nameOf(path),
			stat: (path, idleTimer) => this.#watch(idleTimer, (watched) => source.stat(path, watched)),
			list: (path, idleTimer) => this.#watch(idleTimer, (watched) => source.list(path, watched)),
			read: async (path, order, idleTimer) => {
				const start = clock.now();
				const bytes = await this.#watch(idleTimer, (watched) => source.read(path, order, watched));
				this.#fetched.add(clock.now() - start);
				this.counts.fetchedBytes += bytes.length;
				return bytes;
			},
			close: () => source.close(),
		};
	}

	async #watch<T>({ signal, heard }: IdleTimer, work: (idleTimer: IdleTimer) => Promise<T>): Promise<T> {
		const { clock } = this.#options;
		if (this.#inFlight === 0 && this.#failure === undefined) this.#since = clock.now();
		this.#inFlight += 1;
		this.#timer ??= clock.schedule(UNHEALTHY_AFTER_MS, () => this.#checkHealth());
		try {
			const onData = (): void => {
				this.#since = clock.now();
				heard();
			};
			const result = await work({ signal, heard: onData });
			this.#onResponse();
			return result;
		} catch (error) {
			if (signal.aborted || isSourceFailure(error)) {
				this.counts.sourceErrors += 1;
				this.#failure = (signal.aborted ? signal.reason : error) as Error;
			} else this.#onResponse();
			throw error;
		} finally {
			this.#inFlight -= 1;
		}
	}

	#onResponse(): void {
		this.#since = this.#options.clock.now();
		this.#failure = undefined;
		if (this.#problem !== undefined) this.#options.log("the source is responding again");
		this.#problem = undefined;
	}

	#checkHealth(): void {
		const { clock, log } = this.#options;
		this.#timer = undefined;
		const isSilent = this.#inFlight > 0 && !this.#isHere;
		if (this.#problem !== undefined || (!isSilent && this.#failure === undefined)) return;
		const remaining = this.#since + UNHEALTHY_AFTER_MS - clock.now();
		if (remaining > 0) this.#timer = clock.schedule(remaining, () => this.#checkHealth());
		else {
			this.#problem = `the source is unhealthy: ${this.#failure?.message ?? `it has not responded for ${UNHEALTHY_AFTER_MS / 1000} s`}`;
			log(this.#problem);
		}
	}
}

/** The delay between two probes of a source that has failed. */
const PROBE_INTERVAL_MS = 500;

export interface SourceHealthOptions {
	readonly clock: Clock;
	/** Sends a small request to the source. */
	readonly probe: () => Promise<unknown>;
}

/**
 * A circuit breaker for a mount's source. After one failure, all requests fail fast until a probe succeeds. The kernel
 * retries a failed read, and programs continue to read, so each request would otherwise wait for the whole timeout.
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
			if (isSourceFailure(error) && this.#failure === undefined) {
				this.#failure = error as Error;
				void this.#probeUntilHealthy();
			}
			throw error;
		}
	}

	/** Stops probing. */
	close(): void {
		this.#isClosed = true;
	}

	async #probeUntilHealthy(): Promise<void> {
		while (!this.#isClosed && this.#failure !== undefined) {
			try {
				await this.#options.probe();
				this.#failure = undefined;
			} catch (error) {
				// Any other error shows that the source responds.
				if (!isSourceFailure(error)) this.#failure = undefined;
				else await wait(this.#options.clock, PROBE_INTERVAL_MS);
			}
		}
	}
}
