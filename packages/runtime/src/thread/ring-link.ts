/**
 * Sends messages to another thread of this node through a ring, and reads their replies from a second one. The link is itself a call
 * through the node, which hands the rings to that thread and lasts until they are closed.
 *
 * R1  that call comes after all earlier messages to the thread, so the ring can be used at once.
 * R2  if the thread ends, the call is lost. The messages that had not started there are then sent again, like those that the node had.
 * R3  a link closes when it is idle and no reply is outstanding, so that it delays neither a drain nor the replacement of a thread.
 *     It never keeps a program alive.
 * R4  a reply that does not fit into the ring comes through the node. Replies are still read in the order in which they were sent.
 */
import {
	type Frame,
	FrameKind,
	frameCall,
	frameKind,
	frameOrigin,
	LinkedQueue,
	realClock,
	SkeinError,
	setFrameCall,
	setFrameOrigin,
	type Timer,
} from "@skein/kernel";
import { type DirectInbox, encodeDefinition, PeerCalls, PeerWriter, ReplyRingReader } from "@skein/pool/thread";
import type { RegisteredFunction } from "@skein/registry";
import { Address } from "../call/address.js";
import { compilePlan } from "../call/call-plan.js";
import { type CallFailure, OutgoingCall } from "../call/outgoing-call.js";
import { decodeFailure } from "../call/pending-calls.js";
import type { DirectHost } from "./direct-call.js";
import { RelayedMessages } from "./relayed-messages.js";
import { RingCall, type RingSender } from "./ring-call.js";
import { type RingMemories, unwrap, wrap } from "./serve-ring.js";
import type { DirectRoute, TaskCall } from "./task-call.js";

/** Acknowledgements are read at least this often, and after every COLLECT_AT_MESSAGES. Only a move or a stop of the sender waits for them. */
const COLLECT_MS = 5;
const COLLECT_AT_MESSAGES = 64;
/** The link is idle after this many intervals without a message. */
const MAX_IDLE_CHECKS = 4;

/** A tell in a ring has no parent, no deadline and no handle that anybody could use. */
const ONE_WAY: DirectRoute = { stop: () => undefined, send: () => undefined };

type RingHost = DirectHost & { readonly inbox: DirectInbox };

interface Written {
	readonly position: number;
	/** A tell, an awaited message, or undefined for the definition of a function. */
	readonly message: OutgoingCall | RingCall | undefined;
}

export class RingLink extends OutgoingCall implements RingSender {
	readonly host: RingHost;
	readonly ring: PeerWriter = new PeerWriter();
	readonly calls: PeerCalls = new PeerCalls();
	/** The messages to that thread that have gone through the node since the link was opened. */
	readonly relayed: RelayedMessages = new RelayedMessages();
	readonly #replies = new ReplyRingReader();
	readonly #written = new LinkedQueue<Written>();
	/** The messages that will get a reply, by their sequence numbers. A tell is here only once it has started. */
	readonly #open = new Map<number, OutgoingCall | RingCall>();
	readonly #defined: (true | undefined)[] = [];
	/** How many replies have come through the node (R4). */
	#forwarded = 0;
	#isReading = false;
	#uncollected = 0;
	#idleChecks = 0;
	#timer: Timer | undefined;

	/** @param first the first message, whose address the link takes */
	constructor(host: RingHost, serve: RegisteredFunction, first: OutgoingCall) {
		super(serve, compilePlan(serve, { background: true, oneWay: true }));
		this.to = new Address(first.to!);
		this.host = host;
	}

