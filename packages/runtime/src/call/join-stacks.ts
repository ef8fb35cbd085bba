/** Adds the caller's stack to an error that came from elsewhere, below the error's own stack. */
import { atTurnEnd, type Clock, isSkeinError } from "@skein/kernel";
import type { OutgoingCall } from "./outgoing-call.js";

const MARK = "\n    --- ";
const JOINED = Symbol("skein.joined");

/**
 * In one turn of the event loop, only this many spawns record their stack, because recording it costs several times as
 * much as a call.
 */
export const STACKS_PER_TURN = 4;
/**
 * In one window of WINDOW_MS, only this many spawns record their stack. So calls that are made one after the
 * other do not pay for it either.
 */
export const STACKS_PER_WINDOW = 25;
const WINDOW_MS = 100;

/** Describes the call, for the line between the two stacks. */
export const placeOf = (id: string, { entry, node }: Pick<OutgoingCall, "entry" | "node">): string =>
	`task ${id}, ${entry.id}${node === undefined ? "" : ` on node ${node}`}`;

export function joinStacks(error: unknown, spawned: { readonly stack?: string } | undefined, where: string): unknown {
	// One failure of the runtime may be the error of many calls. It keeps the stack of the first caller.
	if (!(error instanceof Error) || JOINED in error) return error;
	Object.defineProperty(error, JOINED, { value: true });
	const frames = (spawned?.stack ?? "").split("\n").slice(1);
	const own = error.stack ?? `${error.name}: ${error.message}`;
	const caller =
		frames.length > 0
			? frames.join("\n")
			: `    (only the first ${STACKS_PER_TURN} spawns of an event loop turn, and ${STACKS_PER_WINDOW} in ${WINDOW_MS} ms, record their stack)`;
	Object.defineProperty(error, "stack", {
		value: `${own}${MARK}${where}, spawned ---\n${caller}`,
		configurable: true,
		writable: true,
		enumerable: false,
	});
	return error;
}

/** An argument is refused deep in the encoder, whose frames would fill the stack. So it gets those of the callers of `below`. */
export function fromCaller(error: unknown, below: (...args: never[]) => unknown): unknown {
	if (isSkeinError(error)) Error.captureStackTrace(error, below);
	return error;
}

/** Counts the spawns of a turn, and records the stack of the first few. */
export class SpawnSites {
	readonly #clock: Clock;
	#left = STACKS_PER_TURN;
	#leftInWindow = STACKS_PER_WINDOW;
	#windowEnd = 0;
	#scheduled = false;

	constructor(clock: Clock) {
		this.#clock = clock;
	}

	/** @param now the time, if the caller knows it. In a window that is used up, that saves the work at the end of the turn */
	take(below: (...args: never[]) => unknown, now?: number): { stack?: string } | undefined {
		if (now !== undefined && this.#leftInWindow === 0 && now < this.#windowEnd) return undefined;
		if (!this.#scheduled) {
			this.#scheduled = true;
			atTurnEnd(this.#nextTurn);
		}
		if (this.#left === 0 || this.#leftInWindow === 0) return undefined;
		this.#left -= 1;
		this.#leftInWindow -= 1;
		const site: { stack?: string } = {};
		Error.captureStackTrace(site, below);
		return site;
	}

	readonly #nextTurn = (): void => {
		this.#scheduled = false;
		this.#left = STACKS_PER_TURN;
		const now = this.#clock.now();
		if (now < this.#windowEnd) return;
		this.#windowEnd = now + WINDOW_MS;
		this.#leftInWindow = STACKS_PER_WINDOW;
	};
}
