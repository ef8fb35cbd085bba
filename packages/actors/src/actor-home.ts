/**
 * The actors that were made on one node: restarts them, and reports their ends. The actors may live on other nodes. They end with their home.
 *
 * H1  an actor has at most one instance at a time, and one final end, which each watcher is told once.
 * H2  after a crash (its thread or node has ended, or nobody caught an error) the actor gets a new instance as long as its restart rule or
 *     its supervisor allows that. Its references stay valid.
 * H3  an actor that is stopped or killed from outside has ended for good.
 * H4  a program goes on as long as an actor of `spawnActor` has something to do, or others can reach it. Then all actors end properly.
 */
import { BoundedMap, type Clock, isSkeinError, type Timer } from "@skein/kernel";
import type { Runtime } from "@skein/runtime";
import type { ActorEnd } from "./actor-call.js";
import { actorGone, shareText } from "./actor-call.js";
import { type ActorAddress, type ActorRequest, HomeActor } from "./home-actor.js";
import { HomeInstances } from "./home-instances.js";
import { type ProgramActors, ProgramEnd } from "./program-end.js";
import { RestartBudget } from "./restart-budget.js";
import type { SupervisorView } from "./supervisor.js";

/** Milliseconds that the home waits for the news that a node has ended, when a caller does not reach that node. */
const NEWS_TIME = 5_000;
/** How many ends the home remembers for those who watch an actor that has ended. */
const REMEMBERED = 1_000;

const SIGNALS = ["SIGINT", "SIGTERM", "SIGHUP"] as const;
/** The listeners that `skein run --profile` and progress bars add are not the program's. */
const isHandled = (signal: NodeJS.Signals): boolean =>
	process.listeners(signal).some((listener) => !(Symbol.for("skein.exitsOnly") in listener));

/** Actors without rules or arguments of their own share these values. */
const ANYWHERE = {};
const NOTHING: readonly unknown[] = [];

export class ActorHome implements ProgramActors {
	readonly clock: Clock;
	readonly #runtime: Runtime;
	readonly #instances: HomeInstances;
	readonly #actors = new Map<string, HomeActor>();
	readonly #ends = new BoundedMap<string, { readonly end: ActorEnd; readonly at: number }>(REMEMBERED);
	/** Exists from the first actor on. */
	#programEnd: ProgramEnd | undefined;
	/** The number of actors for which the program may go on. Those by identity do not count, because nobody stops them. */
	#awaited = 0;
	#rests = false;

