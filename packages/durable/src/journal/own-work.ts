/**
 * Says whether the function of a run works outside of steps, or only waits for its journal. It follows the promises that the
 * function's own code makes. `test/own-work.test.ts` has each kind of them.
 *
 * O1  the promise of `then` or `Promise.all` only passes on what other promises give. So does that of an async function, which has
 *     one open `await` as long as it is open itself.
 * O2  each further open promise is settled by something else, such as a timer, a socket or an addon. Then the function works.
 * O3  what is not known counts as work: a promise that other code has made, and all code that makes very many promises.
 * O4  the hooks slow down every promise of the thread. So they are off while no function can continue without its journal.
 * O5  while a wait for a signal is open or has an unseen signal, each use of it is seen: also in steps, and after `giveUp`.
 * O6  a replay reads no stacks while the function itself awaits one stored step after the other. Nothing depends on them.
 * O7  a function that may get the error of a cancel is followed without a limit and without O6, because its promises decide where that goes.
 */
import { AsyncLocalStorage } from "node:async_hooks";
import { promiseHooks } from "node:v8";
import { isSkeinError, nextTurn, waitWatch } from "@skein/kernel";
import { createAttached } from "./attached.js";
import { noteUseInStep } from "./blocked-steps.js";
import type { CancelTrail } from "./cancel-trail.js";
import { FollowedPromise } from "./followed-promise.js";
import type { JournalReplayer } from "./journal-replay.js";
import { PromiseLinks } from "./promise-links.js";
import { captureTrace, isOfLimiter, NO_TRACE } from "./promise-origin.js";
import { PromiseWeights } from "./promise-weights.js";

/** Following a promise takes some microseconds. So an attempt has a budget, which grows with each step or wait. */
const PROMISE_BUDGET = 2_000;
const PROMISE_BUDGET_PER_STEP = 100;

type AnyPromise = Promise<unknown>;
type Followed = FollowedPromise<OwnWork>;

const ownCode = new AsyncLocalStorage<OwnWork | undefined>();
/** The promises that functions and their journals have created. */
const known = createAttached<AnyPromise, Followed>();
let followed = 0;
let stopHooks = (): void => undefined;

waitWatch.durableWaits = () => ownCode.getStore()?.waits;

export const findFollowed = (value: unknown): FollowedPromise | undefined => known.get(value);

export class OwnWork {
	/** Called when the values of the getters below may have changed. */
	onChange = (): void => undefined;
	/** Says whether a replay is about to deliver the outcome of a step. */
	replayer: Pick<JournalReplayer, "isNextStep"> | undefined;
	/** Set while it is not known whether the function has got the error of a cancel that its waits have got. */
	trail: CancelTrail | undefined;
	/** The open sleeps, and waits for signals and runs. */
	readonly waits: Set<Followed> = new Set();
	/** The open promises that the function has created. */
	readonly open: Set<Followed> = new Set();
	readonly #weights = new PromiseWeights();
	readonly #links = new PromiseLinks();
	/** The promise of the function itself. */
	result: Followed | undefined;
	/** The promise whose callback runs now, and the last one that was created in it. */
	#running: Followed | undefined;
	#previous: Followed | undefined;
	#newWaits: Set<Followed> | undefined;
	#awaitsNewWait = false;
	#budget: number;
	/** The open steps, with their names. */
	readonly steps: Map<Followed, string> = new Map();
	/** The results of callbacks that a limiter has called for another run. */
	#jobs: readonly Followed[] = [];
	/** The open waits for signals. */
	#watched: Set<Followed> | undefined;
	#calls = 0;
	#hasOwnPromises = false;
	#isUnknown = false;
	#isClosed = false;
	#isHooked = false;
	#isCheckScheduled = false;

	constructor({ hasLimit = true } = {}) {
		this.#budget = hasLimit ? PROMISE_BUDGET : Number.POSITIVE_INFINITY;
	}

