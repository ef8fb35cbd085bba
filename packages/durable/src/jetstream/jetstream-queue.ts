/** The queue on a JetStream server, used over one connection. */
import { randomUUID } from "node:crypto";
import {
	JetStreamApiError,
	type JetStreamClient,
	type JetStreamManager,
	type JetStreamPublishOptions,
	type StoredMsg,
} from "@nats-io/jetstream";
import { type ObjectStore, Objm } from "@nats-io/obj";
import { headers, type NatsConnection } from "@nats-io/transport-node";
import { type Clock, realDate, SkeinError, wait } from "@skein/kernel";
import { replicated, unlessOtherWrote } from "@skein/runtime/seam";
import {
	CONSUMER,
	type Heard,
	type Listed,
	MAX_POLL_MS,
	type News,
	type PutOptions,
	type QueueCounts,
	RunQueue,
	type SleepingRun,
	STREAMS,
	type Stored,
	type StreamName,
	type ValueKind,
} from "../run-queue.js";
import { rankHeader } from "../run-records.js";
import type { DeliveredRun } from "./run-consumers.js";
import { DUE, RANK, WorkRequests, watchSleeping } from "./run-consumers.js";

/** What the server says of a message that is not there. One of its codes for this also means other failures. */
const NOT_FOUND = /^(no message found|sequence \d+ not found)$/;
/** Headers and the subject also count towards the limit. */
const ENVELOPE_BYTES = 1_024;
const NANOSECONDS = 1e6;
/** In milliseconds. Arguments are removed with their run. Those that were not, because a node was killed, go after this time. */
const ARGUMENTS_KEPT = 400 * 24 * 3_600_000;
/** The subjects on which the server repeats what it stores. */
const REPEATED = { ends: "ended", progress: "told", signals: "signalled" } as const;

export interface JetStreamQueueOptions {
	readonly clock: Clock;
	/** Milliseconds. */
	readonly lease: number;
	/** For how many milliseconds results are kept. */
	readonly keep: number;
}

export class JetStreamQueue extends RunQueue {
	readonly connection: NatsConnection;
	readonly lease: number;
	readonly closed: Promise<unknown>;
	readonly #keep: number;
	readonly #manager: JetStreamManager;
	readonly #client: JetStreamClient;
	readonly #reader: Pick<JetStreamManager["direct"], "getMessage">;
	protected readonly clock: Clock;
	readonly #work: WorkRequests;
	/** Functions that are called when the connection ends. */
	readonly #listening = new Set<(error: Error) => void>();

	constructor(connection: NatsConnection, manager: JetStreamManager, options: JetStreamQueueOptions) {
		super();
		this.connection = connection;
		this.lease = options.lease;
		this.closed = connection.closed();
		this.#keep = options.keep;
		this.#manager = manager;
		this.#client = manager.jetstream();
		// In a cluster any copy answers a direct request, also one that lacks the last write. The leader has all of them.
		this.#reader = connection.info?.cluster === undefined ? manager.direct : manager.streams;
		this.clock = options.clock;
		this.#work = new WorkRequests(connection, { clock: options.clock, timeout: MAX_POLL_MS });
		void connection.closed().then((error) => {
			for (const fail of this.#listening) fail(error ?? new Error("the connection was closed"));
		});
	}

	get largestRecord(): number {
		return (this.connection.info?.max_payload ?? Number.POSITIVE_INFINITY) - ENVELOPE_BYTES;
	}

	put(stream: StreamName, id: string, bytes: Uint8Array, options: PutOptions = {}): Promise<number | undefined> {
		const { due = 0, rank, sequence } = options;
		const expect = sequence === undefined ? {} : { expect: { lastSubjectSequence: sequence } };
		if (stream !== "waits") return this.#publish(`skein.${stream}.${id}`, bytes, expect);
		const about = headers();
		about.set(DUE, String(due));
		if (rank !== undefined) about.set(RANK, rankHeader.write(rank));
		return this.#publish(`skein.${stream}.${id}`, bytes, { headers: about, ...expect });
	}

	async clear(stream: StreamName, id: string): Promise<void> {
		await this.#manager.streams.purge(STREAMS[stream], { filter: `skein.${stream}.${id}` });
	}

	async remove(stream: StreamName, { sequence }: Pick<Stored, "sequence">): Promise<void> {
		try {
			await this.#manager.streams.deleteMessage(STREAMS[stream], sequence, false);
		} catch (error) {
			if (!(error instanceof JetStreamApiError && NOT_FOUND.test(error.message))) throw error;
		}
	}

	/** The number of the new record. Undefined if the present record is not the expected one. */
	async #publish(
		subject: string,
		bytes: Uint8Array,
		options: Partial<JetStreamPublishOptions>,
	): Promise<number | undefined> {
		const most = this.largestRecord;
		if (bytes.length > most) throw tooLarge(bytes.length, most);
		try {
			return (await unlessOtherWrote(() => this.#client.publish(subject, bytes, options)))?.seq;
		} catch (error) {
			if (!(error instanceof JetStreamApiError)) throw error;
			throw notStored(error);
		}
	}

	async find(stream: StreamName, id: string): Promise<Stored | undefined> {
		const found = await this.#reader.getMessage(STREAMS[stream], { last_by_subj: `skein.${stream}.${id}` });
		return found === null ? undefined : storedOf(found);
	}

	async list(stream: StreamName, most: number, { id = "*", after = 0 } = {}): Promise<readonly Listed[]> {
		const found: Listed[] = [];
		for (let from = after + 1; found.length < most; from = found.at(-1)!.sequence + 1) {
			const next = await this.#reader.getMessage(STREAMS[stream], {
				seq: from,
				next_by_subj: `skein.${stream}.${id}`,
			});
			if (next === null) break;
			found.push({ ...storedOf(next), id: next.subject.split(".").at(-1)! });
		}
		return found;
	}

