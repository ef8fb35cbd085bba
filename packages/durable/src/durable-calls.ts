/**
 * The calls that a program and its tasks make to their own node, which has the connection to the server. These are
 * ordinary calls, so one without a response keeps the process alive, and ends with its caller.
 */
import { callTracing, realDate, SkeinError } from "@skein/kernel";
import { callAt, currentCaller, currentService, currentTask, distributed } from "@skein/runtime/seam";
import type { DurableService } from "./durable-service.js";
import { isLeaving, MAX_REPEATS } from "./is-stop-error.js";
import { findClaimer } from "./journal/remote-slot.js";
import type { JournalEntry, NewEntry } from "./journal/stored-journal.js";
import { callableBy, checkedRun, retryFor } from "./run-access.js";
import { checkedId, lastError, PAGE_SIZE, requireRun } from "./run-lists.js";
import { isRunId, type RunHead, type RunStatus, runId } from "./run-records.js";
import type {
	AddStatement,
	Channel,
	EndTime,
	FoundRun,
	NewRun,
	OutputItem,
	OutputPage,
	Report,
	RunEnd,
	RunStore,
	Signal,
} from "./run-store.js";

export type StoreOptions = Omit<NewRun, "id" | "head" | "args">;

export interface ListPage {
	readonly runs: readonly (Pick<FoundRun, "id" | "key" | "function" | "since"> & { readonly error?: string })[];
	/** Undefined for the last page. */
	readonly next: string | undefined;
}

export interface RunEvents {
	readonly signals: readonly Signal[];
	readonly ends: readonly EndTime[];
}

/** Nodes of other releases know the call by this id. */
const SET_WAITING_ID = "skein/durable/rest";
const origin = { module: import.meta.url, service: "durable" };
// These calls would outnumber the user's own spans.
callTracing.untraced = new Set(callTracing.untraced).add(origin.service);

const service = (): DurableService => currentService<DurableService>();
const use = <T>(request: (store: RunStore) => Promise<T>): Promise<T> => service().use(request);

