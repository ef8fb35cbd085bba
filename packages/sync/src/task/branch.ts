/**
 * Work whose result may be discarded: a branch of `select`, or the work of `timeout`. Two branches can be ready in one
 * turn, and the one that loses gives back what it has got.
 *
 * B1 A message goes back if the branch only passes it on: it returns the promise, or the same value in the same turn.
 * B2 Any other branch may have handled the message, which would then be handled twice. Its lost result gets a warning.
 */
import { warnOnce } from "@skein/kernel";
import { LocalTask, type Work } from "./local-task.js";

const undo = new WeakMap<object, () => void>();
const branches = new WeakMap<AbortSignal, Branch<unknown>>();

/** Only a call with a signal can lose, so only those are remembered. */
export function rememberUndo<T>(received: Promise<T>, signal: AbortSignal, giveBack: () => void): Promise<T> {
	undo.set(received, giveBack);
	branches.get(signal)?.follow(received, giveBack);
	return received;
}

export class Branch<T> {
	readonly task: LocalTask<T>;
	readonly #name: string;
	#returned: unknown;
	#last: { readonly value: unknown; readonly turn: number; readonly giveBack: () => void } | undefined;

	/** @param name what messages call the branch */
	constructor(name: string, work: Work<T>) {
		this.#name = name;
		this.task = new LocalTask((signal) => {
			if (typeof work !== "function")
				throw new TypeError(`${name} must be a function, because a promise cannot be cancelled; write (signal) => …`);
			branches.set(signal, this);
			const result = work(signal);
			this.#returned = result;
			return result;
		});
	}

	/** Notes the last message that the branch has received. An error is left to the branch, which has the same promise. */
	follow(received: Promise<unknown>, giveBack: () => void): void {
		received.then(
			(value) => {
				if (value !== undefined) this.#last = { value, turn: currentTurn(), giveBack };
			},
			() => undefined,
		);
	}

	/** Takes the result that nobody will get, and gives back its message, lock or permit. */
	discard(result: unknown): void {
		const giveBack = undo.get(this.#returned as object) ?? this.#findUndo(result);
		if (giveBack !== undefined) {
			giveBack();
			return;
		}
		releaseHeld(result);
		if (this.#last === undefined || result === undefined) return;
		warnOnce(
			`${this.#name} has received a message but ended too late, so its result is discarded and the message is not given back; only receive there, as in (signal) => receiver.receive({ signal }), and process the message afterwards`,
			"SKEIN_SYNC_INVALID",
		);
	}

	#findUndo(result: unknown): (() => void) | undefined {
		const last = this.#last;
		return last?.turn === turn && Object.is(last.value, result) ? last.giveBack : undefined;
	}
}

let turn = 0;
let isTurnOpen = false;

/** A turn ends when no microtask is left, so no timer or I/O comes within one. */
function currentTurn(): number {
	if (!isTurnOpen)
		process.nextTick(() => {
			turn += 1;
			isTurnOpen = false;
		});
	isTurnOpen = true;
	return turn;
}

/** Releases a permit or a held lock. It does nothing with other values. */
function releaseHeld(value: unknown): void {
	if (typeof value !== "object" || value === null || !(Symbol.dispose in value) || !("release" in value)) return;
	if (typeof value.release === "function") value.release();
}
