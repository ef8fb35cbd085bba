/**
 * Writes one file for each partition.
 *
 * W1  a task writes a part under a hidden name that only its job and partition have, and the program renames it. So a
 *     retried task adds no second copy, and a node that was given up cannot change the output later.
 * W2  earlier parts are not touched before all new ones are written.
 * W3  while the visible parts are not the whole output of one job, the directory has a marker.
 * W4  a job that has lost its claim to a later one fails, and leaves the visible parts alone.
 */
import { createHash, randomUUID } from "node:crypto";
import { Readable } from "node:stream";
import { invalid } from "../check-arguments.js";
import { INCOMPLETE_MARKER } from "../formats/addresses.js";
import type { Columns, Sink } from "../formats/format.js";
import type { ReadLinesOptions, WriteCsvOptions } from "../formats/options.js";
import { writeRows } from "../formats/write-rows.js";
import type { Plan } from "../plan.js";
import { encode } from "../task/blocks.js";
import type { Job } from "./job.js";
import { collect, mapInOrder } from "./map-in-order.js";
import { OutputDirectory, refuseOverlap } from "./output-directory.js";
import type { Piece } from "./pieces.js";
import { numbered, openPipeline, type Pipeline } from "./pipeline.js";
import { cannotResume, hashCode, RECORD_NAME, RECORD_VERSION, type ResumeRecord, readRecord } from "./resume-record.js";

export interface DirectoryTarget {
	readonly sink: Sink;
	/** It ends with a slash. */
	readonly address: string;
	readonly resume: boolean;
}

/** Marks a finished partition that had no rows. */
const emptyName = (partition: string): string => `.skein-empty-${partition}`;

export async function writeDirectory(job: Job, plan: Plan, target: DirectoryTarget): Promise<void> {
	if (target.resume && hasUnnamedColumns(target.sink))
		throw invalid(job.method, "to resume parts without a header, list their columns in the option `columns`");
	const directory = await OutputDirectory.open(job, target.address, target.sink);
	try {
		await writeParts(job, plan, { ...target, directory });
	} finally {
		await directory.close().catch(warnOfLeftovers);
	}
}

function hasUnnamedColumns({ options }: Sink): boolean {
	const { header, columns }: WriteCsvOptions = options;
	return header === false && columns === undefined;
}

async function writeParts(
	job: Job,
	plan: Plan,
	target: DirectoryTarget & { directory: OutputDirectory },
): Promise<void> {
	const { sink, resume, directory } = target;
	const existing = await directory.takeOver();
	const code = resume ? await hashCode(plan, sink) : "";
	const stored = resume && existing.has(RECORD_NAME) ? await readRecord(directory.address, code) : undefined;
	const hasParts = [...existing].some((name) => name.startsWith("part-"));

	const hash = createHash("sha256");
	const onInput = async (piece: Piece): Promise<void> => {
		if (hasParts) await refuseOverlap(job.method, piece, (address) => directory.owns(address));
		if (resume) hash.update(encode(piece.identity, "the input"));
	};
	const pipeline = await openPipeline(job, plan, { ending: job.method, onInput });
	// A listing that is still in progress could find the new parts.
	const listed = resume || "source" in plan.origin ? await pipeline.list() : undefined;
	if ("of" in plan.origin) for (const piece of listed ?? []) await onInput(piece);
	const inputs = hash.digest("hex");
	if (stored !== undefined && stored.inputs !== inputs)
		throw cannotResume(directory.address, "the inputs have changed");

	if (
		stored !== undefined &&
		"source" in plan.origin &&
		(plan.origin.source.options as ReadLinesOptions).onBadRow === "skip"
	)
		process.emitWarning("a resumed dataset does not report bad rows that its earlier runs skipped", "SkeinWarning");

	const record = stored ?? { version: RECORD_VERSION, code, inputs, id: randomUUID(), replaces: hasParts };
	const writer = new PartWriter(job, directory, { ...target, record });
	await directory.requireClaim();
	try {
		if (stored === undefined) await writer.begin(existing);
		else writer.resume(existing);
		await writer.write(pipeline, listed);
	} catch (error) {
		const failure = job.fail(error);
		await writer.abort().catch(warnOfLeftovers);
		throw failure;
	}
	await writer.commit();
}

const warnOfLeftovers = ({ message }: Error): void =>
	process.emitWarning(`some temporary files of a dataset were not removed: ${message}`, "SkeinWarning");

class PartWriter {
	readonly #job: Job;
	readonly #directory: OutputDirectory;
	readonly #target: DirectoryTarget & { readonly record: ResumeRecord };
	readonly #running = new Set<Promise<void>>();
	/** The current names of the job's parts, by their numbers. */
	readonly #parts = new Map<string, string>();
	/** The numbers of the partitions that an earlier run has finished. */
	readonly #done = new Set<string>();
	#columns: Columns | undefined;
	#hasWarned = false;

	constructor(job: Job, directory: OutputDirectory, target: DirectoryTarget & { readonly record: ResumeRecord }) {
		this.#job = job;
		this.#directory = directory;
		this.#target = target;
	}

