/**
 * The failure detector: decides from gossip which nodes are alive. It follows the rules of SWIM, with the suspicions of
 * Lifeguard. It does no I/O and has no clock. The pings of the links are the direct probes, and distinguish
 * busy nodes from dead ones. The loss of a link is a suspicion. It is the indirect probe, too: it reaches the suspected
 * node through others, and the response comes back through them.
 *
 * R1  Only a node itself raises its incarnation number. So it is the authority on whether it is alive.
 * R2  A suspected node that does not refute the suspicion in time is dead. The more nodes suspect it, the shorter this time is.
 * R3  All nodes converge on the same result, in whatever order the updates arrive.
 * R4  A node that was late itself, or that others suspect, takes longer to declare others dead.
 */
import type { MemberStatus, MemberUpdate } from "@skein/kernel";
import { Suspicion, suspicionTimeout } from "./suspicion.js";

/** The milliseconds that count as the time of one probe. */
const PROBE_INTERVAL_MS = 500;
/** The shortest suspicion, as a number of probes. The longest one is a multiple of the shortest. */
const SUSPICION_MULTIPLIER = 4;
const SUSPICION_MAX_MULTIPLIER = 6;
/** The number of other nodes that must confirm a suspicion to make it as short as possible. */
const CONFIRMATIONS = 2;
/**
 * The milliseconds for which a lost node is remembered, because nodes that do not know of its end may still announce
 * it.
 */
const RETENTION_MS = 600_000;
/** The maximum number of known nodes. Further ones are ignored. */
const MAX_KNOWN_NODES = 10_000;
const MAX_INCARNATION = 2 ** 32 - 1;

const RANK: Readonly<Record<MemberStatus, number>> = { alive: 0, suspect: 1, dead: 2, left: 3 };

interface Known {
	readonly update: MemberUpdate;
	/** The time at which this node learnt that the other one is gone. */
	readonly goneAt?: number;
}

export class Roster {
	readonly #instance: string;
	readonly #onUpdate: (update: MemberUpdate) => void;
	/** What this node announces about itself. It is undefined until `announce` was called. */
	self: MemberUpdate | undefined;
	/** The other nodes, by instance. */
	readonly #known = new Map<string, Known>();
	readonly #suspicions = new Map<string, Suspicion>();
	readonly #health = new LocalHealth();
	#living = 0;

	/** @param onUpdate called with everything that is new, also about this node itself */
	constructor(instance: string, onUpdate: (update: MemberUpdate) => void) {
		this.#instance = instance;
		this.#onUpdate = onUpdate;
	}

	/** The number of other nodes that live. */
	get size(): number {
		return this.#living;
	}