	/** @param channel the ring from the node to this thread */
	open(channel: SharedArrayBuffer): void {
		const { caller, inbox, tasks } = this.host;
		const memories: RingMemories = [this.ring.shared, this.#replies.shared, this.calls.shared, channel];
		// The link must not have the deadline of the current task, nor be aborted with it.
		tasks.outside(() => {
			caller.start(this, memories);
			inbox.sources.add(this);
			// A poll may read a refusal, whose search must not overtake the message that is being sent.
			void Promise.resolve().then(() => this.#replies.follow(() => inbox.poll()));
			this.#watch();
		});
	}

	/** Returns false if the message has to go through the node. Only an awaited one has a timeout. */
	send(record: TaskCall, frame: Frame): boolean {
		const { call } = record;
		const { index, id } = call.entry;
		if (this.#defined[index] === undefined && this.#write(encodeDefinition({ index, id, module: "" })) < 0)
			return false;
		this.#defined[index] = true;
		if (call.timeout > 0) record.route = this.#sendAwaited(call, frame);
		else if (this.#write(frame, call) >= 0) record.route = ONE_WAY;
		if (record.route !== undefined) this.host.activity.begins(record.route === ONE_WAY);
		return record.route !== undefined;
	}

	#sendAwaited(call: OutgoingCall, frame: Frame): RingCall | undefined {
		const grace = call.plan.claim?.stopGrace ?? this.host.tasks.stopGrace;
		const slot = this.calls.take(call.deadline, grace, call.extras.detached);
		if (slot < 0) return undefined;
		const message = new RingCall(this, call, slot);
		setFrameCall(frame.view, frame.start, slot);
		message.position = this.#write(frame, message);
		setFrameCall(frame.view, frame.start, call.call);
		if (message.position < 0) return void this.calls.free(slot);
		this.#open.set(message.sequence, message);
		return message;
	}

	sendDown({ slot, sequence }: RingCall, frame: Frame): void {
		setFrameCall(frame.view, frame.start, slot);
		setFrameOrigin(frame.view, frame.start, sequence);
		this.host.caller.send(this, wrap(frame, FrameKind.itemsDown, this.call));
	}

	release({ slot, sequence }: RingCall): void {
		this.#open.delete(sequence);
		this.calls.free(slot);
		if (this.calls.size === 0) this.#watch();
	}

	/** Gets a reply that has come through the node. The caller has polled before. */
	override onStream(outer: Frame): void {
		this.#collect();
		this.#onReply(unwrap(outer), this.host.clock.now());
		this.#forwarded += 1;
		this.poll();
	}

	settleReply(reply: Frame): void {
		const kind = frameKind(reply.view, reply.start);
		const isRefused = kind === FrameKind.refused;
		this.#end(isRefused || kind === FrameKind.threw ? decodeFailure(reply) : undefined, isRefused);
	}

	settleFailure({ error }: CallFailure): void {
		this.#end(error);
	}

	/** Reads acknowledgements and replies. */
	poll(): void {
		if (this.#isReading || this.#replies.peek() === undefined) this.#collect();
		else this.host.tasks.outside(this.#read);
	}

	readonly #read = (): void => {
		const replies = this.#replies;
		this.#isReading = true;
		for (let reply = replies.peek(); reply !== undefined; reply = replies.peek()) {
			if (frameOrigin(reply.view, reply.start) > this.#forwarded && this.state !== "done") break;
			this.#collect();
			this.#onReply(reply, this.host.tasks.tasks.now);
			replies.shift();
		}
		this.#isReading = false;
	};

	#onReply(reply: Frame, now: number): void {
		const sequence = frameCall(reply.view, reply.start);
		const message = this.#open.get(sequence);
		// The link has ended while an earlier reply was handled.
		if (message === undefined) return;
		if (message instanceof RingCall) return void message.onFrame(reply, now);
		const { caller, activity } = this.host;
		this.#open.delete(sequence);
		activity.leaves(true);
		activity.countReply(message, reply, 0);
		if (frameKind(reply.view, reply.start) === FrameKind.ok) activity.tells.onConfirmed();
		caller.receive(message, reply);
	}

	/** Returns the position of the frame, or -1. */
	#write(frame: Frame, message?: OutgoingCall | RingCall): number {
		this.#idleChecks = 0;
		this.#uncollected += 1;
		if (this.#uncollected >= COLLECT_AT_MESSAGES) this.#collect();
		const position = this.ring.write(frame);
		if (position >= 0) this.#written.push({ position, message });
		this.#watch();
		return position;
	}

	#collect(): void {
		const { caller, activity } = this.host;
		this.#uncollected = 0;
		for (let first = this.#written.first; first !== undefined; first = this.#written.first) {
			const kind = this.ring.free(first.position);
			if (kind === undefined) return;
			const { message } = this.#written.shift()!;
			if (message === undefined) continue;
			if (message instanceof RingCall) message.position = -1;
			else if (kind === FrameKind.started) this.#open.set(message.sequence >>> 0, message);
			else {
				activity.leaves(true);
				activity.count(message, "ok", 0);
				activity.tells.onConfirmed();
				caller.succeed(message);
			}
		}
	}

	#watch(): void {
		if (this.#timer !== undefined || this.state === "done") return;
		this.host.tasks.outside(() => (this.#timer = realClock.schedule(COLLECT_MS, this.#check)));
	}

	readonly #check = (): void => {
		this.poll();
		this.#timer = undefined;
		this.#idleChecks += 1;
		const isIdle = this.#idleChecks > MAX_IDLE_CHECKS;
		if (isIdle && this.calls.size === 0) this.ring.close();
		if (!isIdle || this.#written.size > 0) this.#watch();
	};

	/** @param isRefused true if the node has refused the link, as it would have refused its messages */
	#end(
		error: Error = new SkeinError("SKEIN_TASK_LOST", "the ring to the thread of the actor was closed"),
		isRefused = false,
	): void {
		this.finish();
		this.ring.close();
		this.#timer?.cancel();
		this.poll();
		this.#replies.close();
		const { caller, activity, inbox } = this.host;
		inbox.sources.delete(this);
		const lose = (message: OutgoingCall | RingCall, mayHaveRun: boolean): void => {
			const failure: CallFailure = isRefused ? { kind: "unplaced", error } : { kind: "lost", mayHaveRun, error };
			if (message instanceof RingCall) return void message.lose(failure);
			activity.leaves(true);
			activity.countFailure(message, failure);
			caller.fail(message, failure);
		};
		for (const message of this.#open.values())
			if (!(message instanceof RingCall) || message.position < 0) lose(message, true);
		this.#open.clear();
		for (let next = this.#written.shift(); next !== undefined; next = this.#written.shift())
			if (next.message !== undefined) lose(next.message, !this.ring.withdraw(next.position));
	}
}
