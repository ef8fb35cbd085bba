/** Finds the calls and gangs of this node's threads by the ids that those threads gave them. */
import { InFlight, SkeinError, type UpcallOrigin } from "@skein/kernel";
import { createGang, type Gang, type GangMember } from "../call/gang.js";
import type { OutgoingCall } from "../call/outgoing-call.js";
import type { RelayCall } from "../call/relay-call.js";

/**
 * The calls that tasks on this node's threads have made and that have not ended, by thread and by the id that the
 * thread gave them.
 */
export class RelayedCalls {
	readonly #calls = new Map<UpcallOrigin, InFlight<RelayCall>>();

	add(call: RelayCall): void {
		let calls = this.#calls.get(call.origin);
		if (calls === undefined) {
			calls = new InFlight();
			this.#calls.set(call.origin, calls);
		}
		calls.set(call.originCall, call);
	}

	/** Undefined if the call has ended. */
	find(origin: UpcallOrigin, originCall: number): RelayCall | undefined {
		return this.#calls.get(origin)?.get(originCall);
	}

	/** Returns all calls of a thread, as a copy, because calls may end while the caller goes through them. */
	of(origin: UpcallOrigin): readonly RelayCall[] {
		return this.#calls.get(origin)?.values() ?? [];
	}

	/** Removes a call that has ended. A later call with the same id stays. */
	delete(call: RelayCall): void {
		const calls = this.#calls.get(call.origin);
		if (calls?.get(call.originCall) !== call) return;
		calls.delete(call.originCall);
		if (calls.size === 0) this.#calls.delete(call.origin);
	}
}

/**
 * The gangs that tasks on this node's threads spawn. It finds the gang that each member belongs to.
 *
 * A thread sends the members of a gang one after the other, and nothing of another gang between them.
 */
export class RelayedGangs {
	/** The last gang of each thread. */
	readonly #gangs = new WeakMap<UpcallOrigin, { readonly first: number; readonly gang: Gang<OutgoingCall> }>();

	/** @throws SKEIN_TASK_CANCELLED if the gang has failed before all its members came */
	of(origin: UpcallOrigin, { first, size, strategy }: GangMember): Gang<OutgoingCall> {
		const known = this.#gangs.get(origin);
		if (known?.first !== first) {
			const gang = createGang<OutgoingCall>(size, strategy);
			this.#gangs.set(origin, { first, gang });
			return gang;
		}
		if (!known.gang.isOver) return known.gang;
		throw new SkeinError("SKEIN_TASK_CANCELLED", "the gang was abandoned before all of its members were spawned");
	}
}
