/**
 * A file that several sources have. Its blocks come from all of them, and most from the fastest. Each source checks what
 * it returns.
 *
 * S1  a source that failed is asked last for some time. One that has other bytes is not asked again.
 * S2  nobody waits for a silent source: after some time the next one is asked as well, and the first answer counts.
 */
import {
	type Clock,
	errorMessage,
	type FileSource,
	type FileState,
	type FolderEntry,
	type Patience,
	type ReadOrder,
	type Timer,
} from "@skein/kernel";
import { errnoOf, fileError, passingOf } from "../file-error.js";
import type { NamedSource } from "../open-source.js";

/** In milliseconds. The next source is asked after this time at the earliest. */
export const SILENCE = 1_000;

export class SeveralCopies implements FileSource {
	readonly #copies: readonly Copy[];
	readonly #clock: Clock;

	constructor(copies: readonly Copy[], clock: Clock) {
		this.#copies = copies;
		this.#clock = clock;
	}

	get isHere(): boolean {
		return this.#copies.every(({ source }) => source.isHere);
	}

	nameOf(path: string): string {
		return this.#copies[0]?.source.nameOf(path) ?? "";
	}

	stat(path: string, patience: Patience): Promise<FileState> {
		const asked = this.#copies.map(
			({ source }) =>
				(patience: Patience) =>
					source.stat(path, patience),
		);
		return firstAnswer(asked, { clock: this.#clock, after: SILENCE, patience });
	}

	async list(): Promise<FolderEntry[]> {
		throw fileError("ENOTDIR", "only files can have several sources");
	}

	async read(_path: string, order: ReadOrder, patience: Patience): Promise<Uint8Array> {
		const [first, ...others] = this.#copies
			.filter(({ refusal }) => refusal === undefined)
			.sort((a, b) => a.cost - b.cost);
		if (first === undefined) throw joinErrors(this.#copies.map(({ refusal }) => refusal));
		for (const copy of others) copy.passOver();
		const asked = [first, ...others].map((copy) => (patience: Patience) => copy.read(order, patience));
		return firstAnswer(asked, { clock: this.#clock, after: Math.max(SILENCE, 4 * first.pace), patience });
	}

	async close(): Promise<void> {
		await Promise.all(this.#copies.map(({ source }) => source.close()));
	}
}

/** After a failure, a copy is asked only if no other one answers, for this many milliseconds. */
const PAUSE = 5_000;

/** What all copies from one address have in common. */
export interface CopyOrigin {
	/** Before this time, it is asked only if no other one answers. */
	pausesUntil: number;
	hasWarned: boolean;
	/** How many milliseconds a block takes. Undefined before the first one. */
	pace?: number;
}

export interface NamedCopy extends NamedSource {
	/** Absent if there is only one copy from there. */
	readonly origin?: CopyOrigin;
}

/** One of several copies of a file: how fast it answers, and whether it should be asked at all. */
export class Copy {
	readonly source: FileSource;
	/** Why this copy is not asked any more. */
	refusal: Error | undefined;
	readonly #address: string;
	readonly #clock: Clock;
	readonly #origin: CopyOrigin;
	#busy = 0;
	#pausesUntil = 0;

	constructor({ source, address, origin = { pausesUntil: 0, hasWarned: false } }: NamedCopy, clock: Clock) {
		this.source = source;
		this.#address = address;
		this.#origin = origin;
		this.#clock = clock;
	}

	get pace(): number {
		return this.#origin.pace ?? 0;
	}

	/** About when it would have sent one more block. A copy that was never asked seems fast, so that it is tried. */
	get cost(): number {
		const cost = (this.#busy + 1) * Math.max(1, this.pace);
		return this.isPausing ? cost + 1e9 : cost;
	}

	/** True if it failed a short time ago, or for good. */
	get isPausing(): boolean {
		return this.refusal !== undefined || this.#clock.now() < Math.max(this.#pausesUntil, this.#origin.pausesUntil);
	}

	pause(): void {
		this.#pausesUntil = this.#clock.now() + PAUSE;
	}

	/** Another copy was preferred. After some time this one is tried again, because it may have become faster. */
	passOver(): void {
		if (this.#origin.pace !== undefined) this.#origin.pace *= 0.98;
	}

	async read(order: ReadOrder, patience: Patience): Promise<Uint8Array> {
		if (this.refusal !== undefined) throw this.refusal;
		const start = this.#clock.now();
		this.#busy += 1;
		// Another copy was faster, or nobody waits any longer. A source that stands still does not even end the read then.
		const passed = (): void => {
			this.#origin.pace = Math.max(this.pace, this.#clock.now() - start);
		};
		patience.signal.addEventListener("abort", passed, { once: true });
		try {
			const block = await this.source.read("", order, patience);
			const took = this.#clock.now() - start;
			this.#origin.pace = this.#origin.pace === undefined ? took : (3 * this.#origin.pace + took) / 4;
			return block;
		} catch (error) {
			if (!patience.signal.aborted) this.#fail(error as Error);
			throw error;
		} finally {
			patience.signal.removeEventListener("abort", passed);
			this.#busy -= 1;
		}
	}

	#fail(error: Error): void {
		const errno = errnoOf(error);
		if (errno === "ESTALE") this.refusal = error;
		this.pause();
		if (errno === "EIO" || errno === "ETIMEDOUT") this.#origin.pausesUntil = this.#pausesUntil;
		if (this.#origin.hasWarned) return;
		this.#origin.hasWarned = true;
		process.emitWarning(
			`${this.#address} is skipped, and the other sources are used: ${error.message}`,
			"SkeinWarning",
		);
	}
}

export interface TurnOptions {
	readonly clock: Clock;
	/** The next source is asked when one has failed, or after this many milliseconds without an answer. */
	readonly after: number;
	readonly patience: Patience;
}

/**
 * Asks several sources in turn, and returns the first answer.
 * When one has answered, the others are told to stop. @throws an error with the reasons of all if none answers
 */
export async function firstAnswer<T>(
	attempts: readonly ((patience: Patience) => Promise<T>)[],
	{ clock, after, patience: { signal, heard } }: TurnOptions,
): Promise<T> {
	const stop = new AbortController();
	const end = (): void => stop.abort();
	signal.addEventListener("abort", end, { once: true });
	let timer: Timer | undefined;
	try {
		return await new Promise<T>((resolve, reject) => {
			const errors: unknown[] = [];
			const left = attempts.values();
			const next = (): void => {
				timer?.cancel();
				const { value: attempt } = stop.signal.aborted ? { value: undefined } : left.next();
				if (attempt === undefined) return;
				timer = clock.schedule(after, next);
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
	// It is enough if one of them answers later.
	const passing = errors.map(passingOf).find((one) => one !== undefined);
	return fileError(
		isSame ? (errno ?? "EIO") : "EIO",
		`no source is responding: ${reasons.join("; ")}`,
		errors[0],
		passing,
	);
}
