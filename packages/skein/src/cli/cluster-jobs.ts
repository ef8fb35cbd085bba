/**
 * `skein cluster inject` and `skein cluster bench` give the nodes of the local cluster work: a job of the user, or
 * a benchmark of calls and a job.
 */
import { pathToFileURL } from "node:url";
import { realClock } from "@skein/kernel";
import { type DiffuseOptions, defineJob, diffuse, type Job } from "@skein/mesh";
import { addCounts, countWords } from "@skein/mesh/word-service";
import type { Runtime } from "@skein/runtime";
import { callAt } from "@skein/runtime/seam";
import { entryFile, offerFile } from "./offer-entries.js";
import { UsageError } from "./parse-flags.js";

type AnyJob = Job<unknown, unknown, unknown>;

/** @param file a module that exports one job, which `defineJob` has created */
export async function importJob(file: string): Promise<AnyJob> {
	await import("@skein/macros/register");
	const exported = Object.entries((await import(pathToFileURL(entryFile(file)).href)) as Record<string, unknown>);
	const jobs = new Map(exported.flatMap(([name, value]) => (isJob(value) ? [[value, name]] : [])));
	const [job] = jobs.keys();
	if (jobs.size === 1 && job !== undefined) return job;
	const found = jobs.size === 0 ? "no job" : `${jobs.size} jobs, ${[...jobs.values()].join(" and ")}`;
	throw new UsageError(`${file} exports ${found}; export one: export const job = defineJob({ split, work, merge })`);
}

export async function injectJob(
	runtime: Runtime,
	{ file, job, input }: { readonly file: string; readonly job: AnyJob; readonly input: unknown },
	options: DiffuseOptions,
): Promise<unknown> {
	const { diffuse } = await import("@skein/mesh");
	return runtime.run(async () => {
		const nodes = runtime.nodes().filter(({ functions }) => functions?.has("skein/job-files/offer"));
		await Promise.all(nodes.map(({ name }) => callAt({ node: name }).spawnFn(offerFile, entryFile(file))));
		return diffuse(job, input, options);
	});
}

const isJob = (value: unknown): value is AnyJob =>
	typeof value === "object" &&
	value !== null &&
	["split", "work", "merge"].every((name) => typeof (value as Record<string, unknown>)[name] === "function");

export interface Measured {
	readonly what: string;
	readonly perSecond: number;
	readonly unit: "calls" | "MB";
	/** The latency of a call in milliseconds: the median, and the 99th percentile. */
	readonly half?: number;
	readonly most?: number;
}

/** How many calls are in flight at once. */
const CONCURRENCY = 1_000;
/** The text whose words are counted, in pieces of 64 KB. */
const PIECE_COUNT = 200;
const PIECE = "the quick brown fox jumps over the lazy dog and runs away from it\n".repeat(1_000).slice(0, 65_536);

/** Measures how fast the nodes respond and work. Each part takes `time` milliseconds. The job may take longer. */
export async function benchCluster(runtime: Runtime, nodes: readonly string[], time: number): Promise<Measured[]> {
	const ends = nodes.map((node) => callAt({ node }, undefined, runtime.place()));
	const call = (index: number): PromiseLike<unknown> => ends[index % ends.length]!.spawnFn(countWords, []);
	// The first call to a node starts its thread.
	await Promise.all(ends.map((_, index) => call(index)));
	const [alone, together] = [await callFor(time, 1, call), await callFor(time, CONCURRENCY, call)];
	return [
		{ what: "calls, one after the other", ...alone },
		{ what: `calls, ${CONCURRENCY.toLocaleString("en")} at once`, ...together },
		await countFor(runtime),
	];
}

async function callFor(
	time: number,
	atOnce: number,
	call: (index: number) => PromiseLike<unknown>,
): Promise<Omit<Measured, "what">> {
	const took: number[] = [];
	const began = realClock.now();
	const callAgain = async (index: number): Promise<void> => {
		for (let next = index; realClock.now() - began < time; next += 1) {
			const before = realClock.now();
			await call(next);
			took.push(realClock.now() - before);
		}
	};
	await Promise.all(Array.from({ length: atOnce }, (_, index) => callAgain(index)));
	took.sort((a, b) => a - b);
	const perSecond = (took.length / (realClock.now() - began)) * 1_000;
	return { perSecond, unit: "calls", half: took[took.length >> 1]!, most: took[Math.floor(took.length * 0.99)]! };
}

async function countFor(runtime: Runtime): Promise<Measured> {
	const job = defineJob({
		split: () => Array.from({ length: PIECE_COUNT }, () => [PIECE]),
		work: countWords,
		merge: addCounts,
	});
	const began = realClock.now();
	await runtime.run(() => diffuse(job, undefined));
	const megabytes = (PIECE_COUNT * PIECE.length) / 1e6;
	return { what: "a word-count job", perSecond: (megabytes / (realClock.now() - began)) * 1_000, unit: "MB" };
}
