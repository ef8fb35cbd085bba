/**
 * Chooses the path of each message that a thread sends to an actor of its own node.
 *
 * M1  a message takes a direct path only if no earlier one of this thread to that actor is still on its way through the node. The inbox of
 *     the receiver keeps the order in the other direction.
 */
import { textsOf } from "@skein/codec";
import { type Frame, keepFrame } from "@skein/kernel";
import type { DirectInbox, RunningTask } from "@skein/pool/thread";
import { findFunctionById } from "@skein/registry";
import type { Receiver, ThreadOfNode } from "../call/address.js";
import type { OutgoingCall } from "../call/outgoing-call.js";
import { arePlain, DirectCall, type DirectHost, mayBeDirect } from "./direct-call.js";
import type { TaskCall } from "./task-call.js";

export interface MessageHost extends DirectHost, ThreadOfNode {
	readonly inbox: DirectInbox;
	/** Returns a frame for a direct path, which is valid until the next one is made. */
	encode(call: OutgoingCall, args: readonly unknown[]): Frame;
}

/** The number of messages that are on their way through the node, by the ids of their actors. */
export class RelayedMessages {
	readonly #counts = new Map<string, number>();

	has({ id }: Receiver): boolean {
		return this.#counts.size > 0 && this.#counts.has(id);
	}

	/** Returns a function to call when the message has arrived. */
	add({ id }: Receiver): () => void {
		const counts = this.#counts;
		counts.set(id, (counts.get(id) ?? 0) + 1);
		return () => {
			if (counts.get(id) === 1) counts.delete(id);
			else counts.set(id, counts.get(id)! - 1);
		};
	}
}

export class DirectMessages {
	readonly #host: MessageHost;
	readonly #relayed = new RelayedMessages();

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
		if (isAllowed && mayBeDirect(call) && !this.#relayed.has(receiver) && receiver.isIn(host)) {
			const plain = args.slice();
			plain[0] = textsOf(args[0]);
			const input = plain[0] !== undefined && arePlain(call, plain, 1) ? plain : keepFrame(host.encode(call, args));
			// The reference may be older than the class in this thread.
			host.inbox.push(new DirectCall(host, record, findFunctionById(call.entry.id) ?? call.entry, input));
			record.attach(parent);
			return true;
		}
		record.onArrived = this.#relayed.add(receiver);
		return false;
	}
}
