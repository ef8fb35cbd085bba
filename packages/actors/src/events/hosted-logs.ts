/**
 * The event logs that one node holds. It numbers events, and moves logs between nodes. It does not know who listens.
 *
 * L1  only one node appends to a series. A node stops appending before it gives a log away, and never gives it away twice.
 * L2  a log stays after its actor has ended, until the actor broadcasts on another node or this one stops.
 * L3  if the log of an actor is not found, a new series starts. So a number in a series never stands for two events.
 * L4  a node that crashes may have had events for which it had not fetched the log. So the logs of actors that may have been there get a gap.
 * L5  a node that was unreachable may appear with another series of an actor. The one that sorts first is ended, because listeners take the last for current.
 */
import { hash } from "node:crypto";
import { BoundedMap, realDate, wait } from "@skein/kernel";
import type { Runtime } from "@skein/runtime";
import { NodeNames } from "../identity/node-names.js";
import { fitsBatch } from "../topics/subscriptions.js";
import {
	adoptEventLogs,
	EVENT_FEED_ID,
	eventLogsAge,
	type NamedLog,
	type TakenLog,
	takeEventLog,
} from "./event-calls.js";
import { ENTRY_OVERHEAD_BYTES, EventLog, LogBudget, type LogEntry, type LogSlice, sizeOf } from "./event-log.js";
import type { SavedNumbering } from "./saved-numbering.js";

const MAX_LOGS = 100_000;
const MAX_LOST_NODES = 1_000;
/** How long a node that does not respond delays the first event of an activation, or a stop. */
export const PEER_TIMEOUT_MS = 5_000;
/** A node still shows a log that it has given away for this long, so that a new listener finds it while it is in transit. */
const COPY_RETENTION_MS = 10_000;
/** How much earlier or later than this node another one may notice a crash, and activate the actors again. */
const DETECTION_SKEW_MS = 5_000;

export interface HostedLogsOptions {
	/** Called with new events. Without them, a log has arrived from another node. */
	readonly onChange: (id: string, slice?: LogSlice) => void;
	readonly onEpoch: () => void;
	readonly isActive: (id: string) => boolean;
	readonly isFollowed: (id: string) => boolean;
	readonly numbering: Pick<SavedNumbering, "take" | "save">;
}

export class HostedLogs {
	/** Changes whenever a whole log may have been lost. While it stays, an actor without a log has never broadcast. */
	epoch: string;
	readonly #runtime: Runtime;
	readonly #nodes: NodeNames;
	readonly #options: HostedLogsOptions;
	readonly #budget = new LogBudget();
	readonly #logs = new Map<string, EventLog>();
	readonly #copies = new Map<string, EventLog>();
	/** The events that wait while their log is looked for. */
	readonly #pending = new Map<string, { readonly batches: (readonly LogEntry[])[]; readonly done: Promise<void> }>();
	/** When the actor of an existing log last became active here. */
	readonly #resumedAt = new WeakMap<EventLog, number>();
	readonly #addedAt = new WeakMap<EventLog, number>();
	/** When nodes have crashed or become unreachable, by their instances. */
	readonly #lostAt = new BoundedMap<string, number>(MAX_LOST_NODES);
	readonly #startedAt: number;
	#crashedAt = Number.NEGATIVE_INFINITY;
	#restored: Promise<void> | undefined;
	#isLast = false;
	#evictAt = MAX_LOGS;
	#lastSeries = 0;
	#transfer: Promise<unknown> | undefined;

	constructor(runtime: Runtime, options: HostedLogsOptions) {
		this.#runtime = runtime;
		this.#nodes = new NodeNames(runtime, EVENT_FEED_ID);
		this.#options = options;
		this.#startedAt = runtime.clock.now();
		this.epoch = this.#createSeries();
		void this.#watchNodes();
	}

	get age(): number {
		return this.#runtime.clock.now() - this.#startedAt;
	}

