/**
 * Writes the parts of one job, and makes them the output of their directory.
 *
 * W1  a task writes a part under a hidden name that only its run and partition have, and the program renames it. So a
 *     retried task adds no second copy, and a node that was given up cannot change the output later.
 * W2  earlier parts, also hidden ones, are not touched before all new ones are written.
 * W3  while the visible parts are not the whole output of one job, the directory has a marker.
 * W4  a job that has lost its claim to a later one fails, and leaves the visible parts alone.
 * W5  a job takes over from earlier ones as late as it can: with all its parts, or with `resume` with the first.
 * W6  a job can stall between the check of its claim and the removal of parts. So it checks again afterwards, and the
 *     later job checks its parts after it has removed the marker. One of them then restores the marker.
 * W7  in a bucket, a rename is a copy that can end after a takeover. Stores may ignore conditions on it, so both jobs compare
 *     write ids: the later one after it has removed the marker, and the earlier one if it finds no marker.
 * W8  where the store allows it, that copy is a multipart upload, which the later job aborts before it completes its output.
 *     So it cannot end after that, even if the earlier job was killed and checks nothing. A job checks its claim between
 *     listing uploads and aborting them, so it aborts none of a later job. In other stores, a job after an unfinished one warns.
 */
import { Readable } from "node:stream";
import { forEachConcurrently, type ListedFile } from "@skein/files";
import { isSkeinError, SkeinError } from "@skein/kernel";
import { INCOMPLETE_MARKER } from "../formats/addresses.js";
import type { Sink } from "../formats/format.js";
import { writeRows } from "../formats/write-rows.js";
import type { Job } from "./job.js";
import { collect, mapInOrder } from "./map-in-order.js";
import { HIDDEN_PREFIX, type OutputDirectory } from "./output-directory.js";
import { PartColumns } from "./part-columns.js";
import type { Piece } from "./pieces.js";
import { numbered, type Pipeline } from "./pipeline.js";
import { RECORD_NAME, type ResumeRecord, readWhole } from "./resume-record.js";

interface PartOptions {
	readonly sink: Sink;
	readonly resume: boolean;
	readonly record: ResumeRecord;
	/** The files of the directory, if the job continues an earlier run. */
	readonly resumed?: ReadonlySet<string> | undefined;
}

/** Marks a finished partition that had no rows. */
const EMPTY_PREFIX = ".skein-empty-";
/** Lists the parts of a partition that has, or had, several. Until all are in place, it lists one that never exists. */
const SPLIT_PREFIX = ".skein-split-";
/** Its name has the number of a part, and the size with which that was written. It exists before the part is finished. */
const SIZE_PREFIX = ".skein-size-";
const PROGRESS_PREFIXES = [EMPTY_PREFIX, SPLIT_PREFIX, SIZE_PREFIX];
/** A widened part has its own hidden name: its task may be retried, and a late attempt may write the narrow one again. */
const WIDE = ".wide";

export class PartWriter {
	readonly #job: Job;
	readonly #directory: OutputDirectory;
	readonly #options: PartOptions;
	readonly #columns: PartColumns;
	/** The current names of the job's parts, by their numbers. */
	readonly #parts = new Map<string, string>();
	/** The numbers of the partitions that an earlier run has finished. */
	readonly #done = new Set<string>();
	#begun: Promise<void> | undefined;

	constructor(job: Job, directory: OutputDirectory, options: PartOptions) {
		this.#job = job;
		this.#directory = directory;
		this.#options = options;
		this.#columns = new PartColumns(job, options.sink);
	}

