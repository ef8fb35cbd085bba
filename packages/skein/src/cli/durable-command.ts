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
import { signalValue, unheardSignal } from "../internal/dashboard-jobs.js";
import { configFlags, listOf, parseFlags, UsageError, unknownArgument, wholeNumber } from "./parse-flags.js";
import { printTable, truncate } from "./printing.js";
import { askQueue, writeJournalLine } from "./stored-runs.js";
import { plainText, print, printError, printJson, printJsonWithNotes, printValue } from "./terminal.js";

const FLAGS = {
	...configFlags(),
	server: { type: "string", help: "nats://host:port; default: durable.server of the configuration" },
	store: { type: "string", help: "file:<directory>; default: durable.store, or file:./.skein/durable" },
	all: { type: "boolean", help: "list: include finished runs" },
	status: { type: "string", help: "list, retry, cancel: only runs with this status, such as failed" },
	function: { type: "string", help: "list, retry, cancel: only runs of this function" },
	search: { type: "string", help: "list, retry, cancel: only runs whose key or last error contains this text" },
	step: { type: "string", help: "retry: also retry this step, even if the function caught its error" },
	entry: {
		type: "string",
		multiple: true,
		help: "replay: the module that declares the function; default: `entry` of the configuration, or else the files in this directory",
	},
	limit: { type: "string", help: "list: the maximum number of runs of each kind, oldest first; default 100" },
	json: { type: "boolean", help: "print JSON" },
} as const;

const USAGE = `usage: skein durable <command> [options]

  list                         list runs
  show <run>                   print a run and its journal
  signal <run> <name> [value]  send a signal; the value is JSON, or else a string
  retry <run>                  retry a failed run, or wake a sleeping one
  cancel <run>                 cancel a run
  replay <run>                 replay the journal locally, for debugging; nothing is sent or stored
  drain                        stop nodes from taking runs, and wait until none is running
  resume                       let nodes take runs again

<run> is an id or a key. With --status, --function or --search instead, retry and cancel apply to all matching runs.`;

const DRAIN_POLL_MS = 500;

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

/** Runs after the store is closed, and returns the exit code. */
type Later = (config: ResolvedConfig, entries: readonly string[]) => Promise<number>;

const VERBS: Readonly<Record<string, (asked: Asked) => Promise<Later | undefined>>> = {
	async list({ queue, json, ...asked }) {
		const runs = await chosenRuns(queue, asked);
		if (queue.isDrained) printError("the queue is drained: nodes take no runs until `skein durable resume`");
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
		if (json) printJsonWithNotes({ ...shown, ...(journal.length === 0 ? {} : { journal }) }, 2);
		else {
			printValue(shown);
			for (const line of journal) print(writeJournalLine(line));
		}
	},
	async signal({ queue, id, signal: { name, payload } }) {
		const value = valueBytes.ofResult(payload);
		if (!(await runControl.signal(queue, id, name, value))) throw new UsageError(unheardSignal(id, name));
		print(`${id}: signal sent`);
	},
	async retry({ queue, id, step }) {
		if (step !== undefined && (await runControl.find(queue, id)).status === "running")
			throw new UsageError(`${id} is running; a step can be retried only while the run is failed or sleeping`);
		if (step !== undefined && !(await storedJournal.tryStepAgain(queue, id, step)))
			throw new UsageError(`${id} has no failed step ${JSON.stringify(step)}`);
		await runControl.retry(queue, id);
		print(`${id}: retry scheduled`);
	},
	async cancel({ queue, id }) {
		print(`${id}: ${(await runControl.cancel(queue, id)) ? "cancelled" : "already finished"}`);
	},
	async replay({ queue, id }) {
		const run = await runControl.find(queue, id);
		const history = await historyOf(queue, run);
		if (history === undefined)
			throw new UsageError(`${id} is ${run.status}, and its arguments and journal were not retained`);
		const { attempt, journal } = history;
		const args = valueBytes.toArguments(history.args);
		return async (config, entries) => {
			const { replayRun } = await import("./replay-run.js");
			return replayRun({ id, function: run.function, attempt, arguments: args, journal }, config, entries);
		};
	},
	async drain({ queue }) {
		await queueDrain.set(queue, true);
		while (await runControl.areRunning(queue)) await wait(realClock, DRAIN_POLL_MS);
		print("no durable run is running, and nodes take none until `skein durable resume`");
	},
	async resume({ queue }) {
		await queueDrain.set(queue, false);
		print("nodes take durable runs again");
	},
};
const STATUSES: readonly string[] = ["waiting", "running", "sleeping", "failed", "completed", "cancelled"];
const WITHOUT_RUN: readonly string[] = ["list", "drain", "resume"];
/** These commands can apply to all runs that match a filter. */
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
	if (status !== undefined && !STATUSES.includes(status)) throw unknownArgument(status, STATUSES, USAGE);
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
			`there are no durable runs in ${durable?.store}; go to the directory in which the program was started, or use --store or --server`,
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
		if (ids.length === 0) print("no matching runs");
		return last;
	});
	return later === undefined ? 0 : later(config, flags.entry === undefined ? config.entry : listOf(flags.entry));
}

/** The arguments and the journal of a run. Undefined if they were not retained. */
async function historyOf(queue: RunQueue, run: FoundRun): ReturnType<typeof keptRun.find> {
	const { id, status, holds, body, attempts, failures = 0 } = run;
	if (holds !== "arguments") return status === "completed" ? keptRun.find(queue, id) : undefined;
	return {
		args: await largeValues.get(queue, "arguments", { head: run, body }),
		journal: await storedJournal.list(queue, id),
		attempt: Math.max(0, (attempts ?? failures) - (status === "failed" ? 1 : 0)),
	};
}

/** The runs that match the filters, without duplicates. */
async function chosenRuns(
	queue: RunQueue,
	{ all, limit, filters }: Pick<Asked, "all" | "limit" | "filters">,
): Promise<readonly FoundRun[]> {
	const streams = ["runs", "waits", "failed", ...(all ? (["ends"] as const) : [])] as const;
	const isFiltered = Object.values(filters).some((one) => one !== undefined);
	const most = isFiltered ? Number.POSITIVE_INFINITY : limit;
	const runs = (await Promise.all(streams.map((stream) => runControl.list(queue, stream, most)))).flat();
	const matches = ({ key, status, function: name, errors = [], problem = "" }: FoundRun): boolean =>
		status === (filters.status ?? status) &&
		name === (filters.function ?? name) &&
		`${key}\n${problem}\n${errors.at(-1)?.message}`.includes(filters.search ?? "");
	const found = new Map<string, FoundRun>();
	// A failed run is also listed among those that have ended, without its errors.
	for (const run of runs) if (!found.has(run.id) && matches(run)) found.set(run.id, run);
	return [...found.values()];
}

async function idOf(queue: RunQueue, name: string): Promise<string> {
	const [id = "", ...others] = await runControl.withKey(queue, name);
	if (others.length === 0) return id;
	const runs = await Promise.all([id, ...others].map((one) => runControl.find(queue, one)));
	const known = runs.map((one) => `${one.id} of ${plainText(one.function)}`).join(", ");
	throw new UsageError(`several runs have the key ${name}; use one of their ids: ${known}`);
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
