/** Writes one file for each partition. Everything that can refuse the job is checked before another job is disturbed. */
import { createHash } from "node:crypto";
import { invalid } from "../check-arguments.js";
import type { Sink } from "../formats/format.js";
import type { ReadLinesOptions, WriteCsvOptions } from "../formats/options.js";
import type { Plan } from "../plan.js";
import { encode } from "../task/blocks.js";
import type { Job } from "./job.js";
import { OutputDirectory, refuseOverlap } from "./output-directory.js";
import { infersColumns } from "./part-columns.js";
import { PartWriter } from "./part-writer.js";
import type { Piece } from "./pieces.js";
import { numbered, openPipeline } from "./pipeline.js";
import { cannotResume, hashArguments, hashCode, RECORD_NAME, RECORD_VERSION, readRecord } from "./resume-record.js";

const MAX_EMPTY_PARTITIONS = 100_000;

export interface DirectoryTarget {
	readonly sink: Sink;
	/** It ends with a slash. */
	readonly address: string;
	readonly resume: boolean;
}

export async function writeDirectory(job: Job, plan: Plan, { sink, address, resume }: DirectoryTarget): Promise<void> {
	if (resume && infersColumns(sink) && (sink.options as WriteCsvOptions).header === false)
		throw invalid(job.method, "to resume parts without a header, list their columns in the option `columns`");
	const directory = await OutputDirectory.open(job, address, sink);
	let writer: PartWriter | undefined;
	try {
		const { pipeline, listed, ...state } = await prepare(job, plan, { sink, resume, directory });
		writer = new PartWriter(job, directory, { sink, resume, ...state });
		await writer.write(pipeline, listed);
		await writer.commit();
	} catch (error) {
		const failure = job.fail(error);
		await job.stop();
		await Promise.resolve(writer?.abort())
			.finally(() => directory.close())
			.catch(warnOfLeftovers);
		throw failure;
	}
	await directory.close().catch(warnOfLeftovers);
}

/** Runs the stages before the last shuffle, and checks the inputs. A resumed job then takes the directory over. */
async function prepare(
	job: Job,
	plan: Plan,
	{ sink, resume, directory }: Omit<DirectoryTarget, "address"> & { directory: OutputDirectory },
) {
	const { origin } = plan;
	const existing = await directory.list();
	if (!existing.has(RECORD_NAME)) refuseDatedParts(job.method, existing);
	const replaces = directory.hadWriter || [...existing].some((name) => name.startsWith("part-"));
	const code = resume ? await hashCode(plan, sink) : "";
	// A run that failed before its first part has left nothing to continue, or to mix with.
	const hasProgress = existing.has(RECORD_NAME) && (existing.size > 1 || directory.hadWriter);
	const stored = resume && hasProgress ? await readRecord(directory.address, code) : undefined;

	const hash = createHash("sha256");
	const onInput = async (piece: Piece): Promise<void> => {
		if (replaces) await refuseOverlap(job.method, piece, (address) => directory.owns(address));
		if (resume) hash.update(encode(piece.identity, "the input"));
	};
	// A listing that is still in progress could find the new parts.
	const pipeline = await openPipeline(job, plan, { ending: job.method, onInput, listsFirst: true });
	// Splitting may read much of the input, so only a job that must compare its partitions waits for that.
	const listed = resume ? await pipeline.list() : undefined;
	if ("of" in origin) for (const piece of listed ?? []) await onInput(piece);
	const inputs = hash.digest("hex");
	if (stored === undefined)
		return {
			pipeline,
			listed,
			record: { version: RECORD_VERSION, code, args: hashArguments(), inputs, id: directory.id, replaces },
		};

	const orRows =
		"of" in origin ? `, or the steps before ${origin.name} gave other rows this time, such as new timestamps` : "";
	if (stored.inputs !== inputs) throw cannotResume(directory.address, `the inputs have changed${orRows}`);
	const resumed = await directory.takeOver();
	const record = resumed.has(RECORD_NAME) ? await readRecord(directory.address, code) : undefined;
	if (record?.inputs !== inputs) throw cannotResume(directory.address, "another job has written it meanwhile");
	if ("source" in origin && (origin.source.options as ReadLinesOptions).onBadRow === "skip")
		process.emitWarning("a resumed dataset does not report bad rows that its earlier runs skipped", "SkeinWarning");
	return { pipeline, listed, record, resumed };
}

/** Parts are numbered from 0, so a number far above the others is more likely a date, as in `part-202601.csv`. */
function refuseDatedParts(method: string, names: ReadonlySet<string>): void {
	const numbers = [...names].map((name) => Number(/^part-(\d+)/.exec(name)?.[1] ?? 0)).sort((a, b) => a - b);
	const dated = numbers.find((number, at) => number - (numbers[at - 1] ?? 0) > MAX_EMPTY_PARTITIONS);
	if (dated === undefined) return;
	const problem = `it would delete part-${numbered(dated)}, which does not look like the output of a dataset`;
	throw invalid(method, `${problem}; remove that file, or write to another directory`);
}

const warnOfLeftovers = ({ message }: Error): void =>
	process.emitWarning(`some temporary files of a dataset were not removed: ${message}`, "SkeinWarning");