	/** Removes the hidden files of earlier jobs, beginning with the record that describes them. */
	async begin(existing: ReadonlySet<string>): Promise<void> {
		if (existing.has(RECORD_NAME)) await this.#directory.remove([RECORD_NAME]);
		await this.#directory.remove([...existing].filter((name) => name.startsWith(".skein-")));
		if (this.#target.resume) await this.#directory.write(RECORD_NAME, JSON.stringify(this.#target.record));
	}

	/** If a partition has several parts, the one with its plain number is written last. */
	resume(existing: ReadonlySet<string>): void {
		const { replaces, parts } = this.#target.record;
		const renamed = new Set(parts);
		for (const name of existing) {
			const number = /\d[\d-]*/.exec(name)?.[0] ?? "";
			const isOwn = !replaces || (renamed.has(number) && !existing.has(this.#hiddenName(number)));
			if (name === this.#hiddenName(number) || (isOwn && name === this.#finalName(number)))
				this.#parts.set(number, name);
			if (name === emptyName(number) || (this.#parts.has(number) && !number.includes("-"))) this.#done.add(number);
		}
		for (const number of this.#parts.keys()) if (!this.#done.has(number.split("-")[0]!)) this.#parts.delete(number);
	}

	async write(pipeline: Pipeline, listed: readonly Piece[] | undefined): Promise<void> {
		const { sink, resume, record } = this.#target;
		const directory = this.#directory;
		const addressOf = (number: string): string => directory.address + this.#hiddenName(number);
		let count = 0;
		const writePartition = async (piece: Piece): Promise<void> => {
			const partition = numbered(count++);
			if (this.#done.has(partition)) return;
			const outputOf = (suffix: string) => ({ kind: "file", sink, address: addressOf(partition + suffix) }) as const;
			for (const { summary, suffix, columns } of await pipeline.process(piece, outputOf)) {
				if (columns !== undefined) this.#checkColumns(columns);
				if (summary.rows > 0) await this.#add(partition + suffix);
				else if (resume && suffix === "") await directory.write(emptyName(partition));
			}
		};
		const start = (piece: Piece): Promise<void> => {
			const running = writePartition(piece).finally(() => this.#running.delete(running));
			this.#running.add(running);
			return running;
		};
		if (listed !== undefined) pipeline.setTotal(Math.max(0, listed.length - this.#done.size));
		if (!record.replaces) await directory.write(INCOMPLETE_MARKER);
		await collect(mapInOrder(listed ?? pipeline.pieces, start, this.#job.summaryLimits));
		if (this.#parts.size > 0) return;
		// Readers take a directory without files for a mistake.
		await writeRows(sink, addressOf(numbered(0)), Readable.from([]));
		await this.#add(numbered(0));
	}

	/** It ignores the job's signal, because stopping would leave a mix of old and new parts. */
	async commit(): Promise<void> {
		const { resume, record } = this.#target;
		const directory = this.#directory;
		const found = await directory.list();
		await directory.requireClaim();
		const moves = [...this.#parts].map(([number, name]) => [name, this.#finalName(number)] as const);
		for (const [name] of moves) if (!found.has(name)) throw directory.missing(name);
		if (record.replaces) {
			if (resume) await directory.write(RECORD_NAME, JSON.stringify({ ...record, parts: [...this.#parts.keys()] }));
			await directory.write(INCOMPLETE_MARKER);
		}
		await directory.rename(moves.filter(([from, to]) => from !== to));
		for (const name of moves.flat()) found.delete(name);
		await directory.remove([...found].filter((name) => /^(?:part|\.skein-new)-/.test(name)));
		await directory.removeDrafts();
		await directory.requireClaim();
		await directory.remove([INCOMPLETE_MARKER]);
	}

	async abort(): Promise<void> {
		const { resume, record } = this.#target;
		await this.#job.stop();
		await Promise.allSettled(this.#running);
		if (resume) return;
		const hidden = [...(await this.#directory.list())].filter((name) => name.endsWith(record.id));
		await this.#directory.remove(hidden);
		if (record.replaces || !(await this.#directory.isClaimed())) return;
		await this.#directory.remove([...this.#parts.values()]);
		await this.#directory.remove([INCOMPLETE_MARKER]);
	}

	async #add(number: string): Promise<void> {
		const hidden = this.#hiddenName(number);
		const name = this.#target.record.replaces ? hidden : this.#finalName(number);
		await this.#directory.requireClaim();
		await this.#directory.requireVisible(hidden);
		this.#parts.set(number, name);
		if (name !== hidden) await this.#directory.rename([[hidden, name]]);
	}

	#checkColumns(columns: Columns): void {
		this.#columns ??= columns;
		const [first, other] = [this.#columns, columns].map((one) => JSON.stringify(one));
		if (first === other || this.#hasWarned) return;
		const problem = `the parts have different columns, ${first} and ${other}, so other tools may misread them; set the option \`columns\``;
		if (hasUnnamedColumns(this.#target.sink)) throw invalid(this.#job.method, problem);
		this.#hasWarned = true;
		process.emitWarning(`${this.#job.method}: ${problem}`, "SkeinWarning");
	}

	/** Globs of other tools match hidden files, so this has no extension. */
	#hiddenName(number: string): string {
		return `.skein-new-${number}.${this.#target.record.id}`;
	}

	#finalName(number: string): string {
		return `part-${number}${this.#directory.extension}`;
	}
}
