/**
 * Writes one file for each partition.
 *
 * W1  a file appears whole, under a name that only its partition has. So a retried task adds no second copy, and a
 *     file that exists is finished.
 * W2  while a directory has a record, all of its parts belong to that record's job.
 */
import { createHash } from "node:crypto";
import { realpathSync } from "node:fs";
import { mkdir } from "node:fs/promises";
import { Readable } from "node:stream";
import { pathToFileURL } from "node:url";
import { listFiles, parseFileAddress, removeFile, writeFile } from "@skein/files";
import { isSkeinError } from "@skein/kernel";
import { invalid } from "../check-arguments.js";
import type { Sink } from "../formats/format.js";
import { writeRows } from "../formats/write-rows.js";
import type { Plan } from "../plan.js";
import { encode } from "../task/blocks.js";
import type { Job } from "./job.js";
import { collect, mapInOrder } from "./map-in-order.js";
import type { Piece } from "./pieces.js";
import { openPipeline } from "./pipeline.js";
import { checkRecord, hashCode, RECORD_NAME, RECORD_VERSION } from "./resume-record.js";

export interface DirectoryTarget {
	readonly method: string;
	readonly sink: Sink;
	/** It ends with a slash. */
	readonly address: string;
	readonly resume: boolean;
}

const numbered = (index: number): string => String(index).padStart(6, "0");
const extensionOf = ({ format }: Sink): string => (format === "lines" ? "txt" : format);
const partName = (index: number, sink: Sink): string => `part-${numbered(index)}.${extensionOf(sink)}`;
/** Marks a finished partition that had no rows. */
const emptyName = (index: number): string => `.skein-empty-${numbered(index)}`;

export async function writeDirectory(job: Job, plan: Plan, target: DirectoryTarget): Promise<void> {
	const { method, sink, resume } = target;
	const directory = await createDirectory(target.address);
	const existing = await listOwnFiles(job, directory, sink);
	const isResumed = resume && existing.has(RECORD_NAME);
	const code = resume ? await hashCode(plan, sink) : "";
	if (isResumed) await checkRecord(directory, { code });

	const hash = createHash("sha256");
	const onInput = (piece: Piece): void => {
		if (readsAny(piece, directory, existing))
			throw invalid(
				method,
				`the dataset reads files in ${directory} that it would replace; write to another directory`,
			);
		if (resume) hash.update(encode(piece.identity, "the input"));
	};
	const pipeline = await openPipeline(job, plan, { ending: method, onInput });
	const pieces = await pipeline.list();
	if ("of" in plan.origin) for (const piece of pieces) onInput(piece);
	const inputs = hash.digest("hex");
	if (isResumed) await checkRecord(directory, { inputs });
	else await removeOwnFiles(job, directory, existing);
	if (resume && !isResumed)
		await writeFile(directory + RECORD_NAME, JSON.stringify({ version: RECORD_VERSION, code, inputs }));

	const isDone = (index: number): boolean =>
		isResumed && (existing.has(partName(index, sink)) || existing.has(emptyName(index)));
	const remaining = [...pieces.keys()].filter((index) => !isDone(index));
	pipeline.setTotal(remaining.length);
	const write = async (index: number): Promise<number> => {
		const address = directory + partName(index, sink);
		const { summary } = await pipeline.process(pieces[index]!, { kind: "file", sink, address });
		if (summary.rows > 0) await requireVisible(method, address);
		else if (resume) await writeFile(directory + emptyName(index), "");
		return summary.rows;
	};
	const rows = await collect(mapInOrder(remaining, write, job.summaryLimits));
	const hasParts = rows.some(Boolean) || (isResumed && [...existing].some((name) => name.startsWith("part-")));
	// Readers take a directory without files for a mistake.
	if (!hasParts) await writeRows(sink, directory + partName(0, sink), Readable.from([]));
}

async function createDirectory(address: string): Promise<string> {
	const parsed = parseFileAddress(address);
	if (parsed.scheme !== "file") return address;
	await mkdir(parsed.path, { recursive: true });
	return realAddress(address).replace(/\/?$/, "/");
}

/** Gives each local file one address, in which no character is a wildcard. */
function realAddress(address: string): string {
	const parsed = parseFileAddress(address);
	if (parsed.scheme !== "file") return address;
	return pathToFileURL(realpathSync(parsed.path)).href.replace(
		/[*[\]{}]/g,
		(one) => `%${one.charCodeAt(0).toString(16)}`,
	);
}

/** The names of the files that a writer of this format makes. No other file of the directory is touched. */
async function listOwnFiles({ signal }: Job, directory: string, sink: Sink): Promise<Set<string>> {
	const isOwn = new RegExp(`^(?:part-\\d{6,}\\.${extensionOf(sink)}|\\.skein-empty-\\d+)$`);
	const names = new Set<string>();
	try {
		for await (const { address } of listFiles(directory, { signal })) {
			const name = address.slice(directory.length);
			if (name === RECORD_NAME || isOwn.test(name)) names.add(name);
		}
	} catch (error) {
		if (!isSkeinError(error, "SKEIN_FILES_MISSING") || names.size > 0) throw error;
	}
	return names;
}

/** The record goes first (W2). */
async function removeOwnFiles(job: Job, directory: string, names: ReadonlySet<string>): Promise<void> {
	const remove = (name: string): Promise<void> => removeFile(directory + name, { force: true, signal: job.signal });
	if (names.has(RECORD_NAME)) await remove(RECORD_NAME);
	await collect(mapInOrder(names, remove, job.limits));
}

function readsAny({ input }: Piece, directory: string, names: ReadonlySet<string>): boolean {
	if (input.kind !== "files" || names.size === 0) return false;
	return input.partition.ranges.some(({ address }) => {
		const real = realAddress(address);
		return real.startsWith(directory) && names.has(real.slice(directory.length));
	});
}

/** A node on another machine writes a path to its own disk, where the user would not look for it. */
async function requireVisible(method: string, address: string): Promise<void> {
	if (parseFileAddress(address).scheme !== "file") return;
	await collect(listFiles(address)).catch((error: unknown) => {
		if (!isSkeinError(error, "SKEIN_FILES_MISSING")) throw error;
		throw invalid(
			method,
			`a node has written ${address}, but this machine does not have that file; on a cluster, write to a shared file system, a skein:// address or a bucket`,
		);
	});
}
