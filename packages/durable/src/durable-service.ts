/** What a node does for durable calls: it stores and finds them for its program and its tasks, and claims runs from the store. */
import { backoff, realClock, realRandom, SkeinError, wait } from "@skein/kernel";
import type { Runtime } from "@skein/runtime";
import { type NodeService, type ServiceSettings, serviceFunctions, warnOfNewStore } from "@skein/runtime/seam";
import { DirectCalls } from "./direct-calls.js";
import { NodeStops } from "./journal/node-stops.js";
import type { JournalEntry, NewEntry } from "./journal/stored-journal.js";
import "./inspect-runs.js";
import { openStore } from "./open-store.js";
import { QueueCounter } from "./queue-counter.js";
import { ResultWatch } from "./result-watch.js";
import type { NewRun, Report, RunEnd, RunStore, Signal } from "./run-store.js";
import { RunWorker } from "./run-worker.js";
import { addSchedule } from "./schedule-keys.js";
import { checkSharedLimit } from "./shared-limit.js";
import type { StoreConnection } from "./store-connection.js";

/** How long a caller waits for the store. */
const STORE_TIMEOUT_MS = 60_000;
/** How long a command that inspects runs waits for the store. */
const INSPECT_TIMEOUT_MS = 3_000;

type Settings = Pick<ServiceSettings, "durable" | "functions" | "leavesMachine">;

export class DurableService implements NodeService {
	readonly name = "durable";
	readonly functions = serviceFunctions.durable;
	readonly runsOn = "main";
	readonly module = new URL("./durable-calls.js", import.meta.url).href;
	readonly #settings: Settings;
	readonly #memory: (() => Promise<RunStore>) | undefined;
	/** Undefined until the service starts. */
	runtime: Runtime | undefined;
	/** Undefined until then, too. */
	stops: NodeStops | undefined;
	#connection: StoreConnection | undefined;
	/** Undefined on a node without threads. */
	#worker: RunWorker | undefined;
	#results: ResultWatch | undefined;
	#counter: QueueCounter | undefined;

	/** @param memory opens a store in memory that is used instead of the one in the settings */
	constructor(settings: Settings, memory?: () => Promise<RunStore>) {
		this.#settings = settings;
		this.#memory = memory;
	}

