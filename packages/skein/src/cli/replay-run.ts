/**
 * `skein durable replay` calls the function of a stored run in this process, so that a debugger can stop in it.
 *
 * R1  the function gets what the journal has, errors included, in the same order. What is not stored does not start.
 * R2  nothing is stored, and no connection leaves this process.
 */

import { readdirSync, readFileSync } from "node:fs";
import { Socket } from "node:net";
import { join, resolve } from "node:path";
import { fileURLToPath } from "node:url";
import { DurableService, type JournalEntry, journalLines, RunMemory, stepWatch } from "@skein/durable/service";
import { isSkeinError, realClock, realDate, SkeinError, setGlobalFlag, withSlashes } from "@skein/kernel";
import { type KnownFunction, knownFunctions } from "@skein/macros";
import { findFunctionById } from "@skein/registry";
import { Runtime } from "@skein/runtime";
import type { ResolvedConfig } from "@skein/runtime/config";
import { spawnFenced } from "@skein/runtime/seam";
import { entryFile } from "./offer-entries.js";
import { UsageError } from "./parse-flags.js";
import { writeJournalLine } from "./stored-runs.js";
import { formatValue, print } from "./terminal.js";

export interface ReplayedRun {
	readonly id: string;
	readonly key: string;
	readonly function: string;
	readonly attempt: number;
	readonly arguments: readonly unknown[];
	readonly journal: readonly JournalEntry[];
}

/** The function may do something else for this many polls before it counts as waiting. A breakpoint counts as one poll. */
const MAX_IDLE_POLLS = 20;
/** Milliseconds. */
const POLL_MS = 50;

/** Serves the journal of the run, and stores nothing. */
class ReplayedRuns extends DurableService {
	readonly #journal: readonly JournalEntry[];

	constructor(durable: NonNullable<ResolvedConfig["durable"]>, journal: readonly JournalEntry[]) {
		const { lease, keep } = durable;
		super({ durable, leavesMachine: false }, async () => {
			const store = await new RunMemory({ now: realDate, lease, keep }).open(realClock);
			// What other functions store here does not run either.
			await store.setDrained(true);
			return store;
		});
		this.#journal = journal;
	}

	override async openJournal(): Promise<readonly JournalEntry[]> {
		return this.#journal;
	}

	override async addEntries(_id: string, _token: number, entries: readonly unknown[], last: number): Promise<number[]> {
		return entries.map((_, index) => last + 1 + index);
	}
}

/** @param entries modules of the program; default: the files of this directory are searched */
export async function replayRun(run: ReplayedRun, config: ResolvedConfig, entries: readonly string[]): Promise<number> {
	const fn = await importFunction(run.function, entries);
	setGlobalFlag("skein.ownThread", true);
	const runtime = new Runtime({
		...config,
		...{ control: undefined, health: undefined, logs: undefined, listen: undefined },
		discovery: { static: [], joinTimeout: 0 },
		node: { ...config.node, name: "replay" },
		pool: { threads: 1 },
		services: [new ReplayedRuns(config.durable!, run.journal)],
	});
	await runtime.ready;
	Socket.prototype.connect = refuseConnection;
	print(`${run.id} of ${run.function}, attempt ${run.attempt}; nothing is sent or stored`);
	const asked: string[] = [];
	let quiet = 0;
	stepWatch.replay = {
		gets(entry) {
			quiet = 0;
			for (const line of journalLines([entry])) print(writeJournalLine(line));
		},
		asks(what) {
			quiet = 0;
			// The journal numbers the waits for one signal.
			asked.push(what.replace(/^(signal ".*) \d+"$/, '$1"'));
		},
	};
	const isAtEnd = new Promise<"waits">((over) => {
		const poll = (): void => {
			quiet += 1;
			if (asked.length > 0 && quiet > MAX_IDLE_POLLS) over("waits");
			else realClock.schedule(POLL_MS, poll);
		};
		poll();
	});
	const facts = JSON.stringify({ key: run.key, hasRun: true });
	const fence = { token: run.journal.length + 1, attempt: run.attempt, run: run.id, timeout: 0, facts };
	const call = runtime.run(() => spawnFenced(runtime.place(), fence, fn, ...run.arguments));
	const outcome = await Promise.race([call.outcome(), isAtEnd]);
	if (outcome === "waits") print(`the journal ends here: the function requests ${asked.join(", ")}`);
	else if (outcome.status === "ok") print(`the function returns ${formatValue(outcome.value)}`);
	else {
		const error = outcome.status === "threw" ? outcome.error : await call.catch((reason: unknown) => reason);
		if (isSkeinError(error, "SKEIN_DURABLE_CHANGED")) throw error;
		print(`the function throws ${formatValue(error)}`);
	}
	// What the function still does ends with this process.
	process.exit(0);
}

type Called = Parameters<typeof spawnFenced<unknown[], unknown>>[2];

async function importFunction(id: string, entries: readonly string[]): Promise<Called> {
	await import("@skein/macros/register");
	const module = findRunModule(id, entries);
	if (module !== undefined) await import(module);
	const files = entries.length > 0 || module === undefined ? entries.map(entryFile) : [fileURLToPath(module)];
	for (const one of knownFunctions(files).classModules) await import(one);
	const entry = findFunctionById(id);
	if (entry === undefined || entry.isElsewhere) {
		const where = entries.length === 0 ? "the files in this directory have" : `${entries.join(", ")} has`;
		throw new UsageError(`${where} no function ${id}; pass the module that defines it: --entry orders.ts`);
	}
	// Here it may take any time, and needs nothing of the node.
	Object.assign(entry, { options: { idempotent: true } });
	return entry.fn as Called;
}

function refuseConnection(): never {
	throw new SkeinError(
		"SKEIN_DURABLE_REPLAY",
		"a replay is read-only, but the function opens a connection outside a step; move the request into a step, so that its result is recorded",
	);
}

const SOURCE = /(?<!\.d)\.[cm]?[jt]sx?$/;
/** Sources come before their build output. */
const isBuildOutput = (file: string): boolean => /(?:^|\/)(?:dist|build|out)\//.test(withSlashes(file));

/**
 * Returns the URL of the module that has the function of a stored run. It looks in the entries of the program, or else
 * in the files of this directory. It runs nothing, and the module can be imported without the statements of the program.
 */
function findRunModule(id: string, entries: readonly string[]): string | undefined {
	if (entries.length > 0) return moduleOf(id, knownFunctions(entries.map(entryFile)).functions);
	const files = sourcesIn(".").sort((a, b) => Number(isBuildOutput(a)) - Number(isBuildOutput(b)));
	for (const file of files) {
		if (!readFileSync(file, "utf8").includes("distributed")) continue;
		const found = moduleOf(id, functionsOf(file));
		if (found !== undefined) return found;
	}
	return undefined;
}

/** A file that cannot be read as a module has no function of a run. */
function functionsOf(file: string): readonly KnownFunction[] {
	try {
		return knownFunctions([resolve(file)]).functions;
	} catch {
		return [];
	}
}

const moduleOf = (id: string, functions: readonly KnownFunction[]): string | undefined =>
	functions.find(
		(one) => one.id === id || one.fullId === id || (one.options.aliases as string[] | undefined)?.includes(id),
	)?.module;

function sourcesIn(directory: string): string[] {
	return readdirSync(directory, { withFileTypes: true }).flatMap((entry) => {
		if (entry.name === "node_modules" || entry.name.startsWith(".")) return [];
		const path = join(directory, entry.name);
		if (entry.isDirectory()) return sourcesIn(path);
		return entry.isFile() && SOURCE.test(entry.name) ? [path] : [];
	});
}
