/** `skein durable` shows the durable runs on a server, retries or cancels them, and drains the queue. */
import {
	type FoundRun,
	hasRuns,
	journalLines,
	keptRun,
	largeValues,
	queueDrain,
	type RunQueue,
	runControl,
	storedJournal,
	valueBytes,
} from "@skein/durable/service";
import { nearestName, realClock, wait } from "@skein/kernel";
import { loadConfig, type ResolvedConfig } from "@skein/runtime/config";
import { signalValue, unheardSignal } from "../internal/job-desk.js";
import { configFlags, listOf, parseFlags, UsageError, unknownWord, wholeNumber } from "./parse-flags.js";
import { printTable, truncate } from "./printing.js";
import { askQueue, writeJournalLine } from "./stored-runs.js";
import { plainText, print, printError, printJson, printValue } from "./terminal.js";

const FLAGS = {
	...configFlags(),
	server: { type: "string", help: "nats://host:port; default: durable.server of the configuration" },
	store: { type: "string", help: "file: and a folder; default: durable.store, or file:./.skein/durable" },
	all: { type: "boolean", help: "list: those that have ended, too" },
	status: { type: "string", help: "list, retry, cancel: only those with it, such as failed" },
	function: { type: "string", help: "list, retry, cancel: only those of this function" },
	search: { type: "string", help: "list, retry, cancel: only those with this text in their key or last error" },
	step: { type: "string", help: "retry: also tries this step again, although the function has dealt with its error" },
	entry: {
		type: "string",
		multiple: true,
		help: "replay: the module with the function; default: `entry` of the configuration, or else the files of this folder",
	},
	limit: { type: "string", help: "list: so many of each kind, the oldest first; default 100" },
	json: { type: "boolean", help: "machine-readable" },
} as const;

const USAGE = `usage: skein durable list | show <run> | signal <run> <name> [value] | retry <run> | cancel <run> | replay <run> | drain | resume [options]

A run is named by its id or its key. signal gives it what it waits for: JSON, or else text. retry makes a failed run again, and
wakes one that sleeps. With --status, --function or --search instead of a run, retry and cancel are for all runs that list would
show. replay calls the function here with what the run has seen so far, and sends and stores nothing: a debugger can stop in it.
After drain, no node takes a run until resume; the command ends when none is running any more.`;

/** Milliseconds between two checks of what runs. */
const LOOK = 500;

interface Filters {
	readonly status?: string | undefined;
	readonly function?: string | undefined;
	readonly search?: string | undefined;
}

interface Asked {
	readonly queue: RunQueue;
	readonly id: string;
	readonly signal: { readonly name: string; readonly payload: unknown };
	readonly json: boolean;
	readonly all: boolean;
	readonly limit: number;
	readonly filters: Filters;
	readonly step: string | undefined;
}

/** What is done when the store is closed again. It answers the exit code. */
type Later = (config: ResolvedConfig, entries: readonly string[]) => Promise<number>;

const VERBS: Readonly<Record<string, (asked: Asked) => Promise<Later | undefined>>> = {
	async list({ queue, json, ...asked }) {
		const runs = await chosenRuns(queue, asked);
		if (queue.isDrained) printError("the queue is drained: no node takes a run before `skein durable resume`");
		if (json) printJson(runs.map(withoutBody), 2);
		else printTable(runs.map(rowOf));
	},
	async show({ queue, id, json }) {
		const run = await runControl.find(queue, id);
		const { holds } = run;
		const kind = holds === "arguments" ? holds : "results";
		const body = await largeValues.get(queue, kind, { head: run, body: run.body });
		const value = holds === "arguments" ? valueBytes.toArguments(body) : body.length > 0 && valueBytes.toValue(body);
		const journal = journalLines(await runControl.journal(queue, run));
		const shown = { ...withoutBody(run), ...(holds === "nothing" ? {} : { [holds]: value }) };
		if (json) printJson({ ...shown, ...(journal.length === 0 ? {} : { journal }) }, 2);
		else {
			printValue(shown);
			for (const line of journal) print(writeJournalLine(line));
		}
	},
	async signal({ queue, id, signal: { name, payload } }) {
		const value = valueBytes.ofResult(payload);
		if (!(await runControl.signal(queue, id, name, value))) throw new UsageError(unheardSignal(id, name));
		print(`${id} is told`);
	},
	async retry({ queue, id, step }) {
		if (step !== undefined && (await runControl.find(queue, id)).status === "running")
			throw new UsageError(`${id} runs now; a step can be tried again when the run has failed or sleeps`);
		if (step !== undefined && !(await storedJournal.tryStepAgain(queue, id, step)))
			throw new UsageError(`${id} has no error of a step ${JSON.stringify(step)}`);
		await runControl.retry(queue, id);
		print(`${id} is made again`);
	},
	async cancel({ queue, id }) {
		print(`${id} ${(await runControl.cancel(queue, id)) ? "is cancelled" : "had ended before"}`);
	},
	async replay({ queue, id }) {
		const run = await runControl.find(queue, id);
		const seen = await seenBy(queue, run);
		if (seen === undefined) throw new UsageError(`${id} is ${run.status}, and its arguments and journal are not kept`);
		const { attempt, journal } = seen;
		const args = valueBytes.toArguments(seen.args);
		return async (config, entries) => {
			const { replayRun } = await import("./replay-run.js");
			return replayRun({ id, function: run.function, attempt, arguments: args, journal }, config, entries);
		};
	},
	async drain({ queue }) {
		await queueDrain.set(queue, true);
		while (await runControl.areRunning(queue)) await wait(realClock, LOOK);
		print("no durable run is running, and no node takes one; `skein durable resume` lets them");
	},
	async resume({ queue }) {
		await queueDrain.set(queue, false);
		print("nodes take durable runs");
	},
};
const STATUSES: readonly string[] = ["waiting", "running", "sleeping", "failed", "completed", "cancelled"];
const WITHOUT_RUN: readonly string[] = ["list", "drain", "resume"];
/** These can be asked of all runs that a filter finds. */
const MANY: readonly string[] = ["retry", "cancel"];

