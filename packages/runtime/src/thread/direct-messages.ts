/**
 * Chooses the path of each message that a thread sends to an actor of its own node.
 *
 * M1  a message takes a direct path only if no earlier one of this thread to that actor is still in flight through the node. The inbox of
 *     the receiver keeps the order in the other direction.
 * M2  while an actor of this thread does not accept messages, they may take a ring from this thread to itself. As long as that link
 *     lasts, no message goes straight into the inbox, where it would overtake them.
 */
import { textsOf } from "@skein/codec";
import { type Frame, keepFrame } from "@skein/kernel";
import type { DirectInbox, RunningTask } from "@skein/pool/thread";
import { type RegisteredFunction, realmFunctions } from "@skein/registry";
import type { ThreadIdentity } from "../call/address.js";
import type { OutgoingCall } from "../call/outgoing-call.js";
import { arePlain, DirectCall, type DirectHost, mayBeDirect } from "./direct-call.js";
import { RelayedMessages } from "./relayed-messages.js";
import { RingLink } from "./ring-link.js";
import type { TaskCall } from "./task-call.js";

export interface MessageHost extends DirectHost, ThreadIdentity {
	readonly inbox: DirectInbox;
	/** Returns a frame for a direct path, which is valid until the next one is created. */
	encode(call: OutgoingCall, args: readonly unknown[]): Frame;
	/** Gives such a frame to the node after all. */
	relay(record: TaskCall, frame: Frame, parent: RunningTask | undefined): void;
	/** Undefined in the main thread. */
	readonly rings: RingAccess | undefined;
}

export interface RingAccess {
	/** The function that reads a ring. */
	readonly serve: RegisteredFunction;
	/** The ring from the node to this thread. */
	readonly channel: SharedArrayBuffer;
	/** False if only tells may take a ring. */
	readonly takesCalls: boolean;
}

/** A thread gets a ring when this many messages to it have gone through the node within WINDOW_MS. */
const OPEN_AT_MESSAGES = 64;
const WINDOW_MS = 100;
/** Under steady load M1 would never allow the ring again. So a new one is opened after this many messages in a row have bypassed it. */
const REOPEN_AT_MESSAGES = 1_024;

/** Another thread of the node. */
interface Peer {
	link: RingLink | undefined;
	/** The number of messages in a row that have gone through the node. */
	bypassed: number;
	since: number;
}

export class DirectMessages {
	readonly #host: MessageHost;
	readonly #relayed = new RelayedMessages();
	/** By the keys of their calls. */
	readonly #peers = new Map<number | undefined, Peer>();
	/** The newest link for each key, also after its ring was closed. */
	readonly #links = new Map<number | undefined, RingLink>();

	constructor(host: MessageHost) {
		this.#host = host;
	}

	/**
	 * Returns false if the message has to go through the node.
	 * @param isAllowed false if the caller knows that already
	 */
	send(record: TaskCall, args: readonly unknown[], parent: RunningTask | undefined, isAllowed: boolean): boolean {
		const host = this.#host;
		const { call } = record;
		const receiver = call.to!.receiver!;
		const mayBypass = isAllowed && mayBeDirect(call) && !host.tasks.avoids(call.sequence);
		const isHere = mayBypass && receiver.isIn(host, call.to!.key);
		const isNext = isHere && !this.#relayed.has(receiver) && !this.#hasLink(call);
		// The reference may be older than the class in this thread.
		if (isNext && realmFunctions.list[call.entry.index] === call.entry) {
			const head = textsOf(args[0]);
			// The function of an actor gets a copy of the array, so the same one can be sent again.
			const plain = head === args[0] ? args : args.with(0, head);
			const input = head !== undefined && arePlain(call, plain, 1) ? plain : keepFrame(host.encode(call, args));
			host.inbox.push(new DirectCall(host, record, call.entry, input));
			record.attach(parent);
			return true;
		}
		const peer = mayBypass && !isHere && this.#fitsRing(call, args[0], parent) ? this.#connect(call) : undefined;
		return this.#sendToPeer(record, args, parent, peer);
	}

	/** See M2. */
	#hasLink({ to }: OutgoingCall): boolean {
		const link = this.#links.get(to!.key);
		return link !== undefined && link.state !== "done";
	}

	/** Tries the ring to that thread. Otherwise it counts the message as in flight through the node (M1). */
	#sendToPeer(
		record: TaskCall,
		args: readonly unknown[],
		parent: RunningTask | undefined,
		peer: Peer | undefined,
	): boolean {
		const host = this.#host;
		const { call } = record;
		const receiver = call.to!.receiver!;
		const frame = peer?.link?.relayed.has(receiver) === false ? host.encode(call, args) : undefined;
		if (frame !== undefined && peer!.link!.send(record, frame)) {
			peer!.bypassed = 0;
			record.attach(parent);
			return true;
		}
		const onArrived = this.#relayed.add(receiver);
		const onLink = this.#peers.get(call.to!.key)?.link?.relayed.add(receiver);
		record.onArrived = () => {
			onArrived();
			onLink?.();
		};
		if (frame !== undefined) host.relay(record, frame, parent);
		return frame !== undefined;
	}

	/**
	 * A tell in a ring cannot be stopped. An awaited message needs a timeout, because only that ends a thread which it blocks in
	 * native code.
	 */
	#fitsRing({ to, timeout, plan }: OutgoingCall, head: unknown, parent: RunningTask | undefined): boolean {
		if (timeout === 0) return parent?.isOver !== false && to!.receiver!.isTell(head);
		return this.#host.rings?.takesCalls === true && !plan.idempotent && to!.receiver!.isCall(head);
	}

	/** Opens a ring to the thread of the message if that is worth it. */
	#connect(call: OutgoingCall): Peer | undefined {
		const { rings, clock } = this.#host;
		if (rings === undefined) return undefined;
		let peer = this.#peers.get(call.to!.key);
		if (peer === undefined || peer.link?.ring.isClosed || (!peer.link && clock.now() - peer.since > WINDOW_MS)) {
			peer = { link: undefined, bypassed: 0, since: clock.now() };
			this.#peers.set(call.to!.key, peer);
		}
		peer.bypassed += 1;
		if (peer.bypassed < (peer.link === undefined ? OPEN_AT_MESSAGES : REOPEN_AT_MESSAGES)) return peer;
		const link = new RingLink(this.#host, rings.serve, call);
		link.open(rings.channel);
		peer.link?.ring.close();
		peer.link = link;
		this.#links.set(call.to!.key, link);
		peer.bypassed = 0;
		return peer;
	}
}
