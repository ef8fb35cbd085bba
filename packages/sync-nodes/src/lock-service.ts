/**
 * Counts the permits of semaphores that belong to a whole cluster. One node counts for each name.
 *
 * N1  a permit is held until it is released, or until its call has ended because the holder has died or is cut off. In
 *     the second case it comes back after the holder has noticed that it no longer holds it.
 * N2  before a node begins to count, it has asked every other node whether that one does. So a node that counts continues
 *     when others come, until nobody holds or wants a permit.
 * N3  of two nodes that begin at the same time, the one with the lower instance counts.
 * N4  with `cluster.split`, a side of a network partition that does not continue ends all that is held there before the other side
 *     begins to count.
 */
import { CUT_OFF, hashText, isClusterNode, type NodeView, SkeinError, untilAborted, wait } from "@skein/kernel";
import type { Runtime } from "@skein/runtime";
import {
	callAt,
	currentService,
	distributed,
	findCurrentTask,
	type NodeService,
	PartitionGuard,
	type RunningTask,
	serviceFunctions,
} from "@skein/runtime/seam";
import { Semaphore } from "@skein/sync";

interface Counted {
	readonly total: number;
	readonly semaphore: Semaphore;
	/** How many hold a permit or wait for one. */
	users: number;
}

interface Claim {
	readonly done: Promise<string | undefined>;
	/** The node that counts in place of this one. */
	lostTo: string | undefined;
}

/** What a holder wants. */
interface Wanted {
	readonly name: string;
	readonly total: number;
	readonly count: number;
	/** Names what is held, to release it. Callers older than 0.2.0 have none, and release by aborting the call. */
	readonly ticket: string | undefined;
}

/**
 * After a partition, both sides notice within a ping (2 s) of each other that the other one does not respond. After
 * this time the holder knows, too.
 */
const PARTITION_GRACE_MS = 3_000;
const RELEASED = "released";

const HAS = "skein/locks/has";
const place = { module: import.meta.url, service: "locks" };

export class LockService implements NodeService {
	readonly name = "locks";
	readonly functions = serviceFunctions.locks;
	readonly runsOn = "main";
	readonly asksAtOnce = true;
	readonly module = import.meta.url;
	readonly #counted = new Map<string, Counted>();
	readonly #claims = new Map<string, Claim>();
	/** What is held or wanted here. Aborting one ends it. */
	readonly #holds = new Map<string | symbol, AbortController>();
	#runtime: Runtime | undefined;
	#cut!: PartitionGuard;

	start(runtime: Runtime): void {
		this.#runtime = runtime;
		this.#cut = new PartitionGuard(runtime, "it grants no permits");
		void this.#watch();
	}
	async drain(): Promise<void> {}
	async close(): Promise<void> {}

	/** The node that is asked first for a name. All nodes that see the same ones choose the same. @throws SKEIN_CLUSTER_SPLIT */
	ownerOf(name: string): string {
		const members = this.#members();
		return members[hashText(name) % members.length]!.name;
	}

	/**
	 * Reports when the permits are held, and resolves when they are no longer. If another node counts, it returns its name.
	 * If the call is aborted, it ends at once, and what follows happens without it.
	 */
	async hold(task: RunningTask, wanted: Wanted): Promise<string | undefined> {
		const aborted = untilAborted(task.signal).then((): never => {
			throw task.signal.reason;
		});
		const held = this.#hold(task, wanted);
		held.catch(() => undefined);
		aborted.catch(() => undefined);
		return Promise.race([held, aborted]);
	}

