/**
 * What a node does for durable calls: it stores and finds them for its program and its tasks, and takes work from the
 * queue.
 */
import { realClock, SkeinError } from "@skein/kernel";
import type { Runtime } from "@skein/runtime";
import { type NodeService, type ServiceSettings, serviceFunctions, warnOfNewStore } from "@skein/runtime/seam";
import { type JournalEntry, type NewEntry, storedJournal } from "./journal/stored-journal.js";
import { largeValues } from "./large-values.js";
import "./look-at-runs.js";
import { openQueueServer } from "./open-queue-server.js";
import type { QueueServer } from "./queue-server.js";
import { QueueCounter, type QueueWork, startWork } from "./queue-work.js";
import { type RunStatus, runControl } from "./run-control.js";
import { type Report, runProgress, runSignals, type Signal } from "./run-messages.js";
import type { RunQueue } from "./run-queue.js";
import type { RunHead } from "./run-records.js";
import { isRunId } from "./run-records.js";
import { runSchedule } from "./run-schedule.js";

/** How many milliseconds a caller waits for the server. */
const QUEUE_TIMEOUT = 60_000;
/** After this many milliseconds, whoever waits for a result looks again whether the run is still kept. */
const LOOK_AGAIN = 120_000;
/** The same for people who look at the runs. */
const LOOK_TIMEOUT = 3_000;

export interface StoreOptions {
	/** In milliseconds. */
	readonly delay: number;
	/** Earlier ids of the function. */
	readonly aliases: readonly string[];
}

interface Wait {
	readonly id: string;
	readonly isKnown: boolean;
	readonly signal: AbortSignal;
}

export class DurableService implements NodeService {
	readonly name = "durable";
	readonly functions = serviceFunctions.durable;
	readonly runsOn = "main";
	readonly module = new URL("./durable-calls.js", import.meta.url).href;
	readonly #settings: Pick<ServiceSettings, "durable" | "leavesMachine">;
	readonly #memory: (() => Promise<RunQueue>) | undefined;
	#server: QueueServer | undefined;
	/** Undefined on a node without threads. */
	#work: QueueWork | undefined;
	#counter: QueueCounter | undefined;

	/** @param memory opens a store in memory that is used instead of the one in the settings */
	constructor(settings: Pick<ServiceSettings, "durable" | "leavesMachine">, memory?: () => Promise<RunQueue>) {
		this.#settings = settings;
		this.#memory = memory;
	}

