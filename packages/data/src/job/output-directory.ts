/** The files that a writer of one format makes in a directory. No other file is touched. */
import { mkdir, realpath } from "node:fs/promises";
import { pathToFileURL } from "node:url";
import { forEachConcurrently, listFiles, parseFileAddress, removeFile, renameFile, writeFile } from "@skein/files";
import { isSkeinError } from "@skein/kernel";
import { invalid } from "../check-arguments.js";
import type { Sink } from "../formats/format.js";
import type { Piece } from "./pieces.js";

const CONCURRENCY = 16;

export class OutputDirectory {
	readonly address: string;
	readonly extension: string;
	readonly #method: string;
	readonly #ownNames: RegExp;

	private constructor(method: string, address: string, { format }: Sink) {
		this.#method = method;
		this.address = address;
		this.extension = format === "lines" ? ".txt" : `.${format}`;
		// Eight digits are more likely a date in the name of a user's file.
		this.#ownNames = new RegExp(
			`^(?:part-\\d{6,7}(?:-\\d+-\\d{6,})*\\${this.extension}|\\.skein-(?:dataset|empty|new)[^/]+)$`,
		);
	}

	static async open(method: string, address: string, sink: Sink): Promise<OutputDirectory> {
		const parsed = parseFileAddress(address);
		if (parsed.scheme === "file") await mkdir(parsed.path, { recursive: true });
		return new OutputDirectory(method, ((await realAddress(address)) ?? address).replace(/\/?$/, "/"), sink);
	}

	owns(address: string): boolean {
		return address.startsWith(this.address) && this.#ownNames.test(address.slice(this.address.length));
	}

	async list(): Promise<Set<string>> {
		const names = new Set<string>();
		try {
			for await (const { address } of listFiles(this.address))
				if (this.owns(address)) names.add(address.slice(this.address.length));
		} catch (error) {
			if (!isSkeinError(error, "SKEIN_FILES_MISSING") || names.size > 0) throw error;
		}
		return names;
	}

	write(name: string, text = ""): Promise<void> {
		return writeFile(this.address + name, text);
	}

	remove(names: readonly string[]): Promise<void> {
		return forEachConcurrently(names, CONCURRENCY, (name) => removeFile(this.address + name, { force: true }));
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
			this.#method,
			`a task has written ${this.address}${name}, but the program does not find that file. Only one job may write to a directory at a time. On a cluster, write to a shared file system, a skein:// address or a bucket`,
		);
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