	/** The time at which `advance` must be called. */
	get nextAt(): number {
		let next = Number.POSITIVE_INFINITY;
		for (const { endsAt } of this.#suspicions.values()) next = Math.min(next, endsAt);
		return next;
	}

	/** This node, if it has a description, and then all other nodes that live. */
	living(): MemberUpdate[] {
		const living = this.self === undefined ? [] : [this.self];
		for (const { update, goneAt } of this.#known.values()) if (goneAt === undefined) living.push(update);
		return living;
	}

	/** The latest update about a live node. */
	find(instance: string): MemberUpdate | undefined {
		const known = this.#known.get(instance);
		return known?.goneAt === undefined ? known?.update : undefined;
	}

	/** The latest update about a node, alive or not. */
	last(instance: string): MemberUpdate | undefined {
		return this.#known.get(instance)?.update;
	}

	/** This is called when the description of this node has changed. */
	announce(description: Omit<MemberUpdate, "instance" | "status" | "incarnation">): void {
		this.#raise({ ...description, instance: this.#instance }, this.self?.incarnation ?? 0);
	}

	/** This is called when the link to the node was lost. */
	suspect(instance: string, now: number): void {
		const update = this.find(instance);
		if (update !== undefined) this.learn({ ...update, status: "suspect", from: this.#instance }, now);
	}

	/** Applies an update from another node. If this node knows better, it returns the correction for the sender. */
	learn(received: MemberUpdate, now: number): MemberUpdate | undefined {
		if (received.instance === this.#instance) {
			this.#refute(received, now);
			return undefined;
		}
		const known = this.#known.get(received.instance);
		if (known === undefined || isNewer(received, known.update)) {
			this.#take(received, known, now);
			return undefined;
		}
		if (
			received.from !== undefined &&
			received.incarnation === known.update.incarnation &&
			this.#suspicions.get(received.instance)?.confirm(received.from)
		) {
			this.#onUpdate(received);
		}
		const { status, incarnation = 0 } = known.update;
		const isAlive = (received.status ?? "alive") === "alive";
		// The sender has missed the node's refutation.
		if (status === "alive") return !isAlive && (received.incarnation ?? 0) < incarnation ? known.update : undefined;
		if (!isAlive) return undefined;
		// The node was declared dead some time ago, perhaps because of a partition. As a suspected node, it can
		// refute that.
		return status === "dead" ? { ...known.update, status: "suspect", from: this.#instance } : known.update;
	}

	/** Declares nodes dead that did not refute a suspicion in time, and forgets nodes that were lost long ago. */
	advance(now: number): void {
		const late = now - this.nextAt;
		// While this node was stalled, it could not receive a refutation. One may arrive now.
		if (late > PROBE_INTERVAL_MS) {
			this.#health.penalize(now);
			for (const suspicion of this.#suspicions.values())
				suspicion.excuse(late + SUSPICION_MULTIPLIER * PROBE_INTERVAL_MS);
		}
		for (const [instance, { endsAt }] of this.#suspicions) {
			if (endsAt <= now) this.learn({ ...this.#known.get(instance)!.update, status: "dead" }, now);
		}
		for (const [instance, { goneAt = now }] of this.#known)
			if (goneAt + RETENTION_MS <= now) this.#known.delete(instance);
	}

	#take(received: MemberUpdate, before: Known | undefined, now: number): void {
		if (before === undefined && this.#known.size >= MAX_KNOWN_NODES) return;
		const { instance, name, address, status = "alive", incarnation = 0, from } = received;
		const isGone = status === "dead" || status === "left";
		const facts = received.node ?? before?.update.node;
		const functions = received.functions ?? before?.update.functions;
		const update: MemberUpdate = {
			instance,
			name,
			address,
			status,
			incarnation,
			...(isGone || facts === undefined ? {} : { node: facts }),
			...(isGone || functions === undefined ? {} : { functions }),
			...(status === "suspect" && from !== undefined ? { from } : {}),
		};
		this.#living += (isGone ? 0 : 1) - (before === undefined || before.goneAt !== undefined ? 0 : 1);
		this.#known.set(instance, { update, ...(isGone && { goneAt: now }) });
		if (status === "suspect") this.#suspicions.set(instance, this.#suspicion(from ?? "", now));
		else this.#suspicions.delete(instance);
		this.#onUpdate(update);
	}

	#suspicion(from: string, now: number): Suspicion {
		const nodes = this.#living + 1;
		const interval = PROBE_INTERVAL_MS * this.#health.factor(now);
		const minMs = suspicionTimeout({ multiplier: SUSPICION_MULTIPLIER, nodes, interval });
		return new Suspicion(now, from, {
			minMs,
			maxMs: SUSPICION_MAX_MULTIPLIER * minMs,
			wanted: nodes < SUSPICION_MULTIPLIER ? 0 : CONFIRMATIONS,
		});
	}

	#refute({ status = "alive", incarnation = 0 }: MemberUpdate, now: number): void {
		const own = this.self;
		if (own === undefined || status === "alive" || incarnation < (own.incarnation ?? 0)) return;
		this.#health.penalize(now);
		this.#raise(own, incarnation);
	}

	#raise(description: Omit<MemberUpdate, "status" | "incarnation">, above: number): void {
		this.self = { ...description, status: "alive", incarnation: Math.min(MAX_INCARNATION, above + 1) };
		this.#onUpdate(this.self);
	}
}

/**
 * The higher incarnation number wins. With equal numbers, the worse status wins. A node that has left never comes back.
 */
function isNewer(received: MemberUpdate, known: MemberUpdate): boolean {
	if (known.status === "left") return false;
	const ahead = (received.incarnation ?? 0) - (known.incarnation ?? 0);
	if (ahead !== 0) return ahead > 0;
	const worse = RANK[received.status ?? "alive"] - RANK[known.status ?? "alive"];
	return worse > 0 || (worse === 0 && known.node === undefined && received.node !== undefined);
}

/** The milliseconds for which such an event counts. */
const HEALTH_WINDOW_MS = 30_000;
/** Suspicions never last longer than this many times their usual length. */
const MAX_HEALTH_MULTIPLIER = 3;

/**
 * Estimates how reliably this node itself receives messages. If it was late, or was suspected by others, then
 * a missing response is weaker evidence against another node. It gives them more time, as Lifeguard does.
 */
class LocalHealth {
	#penalties: number[] = [];

	/** This is called when this node was late, or when another node has suspected it. */
	penalize(now: number): void {
		this.#penalties = [...this.#current(now), now].slice(-MAX_HEALTH_MULTIPLIER);
	}

	/** By how much suspicions last longer now. 1 if nothing is wrong with this node. */
	factor(now: number): number {
		return Math.min(MAX_HEALTH_MULTIPLIER, 1 + this.#current(now).length);
	}

	#current(now: number): number[] {
		return this.#penalties.filter((time) => now - time < HEALTH_WINDOW_MS);
	}
}
