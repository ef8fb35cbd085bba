/**
 * Says whether the function of a run works outside of steps, or only waits for its journal. It follows the promises that the
 * function's own code makes. `test/own-work.test.ts` has each kind of them.
 *
 * O1  the promise of `then` or `Promise.all` only passes on what other promises give. So does that of an async function, which has
 *     one open `await` as long as it is open itself.
 * O2  each further open promise is settled by something else, such as a timer, a socket or an addon. Then the function works.
 * O3  what is not known counts as work: a promise that other code has made, and all code that makes very many promises.
 * O4  the hooks slow down every promise of the thread. So they are off while no function can go on without its journal.
 */
import { AsyncLocalStorage } from "node:async_hooks";
import { promiseHooks } from "node:v8";
import { isSkeinError, nextTurn } from "@skein/kernel";
import { isOfRace, type Origin, weightOf } from "./promise-origin.js";

/** Following a promise takes some microseconds. So many are followed in an attempt, and so many more for each step or wait. */
const FOLLOWED = 2_000;
const FOLLOWED_FOR_EACH = 100;

type AnyPromise = Promise<unknown>;

/** How the function uses a wait. */
interface Uses {
	/** The results of the races in which it is. Undefined once it is used in another way, too. */
	races: AnyPromise[] | undefined;
	readonly changed: () => void;
}

const ownCode = new AsyncLocalStorage<OwnWork | undefined>();
/** Whose function has made each open promise. */
const makers = new WeakMap<AnyPromise, OwnWork>();
const waitUses = new WeakMap<AnyPromise, Uses>();
let followed = 0;
let stopHooks = (): void => undefined;

export class OwnWork {
	/** Called when the answers below may have changed. */
	onChange = (): void => undefined;
	/** Called when nothing is known any more. */
	onClose = (): void => undefined;
	/** What each open promise adds to `#sum`: 1 if something must settle it, -1 for an `await`, and 0 if it passes on. */
	readonly #weights = new Map<AnyPromise, number>();
	#sum = 0;
	readonly #unread = new Map<AnyPromise, Origin>();
	/** Those that the function or its journal has made. */
	readonly #known = new WeakSet<AnyPromise>();
	/** For a promise of `then`, the one that was resolved with its parent. */
	readonly #followers = new WeakMap<AnyPromise, AnyPromise>();
	/** The promise whose callback runs now. */
	#running: AnyPromise | undefined;
	readonly #newWaits = new Set<AnyPromise>();
	#awaitsNewWait = false;
	#left = FOLLOWED;
	/** The promises from `apart` that the function has not awaited. */
	readonly #ignored = new WeakSet<AnyPromise>();
	#watchesRaces = false;
	#steps = 0;
	/** The promises without a parent that were made in this turn. */
	#roots: AnyPromise[] = [];
	#calls = 0;
	#isClosed = false;
	#isHooked = false;
	#isLooking = false;

