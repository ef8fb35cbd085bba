/** Combines sources that have the same file, or parts of it, into one. Their blocks are verified against a manifest. */
import {
	type FileSource,
	type FileState,
	type FolderEntry,
	type IdleTimer,
	type ReadOrder,
	realClock,
} from "@skein/kernel";
import { errnoOf, fileError } from "../file-error.js";
import { hashBlocks, type Manifest, nameOfBlocks, sha256 } from "../manifest/manifest.js";
import { type NamedSource, stateOfFile } from "../open-source.js";
import { manifestOfPart, SplitSource } from "../parts/split-source.js";
import type { ReadSettings } from "../read/read-settings.js";
import { withRetries } from "../with-retries.js";
import { HEDGE_DELAY_MS, hedge, type NamedReplica, Replica, ReplicatedSource } from "./replicas.js";

/** Without a manifest, there can be only one. @throws EINVAL if there are too few or too many */
export function joinSources(files: readonly NamedReplica[], manifest: Manifest | undefined): FileSource {
	const [first, ...others] = files;
	if (first === undefined) throw fileError("EINVAL", "no address was given");
	if (manifest === undefined) return first.source;
	const verified = (replica: NamedReplica, listed: Manifest): Replica =>
		new Replica({ ...replica, source: new VerifiedSource(replica.source, replica.address, listed) }, realClock);
	const { parts } = manifest;
	if (parts !== undefined) {
		const count = parts.data + parts.spare;
		if (files.length !== count)
			throw fileError(
				"EINVAL",
				`the file has ${count} parts; give all their addresses in order, including those of lost parts`,
			);
		const split = { ...manifest, parts };
		return new SplitSource(
			files.map((file, number) => verified(file, manifestOfPart(split, number))),
			split,
			realClock,
		);
	}
	if (others.length === 0) return new VerifiedSource(first.source, first.address, manifest);
	return new ReplicatedSource(
		files.map((file) => verified(file, manifest)),
		realClock,
	);
}

/**
 * Creates the manifest of a file from the first source that responds, so that the others can be verified against it. If
 * that source fails, the others are tried.
 */
export async function manifestFromFirst(files: readonly NamedSource[], settings: ReadSettings): Promise<Manifest> {
	const clock = realClock;
	const limit = { clock, timeout: settings.timeout, address: files.map(({ address }) => address).join(", ") };
	const { file, state } = await withRetries(limit, (idleTimer) => {
		const attempts = files.map((file) => async (idleTimer: IdleTimer) => ({
			file,
			state: await stateOfFile(file, idleTimer),
		}));
		return hedge(attempts, { clock, delay: HEDGE_DELAY_MS, idleTimer });
	});
	try {
		return await cachedManifest(file, state, settings);
	} catch (error) {
		const others = files.filter((other) => other !== file);
		if (others.length === 0) throw error;
		return manifestFromFirst(others, settings);
	}
}

/** The hashes are cached, because a node reads the whole file to compute them. */
async function cachedManifest(
	{ source, address }: NamedSource,
	state: FileState,
	settings: ReadSettings,
): Promise<Manifest> {
	const { cache, block, timeout } = settings;
	const { size, modified, version } = state;
	const hashes = await cache.get([source.nameOf(""), version, block, "hashes"].join("\0"), async () => {
		const listed = await hashBlocks({ source, state, block, limit: { clock: realClock, timeout, address } });
		return Buffer.from(listed.hashes.join(""), "hex");
	});
	return { size, modified, block, hashes: Buffer.from(hashes).toString("hex").match(/.{64}/g) ?? [] };
}

/** A source of one file that verifies each block against the file's manifest. */
class VerifiedSource implements FileSource {
	readonly #source: FileSource;
	readonly #address: string;
	readonly #manifest: Manifest;
	#name: string | undefined;
	#version: string | undefined;

	/** @param address names the source in errors */
	constructor(source: FileSource, address: string, manifest: Manifest) {
		this.#source = source;
		this.#address = address;
		this.#manifest = manifest;
	}

	get isHere(): boolean {
		return this.#source.isHere;
	}

	nameOf(): string {
		this.#name ??= nameOfBlocks(this.#manifest);
		return this.#name;
	}

	/** @throws ESTALE if the file's size differs from the manifest */
	async stat(path: string, idleTimer: IdleTimer): Promise<FileState> {
		const { size, modified } = this.#manifest;
		const { version, ...found } = await this.#source.stat(path, idleTimer);
		if (found.kind !== "file") return { ...found, version };
		if (found.size !== size)
			throw fileError("ESTALE", `${this.#address} has ${found.size} bytes, but its manifest lists ${size}`);
		this.#version = version;
		return { kind: "file", size, modified, version: "" };
	}

	async list(): Promise<FolderEntry[]> {
		throw fileError("ENOTDIR", `${this.#address} is a file`);
	}

	/** Reads one block. @throws ESTALE if its hash differs from the manifest */
	async read(path: string, { offset, length }: ReadOrder, idleTimer: IdleTimer): Promise<Uint8Array> {
		if (this.#version === undefined) await this.stat(path, idleTimer);
		const read = () => this.#source.read(path, { version: this.#version ?? "", offset, length }, idleTimer);
		const bytes = await read().catch(async (error) => {
			if (errnoOf(error) !== "ESTALE") throw error;
			// A new version may have the same bytes, which the hash shows.
			await this.stat(path, idleTimer);
			return read();
		});
		if ((await sha256(bytes)) === this.#manifest.hashes[offset / this.#manifest.block]) return bytes;
		throw fileError("ESTALE", `the content of ${this.#address} does not match its manifest`);
	}

	close(): Promise<void> {
		return this.#source.close();
	}
}
