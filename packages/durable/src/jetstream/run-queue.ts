/**
 * The records of the runs on a JetStream server, used over one connection.
 *
 * Q1  a run is one record in `runs`, and a second one for the same id is taken only when the first is gone.
 * Q2  only the first end of a run counts: the server refuses every later one.
 * Q3  a run is removed from `runs` after its end was stored, or after it was stored in another stream.
 */
import {
	JetStreamApiError,
	type JetStreamClient,
	type JetStreamManager,
	type JetStreamPublishOptions,
	type StoredMsg,
} from "@nats-io/jetstream";
import { type ObjectStore, Objm } from "@nats-io/obj";
import { headers, type NatsConnection } from "@nats-io/transport-node";
import { type Clock, SkeinError } from "@skein/kernel";
import { replicated, unlessOtherWrote, untilListening } from "@skein/runtime/seam";
import { rankHeader } from "../run-records.js";
import {
	AWAITS,
	CONSUMER,
	DUE,
	definedOf,
	type Listed,
	MARK,
	type PutOptions,
	type QueueEvent,
	RANK,
	STREAMS,
	type Stored,
	type StreamName,
	type ValueKind,
} from "./streams.js";

/** What the server says of a message that is not there. One of its codes for this also means other failures. */
const NOT_FOUND = /^(no message found|sequence \d+ not found)$/;
/** Headers and the subject also count towards the limit. */
const ENVELOPE_BYTES = 1_024;
const NS_PER_MS = 1e6;
/** The subjects on which the server repeats what it stores. */
const REPEATED = { ends: "ended", progress: "told", signals: "signalled", output: "wrote" } as const;

export interface QueueOptions {
	readonly clock: Clock;
	/** If a node gives no sign of life for this many milliseconds, its run goes to another node. */
	readonly lease: number;
	/** For how many milliseconds results are retained. */
	readonly keep: number;
}

export interface RecordWatch {
	/** Undefined if there was none for a while. Rejects if the connection ends. */
	readonly first: Promise<Uint8Array | undefined>;
	readonly stop: () => void;
}

export class RunQueue {
	readonly connection: NatsConnection;
	readonly manager: JetStreamManager;
	readonly clock: Clock;
	/** All nodes use the value that the server has. */
	readonly lease: number;
	readonly keep: number;
	readonly closed: Promise<unknown>;
	/** True while nodes must take no runs. */
	isDrained = false;
	/** Called when `isDrained` has changed. */
	onDrainChange: (() => void) | undefined;
	readonly #client: JetStreamClient;
	readonly #reader: Pick<JetStreamManager["direct"], "getMessage">;
	/** Functions that are called when the connection ends. */
	readonly #listening = new Set<(error: Error) => void>();