	/** Resolves when the node has loaded the numbering that the last node to stop has saved. */
	restore(): Promise<void> {
		const { epoch } = this;
		this.#restored ??= this.#withTimeout(this.#options.numbering.take()).then((saved) => {
			for (const [id, series, last] of saved?.logs ?? []) this.#receive(id, { series, first: last + 1, entries: [] });
			if (this.epoch === epoch && this.#others().length === 0) this.epoch = saved?.epoch ?? epoch;
		});
		return this.#restored;
	}

	/** Called at a stop, after all actors have ended. */
	async save(): Promise<void> {
		if (this.#restored === undefined || this.#pending.size > 0 || !this.#isLast) return;
		const logs = Array.from(this.#logs, ([id, { series, last }]) => [id, series, last] as const);
		await this.#withTimeout(this.#options.numbering.save({ epoch: this.#transfer ? undefined : this.epoch, logs }));
	}

	noteActivation(id: string): void {
		const log = this.#logs.get(id);
		if (log !== undefined) this.#resumedAt.set(log, this.#runtime.clock.now());
	}

	has(id: string): boolean {
		return this.#logs.has(id);
	}

	/** Resolves when the events that wait for their log have their numbers. Undefined if none wait. */
	findPending(id: string): Promise<void> | undefined {
		return this.#pending.get(id)?.done;
	}

	snapshot(id: string): { readonly slice: LogSlice | undefined; readonly isCopy: boolean } {
		return { slice: (this.#logs.get(id) ?? this.#copies.get(id))?.snapshot(), isCopy: !this.has(id) };
	}

	append(id: string, entries: readonly LogEntry[]): Promise<void> | undefined {
		const log = this.#logs.get(id);
		if (log === undefined || this.#pending.has(id)) {
			const pending = this.#pending.get(id) ?? { batches: [], done: this.#acquire(id) };
			this.#pending.set(id, pending);
			pending.batches.push(entries);
			return pending.done;
		}
		const slice = { series: log.series, first: log.last + 1, entries };
		log.merge(slice);
		this.#options.onChange(id, slice);
		return undefined;
	}

	async give(id: string, before?: string): Promise<TakenLog> {
		if (!this.has(id)) await Promise.all([this.#transfer, this.#restored]);
		const series = this.#logs.get(id)?.series;
		if (series === undefined) return this.#copies.has(id) ? "moved" : undefined;
		if (before === undefined || series < before) return this.#release(id);
		return series > before ? "later" : undefined;
	}

	adopt(logs: readonly NamedLog[]): boolean {
		if (this.#nodes.isLeaving(this.#nodes.self)) return false;
		for (const [id, slice] of logs) this.#receive(id, slice);
		return true;
	}

	/** Gives all logs to nodes that stay. The listeners of a log that does not arrive see a new series, and report a gap. */
	async handOver(): Promise<void> {
		await Promise.all(Array.from(this.#pending.values(), ({ done }) => done));
		const successors = this.#others().filter((node) => !this.#nodes.isLeaving(node));
		while (this.#logs.size > 0 && successors.length > 0) {
			const node = successors.shift()!;
			const transfer = this.#transferTo(node);
			this.#transfer = transfer;
			if (await transfer) successors.push(node);
		}
	}

	async #watchNodes(): Promise<void> {
		const list = () => new Map(this.#others().map((node) => [node, this.#nodes.nameOf(node)]));
		let known = list();
		for await (const { kind } of this.#runtime.events()) {
			if (kind === "moved" || kind === "replaced") continue;
			const before = known;
			known = list();
			const gone = [...before].filter(([node]) => !known.has(node));
			if (gone.length === 0 && known.size === before.size) continue;
			this.#startEpoch();
			const left = this.#runtime.cluster().nodes.flatMap(({ name, state }) => (state === "left" ? [name] : []));
			const lost = gone.flatMap(([node, name]) => (left.includes(name!) ? [] : [node]));
			if (lost.length > 0) this.#onCrash(lost);
			for (const node of known.keys()) if (!before.has(node)) void this.#reconcile(node);
		}
		// The shutdown begins. At its end there are no links, and every node seems to be the last.
		this.#isLast = !this.#nodes.hasOthers;
	}

	#onCrash(nodes: readonly string[]): void {
		this.#crashedAt = this.#runtime.clock.now();
		for (const node of nodes) if (!this.#lostAt.has(node)) this.#lostAt.set(node, this.#crashedAt);
		for (const [id, log] of this.#logs)
			if (!this.#options.isActive(id) || this.#isRecent(this.#resumedAt.get(log))) void this.append(id, [undefined]);
	}

	/** L5. It asks for one log at a time, and starts over if the node is lost again and returns. */
	async #reconcile(node: string): Promise<void> {
		if (!this.#lostAt.has(node)) {
			if (this.#logs.size === 0) return;
			// It may have been cut off since before this node started.
			const askedAt = this.#runtime.clock.now();
			const age = await this.#nodes.at(node).spawnFn(eventLogsAge).outcome();
			if (age.status !== "ok") return;
			this.#lostAt.set(node, askedAt - age.value);
		}
		const since = this.#lostAt.get(node)! - DETECTION_SKEW_MS;
		for (const [id, log] of [...this.#logs]) {
			if (this.#addedAt.get(log)! < since) continue;
			const response = await this.#nodes.at(node).spawnFn(takeEventLog, id, log.series).outcome();
			if (response.status !== "ok") return;
			if (response.value === "later" && this.#logs.get(id) === log) this.#release(id);
			else if (typeof response.value !== "object" || !this.has(id)) continue;
			void this.append(id, [undefined]);
		}
		this.#lostAt.delete(node);
	}

	#isRecent(time = Number.NEGATIVE_INFINITY): boolean {
		return this.#runtime.clock.now() - time < DETECTION_SKEW_MS;
	}

	#startEpoch(): void {
		this.epoch = this.#createSeries();
		this.#options.onEpoch();
	}

	async #transferTo(node: string): Promise<boolean> {
		const logs: NamedLog[] = [];
		let bytes = 0;
		for (const [id, log] of this.#logs) {
			const size = ENTRY_OVERHEAD_BYTES + id.length + sizeOf(log.snapshot().entries);
			if (!fitsBatch(bytes, size)) break;
			logs.push([id, this.#release(id)]);
			bytes += size;
		}
		const response = await this.#withTimeout(this.#nodes.at(node).spawnFn(adoptEventLogs, logs).outcome());
		// Without a response the node may have the logs (L1).
		if (response?.status !== "ok") return false;
		if (!response.value) for (const [id, slice] of logs) this.#receive(id, slice);
		return response.value;
	}

	async #acquire(id: string): Promise<void> {
		await this.restore();
		const mayHaveMoved = await this.#askOthers(id);
		if (mayHaveMoved && !this.has(id)) await this.#askOthers(id);
		const { batches } = this.#pending.get(id)!;
		this.noteActivation(id);
		if (!this.has(id)) this.#add(id, this.#createSeries());
		else if (this.#isRecent(this.#crashedAt)) batches.unshift([undefined]);
		this.#pending.delete(id);
		for (const entries of batches) void this.append(id, entries);
	}

	/** Resolves when the log is here or all nodes have responded. True if it may have moved between two of them meanwhile. */
	async #askOthers(id: string): Promise<boolean> {
		let mayHaveMoved = false;
		let onFound = (): void => undefined;
		const found = new Promise<void>((resolve) => {
			onFound = resolve;
		});
		const ask = async (node: string): Promise<void> => {
			const response = await this.#nodes.at(node).spawnFn(takeEventLog, id).outcome();
			if (response.status !== "ok" || response.value === "moved") mayHaveMoved = true;
			else if (typeof response.value === "object") this.#receive(id, response.value);
			if (this.has(id)) onFound();
		};
		await this.#withTimeout(Promise.race([found, Promise.all(this.#others().map(ask))]));
		return mayHaveMoved;
	}

	#receive(id: string, slice: LogSlice): void {
		// The actor has had two logs, as in a partition. The events of the other one are a gap in this one.
		if (this.has(id)) return void this.append(id, [undefined]);
		this.#add(id, slice.series).merge(slice);
		this.#options.onChange(id);
	}

	#add(id: string, series: string): EventLog {
		if (this.#logs.size >= this.#evictAt) this.#evict();
		const log = new EventLog(this.#budget, series);
		this.#logs.set(id, log);
		this.#addedAt.set(log, this.#runtime.clock.now());
		return log;
	}

	#evict(): void {
		for (const [id, log] of this.#logs) {
			if (this.#logs.size <= 0.9 * MAX_LOGS) break;
			if (!this.#options.isActive(id) && !this.#options.isFollowed(id) && this.#logs.delete(id)) log.clear();
		}
		this.#evictAt = this.#logs.size + 0.1 * MAX_LOGS;
		this.#startEpoch();
	}

	#release(id: string): LogSlice {
		const log = this.#logs.get(id)!;
		this.#logs.delete(id);
		this.#copies.set(id, log);
		this.#runtime.clock.schedule(COPY_RETENTION_MS, () => {
			log.clear();
			if (this.#copies.get(id) === log) this.#copies.delete(id);
		});
		return log.snapshot();
	}

	#createSeries(): string {
		const time = Math.floor(realDate()).toString(36).padStart(9, "0");
		return `${time}-${hash("sha256", `${this.#nodes.self} ${++this.#lastSeries}`, "hex").slice(0, 12)}`;
	}

	#others(): string[] {
		const { self } = this.#nodes;
		return this.#nodes.members().filter((node) => node !== self);
	}

	#withTimeout<T>(response: Promise<T>): Promise<T | undefined> {
		return Promise.race([response, wait(this.#runtime.clock, PEER_TIMEOUT_MS).then(() => undefined)]);
	}
}