	/**
	 * Runs what belongs to the journal and not to the function.
	 * @param isWait whether the result is a sleep, a signal or the end of another run
	 * @param step the name of the step whose result it is
	 */
	static inJournal<T>(body: () => Promise<T>, isWait = false, step?: string): Promise<T> {
		const work = ownCode.getStore();
		if (work === undefined) return body();
		const tracked = new FollowedPromise(work);
		const result: Promise<T> = ownCode.run(undefined, () =>
			(work.trail?.track(body) ?? body()).then(
				(value) => {
					work.release(tracked);
					return value;
				},
				(error: unknown) => {
					work.release(tracked);
					// A cancel also ends the waits that the function has only kept for later.
					if (isSkeinError(error, "SKEIN_DURABLE_CANCELLED")) OwnWork.outside(() => result.catch(() => undefined));
					throw error;
				},
			),
		);
		known.set(result, tracked);
		if (!work.#isUnknown) work.#hook();
		if (isWait) work.waits.add(tracked);
		work.#budget += PROMISE_BUDGET_PER_STEP;
		if (step !== undefined) work.steps.set(tracked, step);
		if (isWait) work.#newWaits = (work.#newWaits ?? new Set<Followed>()).add(tracked);
		return result;
	}

	/** Takes a result of `inJournal` that is a wait for a signal (O5). Undefined if it is not followed. */
	static watch(result: AnyPromise): FollowedPromise<OwnWork> | undefined {
		const tracked = known.get(result);
		if (tracked === undefined || tracked.owner.#isClosed) return undefined;
		tracked.owner.#watched = (tracked.owner.#watched ?? new Set<Followed>()).add(tracked);
		tracked.owner.#hook();
		return tracked;
	}

	/** Calls a callback of the function that a limiter has started from the code of another run. */
	static runJob<T>(job: () => T): T {
		const work = ownCode.getStore();
		if (work === undefined) return job();
		work.#hook();
		const result = job();
		const tracked = known.get(result as AnyPromise);
		if (tracked !== undefined) work.#jobs = [...work.#jobs.filter(({ isOpen }) => isOpen), tracked];
		return result;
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
		const result = ownCode.run(this, body);
		this.result = known.get(result as AnyPromise);
		return result;
	}

	get isFollowed(): boolean {
		return !this.#isUnknown;
	}

	/** Whether the function has only awaited its steps and waits, each by itself. Then it has awaited no lock and no connection. */
	get awaitsOnlyJournal(): boolean {
		return !this.#isUnknown && !this.#hasOwnPromises;
	}

	/** Whether a call that the function has made outside of steps is in flight, and may let it continue. */
	get awaitsCall(): boolean {
		return this.#calls > 0 && this.isWorking;
	}

	/** Whether the function is known to have a job in a queue or a limiter. */
	get isInLimiter(): boolean {
		return this.#jobs.some(({ isOpen }) => isOpen) || [...this.open].some(({ origin }) => isOfLimiter(origin));
	}

	/** Whether something else than the journal can let the function continue. It must not be read in a callback of a promise. */
	get isWorking(): boolean {
		return this.#isUnknown || this.#weights.sum > 0;
	}

	/** False if the function has only kept the waits for later that it has asked for since `forgetWaits`. */
	get awaitsNewWait(): boolean {
		return this.#awaitsNewWait || this.#isUnknown;
	}

	/** Called when a step begins, so that it is seen which other steps and waits it awaits at once. */
	watchStep(): void {
		if (this.waits.size + this.steps.size > 1) this.#hook();
	}

	forgetWaits(): void {
		this.#newWaits = undefined;
		this.#awaitsNewWait = false;
	}

	/** From now on, the function counts as working. */
	giveUp(): void {
		this.#isUnknown = true;
		this.#running = this.#previous = this.trail = undefined;
		if (!this.#watched?.size) this.#unhook();
	}

	close(): void {
		this.#isClosed = true;
		this.#watched = undefined;
		this.giveUp();
	}

	get #needsHooks(): boolean {
		return !this.#isUnknown || Boolean(this.#watched?.size);
	}

	static readonly #hooks = {
		init(promise: AnyPromise, parent: AnyPromise | undefined): void {
			const work = ownCode.getStore();
			const used = parent && known.get(parent);
			if (work === undefined || work.#budget < 0 || !work.#needsHooks) {
				if (used !== undefined && work === undefined) noteUseInStep(used, OwnWork.#hooks.init);
				used?.use(undefined);
				return;
			}
			// The first frame may be the one in which Node calls all hooks, and a wait for a signal has its own `then`.
			const trace = work.#needsTrace(used) ? captureTrace(OwnWork.#hooks.init, work.#watched ? 4 : 3) : NO_TRACE;
			const tracked = new FollowedPromise(work, trace, parent !== undefined);
			known.set(promise, tracked);
			used?.use(used.owner === work ? tracked : undefined);
			work.#add(tracked, used?.owner === work ? used : undefined);
			work.trail?.add(tracked, parent);
		},
		before(promise: AnyPromise): void {
			const tracked = known.get(promise);
			if (tracked !== undefined) tracked.owner.#begin(tracked);
		},
		after(promise: AnyPromise): void {
			const tracked = known.get(promise);
			if (tracked !== undefined) tracked.owner.#begin(undefined);
		},
		settled(promise: AnyPromise): void {
			const tracked = known.get(promise);
			tracked?.owner.trail?.settle(tracked, promise);
			if (tracked !== undefined) tracked.owner.#settle(tracked);
		},
	};

	/** Called when a promise of the journal has its outcome, and again when its unseen signal is seen or passed on. */
	release(tracked: Followed): void {
		this.steps.delete(tracked);
		this.waits.delete(tracked);
		if (tracked.onSeen === undefined) this.#watched?.delete(tracked);
		if (!this.#needsHooks) this.#unhook();
		this.#hook();
	}

	/**
	 * Without its stack, a promise counts as work until its callback runs, and what follows it counts as needed. The first is
	 * harmless if that is in the next turn. The second is true if no other async function and no race is open (O6).
	 */
	#needsTrace(parent: Followed | undefined): boolean {
		if (this.#isUnknown || this.#budget === Number.POSITIVE_INFINITY || this.result?.isOpen !== true) return true;
		const isAlone = this.open.size === (this.#running === undefined ? 1 : 2);
		return !(isAlone && this.replayer?.isNextStep(parent && this.steps.get(parent)));
	}

	/** Called before and after a callback. If its promise stays open, it was resolved with something that has a `then`. */
	#begin(tracked: Followed | undefined): void {
		this.#running = tracked !== undefined && this.open.has(tracked) ? tracked : undefined;
		this.#previous = undefined;
		this.trail?.begin(tracked);
		// A loop of awaits may never let the turn end.
		if (this.#budget === Number.POSITIVE_INFINITY) this.#links.trim();
		this.#running?.beginCallback();
		if (this.#running !== undefined) this.#weights.set(this.#running, 1);
	}

	#settle(tracked: Followed): void {
		const follower = tracked.settle();
		if (!this.open.delete(tracked)) return;
		this.#weights.set(tracked, 0);
		if (follower !== undefined) this.#weights.set(follower, 1);
		this.#hook();
		this.onChange();
	}

	#add(tracked: Followed, parent: Followed | undefined): void {
		const running = this.#running;
		// The first promise is that of the function itself.
		if (tracked.hasParent ? parent?.isOfJournal !== true : this.open.size > 0) this.#hasOwnPromises = true;
		tracked.link(parent, this.#previous, running);
		this.#previous = tracked;
		this.open.add(tracked);
		// Nothing shows when a parent that is not followed is settled.
		if (!this.#isUnknown) this.#weights.add(tracked, tracked.hasParent && parent === undefined ? 1 : 0);
		this.#links.add(tracked);
		if (parent !== undefined) this.#awaitsNewWait ||= this.#newWaits?.has(parent) === true;
		if (tracked.hasParent && running?.isOpen) {
			tracked.setFollower(running);
			this.#weights.set(running, 0);
		}
		if (--this.#budget < 0) this.giveUp();
		this.#hook();
		this.onChange();
	}

	/** Follows promises at least until the next turn. */
	#hook(): void {
		if (!this.#needsHooks) return;
		if (!this.#isCheckScheduled) nextTurn(this.#check);
		this.#isCheckScheduled = true;
		if (this.#isHooked) return;
		this.#isHooked = true;
		if (followed++ === 0) stopHooks = promiseHooks.createHook(OwnWork.#hooks) as () => void;
	}

	readonly #check = (): void => {
		this.#isCheckScheduled = false;
		this.#previous = undefined;
		if (this.#isClosed) return;
		this.#links.trim();
		if (this.#isUnknown || (this.#watched?.size && this.steps.size > 0)) return;
		if (this.#awaitsOnlyStep() || !this.isWorking) this.#unhook();
	};

	/** The usual case, for which the stack of the await need not be read. */
	#awaitsOnlyStep(): boolean {
		const [result, last] = [this.result, this.#links.last];
		if (this.open.size !== 2 || !result?.isOpen || !last?.isOpen) return false;
		return this.steps.has(last.parent as Followed) && result.origin.kind === "async";
	}

	#unhook(): void {
		// Nothing would show when these are settled.
		if (this.#isUnknown) {
			this.open.clear();
			this.#jobs = [];
		}
		if (this.#isHooked && --followed === 0) stopHooks();
		this.#isHooked = false;
	}
}
