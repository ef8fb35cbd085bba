/**
 * Sends tells to another thread of this node through a ring. The link is itself a call through the node, which hands the ring to that
 * thread and lasts until the ring is closed.
 *
 * R1  that call comes after all earlier messages to the thread, so the ring can be used at once.
 * R2  if the thread ends, the call is lost. The tells that had not started there are then sent again, like those that the node had.
 * R3  an idle link closes, so that it delays neither a drain nor the replacement of a thread. It never keeps a program alive.
 */
import { type Frame, FrameKind, frameCall, frameKind, HEADER_BYTES, LinkedQueue, SkeinError } from "@skein/kernel";
import { type DirectInbox, encodeDefinition, PeerWriter } from "@skein/pool/thread";
import type { RegisteredFunction } from "@skein/registry";
import { Address } from "../call/address.js";
import { compilePlan } from "../call/call-plan.js";
import { type CallFailure, OutgoingCall } from "../call/outgoing-call.js";
import { decodeFailure } from "../call/pending-calls.js";
import type { DirectHost } from "./direct-call.js";
import { RelayedMessages } from "./relayed-messages.js";
import type { DirectRoute, TaskCall } from "./task-call.js";

/** Acknowledgements are read at least this often, and after every COLLECT_AT tells. Only a move or a stop of the sender waits for them. */
const COLLECT_MS = 5;
const COLLECT_AT = 64;
/** The link closes after this many intervals without a tell. */
const IDLE_CHECKS = 4;

/** A tell in a ring has no parent, no deadline and no handle that anybody could use. */
const ONE_WAY: DirectRoute = { stop: () => undefined, send: () => undefined };

type RingHost = DirectHost & { readonly inbox: DirectInbox };

interface Written {
	readonly position: number;
	/** Undefined for the definition of a function. */
	readonly call: OutgoingCall | undefined;
}

export class RingLink extends OutgoingCall {
	readonly ring: PeerWriter = new PeerWriter();
	/** The messages to that thread that have gone through the node since the link was opened. */
	readonly relayed: RelayedMessages = new RelayedMessages();
	readonly #host: RingHost;
	readonly #written = new LinkedQueue<Written>();
	/** The tells whose replies come through the node, by their ids. */
	readonly #forwarded = new Map<number, OutgoingCall>();
	readonly #defined: (true | undefined)[] = [];
	#uncollected = 0;
	#idleChecks = 0;

	/** @param first the first tell, whose address the link takes */
	constructor(host: RingHost, serve: RegisteredFunction, first: OutgoingCall) {
		super(serve, compilePlan(serve, { background: true, oneWay: true }));
		this.to = new Address(first.to!);
		this.#host = host;
		host.inbox.sources.add(this);
		host.clock.schedule(COLLECT_MS, this.#check);
	}

	/** Returns false if the tell has to go through the node. */
	send(record: TaskCall, frame: Frame): boolean {
		const { index, id } = record.call.entry;
		if (this.#defined[index] === undefined && !this.#write(encodeDefinition({ index, id, module: "" }))) return false;
		this.#defined[index] = true;
		if (!this.#write(frame, record.call)) return false;
		record.route = ONE_WAY;
		this.#host.activity.begins();
		return true;
	}

	/** Gets the reply to a tell. */
	override onStream(outer: Frame): void {
		const reply = { ...outer, start: outer.start + HEADER_BYTES };
		const id = frameCall(reply.view, reply.start);
		this.poll();
		const call = this.#forwarded.get(id)!;
		this.#forwarded.delete(id);
		this.#host.activity.leaves();
		this.#host.activity.countReply(call, reply, 0);
		this.#host.caller.receive(call, reply);
	}

	settleReply(reply: Frame): void {
		const kind = frameKind(reply.view, reply.start);
		this.#end(kind === FrameKind.threw || kind === FrameKind.refused ? decodeFailure(reply) : undefined);
	}

	settleFailure({ error }: CallFailure): void {
		this.#end(error);
	}

	#write(frame: Frame, call?: OutgoingCall): boolean {
		this.#idleChecks = 0;
		this.#uncollected += 1;
		if (this.#uncollected >= COLLECT_AT) this.poll();
		const position = this.ring.write(frame);
		if (position >= 0) this.#written.push({ position, call });
		return position >= 0;
	}

	poll(): void {
		const { caller, activity } = this.#host;
		this.#uncollected = 0;
		for (let first = this.#written.first; first !== undefined; first = this.#written.first) {
			const kind = this.ring.free(first.position);
			if (kind === undefined) return;
			const { call } = this.#written.shift()!;
			if (call === undefined) continue;
			if (kind === FrameKind.started) this.#forwarded.set(call.call, call);
			else {
				activity.leaves();
				activity.count(call, "ok", 0);
				caller.succeed(call);
			}
		}
	}

	readonly #check = (): void => {
		this.poll();
		this.#idleChecks += 1;
		if (this.#idleChecks > IDLE_CHECKS) this.ring.close();
		if (this.#written.size > 0 || !this.ring.isClosed) this.#host.clock.schedule(COLLECT_MS, this.#check);
		else this.#host.inbox.sources.delete(this);
	};

	#end(error: Error = new SkeinError("SKEIN_TASK_LOST", "the ring to the thread of the actor was closed")): void {
		this.finish();
		this.ring.close();
		this.poll();
		const { caller, activity } = this.#host;
		const lose = (call: OutgoingCall, mayHaveRun: boolean): void => {
			activity.leaves();
			activity.count(call, "lost", 0);
			caller.fail(call, { kind: "lost", mayHaveRun, error });
		};
		for (const call of this.#forwarded.values()) lose(call, true);
		for (let next = this.#written.shift(); next !== undefined; next = this.#written.shift())
			if (next.call !== undefined) lose(next.call, !this.ring.withdraw(next.position));
	}
}
