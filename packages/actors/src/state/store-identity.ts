/**
 * The record in which a store keeps its id and the name of its cluster. It is one line of JSON, in version 1. Later versions only add fields.
 *
 * N1  the record is written once: before the first save or use of reminders, or when nodes compare their stores. A node that only reads states
 *     leaves no trace.
 * N2  a node of another cluster warns, and marks its reminders with its name. Those without a name belong to the cluster in the record.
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
	readonly renamedFrom?: string | undefined;
	readonly namespace: string | undefined;
	/** A program that does not listen is not a cluster, and writes the record only if it has a `cluster.name`. */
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
	/** True if the record names another cluster. */
	#isForeign = false;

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
		// The store's record says to which cluster the reminders belong, so it is read with the first of them.
		this.reminders = {
			...store,
			save: this.states.save,
			load: async (name) => {
				const saved = await store.load(name);
				if (saved !== undefined && this.#mustClaim) await this.claim();
				else if (!this.#isRead) await this.#read();
				return saved;
			},
		};
	}

	/** The name with which this node marks its reminders (N2). */
	get reminderMark(): string | undefined {
		return this.#isForeign ? (this.#options.cluster ?? DEFAULT_CLUSTER) : undefined;
	}

	/** Whether a reminder with this mark belongs to this node's cluster. */
	ownsReminder(mark: string | undefined): boolean {
		return mark === undefined ? !this.#isForeign : this.#isOwnName(mark);
	}

	#isOwnName(name: string): boolean {
		const { cluster = DEFAULT_CLUSTER, renamedFrom } = this.#options;
		return name === cluster || name === renamedFrom;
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
		const wasForeign = this.#isForeign;
		this.#isForeign = !this.#isOwnName(record.cluster);
		if (wasForeign || !this.#isForeign) return record;
		const [owner, own] = [record.cluster, this.reminderMark].map((name) => JSON.stringify(name));
		const message = `the actor store belongs to the cluster ${owner}, and this node to ${own}, so the node does not fire the reminders of ${owner}, and actors with the same key share their state. Give this cluster its own actors.namespace. If you have renamed it, set actors.renamedFrom to ${owner}`;
		process.emitWarning(message, { type: "SkeinWarning" });
		return record;
	}

	get #name(): string {
		return prefixOf(this.#options.namespace) + STORE_RECORD;
	}
}