	constructor(connection: NatsConnection, manager: JetStreamManager, options: QueueOptions) {
		this.connection = connection;
		this.manager = manager;
		this.clock = options.clock;
		this.lease = options.lease;
		this.keep = options.keep;
		this.closed = connection.closed();
		this.#client = manager.jetstream();
		// In a cluster any copy responds to a direct request, also one that lacks the last write. The leader has all of them.
		this.#reader = connection.info?.cluster === undefined ? manager.direct : manager.streams;
		void connection.closed().then((error) => {
			for (const fail of this.#listening) fail(error ?? new Error("the connection was closed"));
		});
	}

	/** How many bytes a record can have. */
	get largestRecord(): number {
		return (this.connection.info?.max_payload ?? Number.POSITIVE_INFINITY) - ENVELOPE_BYTES;
	}

	/**
	 * Replaces the record with this id and returns the new number, or undefined if the present record is not the one that
	 * `sequence` names. In `steps`, `signals`, `links` and `output`, the earlier records stay.
	 * @throws SKEIN_DURABLE_TOO_LARGE, SKEIN_DURABLE_FULL
	 */
	put(stream: StreamName, id: string, bytes: Uint8Array, options: PutOptions = {}): Promise<number | undefined> {
		const { due = 0, rank, awaits, sequence, messageId, mark } = options;
		const expect = sequence === undefined ? undefined : { lastSubjectSequence: sequence };
		const conditions = definedOf({ expect, msgID: messageId });
		if (stream !== "waits" && mark === undefined) return this.#publish(`skein.${stream}.${id}`, bytes, conditions);
		const about = headers();
		if (mark !== undefined) about.set(MARK, mark);
		else about.set(DUE, String(due));
		if (rank !== undefined) about.set(RANK, rankHeader.write(rank));
		if (awaits !== undefined) about.set(AWAITS, String(awaits));
		return this.#publish(`skein.${stream}.${id}`, bytes, { headers: about, ...conditions });
	}

	/** Stores the first record with this id in a stream. Returns false if there is one already. */
	async add(to: StreamName, id: string, bytes: Uint8Array, more: Omit<PutOptions, "sequence"> = {}): Promise<boolean> {
		return (await this.put(to, id, bytes, { ...more, sequence: 0 })) !== undefined;
	}

	/** Removes the records with this id up to and including `last`. Later ones may belong to the next run with the key. */
	async clear(stream: StreamName, id: string, last: Pick<Stored, "sequence">): Promise<void> {
		await this.manager.streams.purge(STREAMS[stream], { filter: `skein.${stream}.${id}`, seq: last.sequence + 1 });
	}

	/** Removes a record if it is still there. A cluster may still accept a concurrent write that expects the record. */
	async remove(stream: StreamName, { sequence }: Pick<Stored, "sequence">): Promise<void> {
		try {
			await this.manager.streams.deleteMessage(STREAMS[stream], sequence, false);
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
		const maxBytes = this.largestRecord;
		if (bytes.length > maxBytes) throw tooLarge(bytes.length, maxBytes);
		try {
			return (await unlessOtherWrote(() => this.#client.publish(subject, bytes, options)))?.seq;
		} catch (error) {
			if (!(error instanceof JetStreamApiError)) throw error;
			throw notStored(error);
		}
	}

	/** The last record with this id. */
	async find(stream: StreamName, id: string): Promise<Stored | undefined> {
		const found = await this.#reader.getMessage(STREAMS[stream], { last_by_subj: `skein.${stream}.${id}` });
		return found === null ? undefined : storedOf(found);
	}

	/** The oldest `limit` records of a stream, or of one id in it, after the record with the number `after`. */
	async list(stream: StreamName, limit: number, { id = "*", after = 0 } = {}): Promise<readonly Listed[]> {
		const found: Listed[] = [];
		for (let from = after + 1; found.length < limit; from = found.at(-1)!.sequence + 1) {
			const next = await this.#reader.getMessage(STREAMS[stream], {
				seq: from,
				next_by_subj: `skein.${stream}.${id}`,
			});
			if (next === null) break;
			found.push({ ...storedOf(next), id: next.subject.split(".").at(-1)! });
		}
		return found;
	}

	/** How many records in `runs` wait for a node and how many are taken, and the number of the last one that was taken. */
	async deliveries(): Promise<{ readonly waiting: number; readonly running: number; readonly last: number }> {
		const { num_pending, num_ack_pending, delivered } = await this.manager.consumers.info(STREAMS.runs, CONSUMER);
		return { waiting: num_pending, running: num_ack_pending, last: delivered.stream_seq };
	}

	/** Notifies all nodes. */
	emit(event: QueueEvent, id: string): void {
		this.connection.publish(`skein.${event}`, id);
	}

	onEvent(event: QueueEvent, listener: (id: string) => void): void {
		this.connection.subscribe(`skein.${event}`, {
			callback: (error, message) => {
				if (error === null) listener(message.string());
			},
		});
	}

	/** The next record with this id that is stored within `timeout` milliseconds. */
	watchNext(stream: keyof typeof REPEATED, id: string, timeout: number): RecordWatch {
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

	/** Calls `listener` with the end of each run, until the returned function is called. */
	subscribeToEnds(listener: (id: string, end: Uint8Array) => void): () => void {
		const subscription = this.connection.subscribe(`skein.${REPEATED.ends}.*`, {
			callback: (error, message) => {
				if (error === null) listener(message.subject.split(".").at(-1)!, message.data);
			},
		});
		return () => {
			if (!this.connection.isClosed()) subscription.unsubscribe();
		};
	}

	async putValue(kind: ValueKind, name: string, value: Uint8Array): Promise<void> {
		try {
			const values = await this.#values(kind);
			await untilListening(this.#client, `$O.skein-${kind}.M.probe`);
			await values.putBlob({ name }, value);
		} catch (error) {
			throw error instanceof JetStreamApiError ? notStored(error) : error;
		}
	}

	/** Null if it is no longer there. The client's `getBlob` never returns if the value is removed meanwhile, or the connection ends. */
	async getValue(kind: ValueKind, name: string): Promise<Uint8Array | null> {
		const values = await this.#values(kind);
		const info = await values.info(name);
		if (info === null || info.deleted) return null;
		const subject = `$O.${info.bucket}.C.${info.nuid}`;
		const bytes = new Uint8Array(info.size);
		for (let at = 0, seq = 1; at < bytes.length;) {
			const chunk = await this.#reader.getMessage(`OBJ_${info.bucket}`, { seq, next_by_subj: subject });
			// The copy of an end may have been stored again.
			if (chunk === null) return (await values.info(name))?.nuid === info.nuid ? null : this.getValue(kind, name);
			bytes.set(chunk.data, at);
			[at, seq] = [at + chunk.data.length, chunk.seq + 1];
		}
		return bytes;
	}

	async removeValue(kind: ValueKind, name: string): Promise<void> {
		await (await this.#values(kind)).delete(name);
	}

	async close(): Promise<void> {
		if (this.connection.isClosed()) return;
		await this.connection.flush().catch(() => undefined);
		await this.connection.close();
	}

	/** Creates the object store when it is needed for the first time. */
	#values(kind: ValueKind): Promise<ObjectStore> {
		const ttl = kind === "results" ? this.keep * NS_PER_MS : 0;
		return replicated(this.connection, (replicas, size) =>
			new Objm(this.connection).create(`skein-${kind}`, { ttl, replicas, ...size }),
		);
	}
}

function storedOf({ seq, data, time, header }: StoredMsg): Stored {
	const awaits = header?.get(AWAITS) ?? "";
	const stored = { sequence: seq, bytes: data, since: time.toISOString() };
	if (header?.has(MARK)) return { ...stored, mark: header.get(MARK) as Stored["mark"] };
	return awaits === "" ? stored : { ...stored, awaits: awaits === "others" ? awaits : Number(awaits) };
}

const notStored = (error: JetStreamApiError): SkeinError =>
	new SkeinError("SKEIN_DURABLE_FULL", `the server refused to store a durable call: ${error.message}`, {
		cause: error,
	});

const tooLarge = (bytes: number, maxBytes: number): SkeinError =>
	new SkeinError(
		"SKEIN_DURABLE_TOO_LARGE",
		`a durable call of ${bytes} bytes exceeds the server's limit of ${maxBytes}; store large data elsewhere and pass its address, or raise the server's max_payload`,
		{ details: { bytes, most: maxBytes } },
	);
