/** `skein durable` shows the runs in a store, retries or cancels them, and drains the queue. */
import {
	hasRuns,
	journalLines,
	type RunStore,
	requireRun,
	schemaOf,
	schemaSql,
	valueBytes,
} from "@skein/durable/service";
import { nearestName } from "@skein/kernel";
import { loadConfig, type ResolvedConfig } from "@skein/runtime/config";
import { signalValue, undeliveredSignal } from "../internal/dashboard-jobs.js";
import { changeEach, retryRun } from "./change-runs.js";
import { chosenRuns, type Filters, idOf, requireMatch } from "./chosen-runs.js";
import { drainQueue } from "./drain-queue.js";
import { reportIgnored } from "./ignored-arguments.js";
import { type MoveFlags, moveCommand } from "./move-runs.js";
import { configFlags, listOf, parseFlags, UsageError, unknownArgument, wholeNumber } from "./parse-flags.js";
import { printTable } from "./printing.js";
import { rowOf, shownRun, storedValue, useStore, writeJournalLine } from "./stored-runs.js";
import { print, printError, printJson, printJsonWithNotes, printValue } from "./terminal.js";

const FLAGS = {
	...configFlags(),
	server: { type: "string", help: "nats://host:port; default: durable.server of the configuration" },
	store: { type: "string", help: "file:<directory> or postgres://…; default: durable.store, or file:./.skein/durable" },
	all: { type: "boolean", help: "list: include finished runs" },
	status: { type: "string", help: "list, retry, cancel: only runs with this status, such as failed" },
	function: { type: "string", help: "list, retry, cancel: only runs of this function" },
	search: {
		type: "string",
		help: "list, retry, cancel: only runs whose key or last error contains this text; an empty one matches all",
	},
	step: {
		type: "string",
		help: "retry: also retry this step, even if the function caught its error; later steps, such as compensations, stay recorded",
	},
	force: { type: "boolean", help: "cancel: end a run with onCancel at once, without letting it undo its work" },
	entry: {
		type: "string",
		multiple: true,
		help: "replay: the module that declares the function; default: `entry` of the configuration, or else the files in this directory",
	},
	limit: {
		type: "string",
		help: "list: the maximum number of runs of each kind, oldest first; default 100, or all with a filter. retry, cancel: the maximum number of matching runs to change",
	},
	to: { type: "string", help: "move: the target, file:<directory> or postgres://…" },
	timeout: {
		type: "string",
		help: "drain, move: how long to wait for running runs; default: no limit for drain, 10m for move",
	},
	json: { type: "boolean", help: "list, show, move: print JSON" },
} as const;

const USAGE = `usage: skein durable <command> [options]

  list                         list runs
  show <run>                   print a run and its journal
  signal <run> <name> [value]  send a signal; the value is JSON, or else a string
  retry <run>                  retry a failed run, or end its delay or backoff; a sleep() keeps its time
  cancel <run>                 cancel a run
  replay <run>                 replay the journal locally, for debugging; nothing is sent or stored
  drain                        stop nodes from taking runs, and wait until none is running
  resume                       let nodes take runs again
  move --to <store>            drain the queue, and copy all runs to another store
  schema                       print the SQL that creates the tables in PostgreSQL; nothing is connected to

<run> is an id or a key. With --status, --function or --search instead, retry and cancel apply to all matching runs.`;

type FlagNames = readonly (keyof typeof FLAGS)[];

/** These apply to `list`, and to commands for all matching runs. */
const CHOICE_FLAGS: FlagNames = ["all", "status", "function", "search", "limit"];
const OWN_FLAGS: Readonly<Record<string, FlagNames>> = {
	list: [...CHOICE_FLAGS, "json"],
	show: ["json"],
	retry: ["step"],
	cancel: ["force"],
	replay: ["entry"],
	drain: ["timeout"],
	move: ["to", "timeout", "json"],
};

interface VerbRequest {
	readonly store: RunStore;
	readonly id: string;
	readonly signal: { readonly name: string; readonly bytes: Uint8Array };
	readonly json: boolean;
	readonly all: boolean;
	readonly force: boolean;
	readonly limit: number | undefined;
	readonly filters: Filters;
	readonly step: string | undefined;
}

/** Runs after the store is closed, and returns the exit code. */
type Later = (config: ResolvedConfig, entries: readonly string[]) => Promise<number>;