	async waiting(): Promise<number> {
		return (await this.#manager.consumers.info(STREAMS.runs, CONSUMER)).num_pending;
	}

	async count(): Promise<QueueCounts> {
		const { num_pending, num_ack_pending, delivered } = await this.#manager.consumers.info(STREAMS.runs, CONSUMER);
		const messages = async (stream: StreamName): Promise<number> =>
			(await this.#manager.streams.info(STREAMS[stream])).state.messages;
		const [oldest] = num_pending === 0 ? [] : await this.list("runs", 1, { after: delivered.stream_seq });
		return {
			waiting: num_pending,
			running: num_ack_pending,
			sleeping: await messages("waits"),
			failed: await messages("failed"),
			oldestSeconds: oldest === undefined ? 0 : Math.max(0, (realDate() - Date.parse(oldest.since)) / 1_000),
		};
	}

	async taken(): Promise<(sequence: number) => boolean> {
		const last = (await this.#manager.consumers.info(STREAMS.runs, CONSUMER)).delivered.stream_seq;
		return (sequence) => sequence <= last;
	}

	/**
	 * NATS 2.9 can keep the acknowledgement of a record and lose its removal. Then nobody gets that record. Others are removed by
	 * their nodes, or are given to another node, before two leases are over.
	 */
	override removeLeftovers(): void {
		const removeLater = async (): Promise<void> => {
			const isTaken = await this.taken();
			const ended: Listed[] = [];
			for (let [run] = await this.list("runs", 1); run !== undefined && isTaken(run.sequence); ) {
				if ((await this.find("ends", run.id)) !== undefined) ended.push(run);
				[run] = await this.list("runs", 1, { after: run.sequence });
			}
			if (ended.length > 0) await wait(this.clock, 2 * this.lease);
			for (const run of ended) await this.remove("runs", run);
		};
		// If the connection ends, the next one does this again.
		removeLater().catch(() => undefined);
	}

	tell(news: News, id: string): void {
		this.connection.publish(`skein.${news}`, id);
	}

	onTold(news: News, tell: (id: string) => void): void {
		this.connection.subscribe(`skein.${news}`, {
			callback: (error, message) => {
				if (error === null) tell(message.string());
			},
		});
	}

	watchSleeping(tell: (run: SleepingRun) => void): Promise<() => void> {
		return watchSleeping({ connection: this.connection, manager: this.#manager, clock: this.clock }, tell);
	}

	take(signal: AbortSignal): Promise<DeliveredRun | undefined> {
		return this.#work.take(signal);
	}

	hear(stream: keyof typeof REPEATED, id: string, timeout: number): Heard {
		let settle: (record?: Uint8Array) => void = () => undefined;
		const first = new Promise<Uint8Array | undefined>((resolve, reject) => {
			const subscription = this.connection.subscribe(`skein.${REPEATED[stream]}.${id}`, {
				callback: (error, message) => (error === null ? settle(message.data) : fail(error)),
			});
			const end = (): void => {
				timer.cancel();
				this.#listening.delete(fail);
				if (!this.connection.isClosed()) subscription.unsubscribe();
			};
			const fail = (error: Error): void => {
				end();
				reject(error);
			};
			settle = (record) => {
				end();
				resolve(record);
			};
			const timer = this.clock.schedule(timeout, () => settle());
			this.#listening.add(fail);
		});
		first.catch(() => undefined);
		return { first, stop: () => settle() };
	}

	hearEnds(tell: (id: string, end: Uint8Array) => void): () => void {
		const subscription = this.connection.subscribe(`skein.${REPEATED.ends}.*`, {
			callback: (error, message) => {
				if (error === null) tell(message.subject.split(".").at(-1)!, message.data);
			},
		});
		return () => {
			if (!this.connection.isClosed()) subscription.unsubscribe();
		};
	}

	async putValue(kind: ValueKind, value: Uint8Array): Promise<string> {
		const name = randomUUID();
		try {
			await (await this.#values(kind)).putBlob({ name }, value);
		} catch (error) {
			throw error instanceof JetStreamApiError ? notStored(error) : error;
		}
		return name;
	}

	async getValue(kind: ValueKind, name: string): Promise<Uint8Array | null> {
		return (await this.#values(kind)).getBlob(name);
	}

	async removeValue(kind: ValueKind, name: string): Promise<void> {
		await (await this.#values(kind)).delete(name);
	}

	async close(): Promise<void> {
		if (this.connection.isClosed()) return;
		await this.connection.flush().catch(() => undefined);
		await this.connection.close();
	}

	/** Makes the object store when it is needed for the first time. */
	#values(kind: ValueKind): Promise<ObjectStore> {
		const ttl = (kind === "results" ? this.#keep : ARGUMENTS_KEPT) * NANOSECONDS;
		return replicated(this.connection, (replicas) =>
			new Objm(this.connection).create(`skein-${kind}`, { ttl, replicas }),
		);
	}
}

const storedOf = ({ seq, data, time }: StoredMsg): Stored => ({
	sequence: seq,
	bytes: data,
	since: time.toISOString(),
});

const notStored = (error: JetStreamApiError): SkeinError =>
	new SkeinError("SKEIN_DURABLE_FULL", `the server refused to store a durable call: ${error.message}`, {
		cause: error,
	});

const tooLarge = (bytes: number, most: number): SkeinError =>
	new SkeinError(
		"SKEIN_DURABLE_TOO_LARGE",
		`a durable call of ${bytes} bytes exceeds the server's limit of ${most}; store large data elsewhere and pass its address, or raise the server's max_payload`,
		{ details: { bytes, most } },
	);