export const durableCalls = {
	/** Resolves with the id of the run when it was stored. */
	store: distributed(
		{ id: "skein/durable/store", ...origin },
		(id: string, head: RunHead, args: Uint8Array, more: StoreOptions): Promise<string> => {
			const run = checkedRun(currentCaller(), { ...more, id, head, args });
			return head.call === undefined ? service().store(run) : storeOnce(run);
		},
	),
	/** The statement that stores the run in a transaction of the caller. */
	addStatement: distributed(
		{ id: "skein/durable/add-statement", ...origin },
		(id: string, head: RunHead, args: Uint8Array, more: StoreOptions): Promise<AddStatement> => {
			const run = checkedRun(currentCaller(), { ...more, id, head, args });
			return use(async (store) => {
				if (store.addStatement === undefined) throw needsPostgres();
				return store.addStatement(run);
			});
		},
	),
	/** @param functions the id of a function, and its earlier ones */
	findByKey: distributed(
		{ id: "skein/durable/find-by-key", ...origin },
		async (key: string, functions: readonly string[]): Promise<string> => {
			const [name = ""] = functions;
			currentCaller().checkCall(name);
			const ids = await use((store) => store.findByKey(key, functions));
			if (ids.length === 0) throw unknownKey(key, name);
			return ids.find((id) => id === runId(key, name)) ?? ids[0]!;
		},
	),
	/** The id of the run that a receipt stands for. */
	findByReceipt: distributed(
		{ id: "skein/durable/find-by-receipt", ...origin },
		(id: string): Promise<string> => use(async (store) => (await requireRun(store, id)).id),
	),
	/** One page. It has only runs of functions that the caller may call. */
	list: distributed(
		{ id: "skein/durable/list", ...origin },
		async (
			status: RunStatus,
			functions: readonly string[] | undefined,
			after: string | undefined,
		): Promise<ListPage> => {
			const caller = currentCaller();
			if (functions !== undefined) caller.checkCall(functions[0] ?? "");
			const page = await use((store) => store.list({ status, limit: PAGE_SIZE, after }));
			const runs = page.runs.filter((run) => functions?.includes(run.function) !== false).filter(callableBy(caller));
			return { runs: runs.map(entryOf), next: page.next };
		},
	),
	retry: distributed({ id: "skein/durable/retry", ...origin }, (id: string): Promise<void> => {
		const [caller, at, request] = [currentCaller(), realDate(), {}];
		return use((store) => retryFor(caller, store, id, at, request));
	}),
	/** @param waiter the run in whose step the caller waits */
	end: distributed(
		{ id: "skein/durable/end", ...origin },
		(id: string, isKnown: boolean, waiter?: string): Promise<RunEnd> =>
			service().end(checkedId(id), isKnown, currentTask().signal, waiter && checkedId(waiter)),
	),
	/** What has happened so far: the signals that are later than `after`, unless that is undefined, and the ends of other runs. */
	peek: distributed(
		{ id: "skein/durable/peek", ...origin },
		(id: string, after: number | undefined, runs: readonly string[]): Promise<RunEvents> =>
			service().persist(async (store) => {
				// A child may signal its parent and then end. Whoever sees the end must see the signal.
				const ends = runs.length === 0 ? [] : await store.endTimes(runs.filter(isRunId));
				return { ends, signals: after === undefined ? [] : await store.signals(checkedId(id), after) };
			}),
	),
	wake: distributed(
		{ id: "skein/durable/wake", ...origin },
		(id: string): Promise<void> => service().wake(checkedId(id), currentTask().signal),
	),
	addOutput: distributed(
		{ id: "skein/durable/add-output", ...origin },
		(id: string, token: number, channel: Channel, items: readonly OutputItem[]): Promise<boolean> =>
			service().persist((store) => store.addOutput(checkedId(id), token, channel, items)),
	),
	lastOutput: distributed(
		{ id: "skein/durable/last-output", ...origin },
		(id: string, channel: Channel): Promise<OutputItem | undefined> =>
			use((store) => store.lastOutput(checkedId(id), channel)),
	),
	output: distributed(
		{ id: "skein/durable/output", ...origin },
		(id: string, from: number, cursor: number, generation?: number): Promise<OutputPage | undefined> => {
			const { signal } = currentTask();
			return service().awaitRun(id, (store) => store.output(checkedId(id), from, cursor, signal, generation), signal);
		},
	),
	/** The latest report if it is later than `after`. Undefined when the run has ended and there is none. */
	progress: distributed(
		{ id: "skein/durable/progress", ...origin },
		(id: string, after: number): Promise<Report | undefined> =>
			service().progress(checkedId(id), after, currentTask().signal),
	),
	journal: distributed(
		{ id: "skein/durable/journal", ...origin },
		(id: string, evenIfCancelled = false): Promise<readonly JournalEntry[]> =>
			use(async (store) => {
				const history = await store.history(checkedId(id));
				const { status } = await requireRun(store, id);
				return status === "cancelled" && !evenIfCancelled ? [] : (history?.journal ?? []);
			}),
	),
	/** What the run has waited for in earlier attempts, which can store nothing any more. */
	openJournal: distributed(
		{ id: "skein/durable/open-journal", ...origin },
		(id: string, token: number, isFirst: boolean, after: number): Promise<readonly JournalEntry[]> =>
			service().openJournal(checkedId(id), token, isFirst, after),
	),
	/** Returns the numbers of the entries. Undefined if a later attempt has begun. */
	addEntries: distributed(
		{ id: "skein/durable/add-entries", ...origin },
		(
			id: string,
			token: number,
			entries: readonly NewEntry[],
			last: number,
			mayLend = false,
		): Promise<readonly number[] | undefined> => service().addEntries(checkedId(id), token, entries, last, mayLend),
	),
	/**
	 * Releases or reacquires the run's concurrency slot on the node that has claimed it. Returns that node's name, if it was reached.
	 * @param forwards where to forward the request if this node has not claimed the run: to the node with this name, or to any
	 */
	setWaiting: distributed(
		{ id: SET_WAITING_ID, ...origin },
		(
			id: string,
			isWaiting: boolean,
			forwards: boolean | string = false,
		): Promise<string | undefined> | string | undefined => {
			if (service().setWaiting(id, isWaiting)) return currentTask().node;
			return forwards === false ? undefined : forwardSetWaiting(id, isWaiting, forwards);
		},
	),
	/** The signals that are later than `after`. Empty if there are none for a while. */
	signals: distributed(
		{ id: "skein/durable/signals", ...origin },
		(id: string, after: number): Promise<readonly Signal[]> =>
			service().signals(checkedId(id), after, currentTask().signal),
	),
	/** Returns false if the run had ended before. */
	signal: distributed(
		{ id: "skein/durable/signal", ...origin },
		(id: string, name: string, bytes: Uint8Array, key?: string): Promise<boolean> => {
			// A store knows a repeated request by this object.
			const signal = { name, bytes, key };
			return use((store) => store.signal(checkedId(id), signal));
		},
	),
	status: distributed(
		{ id: "skein/durable/status", ...origin },
		(id: string, generation?: number): Promise<RunStatus> =>
			use(async (store) => (await requireRun(store, id, generation)).status),
	),
	/** Whether this node is leaving, or another one has stopped since that time. */
	isNodeLeaving: distributed(
		{ id: "skein/durable/is-node-leaving", ...origin },
		(cordons: number, stops: number, since: number): boolean =>
			isLeaving(service().runtime!.nodes()[0], cordons) ||
			(stops < MAX_REPEATS && service().stops!.hasStoppedSince(since)),
	),
	cancel: distributed({ id: "skein/durable/cancel", ...origin }, (id: string): Promise<boolean> => {
		const request = {};
		return use((store) => store.cancel(checkedId(id), false, request));
	}),
};

