/** A nested call that waits in the thread that has made it. Until it starts, the node may take it at any moment (`CallSlots`). */
import { type Frame, NO_CALL, setFrameOrigin, setFrameRemaining } from "@skein/kernel";
import { remainingUntil, SLOT_WORD, type SpawnPort } from "@skein/pool/thread";
import { DirectCall, type DirectHost } from "./direct-call.js";
import type { Siblings } from "./spawn-order.js";
import type { TaskCall } from "./task-call.js";

export interface SpawnHost extends DirectHost, SpawnPort {}

interface QueuePlace {
	readonly slot: number;
	/** The word `recalls` before the call got its slot. */
	readonly recalls: number;
	readonly siblings: Siblings<QueuedSpawn>;
	/** The arguments, if the task can get them without decoding the frame. */
	readonly plain: readonly unknown[] | undefined;
}

export class QueuedSpawn extends DirectCall {
	sibling: QueuedSpawn | undefined = undefined;
	/** The calls of its task. Undefined until that has spawned one. */
	children: Siblings<QueuedSpawn> | undefined = undefined;
	/** `root` of its task, without a walk through the recursion. */
	#root: number = NO_CALL;
	readonly record: TaskCall;
	readonly #host: SpawnHost;
	readonly #siblings: Siblings<QueuedSpawn>;
	readonly #frame: Frame;
	readonly #recalls: number;
	/** -1 once the call has left it. */
	#slot: number;

	constructor(host: SpawnHost, record: TaskCall, { slot, recalls, siblings, plain }: QueuePlace) {
		const frame = host.slots.frameAt(slot);
		super(host, record, record.call.entry, plain ?? frame);
		this.record = record;
		this.#host = host;
		this.#frame = frame;
		this.#recalls = recalls;
		this.#slot = slot;
		this.#siblings = siblings;
	}

	/** Starts the call, unless it has left the queue. */
	override deliver(): void {
		if (this.#slot < 0) return;
		const slot = this.#claim();
		const { caller, slots } = this.#host;
		if (slot < 0) {
			if (slots.words[SLOT_WORD.recalls] === this.#recalls) return;
			// The node did not take it for an idle thread, so it may come back here. Later calls must not overtake it.
			this.record.countIn(this.#siblings);
			return void relayAll(this.#siblings);
		}
		setFrameOrigin(this.#frame.view, this.#frame.start, caller.origin);
		const { parent } = this.record;
		if (parent?.isOver === false) this.#root = parent.direct instanceof QueuedSpawn ? parent.direct.#root : parent.root;
		// A thread in native code cannot be asked which task blocks it.
		if (this.#root !== NO_CALL) slots.words[SLOT_WORD.root] = this.#root + 1;
		super.deliver();
		slots.words[SLOT_WORD.root] = 0;
		slots.free(slot);
	}

	/** If the call still waits here, it is sent to the node with all such calls of its task, so that they keep their order. */
	relay(): void {
		if (this.#slot >= 0) relayAll(this.#siblings);
	}

	/** Like `relay`, for a call that has been removed from the front of its siblings. */
	relayFirst(): void {
		if (this.#slot < 0) return;
		this.relayAlone();
		relayAll(this.#siblings);
	}

	relayAlone(): void {
		if (this.#slot < 0) return;
		const { slots, sender } = this.#host;
		Atomics.store(slots.words, SLOT_WORD.sending, 1);
		const slot = this.#claim();
		if (slot >= 0) sender.send(this.#frame);
		Atomics.store(slots.words, SLOT_WORD.sending, 0);
		// Either way the node has it now.
		this.record.countIn(this.#siblings);
		if (slot < 0) return;
		slots.free(slot);
		this.leave();
	}

	/** Makes the route final, for a call that is about to be stopped. */
	pin(): void {
		const slot = this.#claim();
		if (slot >= 0) this.#host.slots.free(slot);
	}

	refresh(): void {
		if (this.#slot >= 0 && this.#host.slots.isTaken(this.#slot)) this.#claim();
	}

	/** Returns the slot, which must be freed, or -1 if the call no longer waits here. */
	#claim(): number {
		const slot = this.#slot;
		if (slot < 0) return slot;
		const { slots, clock } = this.#host;
		this.#slot = -1;
		if (!slots.claim(slot)) {
			slots.free(slot);
			this.leave();
			return -1;
		}
		const { deadline } = this.record.call;
		if (deadline !== 0) setFrameRemaining(this.#frame.view, this.#frame.start, remainingUntil(deadline, clock.now()));
		return slot;
	}
}

export function relayAll({ first }: Siblings<QueuedSpawn>): void {
	for (let call = first; call !== undefined; call = call.sibling) call.relayAlone();
}
