/**
 * A file with several replicas. Blocks come from all of them, and most from the fastest. Each replica's source verifies
 * what it returns.
 *
 * S1  a replica that failed is tried last during a cooldown. One with different content is not used again.
 * S2  requests are hedged: if a replica does not respond in time, the next one is tried too, and the first response
 *     wins.
 */
import {
	type Clock,
	errorMessage,
	type FileSource,
	type FileState,
	type FolderEntry,
	type IdleTimer,
	type ReadOrder,
	type Timer,
} from "@skein/kernel";
import { errnoOf, fileError, transientOf } from "../file-error.js";
import type { NamedSource } from "../open-source.js";

/** The minimum delay before a request is also sent to the next replica. */
export const HEDGE_DELAY_MS = 1_000;

export class ReplicatedSource implements FileSource {
	readonly #replicas: readonly Replica[];
	readonly #clock: Clock;

	constructor(replicas: readonly Replica[], clock: Clock) {
		this.#replicas = replicas;
		this.#clock = clock;
	}

	get isHere(): boolean {
		return this.#replicas.every(({ source }) => source.isHere);
	}

	nameOf(path: string): string {
		return this.#replicas[0]?.source.nameOf(path) ?? "";
	}

	stat(path: string, idleTimer: IdleTimer): Promise<FileState> {
		const attempts = this.#replicas.map(
			({ source }) =>
				(idleTimer: IdleTimer) =>
					source.stat(path, idleTimer),
		);
		return hedge(attempts, { clock: this.#clock, delay: HEDGE_DELAY_MS, idleTimer });
	}

	async list(): Promise<FolderEntry[]> {
		throw fileError("ENOTDIR", "only files can have several sources");
	}

	async read(_path: string, order: ReadOrder, idleTimer: IdleTimer): Promise<Uint8Array> {
		const [first, ...others] = this.#replicas
			.filter(({ fatalError }) => fatalError === undefined)
			.sort((a, b) => a.cost - b.cost);
		if (first === undefined) throw joinErrors(this.#replicas.map(({ fatalError }) => fatalError));
		for (const replica of others) replica.decayLatency();
		const attempts = [first, ...others].map((replica) => (idleTimer: IdleTimer) => replica.read(order, idleTimer));
		return hedge(attempts, { clock: this.#clock, delay: Math.max(HEDGE_DELAY_MS, 4 * first.latency), idleTimer });
	}

	async close(): Promise<void> {
		await Promise.all(this.#replicas.map(({ source }) => source.close()));
	}
}

/** For this long after a failure, a replica is used only if no other one responds. */
const COOLDOWN_MS = 5_000;

/** The state that all replicas under one address share. */
export interface ReplicaOrigin {
	cooldownUntil: number;
	hasWarned: boolean;
	/** Milliseconds per block, as a moving average. Undefined before the first block. */
	latency?: number;
}

export interface NamedReplica extends NamedSource {
	/** Absent if there is only one replica under that address. */
	readonly origin?: ReplicaOrigin;
}

/** One replica of a file, with its latency and its health. */
export class Replica {
	readonly source: FileSource;
	/** Why this replica is no longer used. */
	fatalError: Error | undefined;
	readonly #address: string;
	readonly #clock: Clock;
	readonly #origin: ReplicaOrigin;
	#inFlight = 0;
	#cooldownUntil = 0;

	constructor({ source, address, origin = { cooldownUntil: 0, hasWarned: false } }: NamedReplica, clock: Clock) {
		this.source = source;
		this.#address = address;
		this.#origin = origin;
		this.#clock = clock;
	}

	get latency(): number {
		return this.#origin.latency ?? 0;
	}

	/** The estimated time to deliver one more block. An unused replica looks fast, so that it is tried. */
	get cost(): number {
		const cost = (this.#inFlight + 1) * Math.max(1, this.latency);
		return this.isCoolingDown ? cost + 1e9 : cost;
	}

	/** True if it failed recently, or permanently. */
	get isCoolingDown(): boolean {
		return (
			this.fatalError !== undefined || this.#clock.now() < Math.max(this.#cooldownUntil, this.#origin.cooldownUntil)
		);
	}

	coolDown(): void {
		this.#cooldownUntil = this.#clock.now() + COOLDOWN_MS;
	}

	/**
	 * Called when another replica was preferred. This one is eventually tried again, because it may have become faster.
	 */
	decayLatency(): void {
		if (this.#origin.latency !== undefined) this.#origin.latency *= 0.98;
	}

	async read(order: ReadOrder, idleTimer: IdleTimer): Promise<Uint8Array> {
		if (this.fatalError !== undefined) throw this.fatalError;
		const start = this.#clock.now();
		this.#inFlight += 1;
		// Another replica won, or the read was abandoned. Record the latency here, because a stalled source may never
		// settle.
		const onAbort = (): void => {
			this.#origin.latency = Math.max(this.latency, this.#clock.now() - start);
		};
		idleTimer.signal.addEventListener("abort", onAbort, { once: true });
		try {
			const block = await this.source.read("", order, idleTimer);
			const elapsed = this.#clock.now() - start;
			this.#origin.latency = this.#origin.latency === undefined ? elapsed : (3 * this.#origin.latency + elapsed) / 4;
			return block;
		} catch (error) {
			if (!idleTimer.signal.aborted) this.#fail(error as Error);
			throw error;
		} finally {
			idleTimer.signal.removeEventListener("abort", onAbort);
			this.#inFlight -= 1;
		}
	}

	#fail(error: Error): void {
		const errno = errnoOf(error);
		if (errno === "ESTALE") this.fatalError = error;
		this.coolDown();
		if (errno === "EIO" || errno === "ETIMEDOUT") this.#origin.cooldownUntil = this.#cooldownUntil;
		if (this.#origin.hasWarned) return;
		this.#origin.hasWarned = true;
		process.emitWarning(
			`${this.#address} is skipped, and the other sources are used: ${error.message}`,
			"SkeinWarning",
		);
	}
}

export interface HedgeOptions {
	readonly clock: Clock;
	/** The next attempt starts when one has failed, or after this many milliseconds without a response. */
	readonly delay: number;
	readonly idleTimer: IdleTimer;
}

/**
 * Starts the attempts one after another, returns the first result, and aborts the others.
 * @throws an error with all their reasons if every attempt fails
 */
export async function hedge<T>(
	attempts: readonly ((idleTimer: IdleTimer) => Promise<T>)[],
	{ clock, delay, idleTimer: { signal, heard } }: HedgeOptions,
): Promise<T> {
	const stop = new AbortController();
	const end = (): void => stop.abort();
	signal.addEventListener("abort", end, { once: true });
	let timer: Timer | undefined;
	try {
		return await new Promise<T>((resolve, reject) => {
			const errors: unknown[] = [];
			const remaining = attempts.values();
			const next = (): void => {
				timer?.cancel();
				const { value: attempt } = stop.signal.aborted ? { value: undefined } : remaining.next();
				if (attempt === undefined) return;
				timer = clock.schedule(delay, next);
				attempt({ signal: stop.signal, heard }).then(resolve, (error: unknown) => {
					errors.push(error);
					if (errors.length === attempts.length || stop.signal.aborted) reject(joinErrors(errors));
					else next();
				});
			};
			next();
		});
	} finally {
		timer?.cancel();
		signal.removeEventListener("abort", end);
		end();
	}
}

/** The error keeps its code if all have the same one. */
export function joinErrors(errors: readonly unknown[]): unknown {
	if (errors.length === 1) return errors[0];
	const [errno, ...others] = new Set(errors.map(errnoOf));
	const reasons = errors.map(errorMessage);
	const isSame = others.length === 0;
	// If any error is transient, a retry may succeed.
	const transient = errors.map(transientOf).find((one) => one !== undefined);
	return fileError(
		isSame ? (errno ?? "EIO") : "EIO",
		`no source is responding: ${reasons.join("; ")}`,
		errors[0],
		transient,
	);
}
