/** Stores states in a bucket of a NATS server's key-value store. In a cluster of servers it survives the loss of one. */
import { JetStreamApiError, jetstream } from "@nats-io/jetstream";
import { type KV, Kvm } from "@nats-io/kv";
import type { NatsConnection } from "@nats-io/transport-node";
import { realClock, SkeinError, type StateStore, wait } from "@skein/kernel";
import { connectNats, replicated, unlessOtherWrote, untilListening } from "@skein/runtime/seam";
import { markAsFull, markAsOutage } from "./error-marks.js";

const BUCKET = "skein-state";
/** In milliseconds. */
const CONNECT_TIMEOUT_MS = 5_000;
/** How long a request is retried while a cluster elects a leader, and the delay between attempts. */
const ELECTION_TIMEOUT_MS = 30_000;
const RETRY_DELAY_MS = 250;
/** The error code of a cluster that has no leader. */
const NO_LEADER_CODE = 10_008;
/** The error codes for the storage limits of an account and of the server. */
const FULL_CODES = [10_002, 10_023];

type Server = Omit<Parameters<typeof connectNats>[0], "timeout">;

export const openNatsStore = (server: Server): StateStore => new NatsStore(server);

/** It connects when it is first used, and again when the connection has ended. */
class NatsStore implements StateStore {
	readonly #server: Server;
	#connection: Promise<NatsConnection> | undefined;
	/** What the last server has reported about itself and the others of its cluster. */
	#info: NatsConnection["info"];
	#bucket: Promise<KV> | undefined;
	#isClosed = false;

	constructor(server: Server) {
		this.#server = server;
	}

	async load(name: string): ReturnType<StateStore["load"]> {
		const found = await this.#request((states) => states.get(name));
		return found === null || found.operation !== "PUT" ? undefined : { bytes: found.value, revision: found.revision };
	}

	/**
	 * A deleted state leaves a marker with a revision. It must not be read after a write without a response, as the client's `create` does:
	 * that write may have been stored and deleted, and would be stored again. Writes to a cluster are retried, so there it is read first.
	 */
	async save(name: string, bytes: Uint8Array, revision: number): Promise<number | undefined> {
		const put = (previousSeq: number) => this.#write((states) => states.put(name, bytes, { previousSeq }));
		if (revision !== 0) return put(revision);
		const saved = this.#info !== undefined && this.#info.cluster === undefined ? await put(0) : undefined;
		if (saved !== undefined) return saved;
		const found = await this.#request((states) => states.get(name));
		return found?.operation === "PUT" ? undefined : put(found?.revision ?? 0);
	}

	async delete(name: string, revision: number): Promise<boolean> {
		if (revision === 0) return (await this.load(name)) === undefined;
		return (await this.#write((states) => states.delete(name, { previousSeq: revision }).then(() => true))) ?? false;
	}

	async *names(): AsyncIterable<string> {
		// The client buffers what the server pushes, and the reader may be slow, so all are read at once.
		yield* await this.#request(async (states) => {
			const names: string[] = [];
			for await (const name of await states.keys()) names.push(name);
			// The client ends the list without an error if the connection is lost. This request then fails.
			await states.status();
			return names;
		});
	}

	async close(): Promise<void> {
		this.#isClosed = true;
		await (await this.#connection?.catch(() => undefined))?.close();
	}

	#write<T>(write: (states: KV) => Promise<T>): Promise<T | undefined> {
		let attempts = 0;
		return this.#request(async (states) => {
			attempts += 1;
			const written = await unlessOtherWrote(() => write(states));
			if (written !== undefined || attempts === 1) return written;
			// The record that is in the way may be that of the attempt which got no response.
			const what = "the connection to a NATS server was lost during a save; the state may or may not have been saved";
			throw new SkeinError("SKEIN_TRANSPORT_UNREACHABLE", what);
		});
	}

	async #request<T>(request: (states: KV) => Promise<T>): Promise<T> {
		const since = realClock.now();
		for (;;) {
			try {
				return await request(await this.#open());
			} catch (error) {
				if (!isNoResponse(error)) throw isFull(error) ? markAsFull(error) : error;
				const mayRetry = this.#info?.cluster !== undefined && !this.#isClosed;
				if (!mayRetry || realClock.now() - since > ELECTION_TIMEOUT_MS) throw markAsOutage(error);
			}
			await wait(realClock, RETRY_DELAY_MS);
		}
	}

	#open(): Promise<KV> {
		this.#connection ??= this.#connect();
		this.#bucket ??= this.#connection.then(openBucket).catch((error: unknown) => {
			this.#bucket = undefined;
			throw error;
		});
		return this.#bucket;
	}

	async #connect(): Promise<NatsConnection> {
		const forget = (): void => {
			this.#connection = undefined;
			this.#bucket = undefined;
		};
		const also = this.#info?.connect_urls ?? [];
		const connecting = connectNats({ ...this.#server, also, timeout: CONNECT_TIMEOUT_MS });
		connecting.then((connection) => connection.closed()).then(forget, forget);
		const connection = await connecting;
		this.#info = connection.info;
		return connection;
	}
}

/** A bucket that exists keeps the number of replicas that it has. */
async function openBucket(connection: NatsConnection): Promise<KV> {
	const client = jetstream(connection);
	// In a cluster any replica serves a direct request, also one that lacks the last write. The leader has all of them.
	const reading = connection.info?.cluster === undefined ? {} : { allow_direct: false };
	const bucket = await replicated(connection, (replicas, size) =>
		new Kvm(client).create(BUCKET, { history: 1, replicas, ...size, ...reading }),
	);
	await untilListening(client, `$KV.${BUCKET}.probe`);
	return bucket;
}

/** The code for the limit of a bucket also stands for other failures. */
const isFull = (error: unknown): boolean =>
	error instanceof JetStreamApiError && (FULL_CODES.includes(error.code) || error.message === "maximum bytes exceeded");

/** The names of the client's errors for requests that no server has responded to. */
const NO_RESPONSE = /^(?:TimeoutError|RequestError|ClosedConnectionError|NoResponders(?:Error)?|JetStreamNotEnabled)$/;

const isNoResponse = (error: unknown): boolean =>
	error instanceof JetStreamApiError ? error.code === NO_LEADER_CODE : NO_RESPONSE.test((error as Error).name);
