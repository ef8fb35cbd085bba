/**
 * Lets the subscriptions of a keyed actor follow it when it leaves a draining node.
 *
 * H1  before the actor ends, its node parks each subscription, which keeps buffering, and announces that to all nodes.
 * H2  a node that activates an actor first takes over its parked subscriptions. Positions decide which values come from which node, so
 *     none is missed or repeated.
 * H3  when the actor subscribes to the topic again, it gets the parked subscription.
 * H4  values that are lost in a handover count as `dropped`. Those of a subscription that nobody continues are dead letters.
 * H5  a spawned actor restarts with a fresh state, so it gets only the number of the parked values, as `dropped`. It may have ended permanently,
 *     so they are not dead letters.
 */
import { type Timer, wait } from "@skein/kernel";
import type { Runtime } from "@skein/runtime";
import { identityOf } from "../identity/identity.js";
import { NodeNames } from "../identity/node-names.js";
import { ActorSubscription } from "./actor-subscription.js";
import {
	announceParked,
	type Handover,
	type HandoverHandlers,
	listParked,
	type ParkedView,
	TAKE_PARKED_ID,
	takeParked,
} from "./handover-calls.js";
import type { Positions } from "./positions.js";
import { countBatch, type Subscription } from "./subscriptions.js";
import type { Position, SubscriptionId, TopicBatch } from "./topic-calls.js";

/** How long a parked subscription waits for its actor. This covers an `onStart` with the default timeout. */
const PARKED_TIMEOUT_MS = 60_000;
/** An announcement covers the subscriptions of a class that are parked within this time. */
const ANNOUNCE_INTERVAL_MS = 10_000;
/** How long a node that does not acknowledge an announcement, or a successor that does not come, delays a drain. */
const PEER_TIMEOUT_MS = 5_000;
const POLL_MS = 50;

interface Parked {
	readonly id: SubscriptionId;
	readonly subscription: ActorSubscription;
	expiry: Timer;
}

/** Decides which subscriptions receive values. */
export interface Receivers {
	/** How far the source of its values has got. */
	positionsOf(subscription: Subscription): Positions;
	/** @param previous a subscription to the same topic that this one continues without a gap */
	add(subscription: Subscription, previous?: Subscription): void;
	delete(subscription: Subscription): void;
}

const keyOf = ({ actor, number }: SubscriptionId): string => `${number} ${actor}`;
/** The id of a spawned actor does not name its class, so all of them count as one class. */
const classOf = (actor: string): string => identityOf(actor)?.entry ?? "";

/** Returns the map of the actor's class. */
function mapOf<T>(byClass: Map<string, Map<string, T>>, actor: string): Map<string, T> {
	const map = byClass.get(classOf(actor)) ?? new Map<string, T>();
	byClass.set(classOf(actor), map);
	return map;
}

export class Handovers implements HandoverHandlers {
	readonly #runtime: Runtime;
	readonly #nodes: NodeNames;
	readonly #receivers: Receivers;
	/** The subscriptions that actors are reading. */
	readonly #open = new Map<string, ActorSubscription>();
	/** By actor, in the order in which it subscribed. */
	readonly #parked = new Map<string, Parked[]>();
	/** By class, the last announcement of this node to each other one. */
	readonly #sent = new Map<string, Map<string, { readonly at: number; readonly acknowledged: Promise<unknown> }>>();
	/** By class, until when each node that has announced parked subscriptions may have some. */
	readonly #expected = new Map<string, Map<string, number>>();
	/** The takeovers in flight for spawned actors. The subscriptions of an actor share one. */
	readonly #taking = new Map<string, Promise<void>>();
	/** The classes that a warning has named. */
	readonly #warned = new Set<string>();

	constructor(runtime: Runtime, receivers: Receivers) {
		this.#runtime = runtime;
		this.#nodes = new NodeNames(runtime, TAKE_PARKED_ID);
		this.#receivers = receivers;
	}

	/** Returns the parked subscription of a keyed actor to that topic, or else a new one. */
	open(id: SubscriptionId): ActorSubscription {
		const parked = identityOf(id.actor) && this.#findByTopic(id);
		if (parked !== undefined) this.#unpark(parked);
		const subscription = parked?.subscription ?? new ActorSubscription(id.topic);
		this.#open.set(keyOf(id), subscription);
		return subscription;
	}

