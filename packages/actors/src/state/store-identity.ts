/**
 * The record in which a store keeps its id and the name of its cluster. It is one line of JSON, in version 1. Later versions only add fields.
 *
 * N1  the record is written once: before the first save, or when nodes compare their stores. A node that only reads leaves no trace.
 * N2  a node of another cluster warns, sees no reminders, and cannot change any.
 */
import { randomUUID } from "node:crypto";
import { realDate, SkeinError, type StateStore } from "@skein/kernel";
import { prefixOf } from "./namespace.js";

export interface StoreRecord {
	readonly id: string;
	/** In milliseconds since 1970. */
	readonly createdAt: number;
	readonly cluster: string;
}

export interface StoreIdentityOptions {
	/** `cluster.name`, if it is set. */
	readonly cluster: string | undefined;
	readonly namespace: string | undefined;
	/** A program that does not listen is no cluster, and writes the record only if it has a `cluster.name`. */
	readonly listens: () => boolean;
}

export const STORE_RECORD = "store";
const DEFAULT_CLUSTER = "skein";

export class StoreIdentity {
	/** The store for states. */
	readonly states: StateStore;
	/** The store for reminders. */
	readonly reminders: StateStore;
	readonly #store: StateStore;
	readonly #options: StoreIdentityOptions;
	#claiming: Promise<StoreRecord> | undefined;
	#isRead = false;
	#exists = false;
	/** The message for a store of another cluster. */
	#conflict: string | undefined;

	/** @param store a plain object, as `openStore` returns it */
	constructor(store: StateStore, options: StoreIdentityOptions) {
		this.#store = store;
		this.#options = options;
		this.states = {
			...store,
			save: (name, bytes, revision) =>
				this.#mustClaim
					? this.claim().then(() => store.save(name, bytes, revision))
					: store.save(name, bytes, revision),
		};
		this.reminders = {
			...store,
			load: async (name) => {
				if (!this.#isRead) await this.#read();
				return this.#conflict === undefined ? store.load(name) : undefined;
			},
			save: (name, bytes, revision) => this.#requireOwn().then(() => store.save(name, bytes, revision)),
			delete: (name, revision) => this.#requireOwn().then(() => store.delete(name, revision)),
		};
	}

	/** Reads the record, and creates it if there is none. It is not cached, because a store can be emptied. */
	claim(): Promise<StoreRecord> {
		this.#claiming ??= this.#readOrCreate().finally(() => {
			this.#claiming = undefined;
		});
		return this.#claiming;
	}

	get #mustClaim(): boolean {
		return !this.#exists && (this.#options.cluster !== undefined || this.#options.listens());
	}

	async #requireOwn(): Promise<void> {
		if (this.#mustClaim) await this.claim();
		else if (!this.#isRead) await this.#read();
		if (this.#conflict !== undefined)
			throw new SkeinError("SKEIN_CONFIG_INVALID", this.#conflict, { details: { key: "actors.namespace" } });
	}

	async #readOrCreate(): Promise<StoreRecord> {
		const found = await this.#read();
		if (found !== undefined) return found;
		const record = { id: randomUUID(), createdAt: realDate(), cluster: this.#options.cluster ?? DEFAULT_CLUSTER };
		const bytes = Buffer.from(`${JSON.stringify({ version: 1, ...record })}\n`);
		if ((await this.#store.save(STORE_RECORD, bytes, 0)) !== undefined) return this.#accept(record);
		// Another node was first.
		const other = await this.#read();
		if (other !== undefined) return other;
		const message = `the actor store reports a conflict for its record "${this.#name}", but does not have that record`;
		throw new SkeinError("SKEIN_ACTOR_STATE_CONFLICT", message);
	}

	async #read(): Promise<StoreRecord | undefined> {
		const saved = await this.#store.load(STORE_RECORD);
		const record = saved && this.#accept(this.#parse(saved.bytes));
		this.#isRead = true;
		return record;
	}

	#parse(bytes: Uint8Array): StoreRecord {
		let cause: unknown;
		try {
			const { id, createdAt, cluster } = JSON.parse(Buffer.from(bytes).toString("utf8")) as Partial<StoreRecord>;
			if (typeof id === "string" && typeof createdAt === "number" && typeof cluster === "string")
				return { id, createdAt, cluster };
		} catch (error) {
			cause = error;
		}
		const message = `the record "${this.#name}" of the actor store is damaged; delete it, and a node writes a new one`;
		throw new SkeinError("SKEIN_ACTOR_STATE_FORMAT", message, { cause });
	}

	#accept(record: StoreRecord): StoreRecord {
		this.#exists = true;
		const { cluster = DEFAULT_CLUSTER } = this.#options;
		if (record.cluster === cluster || this.#conflict !== undefined) return record;
		this.#conflict = `the actor store belongs to the cluster ${JSON.stringify(record.cluster)}, and this node to ${JSON.stringify(cluster)}, so the node neither fires nor sets reminders, and actors with the same key share their state. Give this cluster its own actors.namespace. If you have renamed it, stop its nodes and delete the record "${this.#name}" from the store`;
		process.emitWarning(this.#conflict, { type: "SkeinWarning" });
		return record;
	}

	get #name(): string {
		return prefixOf(this.#options.namespace) + STORE_RECORD;
	}
}
