/**
 * Keeps the messages of one caller in order across its references to an actor that may restart or move.
 *
 * Each reference keeps its own messages in order. While it has some in flight, the caller's other references to that actor send through it.
 * So `actorOf(…)` can be written again for each message, and a reference can be an argument of each one.
 */
import { type CallAddress, findCurrentTask, findSpawns, type LateAddress } from "@skein/runtime/seam";
import { ActorTurn } from "./actor-cell.js";

interface Ref {
	readonly id: string;
	readonly address: LateAddress;
}

/** The references that have messages in flight: by the spawner of their thread, by the id of their actor, and by their caller. */
const busyRefs = new WeakMap<object, Map<string, Map<object, Ref>>>();
/** True while a reference makes the others of its thread locate the actor again. */
let isPausing = false;

export class BusyRef<R extends Ref> {
	inFlight = 0;
	readonly #ref: R;
	readonly #spawner: object;
	/** The key under which the reference is in `busyRefs`. */
	#busyFor: object | undefined;

	constructor(ref: R, placer: object) {
		this.#ref = ref;
		// All placers of a thread have the same one, except for those with a signal.
		this.#spawner = findSpawns(placer) ?? placer;
	}

	/** All references of the thread to this actor that have messages in flight, the oldest first. */
	get all(): Map<object, R> | undefined {
		return busyRefs.get(this.#spawner)?.get(this.#ref.id) as Map<object, R> | undefined;
	}

	/** The reference through which the current caller has to send its next message. */
	get sender(): R {
		return (this.inFlight > 0 ? undefined : this.all?.get(this.#findCaller())) ?? this.#ref;
	}

	count(change: 1 | -1): void {
		this.inFlight += change;
		if (this.inFlight === 1 && change === 1) {
			if (!busyRefs.has(this.#spawner)) busyRefs.set(this.#spawner, new Map());
			const refs = this.all ?? new Map<object, R>();
			const caller = this.#findCaller();
			this.#busyFor = refs.has(caller) ? this : caller;
			busyRefs.get(this.#spawner)!.set(this.#ref.id, refs.set(this.#busyFor, this.#ref));
		} else if (this.inFlight === 0 && this.#busyFor !== undefined) {
			const refs = this.all!;
			refs.delete(this.#busyFor);
			if (refs.size === 0) busyRefs.get(this.#spawner)!.delete(this.#ref.id);
			this.#busyFor = undefined;
		}
	}

	/**
	 * Called before a reference lifts the fence of the sending thread at `left` (`sender-fences.ts`). The others must not send there either
	 * before they know what became of their messages.
	 */
	pauseAll(left: CallAddress, refusal: () => unknown): void {
		if (isPausing) return;
		isPausing = true;
		try {
			for (const { address: late } of [...(this.all?.values() ?? [])]) {
				const { address } = late;
				if (!(address instanceof Error) && address?.node === left.node && address.key === left.key)
					late.isLeft(address, refusal(), false);
			}
		} finally {
			isPausing = false;
		}
	}

	/** A caller is an actor, a task, or else the main thread of a runtime. */
	#findCaller(): object {
		const task = findCurrentTask();
		return task?.heir instanceof ActorTurn ? task.heir.cell : (task ?? this.#spawner);
	}
}