	start(runtime: Runtime): void {
		const { durable, leavesMachine } = this.#settings;
		// Nodes elsewhere would not see the runs in a folder of this machine, unless somebody has thought of that.
		if (durable === undefined || (leavesMachine === true && !durable.isChosen)) return;
		if (durable.server === undefined) void warnOfNewStore(runtime, "durable.store", durable.store);
		const server = openQueueServer(durable, this.#memory);
		this.#server = server;
		const threads = runtime.nodes()[0]?.threads ?? 0;
		if (threads === 0) return;
		this.#work = startWork(server, runtime, threads);
		this.#counter = new QueueCounter(server, realClock);
		void this.#counter.start();
	}

	metrics(): Readonly<Record<string, number>> {
		return this.#counter?.counts ?? {};
	}

	findProblem(): string | undefined {
		// Without the periodic count, nothing would notice that the outage is over.
		const outage = this.#counter && this.#server?.outage;
		return outage && `The node cannot reach its workflow store: ${outage}`;
	}

	/** Returns the id of the run, which is that of an earlier one with its key. */
	store(id: string, head: RunHead, body: Uint8Array, { delay, aliases }: StoreOptions): Promise<string> {
		// After an outage, the first request may have stored it. A run makes its calls again under the same ids.
		let isUnused = head.hasOwnKey === true && head.parent === undefined;
		return this.#required().use(async (queue) => {
			if (isUnused) queue.expect(id);
			isUnused = false;
			const { cron, key } = head;
			const earlier = head.hasOwnKey ? undefined : await runControl.earlier(queue, key, [head.function, ...aliases]);
			if (cron !== undefined) {
				await runSchedule.repeat(queue, earlier ?? id, { head: { ...head, cron }, body });
				return earlier ?? id;
			}
			if (earlier !== undefined) return earlier;
			const run = await largeValues.put(queue, "arguments", { head, body });
			const isNew = await runSchedule.once(queue, id, { ...run, delay });
			if (!isNew) await largeValues.remove(queue, run.head);
			return id;
		}, QUEUE_TIMEOUT);
	}

	/** @param isKnown whether the run was stored here, so that nobody needs to look whether there is one */
	end(id: string, isKnown: boolean, signal: AbortSignal): Promise<Uint8Array> {
		const look = async (queue: RunQueue): Promise<Uint8Array | undefined> => {
			const end = await queue.ended(id, LOOK_AGAIN, signal);
			return end && largeValues.whole(queue, "results", end);
		};
		return this.#waitFor({ id, isKnown, signal }, look);
	}

	hasAnyEnded(ids: readonly string[]): Promise<boolean> {
		return this.#required().use((queue) => queue.hasAnyEnded(ids), QUEUE_TIMEOUT);
	}

	async progress(id: string, after: number, signal: AbortSignal): Promise<Report | undefined> {
		const next = await this.#waitFor({ id, isKnown: false, signal }, (queue) => runProgress.next(queue, id, after));
		return next === "ended" ? undefined : next;
	}

	journal(id: string): Promise<readonly JournalEntry[]> {
		return this.#required().use(
			async (queue) => runControl.journal(queue, await runControl.find(queue, id)),
			QUEUE_TIMEOUT,
		);
	}

	openJournal(id: string, token: number, isFirst: boolean): Promise<readonly JournalEntry[]> {
		this.#work?.noteSteps(id);
		return this.#required().use((queue) => {
			const retryChild = (run: string): Promise<void> => runControl.retryChild(queue, run, id);
			return storedJournal.open(queue, id, { token, isFirst, retryChild });
		});
	}

	addEntry(id: string, entry: NewEntry & { readonly token: number }, last: number): Promise<number | undefined> {
		return this.#required().use(async (queue) => {
			const number = await storedJournal.add(queue, id, entry, last);
			// It leaves its stream only when the journal has it.
			if (number !== undefined && entry.signal !== undefined) await queue.remove("signals", { sequence: entry.signal });
			return number;
		});
	}

	rest(id: string, rests: boolean): void {
		this.#work?.rest(id, rests);
	}

	signals(id: string, after: number): Promise<readonly Signal[]> {
		return this.#required().use((queue) => runSignals.next(queue, id, after));
	}

	signal(id: string, name: string, value: Uint8Array): Promise<boolean> {
		return this.#required().use((queue) => runControl.signal(queue, id, name, value), QUEUE_TIMEOUT);
	}

	async status(id: string): Promise<RunStatus> {
		return (await this.#required().use((queue) => runControl.find(queue, id), QUEUE_TIMEOUT)).status;
	}

	cancel(id: string): Promise<boolean> {
		return this.#required().use((queue) => runControl.cancel(queue, id), QUEUE_TIMEOUT);
	}

	/** For people who look at the runs, or change them. */
	ask<T>(question: (queue: RunQueue) => Promise<T>): Promise<T> {
		return this.#required().use(question, LOOK_TIMEOUT);
	}

	async drain(): Promise<void> {
		await this.#work?.drain();
	}

	async close(): Promise<void> {
		this.#counter?.close();
		await this.#work?.close();
		await this.#server?.close();
	}

	/** Looks at a run until `look` finds something. It waits for a while each time. */
	async #waitFor<T>({ id, isKnown, signal }: Wait, look: (queue: RunQueue) => Promise<T | undefined>): Promise<T> {
		const server = this.#required();
		for (let isThere = isKnown; !signal.aborted; isThere = false) {
			if (!isThere && !(isRunId(id) && (await server.use((queue) => queue.has(id))))) throw runControl.unknown(id);
			const found = await server.use(look);
			if (found !== undefined) return found;
		}
		throw signal.reason;
	}

	#required(): QueueServer {
		if (this.#server !== undefined) return this.#server;
		throw new SkeinError(
			"SKEIN_DURABLE_UNCONFIGURED",
			'this node may be linked to other machines, which cannot see workflow runs in a local directory; set a server, durable: { server: "nats://127.0.0.1:4222" } in skein.config.ts or SKEIN_DURABLE_SERVER, or confirm that only this machine runs them: durable: { store: "file:./.skein/durable" }',
		);
	}
}