	async write(pipeline: Pipeline, listed: readonly Piece[] | undefined): Promise<void> {
		const { sink, record, resumed } = this.#options;
		const job = this.#job;
		if (resumed !== undefined) await this.#resume(resumed);
		if (listed !== undefined) pipeline.setTotal(Math.max(0, listed.length - this.#done.size));
		if (resumed !== undefined && !this.#directory.wasIncomplete && listed?.length === this.#done.size)
			process.emitWarning(
				`${job.method}: an earlier run has written all partitions of ${this.#directory.address}, so they are not computed again; to replace them, run without resume`,
				"SkeinWarning",
			);
		if (!record.replaces) {
			await this.#begin();
			await this.#directory.write(INCOMPLETE_MARKER);
		}
		let count = 0;
		const start = (piece: Piece) => job.own(this.#writePartition(pipeline, piece, numbered(count++)));
		await collect(mapInOrder(listed ?? pipeline.pieces, start, job.summaryLimits));
		await this.#forEachPart(async (number, address) => {
			const widened = await this.#columns.widen(number, address, this.#hiddenAddress(number + WIDE));
			if (widened === undefined) return;
			await this.#add(number, widened.bytes, WIDE);
			if (record.replaces) await this.#directory.remove([this.#stagedName(number)]);
		});
		if (this.#parts.size > 0) return;
		job.refuseOnlyBadRows();
		// Readers take a directory without files for a mistake.
		const empty = await writeRows(sink, this.#hiddenAddress(numbered(0)), Readable.from([]), { signal: job.signal });
		await this.#add(numbered(0), empty.bytes);
	}

	async commit(): Promise<void> {
		const { resume, record } = this.#options;
		const directory = this.#directory;
		await this.#begin();
		const found = await directory.list();
		await directory.requireClaim();
		const moves = [...this.#parts].map(([number, name]) => [name, this.#finalName(number)] as const);
		for (const [name] of moves) if (!found.delete(name)) throw directory.missing(name);
		const earlier = [...found].find((name) => name.startsWith("part-"));
		await directory.copyMode(earlier, [...this.#parts.values()]);
		// This stops the renames of an earlier job, so only a later listing has all of its parts.
		const abandoned = [...found].filter((name) => name.startsWith(HIDDEN_PREFIX));
		await directory.remove(abandoned);
		await directory.abortCopies(abandoned.map((name) => this.#finalName(numberIn(name))));
		const stale = directory.hadWriter ? await directory.list() : found;
		for (const [, name] of moves) stale.delete(name);
		await directory.removeDrafts();
		const renames = moves.filter(([from, to]) => from !== to);
		const files = resume && record.replaces ? await directory.files() : undefined;
		this.#job.signal.throwIfAborted();
		if (files !== undefined) {
			const replaced = Object.fromEntries(renames.map(([, name]) => [name, stampOf(files.get(name))]));
			await directory.write(RECORD_NAME, JSON.stringify({ ...record, parts: [...this.#parts.keys()], replaced }));
		}
		if (record.replaces) await directory.write(INCOMPLETE_MARKER);
		directory.isCommitting = true;
		try {
			await directory.rename(renames);
			await directory.removeParts([...stale].filter((name) => name.startsWith("part-")));
			await directory.markComplete(moves.map(([, name]) => name));
		} catch (cause) {
			if (!record.replaces || !isSkeinError(cause)) throw cause;
			const message = `${cause.message}. ${directory.address} may now have both old and new parts, and is marked as incomplete; run the job again`;
			throw new SkeinError(cause.code, message, { cause, details: cause.details });
		} finally {
			directory.isCommitting = false;
		}
		directory.warnOfLateCopies();
	}

	/** Call it when the job has stopped. */
	async abort(): Promise<void> {
		const { resume, record } = this.#options;
		await this.#discardLateCopies();
		if (resume && this.#begun !== undefined) return;
		const hidden = [...(await this.#directory.list())].filter((name) => name.endsWith(record.id));
		await this.#directory.remove(hidden);
		if (record.replaces || !(await this.#directory.isClaimed())) return;
		await this.#directory.removeParts([...this.#parts.values()]);
		await this.#directory.remove([INCOMPLETE_MARKER]);
	}

	/** W7. The parts belong there if the later job has resumed this one. */
	async #discardLateCopies(): Promise<void> {
		const directory = this.#directory;
		const late = await directory.findLateCopies();
		if (late.length === 0) return;
		const hasRecord = (await directory.list()).has(RECORD_NAME);
		if (hasRecord && JSON.parse(await readWhole(directory.address + RECORD_NAME)).id === this.#options.record.id)
			return;
		process.emitWarning(
			`${this.#job.method}: ${late[0]} of this job arrived in ${directory.address} after another job had finished there, so that output is incomplete; run that job again`,
			"SkeinWarning",
		);
		await directory.discard(late);
	}

	/** Takes over, and forgets the progress of earlier jobs, beginning with the record that describes it. */
	#begin(): Promise<void> {
		const directory = this.#directory;
		this.#begun ??= directory.takeOver().then(async (existing) => {
			if (existing.has(RECORD_NAME)) await directory.remove([RECORD_NAME]);
			await directory.remove([...existing].filter((name) => PROGRESS_PREFIXES.some((one) => name.startsWith(one))));
			if (this.#options.resume) await directory.write(RECORD_NAME, JSON.stringify(this.#options.record));
		});
		return this.#begun;
	}

	async #resume(existing: ReadonlySet<string>): Promise<void> {
		const { parts, replaced } = this.#options.record;
		const renamed = new Set(parts);
		const files = await this.#directory.files();
		const sizeMarkers = [...existing].filter((name) => name.startsWith(SIZE_PREFIX));
		const recorded = new Set(sizeMarkers.map(numberIn));
		const split = new Set<string>();
		this.#begun = Promise.resolve();
		for (const name of existing) {
			if (replaced?.[name] !== undefined && replaced[name] === stampOf(files.get(name))) continue;
			const number = numberIn(name);
			const staged = [this.#stagedName(number), this.#stagedName(number, WIDE)].find((one) => existing.has(one));
			if (name === (staged ?? (renamed.has(number) && this.#finalName(number))) && files.has(name)) {
				if (files.has(sizeMarker(number, files.get(name)!.size))) this.#parts.set(number, name);
				else if (recorded.has(number)) this.#warnOfSize(name);
			}
			if (name === EMPTY_PREFIX + number || (this.#parts.has(number) && !number.includes("-"))) this.#done.add(number);
			if (name === SPLIT_PREFIX + number)
				for (const one of JSON.parse(await readWhole(this.#directory.address + name))) split.add(one);
		}
		const missing = [...renamed, ...split].filter((number) => !this.#parts.has(number));
		// An interrupted run may have divided a partition into more parts than the run that finished it.
		const needsListing = (number: string): boolean => number.includes("-") || existing.has(SPLIT_PREFIX + number);
		const surplus = [...this.#parts.keys()].filter((number) => needsListing(number) && !split.has(number));
		for (const number of [...missing, ...surplus]) this.#done.delete(number.split("-")[0]!);
		for (const number of this.#parts.keys()) if (!this.#done.has(number.split("-")[0]!)) this.#parts.delete(number);
		// A part that is written again may get another size.
		const current = new Set([...this.#parts].map(([number, name]) => sizeMarker(number, files.get(name)!.size)));
		await this.#directory.remove(sizeMarkers.filter((name) => !current.has(name)));
		await this.#forEachPart((number, address) => this.#columns.add(number, address));
	}

	#warnOfSize(name: string): void {
		process.emitWarning(
			`${this.#job.method}: ${this.#directory.address}${name} does not have the size that was recorded for it, so it is written again`,
			"SkeinWarning",
		);
	}

	async #writePartition(pipeline: Pipeline, piece: Piece, partition: string): Promise<void> {
		const { sink, resume, resumed } = this.#options;
		if (this.#done.has(partition)) return;
		const outputOf = (suffix: string) =>
			({ kind: "file", sink, address: this.#hiddenAddress(partition + suffix) }) as const;
		const results = await pipeline.process(piece, outputOf);
		// A resumed run must read these rows again, or it would take the input for an empty one.
		if (this.#job.hasOnlyBadRows) return;
		if (resume) await this.#begin();
		const isListed = resume && (results.length > 1 || resumed?.has(SPLIT_PREFIX + partition));
		// The parts of an earlier run may divide the rows differently, so they must not complete those of this one.
		if (isListed) await this.#mark(SPLIT_PREFIX + partition, JSON.stringify([`${partition}-unfinished`]));
		const written: string[] = [];
		for (const { suffix, file } of results) {
			const number = partition + suffix;
			if (file !== undefined) {
				written.push(number);
				await this.#columns.add(number, this.#hiddenAddress(number), resumed === undefined ? file.columns : undefined);
				await this.#add(number, file.bytes);
			} else if (resume && suffix === "") await this.#mark(EMPTY_PREFIX + partition);
		}
		if (isListed) await this.#mark(SPLIT_PREFIX + partition, JSON.stringify(written));
	}

	async #mark(name: string, text?: string): Promise<void> {
		await this.#directory.requireClaim();
		await this.#directory.write(name, text);
	}

	async #add(number: string, bytes: number, variant = ""): Promise<void> {
		const hidden = this.#hiddenName(number + variant);
		const name = this.#stagedName(number, variant);
		if (this.#options.resume) await this.#begin();
		await this.#directory.requireClaim();
		await this.#directory.requireVisible(hidden);
		if (this.#options.resume) await this.#directory.write(sizeMarker(number, bytes), "\n");
		this.#parts.set(number, name);
		if (name !== hidden) await this.#directory.rename([[hidden, name]]);
	}

	#forEachPart(work: (number: string, address: string) => Promise<void>): Promise<void> {
		return forEachConcurrently([...this.#parts], this.#job.limits.running(), ([number, name]) => {
			this.#job.signal.throwIfAborted();
			return work(number, this.#directory.address + name);
		});
	}

	/** Globs of other tools match hidden files, so this has no extension. */
	#hiddenName(number: string): string {
		return `${HIDDEN_PREFIX}${number}.${this.#directory.id}`;
	}

	/** The name of a finished part until the commit. It is the same in all runs of the job. */
	#stagedName(number: string, variant = ""): string {
		const { replaces, id } = this.#options.record;
		return replaces ? `${HIDDEN_PREFIX}${number}${variant}.${id}` : this.#finalName(number);
	}

	#hiddenAddress(number: string): string {
		return this.#directory.address + this.#hiddenName(number);
	}

	#finalName(number: string): string {
		return `part-${number}${this.#directory.extension}`;
	}
}

const numberIn = (name: string): string => /\d[\d-]*/.exec(name)?.[0] ?? "";

const sizeMarker = (number: string, bytes: number): string => `${SIZE_PREFIX}${number}.${bytes}`;

const stampOf = (file: ListedFile | undefined): string | undefined => file && `${file.size} ${file.modified}`;
