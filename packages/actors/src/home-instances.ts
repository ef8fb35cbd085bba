/** Creates the instances of one home's actors in the threads of nodes, and is notified of their exits. It does not decide what follows. */
import { type Clock, isSkeinError, SkeinError } from "@skein/kernel";
import type { RegisteredFunction } from "@skein/registry";
import type { Runtime } from "@skein/runtime";
import { currentThreads } from "@skein/runtime/seam";
import { type ActorEnd, type ActorExit, FIRST_MESSAGES_MS, learnClass } from "./actor-call.js";
import type { ActorAddress, HomeActor, StartHints } from "./home-actor.js";
import { HomeSession, Redirect } from "./home-session.js";
import { identityOf } from "./identity/identity.js";
import { type Activity, IdleRounds } from "./idle-rounds.js";
import { type PlannedMove, PlannedMoves } from "./planned-moves.js";
import { Predecessors } from "./predecessors.js";
import { endSessions } from "./program-end.js";
import { DRAINED } from "./restart-budget.js";
import { SpawnPlacements } from "./spawn-placements.js";
import { ThreadChoice } from "./thread-choice.js";

type Session = HomeSession<HomeActor>;

export interface HomeInstancesOptions {
	readonly runtime: Runtime;
	/** The name of the home's node. */
	readonly home: string;
	readonly clock: Clock;
	/** Returns undefined if the actor has ended permanently. */
	find(id: string): HomeActor | undefined;
	/** Called when the instance of an actor has ended. */
	onEnd(actor: HomeActor, end: ActorEnd): void;
}

/** How many nodes or threads may disappear before an actor is created there. */
const MAX_ATTEMPTS = 3;
/**
 * How many redirects an actor follows. Short-lived actors can change the right key faster than it follows, so it then insists on its key.
 * It may still join a session that accepts a redirect, which uses up an attempt.
 */
const MAX_REDIRECTS = 3;
const NO_ARGUMENTS = [] as const;

export class HomeInstances {
	readonly moves: PlannedMoves = new PlannedMoves();
	readonly placements: SpawnPlacements;
	readonly #idleRounds = new IdleRounds(() => this.#options.runtime.insight?.areThreadsIdle() === true);
	readonly #options: HomeInstancesOptions;
	readonly #sessions = new Map<string, Session>();
	readonly #threads: ThreadChoice;
	readonly #predecessors: Predecessors;
	/** The classes for which the scheduler has chosen this node without options. Batches need not ask again while it has no choice. */
	readonly #ranHere = new WeakSet<RegisteredFunction>();
	#sessionCount = 0;
	/** How many keyed actors were killed. Undefined if none was. */
	#epoch: number | undefined;
	/** The entry of `#sessions` that was used last. */
	#last: Session | undefined;

	constructor(options: HomeInstancesOptions) {
		this.#options = options;
		this.placements = new SpawnPlacements(options);
		this.#threads = new ThreadChoice(options.clock);
		this.#predecessors = new Predecessors(options.runtime);
	}

	/** The threads of this node for the actors that the thread with this origin spawns now. For functions of the service. */
	threadsNear(origin: number | undefined): StartHints["threads"] {
		return origin === undefined ? undefined : this.#threads.near(origin, currentThreads());
	}

