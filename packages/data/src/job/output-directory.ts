/** The files that a writer of one format creates in a directory. No other file is touched. */
import { randomUUID } from "node:crypto";
import { chmod, mkdir, realpath, stat } from "node:fs/promises";
import { pathToFileURL } from "node:url";
import {
	abortUploads,
	findWriteId,
	forEachConcurrently,
	type ListedFile,
	listFiles,
	parseFileAddress,
	removeDrafts,
	removeFile,
	renameFile,
	UploadAborter,
	writeFile,
} from "@skein/files";
import { findPathProblem, isSkeinError, SkeinError, type Timer } from "@skein/kernel";
import { invalid } from "../check-arguments.js";
import { INCOMPLETE_MARKER, isInBucket } from "../formats/addresses.js";
import type { Sink } from "../formats/format.js";
import type { Job } from "./job.js";
import { collect } from "./map-in-order.js";
import type { Piece } from "./pieces.js";

export const HIDDEN_PREFIX = ".skein-new-";
const CLAIM_PREFIX = ".skein-writer-";
/** Eight digits are more likely a date in the name of a user's file. */
const PART = /^part-\d{6,7}(?:-\d+-\d{6,})*\.(?:txt|jsonl|csv|parquet)$/;
const BOOKKEEPING = /^\.skein-(?:dataset|empty|split|size|new)[^/]+$/;
const CONCURRENCY = 16;
/** Once the job has stopped, a request to a store that takes this long ends the clean-up. */
const CLEANUP_TIMEOUT_MS = 5_000;

export class OutputDirectory {
	readonly address: string;
	readonly extension: string;
	/** The names of the job's claim and of its hidden parts end with this. */
	readonly id = randomUUID();
	/** While it is true, requests ignore the job's signal, because stopping would leave a mix of old and new parts. */
	isCommitting = false;
	/** Whether the first listing had the marker. */
	wasIncomplete: boolean | undefined;
	readonly #job: Job;
	readonly #claim = CLAIM_PREFIX + this.id;
	readonly #givenUp = new AbortController();
	readonly #aborter = new UploadAborter(() => this.requireClaim());
	/** In a bucket, the write ids of the parts that this job has begun to rename, by their new names. */
	readonly #copies = new Map<string, string>();
	/** The claims of other jobs in the first listing. */
	#earlierClaims: readonly string[] | undefined;

	private constructor(job: Job, address: string, { format }: Sink) {
		this.#job = job;
		this.address = address;
		this.extension = format === "lines" ? ".txt" : `.${format}`;
	}

