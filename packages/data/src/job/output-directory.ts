/** The files that a writer of one format makes in a directory. No other file is touched. */
import { randomUUID } from "node:crypto";
import { mkdir, realpath } from "node:fs/promises";
import { pathToFileURL } from "node:url";
import {
	forEachConcurrently,
	type ListedFile,
	listFiles,
	parseFileAddress,
	removeDrafts,
	removeFile,
	renameFile,
	writeFile,
} from "@skein/files";
import { isSkeinError, SkeinError } from "@skein/kernel";
import { invalid } from "../check-arguments.js";
import type { Sink } from "../formats/format.js";
import type { Job } from "./job.js";
import { collect } from "./map-in-order.js";
import type { Piece } from "./pieces.js";

const CONCURRENCY = 16;
const CLAIM_PREFIX = ".skein-writer-";

export class OutputDirectory {
	readonly address: string;
	readonly extension: string;
	readonly #job: Job;
	readonly #ownNames: RegExp;
	readonly #claim = CLAIM_PREFIX + randomUUID();
	#hadWriter = false;

	private constructor(job: Job, address: string, { format }: Sink) {
		this.#job = job;
		this.address = address;
		this.extension = format === "lines" ? ".txt" : `.${format}`;
		// Eight digits are more likely a date in the name of a user's file.
		this.#ownNames = new RegExp(
			`^(?:part-\\d{6,7}(?:-\\d+-\\d{6,})*\\${this.extension}|\\.skein-(?:dataset|empty|new|writer)[^/]+)$`,
		);
	}

	/** Claims the directory, until `close`. */
	static async open(job: Job, address: string, sink: Sink): Promise<OutputDirectory> {
		const parsed = parseFileAddress(address);
		if (parsed.scheme === "file") await mkdir(parsed.path, { recursive: true });
		const directory = new OutputDirectory(job, ((await realAddress(address)) ?? address).replace(/\/?$/, "/"), sink);
		// An empty object in a bucket costs more requests.
		await writeFile(directory.address + directory.#claim, "\n", { signal: job.signal });
		return directory;
	}

	/** A claim does not show whether its job is alive, so the later job wins. Returns the other files. */
	async takeOver(): Promise<Set<string>> {
		const names = await this.list();
		names.delete(this.#claim);
		const claims = [...names].filter((name) => name.startsWith(CLAIM_PREFIX));
		if (claims.length === 0) return names;
		this.#hadWriter = true;
		await this.remove(claims);
		return new Set([...(await this.list())].filter((name) => !name.startsWith(CLAIM_PREFIX)));
	}

	async isClaimed(): Promise<boolean> {
		return (await this.#find(this.#claim)).length > 0;
	}

	async requireClaim(): Promise<void> {
		if (await this.isClaimed()) return;
		const problem = `another job has begun to write to ${this.address}, or the directory was removed`;
		throw new SkeinError("SKEIN_FILES_CONFLICT", `EBUSY: ${problem}`, { details: { errno: "EBUSY" } });
	}

	/** Removes what a killed job was writing: the drafts that nobody has changed since this job began. */
	async removeDrafts(): Promise<void> {
		const parsed = parseFileAddress(this.address);
		if (!this.#hadWriter || parsed.scheme !== "file") return;
		for (const { modified } of await this.#find(this.#claim)) await removeDrafts(parsed.path, modified);
	}

	close(): Promise<void> {
		return this.remove([this.#claim]);
	}

	owns(address: string): boolean {
		return address.startsWith(this.address) && this.#ownNames.test(address.slice(this.address.length));
	}

	async list(): Promise<Set<string>> {
		const own = (await this.#find("")).filter(({ address }) => this.owns(address));
		return new Set(own.map(({ address }) => address.slice(this.address.length)));
	}

	write(name: string, text = ""): Promise<void> {
		return writeFile(this.address + name, text, this.#retries);
	}

	remove(names: readonly string[]): Promise<void> {
		return forEachConcurrently(names, CONCURRENCY, (name) =>
			removeFile(this.address + name, { force: true, ...this.#retries }),
		);
	}

	rename(moves: readonly (readonly [from: string, to: string])[]): Promise<void> {
		return forEachConcurrently(moves, CONCURRENCY, ([from, to]) => renameFile(this.address, from, to));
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

	/** The clean-up after a failure does not wait for an unreachable store. */
	get #retries(): { readonly isKnown: boolean } {
		return { isKnown: !this.#job.signal.aborted };
	}

	#find(name: string): Promise<ListedFile[]> {
		return collect(listFiles(this.address + name, this.#retries)).catch((error: unknown) => {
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