	async #hold(task: RunningTask, { name, total, count, ticket }: Wanted): Promise<string | undefined> {
		const { signal, clock } = task;
		const end = new AbortController();
		const id = ticket ?? Symbol(name);
		this.#holds.set(id, end);
		signal.addEventListener("abort", () => end.abort(signal.reason), { once: true });
		try {
			return await this.#use(name, total, async (semaphore) => {
				const permit = await semaphore.acquireMany(count, { signal: end.signal });
				task.report("held");
				await untilAborted(end.signal);
				this.#cut.check();
				if (ticket !== undefined && end.signal.reason !== RELEASED) {
					await wait(clock, PARTITION_GRACE_MS);
					await this.#cut.over();
				}
				permit.release();
			});
		} catch (error) {
			this.#cut.check();
			throw error;
		} finally {
			this.#holds.delete(id);
		}
	}

	release(ticket: string): void {
		this.#holds.get(ticket)?.abort(RELEASED);
	}

	async #watch(): Promise<void> {
		for await (const _ of this.#runtime!.events()) if (this.#cut.isCutOff) this.#endAll();
	}

	/** The part of the cluster that continues will restart the count, with all permits free. */
	#endAll(): void {
		this.#counted.clear();
		for (const end of this.#holds.values()) end.abort();
	}

	/** Runs `use` with the semaphore, or returns the name of the node that has it. */
	async #use(name: string, total: number, use: (semaphore: Semaphore) => Promise<void>): Promise<string | undefined> {
		while (!this.#counted.has(name)) {
			await this.#cut.over();
			const elsewhere = await this.#claim(name);
			if (elsewhere !== undefined) return elsewhere;
			if (!this.#cut.isUnsure) break;
		}
		let counted = this.#counted.get(name);
		if (counted === undefined) {
			counted = { total, semaphore: new Semaphore(total), users: 0 };
			this.#counted.set(name, counted);
		}
		if (counted.total !== total) {
			const message = `the semaphore ${JSON.stringify(name)} has ${counted.total} permits in this cluster, not ${total}`;
			throw new SkeinError("SKEIN_SYNC_INVALID", message);
		}
		counted.users += 1;
		try {
			await use(counted.semaphore);
		} finally {
			counted.users -= 1;
			if (counted.users === 0 && this.#counted.get(name) === counted) this.#counted.delete(name);
		}
		return undefined;
	}

	/** Whether the node that asks must not count, because this one does or will. */
	has(name: string, requester: string): boolean {
		if (this.#counted.has(name)) return true;
		const claim = this.#claims.get(name);
		if (claim === undefined || claim.lostTo !== undefined) return false;
		const [self] = this.#runtime!.nodes();
		if (instanceOf(self) < requester) return true;
		claim.lostTo = this.#runtime!.nodes().find((node) => instanceOf(node) === requester)?.name;
		return false;
	}

	/** The result is undefined if this node counts from now on. */
	#claim(name: string): Promise<string | undefined> {
		let claim = this.#claims.get(name);
		if (claim === undefined) {
			claim = { lostTo: undefined, done: Promise.resolve().then(() => this.#queryAll(name)) };
			this.#claims.set(name, claim);
		}
		return claim.done;
	}

	async #queryAll(name: string): Promise<string | undefined> {
		const claim = this.#claims.get(name)!;
		try {
			const queried = new Set([instanceOf(this.#runtime!.nodes()[0])]);
			for (;;) {
				const next = this.#members().find((node) => !queried.has(instanceOf(node)));
				if (next === undefined || claim.lostTo !== undefined) return claim.lostTo;
				if (await this.#query(next, name)) return next.name;
				queried.add(instanceOf(next));
			}
		} finally {
			this.#claims.delete(name);
		}
	}

	async #query(node: NodeView, name: string): Promise<boolean> {
		const self = instanceOf(this.#runtime!.nodes()[0]);
		try {
			return await callAt({ node: node.name }, {}, this.#runtime!.place()).spawnFn(hasLock, name, self);
		} catch (error) {
			// A node that has gone counts nothing. One that is only silent may.
			if (this.#members().some((member) => instanceOf(member) === instanceOf(node))) throw error;
			return false;
		}
	}

	/** The nodes that others can find, or this one alone. @throws SKEIN_CLUSTER_SPLIT */
	#members(): readonly NodeView[] {
		this.#cut.check();
		const nodes = this.#runtime!.nodes();
		const members = nodes.filter(
			(node) => isClusterNode(node) && node.labels[CUT_OFF] === undefined && (node.functions?.has(HAS) ?? true),
		);
		if (members.length === 0) return nodes.slice(0, 1);
		return members.sort((one, other) => (instanceOf(one) < instanceOf(other) ? -1 : 1));
	}
}

const instanceOf = (node: NodeView | undefined): string => node?.instance ?? "";

export const ownerOfLock = distributed({ id: "skein/locks/owner", ...place }, (name: string): string =>
	currentService<LockService>().ownerOf(name),
);

export const hasLock = distributed({ id: HAS, ...place }, (name: string, requester: string): boolean =>
	currentService<LockService>().has(name, requester),
);

export const holdPermits = distributed(
	{ id: "skein/locks/hold", ...place },
	(name: string, total: number, count: number, ticket?: string): Promise<string | undefined> =>
		currentService<LockService>().hold(findCurrentTask()!, { name, total, count, ticket }),
);

export const releasePermits = distributed({ id: "skein/locks/release", ...place }, (ticket: string): void =>
	currentService<LockService>().release(ticket),
);
