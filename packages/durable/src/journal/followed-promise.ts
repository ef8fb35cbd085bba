/** A promise of a run's function, and where its outcome goes. Most are settled before anybody asks, so stacks are read late. */
import { hasSameMaker, isOfNode, type Origin, readOrigin } from "./promise-origin.js";

export class FollowedPromise<Owner = unknown> {
	readonly owner: Owner;
	readonly hasParent: boolean;
	readonly isOfJournal: boolean;
	isOpen = true;
	/** What it adds to the sum of its `PromiseWeights`, and whether its origin is part of that. */
	weight = 0;
	isWeighed = false;
	/** The promises whose parent it is, until it is settled. */
	users: FollowedPromise[] | undefined;
	isUsed = false;
	/** Whether its outcome is needed, whatever becomes of `users`. */
	isNeeded = false;
	/** Whether it is needed because a race that was decided at once has asked for it. */
	isPolled = false;
	/** Called when it is used before it is settled. */
	onUse: (() => void) | undefined;
	/** Set while it has a signal that the code has not seen. Called when it is used. */
	onSeen: (() => void) | undefined;
	/** The next three serve `findTarget`. */
	parent: FollowedPromise | undefined;
	/** The one that was created before it in the same callback. */
	previous: FollowedPromise | undefined;
	/** The one in whose callback it was created. */
	running: FollowedPromise | undefined;
	/** The last promise without a parent that was created before it in the same callback, and was open then. */
	#around: FollowedPromise | undefined;
	/** How many callbacks have run for it: that of its `then`, and one for each promise whose outcome it adopts. */
	#callbacks = 0;
	/** For a promise of `then`: the one that may have been resolved with its parent, and which callback of that one has created it. */
	#follower: FollowedPromise<Owner> | undefined;
	#followerCallback = 0;
	#trace: object | undefined;
	#origin: Origin | undefined;
	#target: FollowedPromise | undefined;

	/** @param trace has its stack. Undefined for a promise of the journal */
	constructor(owner: Owner, trace?: object, hasParent = false) {
		this.owner = owner;
		this.#trace = trace;
		this.isOfJournal = trace === undefined;
		this.hasParent = hasParent;
	}

	get origin(): Origin {
		this.#origin ??= readOrigin(this.#trace ?? {}, this.hasParent);
		this.#trace = undefined;
		return this.#origin;
	}

	/** @param user undefined if code that is not followed uses it */
	use(user: FollowedPromise | undefined): void {
		this.isUsed = true;
		this.onSeen?.();
		if (!this.isOpen) return;
		if (user === undefined) this.isNeeded = true;
		else if (this.users === undefined) this.users = [user];
		// V8 names the promise of an async function as the parent of each plain value that it awaits, and settles that at once.
		else this.users[this.users.length - (this.users.at(-1)!.isOpen ? 0 : 1)] = user;
		this.onUse?.();
	}

	/** The promise to which it passes the outcome of its parent: that of its async function or its combinator, or else itself. */
	findTarget(): FollowedPromise {
		this.#target ??= (this.hasParent ? this.#search() : undefined) ?? this;
		return this.#target;
	}

	/** Whether it may be inside a `new Promise` that is still pending. */
	get isWrapped(): boolean {
		for (let earlier = this.#around; earlier !== undefined; earlier = earlier.#around)
			if (earlier.isOpen && earlier.origin.kind === "plain") return true;
		return false;
	}

	/** The promises that its callback may settle in a way that the hooks do not show. */
	guessWrappers(): readonly FollowedPromise[] {
		const wrappers: FollowedPromise[] = [];
		if (this.hasParent && this.origin.kind !== "plain") return wrappers;
		for (let earlier = this.#around; earlier !== undefined; earlier = earlier.#around)
			if (earlier.origin.kind === "plain" && !isOfNode(earlier.origin)) wrappers.push(earlier);
		return wrappers;
	}

	get isInDecidedRace(): boolean {
		return this.origin.kind === "race" && !this.findTarget().isOpen;
	}

	/** The promises that its outcome would reach, if all ways end in decided races. Otherwise undefined. */
	findLostBranch({ allowsPolls = false } = {}): ReadonlySet<FollowedPromise> | undefined {
		const reached = new Set<FollowedPromise>([this]);
		for (const promise of reached) {
			const users = promise.users?.filter(({ isOpen }) => isOpen) ?? [];
			if (promise.isNeeded || (promise.isPolled && !allowsPolls) || users.length === 0) return undefined;
			for (const user of users) if (!user.isInDecidedRace) reached.add(user.findTarget());
		}
		return reached;
	}

	/** Whether its outcome is known to reach that promise. */
	leadsTo(target: FollowedPromise | undefined): boolean {
		const reached = new Set<FollowedPromise>([this]);
		// A decided race has no users any more.
		for (const { users = [] } of reached) for (const user of users) reached.add(user.findTarget());
		return target !== undefined && reached.has(target);
	}

	/** From now on, it does not follow the promises that its earlier callbacks have created. */
	beginCallback(): void {
		this.#callbacks += 1;
	}

	setFollower(follower: FollowedPromise<Owner>): void {
		this.#follower = follower;
		this.#followerCallback = follower.#callbacks;
	}

	/** Returns the promise that has followed it and is still open, so that something else must settle that. */
	settle(): FollowedPromise<Owner> | undefined {
		const follower = this.#follower;
		this.isOpen = false;
		this.users = this.#follower = undefined;
		return follower?.isOpen && follower.#callbacks === this.#followerCallback ? follower : undefined;
	}

	link(parent: FollowedPromise | undefined, previous: FollowedPromise | undefined, running?: FollowedPromise): void {
		this.parent = parent;
		this.previous = previous;
		this.running = running;
		let around = previous;
		while (around !== undefined && (around.hasParent || !around.isOpen)) around = around.#around;
		this.#around = around;
	}

	/** Lets go of earlier promises. The targets of all that were created so far must have been found. */
	unlink(): void {
		this.parent = this.previous = this.running = undefined;
	}

	#search(): FollowedPromise | undefined {
		const { origin, running } = this;
		if (origin.kind === "adopt") return this.previous === undefined ? running : undefined;
		if (origin.kind === "plain" || origin.kind === "unknown") return undefined;
		for (let earlier = this.previous; earlier !== undefined; earlier = earlier.previous) {
			if (earlier !== this.parent && hasSameMaker(origin, earlier.origin)) {
				if (!earlier.hasParent) return earlier;
				// An async function that has called itself cannot be distinguished from that call.
				if (origin.kind === "async") return undefined;
				if (earlier.#target !== undefined) return earlier.#target;
			}
		}
		// The function was resumed after an earlier await.
		return origin.kind === "async" && running?.hasParent && hasSameMaker(origin, running.origin)
			? running.findTarget()
			: undefined;
	}
}