	/**
	 * Runs what belongs to the journal and not to the function.
	 * @param isWait whether the result is a sleep, a signal or the end of another run
	 */
	static apart<T>(body: () => Promise<T>, isWait = false): Promise<T> {
		const work = ownCode.getStore();
		if (work === undefined) return body();
		const result: Promise<T> = OwnWork.outside(() =>
			body().then(
				(value) => {
					work.#hook();
					return value;
				},
				(error: unknown) => {
					work.#hook();
					// A cancel also ends the waits that the function has only kept for later.
					if (isSkeinError(error, "SKEIN_DURABLE_CANCELLED")) OwnWork.outside(() => result.catch(() => undefined));
					throw error;
				},
			),
		);
		work.#known.add(result);
		if (work.#isHooked) work.#ignored.add(result);
		work.#left += FOLLOWED_FOR_EACH;
		if (isWait) work.#newWaits.add(result);
		return result;
	}

	/**
	 * Returns a function that says whether this result of `apart` is only in races that are decided.
	 * @param changed is called when the function uses it again
	 */
	static watchRaces(result: AnyPromise, changed: () => void): (() => boolean) | undefined {
		const work = ownCode.getStore();
		if (work === undefined || !work.#isHooked) return undefined;
		const uses: Uses = { races: [], changed };
		waitUses.set(result, uses);
		work.#watchesRaces = true;
		return () =>
			!work.#isClosed && uses.races?.length !== 0 && uses.races?.every((race) => !work.#weights.has(race)) === true;
	}

	static outside<T>(body: () => T): T {
		return ownCode.getStore() === undefined ? body() : ownCode.run(undefined, body);
	}

	/** Called when the running code makes a call. Returns a function for its end, if that code is outside of steps. */
	static beginCall(): (() => void) | undefined {
		const work = ownCode.getStore();
		if (work === undefined) return undefined;
		work.#calls += 1;
		work.onChange();
		return () => {
			work.#calls -= 1;
			work.onChange();
		};
	}

	/** Calls the function of the run. */
	enter<T>(body: () => T): T {
		this.#hook();
		return ownCode.run(this, body);
	}

	/** A step may await a wait that has lost a race. Returns a function to call when the step has ended. */
	beginStep(): (() => void) | undefined {
		if (!this.#watchesRaces) return undefined;
		this.#steps += 1;
		this.#hook();
		return () => {
			this.#steps -= 1;
			this.#hook();
		};
	}

	get isFollowed(): boolean {
		return !this.#isClosed;
	}

	/** Whether a call that the function has made outside of steps is in flight, and may let it go on. */
	get awaitsCall(): boolean {
		return this.#calls > 0 && this.isWorking;
	}

	/** True if the function is known not to have awaited this result of `apart`. */
	wasIgnored(result: AnyPromise): boolean {
		return !this.#isClosed && this.#ignored.has(result);
	}

	/** Whether something else than the journal can let the function go on. It must not be read in a callback of a promise. */
	get isWorking(): boolean {
		if (this.#isClosed) return true;
		for (const [promise, origin] of this.#unread) this.#weigh(promise, this.#weights.get(promise)! + weightOf(origin));
		return this.#sum > 0;
	}

	/** False if the function has only kept the waits for later that it has asked for since `forgetWaits`. */
	get awaitsNewWait(): boolean {
		return this.#awaitsNewWait || this.#isClosed;
	}

	forgetWaits(): void {
		if (this.#newWaits.size > 0) this.#newWaits.clear();
		this.#awaitsNewWait = false;
	}

	close(): void {
		if (this.#isClosed) return;
		this.#isClosed = true;
		this.#weights.clear();
		this.#unread.clear();
		this.#unhook();
		this.onClose();
	}

	/** Called before and after a callback. If its promise stays open, it was resolved with something that has a `then`. */
	begin(promise: AnyPromise | undefined): void {
		this.#running = promise;
		if (promise !== undefined && this.#weights.has(promise)) this.#weigh(promise, 1);
	}

	settle(promise: AnyPromise): void {
		if (this.#isClosed) return;
		this.#weigh(promise, 0);
		this.#weights.delete(promise);
		const follower = this.#followers.get(promise);
		if (follower !== undefined && this.#weights.has(follower)) this.#weigh(follower, 1);
		this.#hook();
		this.onChange();
	}

	static #init(promise: AnyPromise, parent: AnyPromise | undefined): void {
		const work = ownCode.getStore();
		if (work === undefined || work.#isClosed) {
			if (parent !== undefined) noteUse(waitUses.get(parent), undefined);
			return;
		}
		const origin = { hasParent: parent !== undefined };
		const { stackTraceLimit } = Error;
		// The first frame may be the one in which Node calls all hooks.
		Error.stackTraceLimit = parent !== undefined && waitUses.has(parent) ? 4 : 2;
		Error.captureStackTrace(origin, OwnWork.#init);
		Error.stackTraceLimit = stackTraceLimit;
		work.#add(promise, parent, origin);
	}

	#add(promise: AnyPromise, parent: AnyPromise | undefined, origin: Origin): void {
		makers.set(promise, this);
		this.#known.add(promise);
		this.#weigh(promise, parent === undefined || this.#known.has(parent) ? 0 : 1);
		this.#unread.set(promise, origin);
		if (parent === undefined) this.#roots.push(promise);
		else {
			this.#use(parent, origin);
			this.#awaitsNewWait ||= this.#newWaits.has(parent);
			this.#ignored.delete(parent);
			if (this.#running !== undefined && this.#weights.has(this.#running)) {
				this.#followers.set(promise, this.#running);
				this.#weigh(this.#running, 0);
			}
		}
		this.#left -= 1;
		if (this.#left < 0) this.close();
		this.#hook();
		this.onChange();
	}

	#use(wait: AnyPromise, origin: Origin): void {
		const uses = waitUses.get(wait);
		if (uses?.races === undefined) return;
		const race = isOfRace(origin) ? this.#roots.findLast((root) => isOfRace(this.#unread.get(root))) : undefined;
		noteUse(uses, race && [...uses.races.filter((one) => this.#weights.has(one)), race]);
	}

	/** Follows promises at least until the next turn. */
	#hook(): void {
		if (this.#isLooking || this.#isClosed) return;
		this.#isLooking = true;
		nextTurn(this.#look);
		if (this.#isHooked) return;
		this.#isHooked = true;
		followed += 1;
		if (followed > 1) return;
		stopHooks = promiseHooks.createHook({
			init: OwnWork.#init,
			before: (promise) => makers.get(promise)?.begin(promise),
			after: (promise) => makers.get(promise)?.begin(undefined),
			settled: (promise) => makers.get(promise)?.settle(promise),
		}) as () => void;
	}

	readonly #look = (): void => {
		this.#isLooking = false;
		this.#roots = [];
		if (this.#steps === 0 && !this.isWorking) this.#unhook();
	};

	#unhook(): void {
		if (!this.#isHooked) return;
		this.#isHooked = false;
		followed -= 1;
		if (followed === 0) stopHooks();
	}

	#weigh(promise: AnyPromise, weight: number): void {
		this.#sum += weight - (this.#weights.get(promise) ?? 0);
		this.#weights.set(promise, weight);
		this.#unread.delete(promise);
	}
}

function noteUse(uses: Uses | undefined, races: Uses["races"]): void {
	if (uses?.races === undefined) return;
	if (uses.races.length > 0) nextTurn(() => OwnWork.outside(uses.changed));
	uses.races = races;
}