	start(runtime: Runtime): void {
		this.runtime = runtime;
		const { durable, leavesMachine } = this.#settings;
		// Nodes elsewhere would not see the runs in a directory of this machine, unless somebody has thought of that.
		if (durable === undefined || (leavesMachine === true && !durable.isChosen)) return;
		if (durable.server === undefined) void warnOfNewStore(runtime, "durable.store", durable.store);
		const connection = openStore(durable, this.#memory);
		this.#connection = connection;
		this.stops = new NodeStops(runtime);
		DirectCalls.offer(runtime, this);
		const threads = runtime.nodes()[0]?.threads ?? 0;
		this.#results = new ResultWatch(connection, realClock, threads > 0);
		if (threads === 0) return;
		const { concurrency, idle } = durable;
		this.#worker = new RunWorker({
			runtime,
			connection,
			threads,
			concurrency,
			functions: this.#settings.functions,
			idle,
			clock: realClock,
			random: realRandom,
		});
		this.#counter = new QueueCounter(connection, realClock);
		void this.#worker.start();
		void this.#counter.start();
	}

	metrics(): Readonly<Record<string, number>> {
		return this.#counter?.counts ?? {};
	}

	findProblem(): string | undefined {
		// Without the periodic count, nothing would notice that the outage is over.
		const outage = this.#counter && this.#connection?.outage;
		return outage && `The node cannot reach its workflow store: ${outage}`;
	}

	/** Returns the id of the run, which is that of an earlier one with its key. */
	store(run: NewRun): Promise<string> {
		return this.use((store) => (run.head.cron === undefined ? store.add(run) : addSchedule(store, run)));
	}

	/** @param isKnown whether the run was stored here, so that nobody needs to check whether there is one */
	end(id: string, isKnown: boolean, signal?: AbortSignal, waiter?: string): Promise<RunEnd> {
		const request = (store: RunStore): Promise<RunEnd> =>
			waiter === undefined
				? store.ended(id, signal, isKnown)
				: checkSharedLimit(store, waiter, id).then(() => store.ended(id, signal, isKnown));
		return this.awaitRun(id, request, signal);
	}

	/** Like `persist`, for a query that waits until the run gets further. It warns if no node will continue the run. */
	awaitRun<T>(id: string, query: (store: RunStore) => Promise<T>, signal?: AbortSignal): Promise<T> {
		const response = this.persist(query, signal);
		this.#results?.add(id, response);
		return response;
	}

	/** The node that has claimed the run may not have stored yet that it sleeps. */
	async wake(id: string, signal: AbortSignal): Promise<void> {
		for (let tries = 0; !(await this.persist((store) => store.wake(id), signal)); tries += 1) {
			await wait(realClock, backoff(tries, 10, 1_000));
			signal.throwIfAborted();
		}
	}

	progress(id: string, after: number, signal: AbortSignal): Promise<Report | undefined> {
		return this.awaitRun(id, (store) => store.progress(id, after, signal), signal);
	}

	signals(id: string, after: number, signal: AbortSignal): Promise<readonly Signal[]> {
		return this.persist((store) => store.signals(id, after, signal), signal);
	}

	async openJournal(id: string, token: number, isFirst: boolean, after: number): Promise<readonly JournalEntry[]> {
		const attempt = this.#worker?.attemptOf(id);
		if (attempt?.token === token) {
			const isEmpty = attempt.run.isNew && !attempt.usesJournal;
			attempt.usesJournal = true;
			this.#worker!.functions.withJournal.add(attempt.run.head.function);
			if (isEmpty) return [];
		}
		return this.persist((store) => store.openJournal(id, token, isFirst, after));
	}

	/** @param mayLend whether the function only waits for this write, so that another run could use its slot */
	addEntries(
		id: string,
		token: number,
		entries: readonly NewEntry[],
		last: number,
		mayLend: boolean,
	): Promise<readonly number[] | undefined> {
		const write = this.persist((store) => store.addEntries(id, token, entries, last));
		const attempt = this.#worker?.attemptOf(id);
		return this.#worker?.afterWrite(attempt?.token === token && mayLend ? attempt : undefined, write) ?? write;
	}

	/** Returns false if another node has claimed the run. */
	setWaiting(id: string, isWaiting: boolean): boolean {
		const attempt = this.#worker?.attemptOf(id);
		attempt?.setWaiting(isWaiting);
		return attempt !== undefined;
	}

	/** For attempts and for waits, which outlast an outage of any length. */
	persist<T>(query: (store: RunStore) => Promise<T>, signal?: AbortSignal): Promise<T> {
		return this.#required().use(query, undefined, signal);
	}

	/** For programs. */
	use<T>(query: (store: RunStore) => Promise<T>): Promise<T> {
		return this.#required().use(query, STORE_TIMEOUT_MS);
	}

	/** For people who inspect the runs, or change them. */
	ask<T>(query: (store: RunStore) => Promise<T>): Promise<T> {
		return this.#required().use(query, INSPECT_TIMEOUT_MS);
	}

	async drain(): Promise<void> {
		await this.#worker?.drain();
	}

	async close(): Promise<void> {
		const connection = this.#connection;
		this.#results?.close();
		this.#counter?.close();
		connection?.stopWaiting();
		if (this.#worker !== undefined) await connection?.untilEnd(this.#worker.close());
		await connection?.close();
	}

	#required(): StoreConnection {
		if (this.#connection !== undefined) return this.#connection;
		throw new SkeinError(
			"SKEIN_DURABLE_UNCONFIGURED",
			'this node may be linked to other machines, which cannot see workflow runs in a local directory; set a database, durable: { store: "postgres://…" }, or a server, durable: { server: "nats://127.0.0.1:4222" } in skein.config.ts or SKEIN_DURABLE_SERVER, or confirm that only this machine runs them: durable: { store: "file:./.skein/durable" }',
		);
	}
}