	/** Lets the subscription of a restarted actor receive values, and counts those that it has missed (H5). */
	async resume(id: SubscriptionId, subscription: ActorSubscription): Promise<void> {
		const { actor } = id;
		const members = this.#nodes.members();
		// Announcements go only to members, so a program asks all of them.
		if (!members.includes(this.#nodes.self)) for (const node of members) this.expect(node, actor);
		if (!this.#taking.has(actor))
			this.#taking.set(
				actor,
				this.takeOver(actor).finally(() => this.#taking.delete(actor)),
			);
		await this.#taking.get(actor);
		const parked = this.#findByTopic(id);
		this.#receivers.add(subscription, parked?.subscription);
		if (parked === undefined) return;
		subscription.received = parked.subscription.received;
		this.#unpark(parked);
		// Through a node of 0.3.0 it starts later. From then on both receive the values.
		await subscription.started;
		subscription.prepend([[], Math.max(0, parked.subscription.backlog - subscription.backlog)]);
		this.#receivers.delete(parked.subscription);
	}

	async end(id: SubscriptionId, seen: number): Promise<number> {
		const open = this.#open.get(keyOf(id));
		if (open === undefined) return 0;
		const missed = open.sent + open.backlog - seen;
		if (identityOf(id.actor) !== undefined) return missed;
		const announced = this.park(id);
		this.unread(id, [[], missed]);
		await announced;
		return missed;
	}

	/** Called when the stream of a subscription has ended. Each thread numbers its own, so the next instance may have the same id by now. */
	closed(id: SubscriptionId, subscription: Subscription): void {
		if (this.#open.get(keyOf(id)) === subscription) this.#open.delete(keyOf(id));
	}

	async park(id: SubscriptionId): Promise<void> {
		const open = this.#open.get(keyOf(id));
		if (open !== undefined) {
			this.closed(id, open);
			this.#add(id, open).received = open.received;
			this.#receivers.delete(open);
			open.end();
		}
		await this.announce(id.actor);
	}

	unread(id: SubscriptionId, batch: TopicBatch): void {
		this.#find(id)?.subscription.prepend(batch);
	}

	/** Notifies the other nodes if the actor has parked subscriptions here. */
	async announce(actor: string): Promise<void> {
		if (!this.#parked.has(actor)) return;
		const { clock } = this.#runtime;
		const { self } = this.#nodes;
		const sent = mapOf(this.#sent, actor);
		for (const [node, { at }] of sent) if (clock.now() - at > ANNOUNCE_INTERVAL_MS) sent.delete(node);
		for (const node of this.#nodes.members()) {
			if (node === self || sent.has(node)) continue;
			const outcome = this.#nodes.at(node).spawnFn(announceParked, self, actor).outcome();
			sent.set(node, { at: clock.now(), acknowledged: Promise.race([outcome, wait(clock, PEER_TIMEOUT_MS)]) });
		}
		await Promise.all(Array.from(sent.values(), ({ acknowledged }) => acknowledged));
	}

	/** Called when the members have changed, because a call may activate an actor on a node that has joined. */
	announceAll(): void {
		const byClass = new Map(Array.from(this.#parked.keys(), (actor) => [classOf(actor), actor]));
		for (const actor of byClass.values()) void this.announce(actor);
	}

	expect(node: string, actor: string): void {
		mapOf(this.#expected, actor).set(node, this.#runtime.clock.now() + ANNOUNCE_INTERVAL_MS + PARKED_TIMEOUT_MS);
	}

	/** Called before the actor is activated here. It costs nothing unless a node has announced parked subscriptions of its class. */
	async takeOver(actor: string): Promise<void> {
		const expected = this.#expected.get(classOf(actor));
		if (expected === undefined) return;
		for (const [node, until] of expected)
			if (this.#runtime.clock.now() > until || this.#nodes.nameOf(node) === undefined) expected.delete(node);
		const ask = (node: string) => [node, this.#nodes.at(node).spawnFn(listParked, actor).outcome()] as const;
		for (const [node, response] of Array.from(expected.keys(), ask)) {
			// If this fails, that node has crashed, or it counts the values itself.
			const listed = await response;
			// One at a time, because a link allows only a few streams.
			if (listed.status === "ok") for (const parked of listed.value) await this.#take(node, parked);
		}
	}

	hasParked(actor: string): boolean {
		return this.#parked.has(actor);
	}

	/** Restarts the timeout of the actor's parked subscriptions. */
	renew(actor: string): void {
		for (const parked of this.#parked.get(actor) ?? []) {
			parked.expiry.cancel();
			parked.expiry = this.#runtime.clock.schedule(PARKED_TIMEOUT_MS, () => this.#discard(parked));
		}
		void this.announce(actor);
	}

	list(actor: string): readonly ParkedView[] {
		return (
			this.#parked
				.get(actor)
				?.map(({ id, subscription }) => [id, subscription.backlog, this.#reachedBy(subscription)]) ?? []
		);
	}

	async *give(id: SubscriptionId, positions: readonly Position[]): Handover {
		const found = this.#find(id);
		if (found === undefined) return;
		await this.#receivers.positionsOf(found.subscription).catchUp(positions);
		const parked = this.#find(id);
		if (parked === undefined) return;
		const { subscription } = parked;
		this.#unpark(parked);
		this.#receivers.delete(subscription);
		yield { count: subscription.backlog, positions: this.#reachedBy(subscription) };
		const { values } = subscription.take();
		while (values.length > 0) yield [values.splice(0, countBatch(values)), 0];
	}

	/** Resolves when other nodes have taken the parked subscriptions, or are not going to. */
	async drain(): Promise<void> {
		const { clock } = this.#runtime;
		const deadline = clock.now() + PEER_TIMEOUT_MS;
		while (this.#parked.size > 0 && this.#nodes.hasOthers && clock.now() < deadline) await wait(clock, POLL_MS);
	}

	close(): void {
		for (const parked of [...this.#parked.values()].flat()) this.#discard(parked);
	}

	#reachedBy(subscription: ActorSubscription): Position[] {
		return this.#receivers.positionsOf(subscription).including(subscription.topic, subscription.received.values());
	}

	async #take(node: string, [id, backlog, positions]: ParkedView): Promise<void> {
		const subscription = this.#add(id);
		// Through a relay it starts later.
		await Promise.race([subscription.started, wait(this.#runtime.clock, PEER_TIMEOUT_MS)]);
		const here = this.#receivers.positionsOf(subscription);
		await here.awaitPublishers();
		subscription.hold();
		const heldFrom = here.latest(id.topic);
		const values: Uint8Array[] = [];
		let head = { count: backlog, positions };
		try {
			for await (const item of this.#nodes.at(node).spawnStream(takeParked, id, heldFrom)) {
				if ("count" in item) head = item;
				else values.push(...item[0]);
			}
		} catch {
			// What has not arrived counts as dropped.
		}
		subscription.release([values, head.count - values.length], head.positions, heldFrom);
	}

	#add(id: SubscriptionId, previous?: Subscription): ActorSubscription {
		const subscription = new ActorSubscription(id.topic);
		const expiry = this.#runtime.clock.schedule(PARKED_TIMEOUT_MS, () => this.#discard(parked));
		const parked = { id, subscription, expiry };
		this.#parked.set(id.actor, [...(this.#parked.get(id.actor) ?? []), parked]);
		this.#receivers.add(subscription, previous);
		return subscription;
	}

	#find({ actor, topic, number }: SubscriptionId): Parked | undefined {
		return this.#parked.get(actor)?.findLast(({ id }) => id.number === number && id.topic === topic);
	}

	#findByTopic({ actor, topic }: SubscriptionId): Parked | undefined {
		return this.#parked.get(actor)?.find(({ id }) => id.topic === topic);
	}

	#unpark(parked: Parked): void {
		parked.expiry.cancel();
		const others = this.#parked.get(parked.id.actor)!.filter((one) => one !== parked);
		if (others.length > 0) this.#parked.set(parked.id.actor, others);
		else this.#parked.delete(parked.id.actor);
	}

	#discard(parked: Parked): void {
		const { id, subscription } = parked;
		this.#unpark(parked);
		this.#receivers.delete(subscription);
		const identity = identityOf(id.actor);
		if (identity === undefined) return;
		for (let left = subscription.backlog; left > 0; left -= 1) this.#runtime.countDeadLetter();
		const { entry, key } = identity;
		if (subscription.backlog === 0 || this.#warned.has(entry)) return;
		this.#warned.add(entry);
		const what = `${entry} ${JSON.stringify(key)} has left its node and did not subscribe to ${JSON.stringify(id.topic)} again`;
		const message = `${what}, so it missed ${subscription.backlog} of its values. They count as deadLetters. Subscribe in the constructor or in onStart, and keep another node running`;
		process.emitWarning(message, { type: "SkeinWarning" });
	}
}
