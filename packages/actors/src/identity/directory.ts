/**
 * The directory of keyed actors: stores the locations of those whose ids this node owns. It does not know how they are activated.
 *
 * I1  an id has one activation at a time, however many callers request it concurrently.
 * I2  when nodes join or leave, entries move to their new owners and actors stay where they are: before an owner activates anything, it
 *     synchronizes with every node.
 * I3  a failed activation leaves no entry, so the next request retries it.
 * I4  of two activations of one id, as after a network partition, the one on the node with the lower instance survives, whichever node
 *     finds them.
 * I5  an address does not identify an activation, because the next one may get the same thread. So an entry counts as ended only if its
 *     node says so in response to a request that was sent after the entry was created.
 */
import type { Clock } from "@skein/kernel";
import { ownersAmong } from "./node-names.js";

/** The address of an actor. */
export interface ActivationAddress {
	/** The instance of the node. */
	readonly host: string;
	/** The number of the thread there. */
	readonly key: number;
}

const isAt = (address: ActivationAddress | undefined, { host, key }: ActivationAddress): boolean =>
	address?.host === host && address.key === key;

export type Entry = readonly [id: string, address: ActivationAddress];

export interface OwnerResponse {
	/** False if another node owns the id by now. That node has to be asked. */
	readonly isOwner: boolean;
	/** The name of the field is part of the protocol. */
	readonly spot?: ActivationAddress;
	/** True if this request has activated the actor. Releases before 0.4.0 do not send it. */
	readonly isNew?: true;
}

export interface DirectoryOptions {
	/** The instance of this node. */
	readonly self: string;
	/** Returns the instances of the nodes that can own ids now. */
	readonly members: () => readonly string[];
	/** Asks `member`, which may be this node, what it knows of the ids that this node owns among `members`. Rejects if that node is gone. */
	readonly ask: (member: string, members: readonly string[]) => PromiseLike<readonly Entry[]>;
	/** Resolves with true if the actor is no longer there. If it is stopping, this starts the timeout of its disposer and waits for the end. */
	readonly hasLeft: (id: string, address: ActivationAddress) => PromiseLike<boolean>;
	readonly end: (id: string, address: ActivationAddress) => void;
	readonly clock: Pick<Clock, "now">;
}

/**
 * How long a node still reports entries that it has handed over. Another node may replace the new owner before that one has received them,
 * and would get them from no other node.
 */
const HANDOVER_RETENTION_MS = 60_000;

interface PendingMove {
	readonly from: ActivationAddress;
	isReported: boolean;
	/** While it is `waiting` for the end at `from`, which takes as long as the running message, a synchronization must not wait for it. */
	phase: "waiting" | "handedOver" | "activating";
}

interface Registration {
	readonly address: Promise<ActivationAddress>;
	/** Set while the node of the actor is asked whether the actor is still there. */
	check?: Promise<void> | undefined;
	/** Set while the actor moves. */
	move?: PendingMove | undefined;
	/** The time at which the entry was handed over to another owner. */
	handedOverAt?: number;
}

export class Directory {
	readonly #options: DirectoryOptions;
	readonly #registrations = new Map<string, Registration>();
	/** The nodes that have reported their entries since a node last left. It is replaced then, so that late reports do not count. */
	#synced = new Set<string>();
	#members: readonly string[] = [];
	#syncing: Promise<void> = Promise.resolve();

	constructor(options: DirectoryOptions) {
		this.#options = options;
	}

	/** Returns the node that owns the id, as this node sees the cluster. */
	ownerOf(id: string): string {
		const { members, self } = this.#options;
		return ownersAmong(members())(id) ?? self;
	}