const VERBS: Readonly<Record<string, (request: VerbRequest) => Promise<Later | undefined>>> = {
	async list({ store, json, ...request }) {
		const all = request.all || request.filters.status === "completed" || request.filters.status === "cancelled";
		const { runs, hasMore } = await chosenRuns(store, { ...request, all });
		if (await store.isDrained()) printError("the queue is drained: nodes take no runs until `skein durable resume`");
		if (json) printJson(runs.map(shownRun), 2);
		else printTable(runs.map(rowOf));
		if (hasMore) printError("skein: there are more runs; raise --limit to list them");
	},
	async show({ store, id, json }) {
		const run = await requireRun(store, id);
		const history = await store.history(id);
		const journal = journalLines(history?.journal ?? []);
		const shown = { ...shownRun(run), ...(await storedValue(store, run, history?.args)) };
		if (json) printJsonWithNotes({ ...shown, ...(journal.length === 0 ? {} : { journal }) }, 2);
		else {
			printValue(shown);
			for (const line of journal) print(writeJournalLine(line));
		}
	},
	async signal({ store, id, signal }) {
		if (!(await store.signal(id, signal))) throw new UsageError(undeliveredSignal(id, signal.name));
		print(`${id}: signal sent`);
	},
	async retry({ store, id, step }) {
		await retryRun(store, id, step);
		print(`${id}: retry scheduled`);
	},
	async cancel({ store, id, force }) {
		if (!(await store.cancel(id, force, {}))) print(`${id}: already finished`);
		else if ((await requireRun(store, id)).status === "cancelled") print(`${id}: cancelled`);
		else print(`${id}: asked to cancel; it undoes its work first, unless you add --force`);
	},
	async replay({ store, id }) {
		const run = await requireRun(store, id);
		const history = await store.history(id);
		if (run.status === "cancelled") throw new UsageError(`${id} is cancelled, and cannot be replayed`);
		if (history === undefined)
			throw new UsageError(`${id} is ${run.status}, and its arguments and journal were not retained`);
		const { attempt, journal } = history;
		const args = valueBytes.toArguments(history.args);
		return async (config, entries) => {
			const { replayRun } = await import("./replay-run.js");
			return replayRun(
				{ id, key: run.key, function: run.function, attempt, arguments: args, journal },
				config,
				entries,
			);
		};
	},
	async resume({ store }) {
		await store.setDrained(false);
		print("nodes take durable runs again");
	},
};
const STATUSES: readonly string[] = ["waiting", "running", "sleeping", "failed", "completed", "cancelled"];
const WITHOUT_RUN: readonly string[] = ["list", "drain", "resume", "move", "schema"];
/** These commands can apply to all runs that match a filter. */
const MANY: readonly string[] = ["retry", "cancel"];

export async function durableCommand(args: string[]): Promise<number> {
	const parsed = parseFlags(args, FLAGS, USAGE);
	const { flags, positionals } = parsed;
	const [verb = "", name, ...rest] = positionals;
	const run = Object.hasOwn(VERBS, verb) ? VERBS[verb] : undefined;
	const nearest = nearestName(verb, [...Object.keys(VERBS), ...WITHOUT_RUN]);
	if (run === undefined && !WITHOUT_RUN.includes(verb))
		throw new UsageError(`${nearest === undefined ? "" : `did you mean "${nearest}"? `}${USAGE}`);
	const [min, max] = verb === "signal" ? [1, 2] : [0, 0];
	const isRight = (name === undefined) === WITHOUT_RUN.includes(verb) && rest.length >= min && rest.length <= max;
	const { status, function: ofFunction, search } = flags as Filters;
	if (status !== undefined && !STATUSES.includes(status)) throw unknownArgument(status, STATUSES, USAGE);
	const filters = { status, function: ofFunction, search };
	const isFiltered = Object.values(filters).some((one) => one !== undefined) && MANY.includes(verb);
	const isForMany = isFiltered && name === undefined;
	if (!isRight && !isForMany) throw new UsageError(USAGE);
	const source = flags.server && verb !== "schema" ? ["server"] : ["server", "store"];
	const used = ["config", ...source, ...(OWN_FLAGS[verb] ?? []), ...(isFiltered ? CHOICE_FLAGS : [])];
	reportIgnored(`durable ${verb}${name === undefined ? "" : " <run>"}`, parsed, {
		flags: used,
		isStrict: verb === "move",
	});
	const { server, store } = flags as { readonly server?: string; readonly store?: string };
	const config = await loadConfig({
		file: flags.config as string | undefined,
		flags: {
			durable: { ...(store === undefined ? {} : { store, server: "" }), ...(server === undefined ? {} : { server }) },
		},
	});
	const { durable } = config;
	if (verb === "schema") {
		print(schemaSql(schemaOf(durable?.store ?? "")).trimEnd());
		return 0;
	}
	if (durable === undefined || !hasRuns(durable))
		throw new UsageError(
			`there are no durable runs in ${durable?.store}; go to the directory in which the program was started, or use --store or --server`,
		);
	if (verb === "drain") return drainQueue(durable, flags.timeout as string | undefined);
	if (run === undefined) return moveCommand(durable, flags as MoveFlags);
	const limit = wholeNumber(flags.limit, "limit");
	const step = flags.step as string | undefined;
	const signal = { name: rest[0] ?? "", bytes: valueBytes.ofResult(signalValue(rest[1] ?? "")) };
	const request = {
		signal,
		json: flags.json === true,
		all: flags.all === true,
		force: flags.force === true,
		limit,
		filters,
		step,
	};
	const later = await useStore(durable, async (store) => {
		if (!isForMany) {
			const id = name === undefined ? "" : await idOf(store, name);
			if (isFiltered) await requireMatch(store, id, filters);
			return run({ store, id, ...request });
		}
		const { runs, hasMore } = await chosenRuns(store, request);
		const chosen = runs.slice(0, limit);
		const refused = await changeEach(chosen, (id) => run({ store, id, ...request }));
		if (hasMore || chosen.length < runs.length) printError("skein: more runs match, which --limit has left unchanged");
		else if (runs.length === 0) print("no matching runs");
		if (refused > 0) throw new UsageError(`${verb} was refused for ${refused} of ${chosen.length} matching runs`);
		return undefined;
	});
	return later === undefined ? 0 : later(config, flags.entry === undefined ? config.entry : listOf(flags.entry));
}