	constructor(runtime: Runtime, home: string, clock: Clock) {
		this.clock = clock;
		this.#runtime = runtime;
		this.#instances = new HomeInstances({
			runtime,
			home,
			clock,
			find: (id) => this.#actors.get(id),
			onEnd: (actor, end) => this.#ended(actor, end),
		});
	}

	/** Resolves when the actor has started; rejects with the error of its constructor. */
	async make(request: ActorRequest, args: readonly unknown[], renew?: HomeActor["renew"]): Promise<ActorAddress> {
		const { restart, entry } = request;
		const actor = this.add(request, args, restart && new RestartBudget(restart, entry));
		actor.renew = renew;
		try {
			await this.start(actor);
		} catch (error) {
			// The loss of its node is a crash like a later one (H2). An error of its constructor is none.
			if (actor.budget !== undefined && !actor.isOver && isSkeinError(error, "SKEIN_TASK_LOST"))
				this.#restart(actor, { reason: "lost", error });
			else {
				this.end(actor, { reason: "crashed", error });
				throw error;
			}
		}
		// The actor may have crashed at once and may be starting again.
		return this.find(request.id);
	}

	/** For people. A supervisor stands in front of those that it supervises. */
	supervisors(): readonly (SupervisorView & { readonly id: string })[] {
		return [...this.#actors].flatMap(
			([id, { team }]) => team?.describe().map((view, at) => ({ id: `${id}/${at}`, ...view })) ?? [],
		);
	}

	/** Makes an actor known that has not started yet. */
	add({ id, entry, module, words }: ActorRequest, args: readonly unknown[], budget?: RestartBudget): HomeActor {
		const request = {
			id,
			entry: shareText(entry),
			module: module && shareText(module),
			words: Object.keys(words).length === 0 ? ANYWHERE : words,
		};
		const actor = new HomeActor(request, args.length === 0 ? NOTHING : args, budget);
		this.#actors.set(id, actor);
		if (actor.isAwaited) this.#awaited += 1;
		this.#programEnd ??= new ProgramEnd(this);
		return actor;
	}

	/** The id of its class. Undefined if it has ended. */
	entryOf(id: string): string | undefined {
		return this.#actors.get(id)?.request.entry;
	}

	/** Gives the actor an instance. Rejects with the error of its constructor. */
	start(actor: HomeActor): Promise<void> {
		return this.#instances.start(actor);
	}

	/** Ends the instance of an actor that may start again. After `limit` milliseconds the instance is killed. */
	async halt(actor: HomeActor, limit: number): Promise<void> {
		if (actor.phase !== "running") return;
		actor.enter("halting");
		this.#instances.stop(actor, false);
		const timer = this.clock.schedule(limit, () => this.#instances.abandon(actor));
		await actor.left("halting");
		timer.cancel();
	}

	/**
	 * Resolves with the present address of the actor. It waits while the actor restarts.
	 * @param left the instance that the caller did not reach. The home may not know yet that this instance has ended
	 * @throws SKEIN_ACTOR_GONE, or the error of its constructor if it never started
	 */
	async find(id: string, left?: number): Promise<ActorAddress> {
		const actor = this.#actors.get(id);
		if (actor?.phase === "running" && actor.generation === left) {
			let timer: Timer | undefined;
			const late = new Promise<void>((resolve) => {
				timer = this.clock.schedule(NEWS_TIME, resolve);
			});
			await Promise.race([actor.changed(), late]);
			timer?.cancel();
		}
		while (actor?.phase === "starting" || actor?.phase === "halting") await actor.changed();
		if (actor?.stay !== undefined && actor.phase === "running") return this.#instances.addressOf(actor);
		if (actor?.failure !== undefined) throw actor.failure;
		throw actorGone(id);
	}

	/** The milliseconds since the final end of the actor. Undefined if it lives, or if its end is forgotten. */
	endedAgo(id: string): number | undefined {
		const at = this.#ends.get(id)?.at;
		return at === undefined ? undefined : this.clock.now() - at;
	}

	/** Calls `told` once: at the end of the actor, or now if it has ended. The returned function takes that back. */
	watch(id: string, told: (end: ActorEnd) => void): () => void {
		const actor = this.#actors.get(id);
		if (actor !== undefined) return actor.watch(told);
		told(this.#ends.get(id)?.end ?? { reason: "stopped" });
		return () => undefined;
	}

	/** Resolves when the actor has ended for good. */
	async stop(id: string, drain: boolean): Promise<void> {
		const actor = this.#actors.get(id);
		if (actor === undefined) return;
		const ended = new Promise<ActorEnd>((told) => actor.watch(told));
		if (actor.team !== undefined) {
			await actor.team.stop();
			this.end(actor, { reason: "stopped" });
		} else if (actor.phase === "running") {
			actor.enter("stopping");
			this.#instances.stop(actor, drain);
		} else if (actor.phase === "stopping") {
			// This node may be draining.
			if (!drain) this.#instances.stop(actor, false);
		} else this.end(actor, { reason: "stopped" });
		await ended;
	}

	/** The actor stops itself. This is an end like any other for its supervisor, which may restart it. */
	leave(id: string, drain: boolean): void {
		const actor = this.#actors.get(id);
		if (actor?.phase === "running") this.#instances.stop(actor, drain);
	}

	kill(id: string): void {
		const actor = this.#actors.get(id);
		if (actor !== undefined) this.end(actor, { reason: "killed" });
	}

	/** The final end of the actor. Its instance is killed if it has one. */
	end(actor: HomeActor, end: ActorEnd): void {
		const { phase, keeper } = actor;
		if (phase === "over") return;
		const { id } = actor.request;
		this.#actors.delete(id);
		this.#ends.set(id, { end, at: this.clock.now() });
		if (actor.isAwaited) this.#awaited -= 1;
		actor.team?.close(end);
		actor.over(end);
		// An instance that is still starting is abandoned when it has started.
		if (phase !== "starting" || actor.isAwaitedInThread) this.#instances.abandon(actor);
		keeper?.(end);
	}

	get identityStays(): number {
		return this.#instances.identityStays;
	}

	get isThere(): boolean {
		return this.#actors.size > 0;
	}

	async isNeeded(): Promise<boolean> {
		if (this.#awaited === 0) return false;
		// Other nodes may call them. Or the program waits for a signal, which does not keep it running by itself.
		if (this.#runtime.address !== "" || SIGNALS.some(isHandled)) return true;
		const isBetween = [...this.#actors.values()].some(({ isAwaited, phase }) => isAwaited && phase !== "running");
		return isBetween || !(await this.#instances.rest());
	}

	async endAll(): Promise<void> {
		this.rest();
		await this.#instances.leave();
	}

	/** The node stops, so no actor is restarted any longer. */
	rest(): void {
		this.#rests = true;
	}

	close(): void {
		this.rest();
		this.#programEnd?.close();
		this.#instances.close();
	}

	#ended(actor: HomeActor, end: ActorEnd): void {
		const { phase, keeper } = actor;
		if (phase === "halting") actor.enter("starting");
		else if (phase === "stopping" || this.#rests) this.end(actor, end);
		else if (keeper !== undefined) {
			actor.keeper = undefined;
			actor.enter("starting");
			keeper(end);
		} else if (end.reason === "stopped") this.end(actor, end);
		else if (actor.isAwaitedInThread && actor.renew !== undefined) void this.#renew(actor, actor.renew);
		else this.#restart(actor, end);
	}

	async #renew(actor: HomeActor, renew: NonNullable<HomeActor["renew"]>): Promise<void> {
		actor.enter("starting");
		try {
			actor.args = await renew();
			if (!actor.isOver) await this.start(actor);
		} catch (error) {
			if (!actor.isOver) this.end(actor, { reason: "crashed", error });
		}
	}

	#restart(actor: HomeActor, end: ActorEnd): void {
		const now = this.clock.now();
		const pause = actor.budget?.pause(now) ?? 0;
		if (this.#rests || actor.budget?.spend(now) !== true) {
			this.end(actor, end);
			return;
		}
		actor.enter("starting");
		this.clock.schedule(pause, () => {
			if (actor.isOver) return;
			this.start(actor).catch((error: unknown) => {
				if (!actor.isOver) this.#restart(actor, { reason: "crashed", error });
			});
		});
	}
}