export async function durableCommand(args: string[]): Promise<number> {
	const { flags, positionals, help } = parseFlags(args, FLAGS, USAGE);
	if (help !== undefined) {
		print(help);
		return 0;
	}
	const [verb = "", name, ...rest] = positionals;
	const run = Object.hasOwn(VERBS, verb) ? VERBS[verb] : undefined;
	const nearest = nearestName(verb, Object.keys(VERBS));
	if (run === undefined) throw new UsageError(`${nearest === undefined ? "" : `did you mean "${nearest}"? `}${USAGE}`);
	const [least, most] = verb === "signal" ? [1, 2] : [0, 0];
	const isRight = (name === undefined) === WITHOUT_RUN.includes(verb) && rest.length >= least && rest.length <= most;
	const { status, function: ofFunction, search } = flags as Filters;
	if (status !== undefined && !STATUSES.includes(status)) throw unknownWord(status, STATUSES, USAGE);
	const filters = { status, function: ofFunction, search };
	const isForMany =
		Object.values(filters).some((one) => one !== undefined) && name === undefined && MANY.includes(verb);
	if (!isRight && !isForMany) throw new UsageError(USAGE);
	const { server, store } = flags as { readonly server?: string; readonly store?: string };
	const config = await loadConfig({
		file: flags.config as string | undefined,
		flags: {
			durable: { ...(store === undefined ? {} : { store, server: "" }), ...(server === undefined ? {} : { server }) },
		},
	});
	const { durable } = config;
	if (durable === undefined || !hasRuns(durable))
		throw new UsageError(
			`there are no durable runs in ${durable?.store}; go to the folder in which the program was started, or use --store or --server`,
		);
	const limit = wholeNumber(flags.limit, "limit") ?? 100;
	const step = flags.step as string | undefined;
	const signal = { name: rest[0] ?? "", payload: signalValue(rest[1] ?? "") };
	const asked = { signal, json: flags.json === true, all: flags.all === true, limit, filters, step };
	const later = await askQueue(durable, async (queue) => {
		const found = isForMany ? (await chosenRuns(queue, asked)).map(({ id }) => id) : [];
		const ids = isForMany ? found : [name === undefined ? "" : await idOf(queue, name)];
		let last: Later | undefined;
		for (const id of ids) last = await run({ queue, id, ...asked });
		if (ids.length === 0) print("no run fits");
		return last;
	});
	return later === undefined ? 0 : later(config, flags.entry === undefined ? config.entry : listOf(flags.entry));
}

/** The result is undefined if it is not kept. */
async function seenBy(queue: RunQueue, run: FoundRun): ReturnType<typeof keptRun.find> {
	const { id, status, holds, body, attempts, failures = 0 } = run;
	if (holds !== "arguments") return status === "completed" ? keptRun.find(queue, id) : undefined;
	return {
		args: await largeValues.get(queue, "arguments", { head: run, body }),
		journal: await storedJournal.list(queue, id),
		attempt: Math.max(0, (attempts ?? failures) - (status === "failed" ? 1 : 0)),
	};
}

/** The runs that the filters allow, each once. */
async function chosenRuns(
	queue: RunQueue,
	{ all, limit, filters }: Pick<Asked, "all" | "limit" | "filters">,
): Promise<readonly FoundRun[]> {
	const streams = ["runs", "waits", "failed", ...(all ? (["ends"] as const) : [])] as const;
	const isFiltered = Object.values(filters).some((one) => one !== undefined);
	const most = isFiltered ? Number.POSITIVE_INFINITY : limit;
	const runs = (await Promise.all(streams.map((stream) => runControl.list(queue, stream, most)))).flat();
	const fits = ({ key, status, function: name, errors = [], problem = "" }: FoundRun): boolean =>
		status === (filters.status ?? status) &&
		name === (filters.function ?? name) &&
		`${key}\n${problem}\n${errors.at(-1)?.message}`.includes(filters.search ?? "");
	const found = new Map<string, FoundRun>();
	// A failed run is also listed among those that have ended, without its errors.
	for (const run of runs) if (!found.has(run.id) && fits(run)) found.set(run.id, run);
	return [...found.values()];
}

async function idOf(queue: RunQueue, name: string): Promise<string> {
	const [id = "", ...others] = await runControl.withKey(queue, name);
	if (others.length === 0) return id;
	const runs = await Promise.all([id, ...others].map((one) => runControl.find(queue, one)));
	const known = runs.map((one) => `${one.id} of ${plainText(one.function)}`).join(", ");
	throw new UsageError(`several runs have the key ${name}; name one by its id: ${known}`);
}

const withoutBody = ({
	body: _,
	holds: _holds,
	woke: _woke,
	value: _value,
	attempts: _attempts,
	isParked: _isParked,
	due,
	...run
}: FoundRun) => ({
	...run,
	...(due === undefined ? {} : { due: new Date(due).toISOString() }),
});

const rowOf = ({ key, function: name, status, since, due, failures = 0, errors = [], problem }: FoundRun) => ({
	key: truncate(key),
	function: truncate(name),
	status,
	since,
	due: due === undefined ? "" : new Date(due).toISOString(),
	failures: String(failures),
	error: truncate(problem ?? errors.at(-1)?.message ?? "", 300),
});