	addressOf({ session, generation }: HomeActor): ActorAddress {
		const { node, key } = session!;
		return { node, key, home: this.#options.home, generation };
	}

	/**
	 * Resolves when the actor has an instance, or has ended permanently. Rejects with the error of its constructor. If messages wait for the
	 * instance in a thread, it is created there.
	 */
	async start(actor: HomeActor, hints?: StartHints, attempts = MAX_ATTEMPTS): Promise<void> {
		const entry = entryOf(actor);
		const { home } = this.#options;
		const isNear = hints?.isBatched === true && hints.threads !== undefined;
		let node: string | undefined;
		if (hints?.at !== undefined) node = hints.at.node;
		else if (isNear && this.#ranHere.has(entry) && this.placements.hasNoChoice) node = home;
		else if (!actor.hasMailboxInThread) node = await this.placements.choose(actor, entry);
		if (isNear && node === home) this.#ranHere.add(entry);
		if (actor.isOver) return;
		const local = node === home ? hints : undefined;
		const session = node === undefined ? actor.session! : this.#sessionAt(node, entry, local?.threads, hints?.at);
		actor.session = session;
		actor.beginInstance(this.#epoch);
		session.actors.add(actor);
		let isOpen = false;
		try {
			await session.opened;
			isOpen = true;
			const { request, generation, isReplaceable, args, epoch } = actor;
			if (local?.isBatched === true) await session.batchesOf(entry.fn).make([request.id, isReplaceable, ...args]);
			else {
				const head = ["make", request.id, session.id, generation, isReplaceable] as const;
				const predecessors = this.#predecessors.of(actor);
				const isShort = predecessors === undefined && epoch === undefined;
				await session.ask(entry.fn, isShort ? head : [...head, predecessors, epoch], ...args);
			}
		} catch (error) {
			// The thread has refused the messages that waited for this instance.
			actor.hasMailboxInThread = false;
			this.#detach(actor);
			if (error instanceof Redirect) {
				// The next attempt is no restart.
				actor.generation -= 1;
				const redirects = (hints?.at?.redirects ?? 0) + 1;
				const isFollowed = redirects <= MAX_REDIRECTS;
				if (!isFollowed && attempts === 1) throw redirectedTooOften(entry, session.node, redirects);
				const at = { node: session.node, key: isFollowed ? error.key : session.key, redirects };
				return this.start(actor, { ...hints, at }, isFollowed ? attempts : attempts - 1);
			}
			// The thread has disappeared since it was chosen.
			if ((!isOpen || isNotCreated(error, actor)) && attempts > 1) return this.start(actor, undefined, attempts - 1);
			throw error;
		}
		actor.hasMailboxInThread = false;
		// The arguments hold the state that was loaded, and the next instance gets its own.
		if (actor.reload !== undefined) actor.args = NO_ARGUMENTS;
		if (actor.isOver) this.abandon(actor);
		else {
			actor.enter("running");
			this.#handleEarlyExit(actor);
			if (actor.isSpawned) this.#dismissIfDraining(actor, session);
		}
	}

	/** Ends the instance after the current message. With `drain` it first handles its mailbox. */
	stop(actor: HomeActor, drain: boolean): void {
		const head = ["stop", actor.request.id, drain, actor.phase !== "stopping"] as const;
		// If this fails, the thread has ended, and its session reports that.
		void ignoreFailure(actor.session!.ask(entryOf(actor).fn, head));
	}

	/** Like `stop` without `drain`, with one call for each thread of this node. */
	stopAll(actors: readonly HomeActor[]): void {
		for (const session of new Set(actors.map((actor) => actor.session!))) {
			const own = actors.filter((actor) => actor.session === session);
			if (session.node !== this.#options.home) for (const actor of own) this.stop(actor, false);
			else void ignoreFailure(session.ask(entryOf(own[0]!).fn, ["stopAll", own.map(({ request }) => request.id)]));
		}
	}

	/** Ends the instance at once. Its thread is ended only if it is unresponsive. */
	abandon(actor: HomeActor, move?: PlannedMove): void {
		const { session } = actor;
		if (session === undefined) return;
		if (!actor.isSpawned) this.#epoch = (this.#epoch ?? 0) + 1;
		const killed = session.kill(entryOf(actor).fn, actor.request.id, this.#options.clock, actor.epoch);
		move?.countKill(actor.request.entry, killed);
		void killed.then(() => {
			if (actor.isOver) this.#detach(actor);
		});
	}

	/** Whether the threads have something to do for actors that `spawnActor` created. */
	findActivity(): Promise<Activity> {
		return this.#idleRounds.ask([...this.#sessions.values()]);
	}

	findSession(id: string): Session | undefined {
		return [...this.#sessions.values()].find((session) => session.id === id);
	}

	/** The number of sessions that host only keyed actors. Each of them counts as a running call of this node. */
	get keyedSessions(): number {
		const isRunningKeyed = ({ isSpawned, phase }: HomeActor): boolean => !isSpawned && phase === "running";
		return [...this.#sessions.values()].filter(({ actors }) => [...actors].every(isRunningKeyed)).length;
	}

	/** Resolves when all instances have drained their mailboxes and ended, or after a timeout. Warns about what is lost. */
	leave(): Promise<void> {
		const sessions = Array.from(this.#sessions.values(), (session) => ({
			hasKeyedActors: [...session.actors].some(({ request }) => identityOf(request.id) !== undefined),
			leave: () => session.leave(),
			countUnsaved: () => session.countUnsaved(),
		}));
		return endSessions(sessions, this.#options.runtime);
	}

	close(): void {
		for (const session of this.#sessions.values()) session.close();
	}

	/** Returns the session for the next actor on the node. */
	#sessionAt(node: string, entry: RegisteredFunction, among: StartHints["threads"], at: StartHints["at"]): Session {
		const { runtime, home } = this.#options;
		const threads = runtime.nodes().find(({ name }) => name === node)?.threads ?? 1;
		const key = at?.key ?? this.#threads.next(node, Math.max(1, threads), among);
		if (this.#last?.node !== node || this.#last.key !== key) this.#last = this.#sessions.get(`${node}/${key}`);
		if (this.#last !== undefined) return this.#last;
		this.#sessionCount += 1;
		const session: Session = new HomeSession<HomeActor>({
			id: `${home}/${this.#sessionCount}`,
			home,
			node,
			key,
			acceptsRedirect: (at?.redirects ?? 0) <= MAX_REDIRECTS,
			entry,
			by: runtime.place(),
			onExit: (exit) => this.#onExit(session, exit),
			onLost: (error) => this.#onLost(session, error),
		});
		this.#sessions.set(`${node}/${key}`, session);
		return session;
	}

	/** A stopping node ends the actors that it has at that moment. It would wait in vain for one that has started since. */
	#dismissIfDraining(actor: HomeActor, session: Session): void {
		const { runtime, clock } = this.#options;
		if (!runtime.nodes().some(({ name, draining }) => draining && name === session.node)) return;
		clock.schedule(FIRST_MESSAGES_MS, () => {
			if (actor.session === session)
				void ignoreFailure(session.ask(entryOf(actor).fn, ["dismiss", session.id, [actor.request.id]]));
		});
	}

	#handleEarlyExit(actor: HomeActor): void {
		const { earlyExit } = actor;
		if (earlyExit !== undefined) this.#ended(actor, earlyExit.end, earlyExit.replaced);
	}

	#onExit({ node, key }: Session, { actor: id, end, leaves, replaced, tells, epoch }: ActorExit): void {
		const actor = this.#options.find(id);
		if (actor === undefined || actor.epoch !== epoch) return;
		if (tells !== undefined) this.#predecessors.add(actor, { node, key, ...tells });
		const isLost = leaves === true && actor.phase === "running" && actor.mayRestart;
		this.#ended(actor, isLost ? DRAINED : end, replaced);
	}

	#onLost(session: Session, error: unknown): void {
		this.#forget(session);
		for (const actor of [...session.actors]) {
			actor.hasMailboxInThread = false;
			this.#ended(actor, { reason: "lost", error });
		}
	}

	#ended(actor: HomeActor, end: ActorEnd, replaced?: string): void {
		if (actor.phase === "starting") {
			// The thread has yet to report whether the actor was created.
			actor.earlyExit = { end, replaced };
			return;
		}
		actor.hasMailboxInThread = replaced !== undefined;
		if (!actor.hasMailboxInThread) this.#detach(actor);
		if (!actor.isOver) this.#options.onEnd(actor, end);
	}

	#detach(actor: HomeActor): void {
		const { session } = actor;
		actor.session = undefined;
		if (session === undefined) return;
		session.actors.delete(actor);
		if (session.actors.size > 0) return;
		this.#forget(session);
		session.close();
	}

	#forget(session: Session): void {
		const at = `${session.node}/${session.key}`;
		this.#last = undefined;
		if (this.#sessions.get(at) === session) this.#sessions.delete(at);
	}
}

const entryOf = ({ request: { entry, module } }: HomeActor): RegisteredFunction => learnClass(entry, module);

const redirectedTooOften = ({ id }: RegisteredFunction, node: string, count: number): SkeinError =>
	new SkeinError(
		"SKEIN_TASK_LOST",
		`an actor of ${id} could not start: node ${node} redirected it ${count} times, because it lacks a worker thread; try again, and check that node's limits of processes and memory`,
	);

/** This is true if the constructor has not run: its node could not be reached, or no longer had the actor. */
const isNotCreated = (error: unknown, { request }: HomeActor): boolean =>
	isSkeinError(error, "SKEIN_UNSCHEDULABLE") ||
	(isSkeinError(error, "SKEIN_ACTOR_GONE") && error.details.actor === request.id);

async function ignoreFailure(request: PromiseLike<unknown>): Promise<void> {
	try {
		await request;
	} catch {
		// The thread or its node has ended, and the session reports that.
	}
}
