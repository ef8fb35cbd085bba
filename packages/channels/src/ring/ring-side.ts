/**
 * Lets one thread wait for one side of a ring, either blocked or on its event loop, where waiting callers are served in
 * order.
 */
import { isMainThread } from "node:worker_threads";
import { SkeinError } from "@skein/kernel";
import { holdLoop, isTurnDue, turnLoop } from "../event-loop.js";
import type { Gate } from "./gate.js";
import { NONE } from "./ring.js";

export class RingSide {
	readonly #gate: Gate;
	readonly #attempt: () => number;
	readonly #holds: boolean;
	#last: Promise<number> = Promise.resolve(NONE);
	#waiting = 0;

	/** `attempt` returns a slot, NONE or CLOSED. `holds` says whether waiting keeps the process alive. Default: true. */
	constructor(gate: Gate, attempt: () => number, { holds = true }: { readonly holds?: boolean } = {}) {
		this.#gate = gate;
		this.#holds = holds;
		this.#attempt = attempt;
	}

	/** Does not wait. Returns NONE if others are waiting, too. */
	now(): number {
		return this.#waiting === 0 ? this.#attempt() : NONE;
	}

	/** Like `now`, but sometimes yields to the event loop first, so that other work can run. */
	onLoop(): number {
		return isTurnDue() ? NONE : this.now();
	}

	/** Queues after the existing waiters. */
	later(): Promise<number> {
		this.#waiting += 1;
		this.#last = this.#last.then(() => this.#wait());
		return this.#last;
	}

	/** Blocks the thread. @throws SKEIN_CHANNEL_BLOCKING on the main thread */
	blocking(): number {
		const slot = this.#attempt();
		if (slot !== NONE) return slot;
		refuseToBlock();
		this.#gate.countWait();
		return blockUntil(this.#gate, this.#attempt);
	}

	async #wait(): Promise<number> {
		if (isTurnDue()) await turnLoop();
		let isCounted = false;
		try {
			for (;;) {
				const announced = this.#gate.announce();
				const slot = this.#attempt();
				if (slot !== NONE) return slot;
				if (!isCounted) this.#gate.countWait();
				isCounted = true;
				const woken = this.#gate.sleepOnLoop(announced);
				if (woken !== undefined) await (this.#holds ? holdLoop(woken) : woken);
			}
		} finally {
			this.#waiting -= 1;
		}
	}
}

function refuseToBlock(): void {
	if (!isMainThread) return;
	throw new SkeinError(
		"SKEIN_CHANNEL_BLOCKING",
		"a blocking method cannot be called on the main thread; await the channel there, or block in a function started with spawnBlocking",
	);
}

/** Blocks a thread at a gate until an attempt succeeds. */
export function blockUntil(gate: Gate, attempt: () => number): number {
	for (;;) {
		const announced = gate.announce();
		const slot = attempt();
		if (slot !== NONE) return slot;
		gate.sleep(announced);
	}
}