	/**
	 * Finds the address of the actor. If it is not active, `activate` is called. Without `activate` the response then has no address.
	 * @param isMissed true if the caller did not find the actor at its last known address
	 */
	async find(
		id: string,
		activate: (() => Promise<ActivationAddress>) | undefined,
		isMissed: boolean,
	): Promise<OwnerResponse> {
		await this.sync();
		const from = isMissed ? undefined : this.#registrations.get(id)?.move?.from;
		// The move waits for the running message, which may wait for this caller or for its kill. If the actor refuses a message, its sender asks again.
		if (from !== undefined) return { isOwner: true, spot: from };
		if (activate !== undefined) void this.#reportWait(id);
		if (isMissed) await this.#check(id).then(() => this.sync());
		if (this.ownerOf(id) !== this.#options.self) return { isOwner: false };
		const isNew = !this.#registrations.has(id);
		const entry = this.#registrations.get(id) ?? (activate && this.#remember(id, activate()));
		if (entry === undefined) return { isOwner: true };
		delete entry.handedOverAt;
		return { isOwner: true, spot: await entry.address, ...(isNew && { isNew }) };
	}

	/**
	 * Moves an actor. Callers that have missed it wait meanwhile. Nothing happens if the actor does not live at `from`.
	 * @param move resolves with the address that the actor has then. It activates the actor only if `claim` returns true
	 */
	async move(
		id: string,
		from: ActivationAddress,
		move: (claim: () => boolean) => Promise<ActivationAddress>,
	): Promise<boolean> {
		await this.sync();
		const entry = this.#registrations.get(id);
		const address = await entry?.address.catch(() => undefined);
		const isThere = isAt(address, from) && this.#registrations.get(id) === entry;
		if (!isThere || this.ownerOf(id) !== this.#options.self) return false;
		const state: PendingMove = { from, isReported: false, phase: "waiting" };
		const claim = (): boolean => {
			if (state.phase === "waiting") state.phase = "activating";
			return state.phase === "activating";
		};
		const moving = this.#remember(id, move(claim));
		moving.move = state;
		try {
			return (await moving.address).host !== from.host;
		} finally {
			moving.move = undefined;
		}
	}

	/** Removes the entry of an actor that has ended, once its node confirms that no successor is there. */
	async forget(id: string, ended: ActivationAddress): Promise<void> {
		const entry = this.#registrations.get(id);
		const address = await entry?.address.catch(() => undefined);
		// Without a response the entry stays until a caller does not find the actor.
		if (isAt(address, ended) && this.#registrations.get(id) === entry) await this.#check(id).catch(() => undefined);
	}

	/** Hands over the entries whose ids now belong to `owner`. */
	async handOver(owner: string, members: readonly string[]): Promise<Entry[]> {
		if (owner === this.#options.self) return [];
		const now = this.#options.clock.now();
		const ownerAmong = ownersAmong(members);
		const entries: Promise<Entry | undefined>[] = [];
		for (const [id, entry] of this.#registrations) {
			if (ownerAmong(id) !== owner) continue;
			entry.handedOverAt ??= now;
			if (now - entry.handedOverAt > HANDOVER_RETENTION_MS) this.#registrations.delete(id);
			else if (entry.move !== undefined && entry.move.phase !== "activating") {
				entry.move.phase = "handedOver";
				entries.push(Promise.resolve([id, entry.move.from]));
			} else
				entries.push(
					entry.address.then(
						(address) => [id, address],
						() => undefined,
					),
				);
		}
		return (await Promise.all(entries)).filter((entry) => entry !== undefined);
	}

	/** Returns a function that reports whether a new synchronization has started since this call. */
	watchSync(): () => boolean {
		const syncing = this.#syncing;
		return () => syncing !== this.#syncing;
	}

	/** Another node has acted as the owner of ids of this one. All nodes are queried again before the next response. */
	invalidate(): void {
		this.#members = [];
	}

	/** Resolves when every member has reported its entries. */
	async sync(): Promise<void> {
		for (;;) {
			const members = [...this.#options.members()].sort();
			if (members.join() !== this.#members.join()) {
				// The entries of a node that has gone are rebuilt from the other nodes.
				if (this.#members.some((member) => !members.includes(member))) this.#forgetLost(members);
				// While it was partitioned it owned nothing, so it received no entries.
				if (!this.#members.includes(this.#options.self)) this.#synced = new Set();
				this.#members = members;
				this.#syncing = this.#syncAll(members);
			}
			const syncing = this.#syncing;
			await syncing;
			if (syncing !== this.#syncing || members.join() !== [...this.#options.members()].sort().join()) continue;
			if (members.every((member) => this.#synced.has(member))) return;
			// A node was suspected when its request failed, and has refuted that since. Without members, the next round starts the requests.
			if (this.#members.length > 0) this.#syncing = this.#syncAll(members);
		}
	}

	#forgetLost(members: readonly string[]): void {
		this.#synced = new Set();
		for (const [id, entry] of this.#registrations) {
			entry.address.then(
				({ host }) => {
					if (!members.includes(host) && this.#registrations.get(id) === entry) this.#registrations.delete(id);
				},
				() => undefined,
			);
		}
	}

	async #syncAll(members: readonly string[]): Promise<void> {
		const { ask } = this.#options;
		const synced = this.#synced;
		await Promise.all(
			members.map(async (member) => {
				if (synced.has(member)) return;
				try {
					await Promise.all((await ask(member, members)).map(([id, address]) => this.#learn(id, address)));
					synced.add(member);
				} catch (error) {
					// If the node is alive, it has to be queried again.
					if (this.#options.members().includes(member)) throw error;
				}
			}),
		).catch((error: unknown) => {
			this.#members = [];
			throw error;
		});
	}

	async #learn(id: string, address: ActivationAddress): Promise<void> {
		const { hasLeft, end } = this.#options;
		const entry = this.#registrations.get(id);
		if (entry?.move?.phase !== "activating" && isAt(entry?.move?.from, address)) return;
		const before = await entry?.address.catch(() => undefined);
		if (before !== undefined && !isAt(before, address) && !(await hasLeft(id, before))) {
			// The report may be older than the end of that actor.
			if (await hasLeft(id, address)) return;
			// Nodes that reconnect may both be the owner for a moment, and have to choose the same one.
			const stays = before.host < address.host;
			end(id, stays ? address : before);
			if (stays) return;
		}
		if (this.#registrations.get(id) !== entry) return this.#learn(id, address);
		this.#remember(id, Promise.resolve(address));
	}

	#remember(id: string, address: Promise<ActivationAddress>): Registration {
		const entry: Registration = { address };
		this.#registrations.set(id, entry);
		address.catch(() => {
			if (this.#registrations.get(id) === entry) this.#registrations.delete(id);
		});
		return entry;
	}

	/** A lookup that waits for a move has to start the timeout of the disposer, as a message does. `hasLeft` has that effect. */
	async #reportWait(id: string): Promise<void> {
		const move = this.#registrations.get(id)?.move;
		if (move === undefined || move.isReported) return;
		move.isReported = true;
		// If the actor does not stop yet, or the request fails, the next lookup asks again.
		move.isReported = await this.#options.hasLeft(id, move.from).then(undefined, () => false);
	}

	/** Asks the node of the actor once, however many callers did not find the actor. */
	#check(id: string): Promise<void> {
		const entry = this.#registrations.get(id);
		if (entry === undefined) return Promise.resolve();
		entry.check ??= this.#ask(id, entry);
		return entry.check;
	}

	async #ask(id: string, entry: Registration): Promise<void> {
		try {
			if ((await this.#options.hasLeft(id, await entry.address)) && this.#registrations.get(id) === entry)
				this.#registrations.delete(id);
		} finally {
			entry.check = undefined;
		}
	}
}