function forwardSetWaiting(id: string, isWaiting: boolean, to: true | string): Promise<string | undefined> {
	const runtime = service().runtime!;
	const others = runtime
		.nodes()
		.slice(1)
		.filter(({ name, threads }) => threads > 0 && (to === true || to === name))
		.filter(({ functions, services }) => functions?.has(SET_WAITING_ID) ?? services?.includes(origin.service));
	return findClaimer(
		others.map(({ name }) => name),
		(node) => callAt({ node }, { timeout: "10s" }, runtime.place()).spawnFn(durableCalls.setWaiting, id, isWaiting),
	);
}

/** A new parent under a used key makes its calls at the same positions, and they must not count as replays of the old ones. */
async function storeOnce(run: NewRun): Promise<string> {
	const { call, parent = "" } = run.head;
	const generation = (await use((store) => store.find(checkedId(parent))))?.generation;
	return service().store({ ...run, head: { ...run.head, call: `${call} (${generation ?? 0})` } });
}

function entryOf(run: FoundRun): ListPage["runs"][number] {
	const { id, key, function: name, since } = run;
	const error = lastError(run);
	return { id, key, function: name, since, ...(error === undefined ? {} : { error }) };
}

const unknownKey = (key: string, name: string): SkeinError =>
	new SkeinError("SKEIN_DURABLE_UNKNOWN", `no workflow run of ${name} with the key ${JSON.stringify(key)} is stored`, {
		details: { function: name, key },
	});

const needsPostgres = (): SkeinError =>
	new SkeinError(
		"SKEIN_FUNCTION_OPTIONS",
		'durable(): `transaction` needs the runs to be in PostgreSQL; set durable: { store: "postgres://…" } to the database of the transaction, and no durable.server. In a test, also set SKEIN_TEST_STORES or the plugin\'s `stores` to "configured", because "memory" replaces that store',
		{ details: { option: "transaction" } },
	);