	/** Claims the directory, until `close`. Earlier claims stay valid until `takeOver`. */
	static async open(job: Job, address: string, sink: Sink): Promise<OutputDirectory> {
		const parsed = parseFileAddress(address);
		if (parsed.scheme === "file") {
			const problem = findPathProblem(parsed.path);
			if (problem !== undefined) throw invalid(job.method, `cannot write to ${address}: ${problem}`);
			await mkdir(parsed.path, { recursive: true });
		}
		const directory = new OutputDirectory(job, ((await realAddress(address)) ?? address).replace(/\/?$/, "/"), sink);
		// An empty object in a bucket costs more requests.
		await writeFile(directory.address + directory.#claim, "\n", { signal: job.signal });
		return directory;
	}

	get hadWriter(): boolean {
		return Boolean(this.#earlierClaims?.length);
	}

	/** A claim does not show whether its job is alive, so the later job wins. Returns the files. */
	async takeOver(): Promise<Set<string>> {
		await this.requireClaim();
		await this.remove(this.#earlierClaims ?? []);
		return this.list();
	}

	async isClaimed(): Promise<boolean> {
		return (await this.#find(this.#claim)).length > 0;
	}

	async requireClaim(): Promise<void> {
		if (!(await this.isClaimed())) throw this.#conflict();
	}

	/** If the claim is lost meanwhile, they may have been the parts of the later job. */
	async removeParts(names: readonly string[]): Promise<void> {
		await this.requireClaim();
		await this.remove(names);
		if (names.length === 0 || (await this.isClaimed())) return;
		await this.write(INCOMPLETE_MARKER);
		throw this.#conflict();
	}

	/** Fails if an earlier job has removed or overwritten one of the parts. Removes those that its copies have added meanwhile. */
	async markComplete(parts: readonly string[]): Promise<void> {
		await this.remove([INCOMPLETE_MARKER]);
		if (!this.hadWriter) return;
		const found = await this.list();
		const overwritten = await this.#findCopies({ areOwn: false });
		if (overwritten.length > 0 || !parts.every((name) => found.delete(name))) {
			await this.requireClaim();
			await this.discard(overwritten);
			throw this.#conflict();
		}
		const added = [...found].filter((name) => PART.test(name));
		if (added.length === 0) return;
		await this.removeParts(added).catch(async (error: unknown) => {
			if (await this.isClaimed()) await this.write(INCOMPLETE_MARKER);
			throw error;
		});
	}

	/** The parts of this job among the output of a later one. While the marker is there, that job will find them itself. */
	async findLateCopies(): Promise<string[]> {
		if (this.#copies.size === 0 || (await this.isClaimed())) return [];
		return (await this.#find(INCOMPLETE_MARKER)).length > 0 ? [] : this.#findCopies({ areOwn: true });
	}

	/** Marks the output as incomplete, and removes wrong parts, which a resumed job would keep. The second marker is for W6. */
	async discard(parts: readonly string[]): Promise<void> {
		await this.write(INCOMPLETE_MARKER);
		if (parts.length > 0) await this.remove(parts).then(() => this.write(INCOMPLETE_MARKER));
	}

	/** Removes what a killed job was writing: the drafts that nobody has changed since this job began. */
	async removeDrafts(): Promise<void> {
		const parsed = parseFileAddress(this.address);
		if (!this.hadWriter || parsed.scheme !== "file") return;
		for (const { modified } of await this.#find(this.#claim)) await removeDrafts(parsed.path, modified);
	}

	close(): Promise<void> {
		return this.remove([this.#claim]);
	}

	owns(address: string): boolean {
		const name = address.startsWith(this.address) ? address.slice(this.address.length) : "";
		return BOOKKEEPING.test(name) || (PART.test(name) && name.endsWith(this.extension));
	}

	/** Leaves out the claims, and the hidden parts of other jobs that have one. */
	async list(): Promise<Set<string>> {
		const names = [...(await this.files()).keys()];
		const claims = names.filter((name) => name.startsWith(CLAIM_PREFIX) && name !== this.#claim);
		if (this.#earlierClaims === undefined && names.includes(INCOMPLETE_MARKER)) this.#refuseOtherFormat(names);
		this.wasIncomplete ??= names.includes(INCOMPLETE_MARKER);
		this.#earlierClaims ??= claims;
		const isTaken = (name: string): boolean => claims.includes(CLAIM_PREFIX + name.split(".").at(-1));
		return new Set(names.filter((name) => this.owns(this.address + name) && !isTaken(name)));
	}

	/** All files, by their names. */
	async files(): Promise<Map<string, ListedFile>> {
		return new Map((await this.#find("")).map((file) => [file.address.slice(this.address.length), file]));
	}

	write(name: string, text = ""): Promise<void> {
		return this.#request((options) => writeFile(this.address + name, text, options));
	}

	remove(names: readonly string[]): Promise<void> {
		return forEachConcurrently(names, CONCURRENCY, (name) =>
			this.#request((options) => removeFile(this.address + name, { ...options, force: true })),
		);
	}

	/** Gives new files on a disk the permissions of an earlier one, which may have been private. */
	async copyMode(from: string | undefined, names: readonly string[]): Promise<void> {
		if (from === undefined || !this.address.startsWith("file:")) return;
		const modeOf = async (name: string): Promise<number> => (await stat(new URL(this.address + name))).mode & 0o777;
		const mode = await modeOf(from);
		await forEachConcurrently(names, CONCURRENCY, async (name) => {
			if ((await modeOf(name)) !== mode) await chmod(new URL(this.address + name), mode);
		});
	}

	async rename(moves: readonly (readonly [from: string, to: string])[]): Promise<void> {
		try {
			await forEachConcurrently(moves, CONCURRENCY, async ([from, to]) => {
				const isAbortable = PART.test(to) && isInBucket(this.address);
				const id = isAbortable ? await this.#findWriteId(from) : undefined;
				if (id !== undefined) this.#copies.set(to, id);
				const aborter = isAbortable ? this.#aborter : undefined;
				await this.#request((options) => renameFile(this.address, [from, to], { ...options, aborter }));
			});
		} catch (error) {
			if (isSkeinError(error, "SKEIN_FILES_MISSING")) await this.requireClaim();
			throw error;
		}
		if (moves.some(([, to]) => PART.test(to))) await this.requireClaim();
	}

	/** W8. Call it after their sources are removed, so that no new copy can follow. */
	async abortCopies(parts: Iterable<string>): Promise<void> {
		if (!isInBucket(this.address)) return;
		await forEachConcurrently([...new Set(parts)], CONCURRENCY, (name) =>
			this.#request((options) => abortUploads(this.address + name, this.#aborter, options)),
		);
	}

	/** W8. A job that has finished has no copy in flight, and leaves neither its claim nor the marker. */
	warnOfLateCopies(): void {
		const { problem } = this.#aborter;
		if (problem === undefined || !(this.hadWriter || this.wasIncomplete)) return;
		process.emitWarning(
			`${this.#job.method}: a late copy of an earlier job that did not finish may still change ${this.address}, because ${problem}. To rule that out, write to a new directory, or use a store and credentials that can list, copy into and abort multipart uploads`,
			"SkeinWarning",
		);
	}

	/** A node on another machine writes a path to its own disk, where the user would not look for it. */
	async requireVisible(name: string): Promise<void> {
		if ((await realAddress(this.address + name)) === undefined) throw this.missing(name);
	}

	missing(name: string): Error {
		return invalid(
			this.#job.method,
			`a task has written ${this.address}${name}, but the program does not find that file. On a cluster, write to a shared file system, a skein:// address or a bucket`,
		);
	}

	#conflict(): SkeinError {
		const problem = `another job has begun to write to ${this.address}, or the directory was removed`;
		return new SkeinError("SKEIN_FILES_CONFLICT", `EBUSY: ${problem}`, { details: { errno: "EBUSY" } });
	}

	/** The renamed parts that this job has written, or those that another has. A part without an id is in neither group. */
	async #findCopies({ areOwn }: { readonly areOwn: boolean }): Promise<string[]> {
		const found: string[] = [];
		await forEachConcurrently([...this.#copies], CONCURRENCY, async ([name, own]) => {
			const id = await this.#findWriteId(name);
			if (id !== undefined && (id === own) === areOwn) found.push(name);
		});
		return found;
	}

	#findWriteId(name: string): Promise<string | undefined> {
		return this.#request((options) => findWriteId(this.address + name, options));
	}

	/** This job would remove the marker of parts that it does not replace. */
	#refuseOtherFormat(names: readonly string[]): void {
		const parts = names.filter((name) => PART.test(name));
		if (parts.length === 0 || parts.some((name) => name.endsWith(this.extension))) return;
		const problem = `${this.address} has unfinished output in another format, such as ${parts[0]}`;
		throw invalid(this.#job.method, `${problem}; remove it, or write to another directory`);
	}

	/** The clean-up after a failure waits neither for an unreachable store nor for a silent one. */
	async #request<T>(send: (options: { signal: AbortSignal; isKnown: boolean }) => Promise<T>): Promise<T> {
		const { signal, clock } = this.#job;
		let timer: Timer | undefined;
		const startTimer = (): void => {
			if (this.isCommitting || this.address.startsWith("file:")) return;
			const error = new SkeinError("SKEIN_FILES_TIMEOUT", `${this.address} does not respond`);
			timer = clock.schedule(CLEANUP_TIMEOUT_MS, () => this.#givenUp.abort(error));
		};
		if (signal.aborted) startTimer();
		signal.addEventListener("abort", startTimer);
		try {
			return await send({ signal: this.#givenUp.signal, isKnown: this.isCommitting || !signal.aborted });
		} finally {
			signal.removeEventListener("abort", startTimer);
			timer?.cancel();
		}
	}

	#find(name: string): Promise<ListedFile[]> {
		return this.#request((options) => collect(listFiles(this.address + name, options))).catch((error: unknown) => {
			if (name !== "" && isSkeinError(error, "SKEIN_FILES_MISSING")) return [];
			throw error;
		});
	}
}

/** Gives each local file one address, in which no character is a wildcard. Undefined if it does not exist. */
export async function realAddress(address: string): Promise<string | undefined> {
	const parsed = parseFileAddress(address);
	if (parsed.scheme === "skein") return address.replace(/(?<!:)\/+/g, "/");
	if (parsed.scheme !== "file") return address;
	const path = await realpath(parsed.path).catch((error): undefined => {
		if (error.code !== "ENOENT" && error.code !== "ENOTDIR") throw error;
	});
	return path && pathToFileURL(path).href.replace(/[*[\]{}]/g, (one) => `%${one.charCodeAt(0).toString(16)}`);
}

/** A job that reads its earlier output would add the same rows again in each run. */
export async function refuseOverlap(
	method: string,
	{ input }: Piece,
	isOutput: (address: string) => boolean,
): Promise<void> {
	for (const { address } of input.kind === "files" ? input.partition.ranges : [])
		if (isOutput((await realAddress(address)) ?? address))
			throw invalid(method, `the dataset reads ${address}, a file that it would replace; write to another directory`);
}
