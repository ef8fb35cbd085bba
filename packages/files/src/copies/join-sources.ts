/** Makes one source of several that have the same file, or parts of it. A manifest checks what each of them sends. */
import {
	type FileSource,
	type FileState,
	type FolderEntry,
	type Patience,
	type ReadOrder,
	realClock,
} from "@skein/kernel";
import { fileError } from "../file-error.js";
import { listBlocks, type Manifest, nameOfBlocks, sha256 } from "../manifest/manifest.js";
import { type NamedSource, stateOfFile } from "../open-source.js";
import { manifestOfPart, SplitSource } from "../parts/split-source.js";
import type { ReadSettings } from "../read/read-settings.js";
import { withinLimit } from "../within-limit.js";
import { Copy, firstAnswer, type NamedCopy, SeveralCopies, SILENCE } from "./several-copies.js";

/** Without a manifest, there can be only one. @throws EINVAL if there are too few or too many */
export function joinSources(files: readonly NamedCopy[], manifest: Manifest | undefined): FileSource {
	const [first, ...others] = files;
	if (first === undefined) throw fileError("EINVAL", "no address was given");
	if (manifest === undefined) return first.source;
	const check = (copy: NamedCopy, listed: Manifest): Copy =>
		new Copy({ ...copy, source: new CheckedSource(copy.source, copy.address, listed) }, realClock);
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
			files.map((file, number) => check(file, manifestOfPart(split, number))),
			split,
			realClock,
		);
	}
	if (others.length === 0) return new CheckedSource(first.source, first.address, manifest);
	return new SeveralCopies(
		files.map((file) => check(file, manifest)),
		realClock,
	);
}

/**
 * Makes the manifest of a file that several sources have, so that what they send can be compared.
 * Lists the first file that a source has. If the source fails meanwhile, the others are asked.
 */
export async function listFirst(files: readonly NamedSource[], settings: ReadSettings): Promise<Manifest> {
	const clock = realClock;
	const limit = { clock, timeout: settings.timeout, address: files.map(({ address }) => address).join(", ") };
	const { file, state } = await withinLimit(limit, (patience) => {
		const asked = files.map((file) => async (patience: Patience) => ({
			file,
			state: await stateOfFile(file, patience),
		}));
		return firstAnswer(asked, { clock, after: SILENCE, patience });
	});
	try {
		return await listKept(file, state, settings);
	} catch (error) {
		const others = files.filter((other) => other !== file);
		if (others.length === 0) throw error;
		return listFirst(others, settings);
	}
}

/** The cache keeps the hashes, because a node reads the whole file for them. */
async function listKept({ source, address }: NamedSource, state: FileState, settings: ReadSettings): Promise<Manifest> {
	const { cache, block, timeout } = settings;
	const { size, modified, version } = state;
	const hashes = await cache.get([source.nameOf(""), version, block, "hashes"].join("\0"), async () => {
		const listed = await listBlocks({ source, state, block, limit: { clock: realClock, timeout, address } });
		return Buffer.from(listed.hashes.join(""), "hex");
	});
	return { size, modified, block, hashes: Buffer.from(hashes).toString("hex").match(/.{64}/g) ?? [] };
}

/** A source of one file that returns only blocks which the file's manifest lists. */
class CheckedSource implements FileSource {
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

	/** @throws ESTALE if the file has another size than the manifest says */
	async stat(path: string, patience: Patience): Promise<FileState> {
		const { size, modified } = this.#manifest;
		const { version, ...found } = await this.#source.stat(path, patience);
		if (found.kind !== "file") return { ...found, version };
		if (found.size !== size)
			throw fileError("ESTALE", `${this.#address} has ${found.size} bytes, but its manifest lists ${size}`);
		this.#version = version;
		return { kind: "file", size, modified, version: "" };
	}

	async list(): Promise<FolderEntry[]> {
		throw fileError("ENOTDIR", `${this.#address} is a file`);
	}

	/** Reads one block. @throws ESTALE if its bytes are not those that the manifest lists */
	async read(path: string, { offset, length }: ReadOrder, patience: Patience): Promise<Uint8Array> {
		if (this.#version === undefined) await this.stat(path, patience);
		const bytes = await this.#source.read(path, { version: this.#version ?? "", offset, length }, patience);
		if ((await sha256(bytes)) === this.#manifest.hashes[offset / this.#manifest.block]) return bytes;
		throw fileError("ESTALE", `the content of ${this.#address} does not match its manifest`);
	}

	close(): Promise<void> {
		return this.#source.close();
	}
}
