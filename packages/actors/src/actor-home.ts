/**
 * The actors that were spawned on one node: restarts them, and reports their ends. The actors may live on other nodes. They end with their home.
 *
 * H1  an actor has at most one instance at a time, and one final end, which is reported to each watcher once.
 * H2  after a crash (its thread or node has ended, or an error was uncaught) the actor gets a new instance as long as its restart rule or
 *     its supervisor allows that. Its references stay valid.
 * H3  an actor that is stopped or killed from outside has ended permanently.
 * H4  a program keeps running as long as an actor of `spawnActor` has something to do, or others can reach it. Then all actors stop gracefully.
 */
import { BoundedMap, type Clock, isSkeinError, type Timer } from "@skein/kernel";
import type { Runtime } from "@skein/runtime";
import type { ActorEnd } from "./actor-call.js";
import { actorGone, internString } from "./actor-call.js";
import { type ActorAddress, type ActorRequest, HomeActor, type StartHints } from "./home-actor.js";
import { HomeInstances } from "./home-instances.js";
import type { Activity } from "./idle-rounds.js";
import type { PlannedMove } from "./planned-moves.js";
import { type ProgramActors, ProgramEnd, waitsForSignal } from "./program-end.js";
import { RestartBudget } from "./restart-budget.js";
import type { SupervisorView } from "./supervisor.js";

/** How long the home waits to learn that a node is lost, when a caller cannot reach that node. */
const NODE_LOSS_TIMEOUT_MS = 5_000;
/** How long an actor with a slow clean-up may delay the report that others have stopped. */
const STOP_BATCH_MS = 250;
/** How many ends the home retains for watchers that come late. */
const MAX_RETAINED_ENDS = 1_000;

/** Actors without rules or arguments of their own share these values. */
const NO_PLACEMENT = {};
const NO_ARGUMENTS: readonly unknown[] = [];

export class ActorHome implements ProgramActors {
	readonly clock: Clock;
	readonly runtime: Runtime;
	readonly #instances: HomeInstances;
	readonly #actors = new Map<string, HomeActor>();
	readonly #ends = new BoundedMap<string, { readonly end: ActorEnd; readonly at: number }>(MAX_RETAINED_ENDS);
	readonly #endListeners = new Set<(id: string) => void>();
	/** Exists from the first actor on. */
	#programEnd: ProgramEnd | undefined;
	/** The number of actors for which the program may keep running. Keyed actors do not count, because nobody stops them. */
	#spawnedCount = 0;
	#areRestartsDisabled = false;

	constructor(runtime: Runtime, home: string, clock: Clock) {
		this.clock = clock;
		this.runtime = runtime;
		this.#instances = new HomeInstances({
			runtime,
			home,
			clock,
			find: (id) => this.#actors.get(id),
			onEnd: (actor, end) => this.#ended(actor, end),
		});
	}

	/** Resolves when the actor has started; rejects with the error of its constructor. */
	async make(request: ActorRequest, args: readonly unknown[], reload?: HomeActor["reload"]): Promise<ActorAddress> {
		const { restart, entry, thread } = request;
		const actor = this.add(request, args, restart && new RestartBudget(restart, entry));
		actor.reload = reload;
		return await this.#startFirst(actor, { threads: this.#instances.threadsNear(thread) });
	}

	/** Like `make`, for actors that differ only in their ids and arguments. */
	makeAll(request: ActorRequest, actors: readonly (readonly [string, ...unknown[]])[]): Promise<ActorAddress>[] {
		const { restart, entry, module, words, thread } = request;
		const hints = { threads: this.#instances.threadsNear(thread), isBatched: true };
		return actors.map((one) => {
			const actor = this.add(
				{ id: one[0], entry, module, words },
				one.slice(1),
				restart && new RestartBudget(restart, entry),
			);
			return this.#startFirst(actor, hints);
		});
	}

	async #startFirst(actor: HomeActor, hints: StartHints): Promise<ActorAddress> {
		try {
			await this.#instances.start(actor, hints);
		} catch (error) {
			// The loss of its node is a crash like a later one (H2). An error of its constructor is not.
			if (actor.budget !== undefined && !actor.isOver && isSkeinError(error, "SKEIN_TASK_LOST"))
				this.#restart(actor, { reason: "lost", error });
			else {
				this.end(actor, { reason: "crashed", error });
				throw error;
			}
		}
		// The actor may have crashed at once and may be starting again.
		return actor.phase === "running" ? this.#instances.addressOf(actor) : this.find(actor.request.id);
	}

	/** For diagnostics. A supervisor is listed before those that it supervises. */
	supervisors(): readonly (SupervisorView & { readonly id: string })[] {
		return [...this.#actors].flatMap(
			([id, { supervisor }]) => supervisor?.describe().map((view, at) => ({ id: `${id}/${at}`, ...view })) ?? [],
		);
	}

	/** Registers an actor that has not started yet. */
	add({ id, entry, module, words }: ActorRequest, args: readonly unknown[], budget?: RestartBudget): HomeActor {
		const request = {
			id,
			entry: internString(entry),
			module: module && internString(module),
			words: Object.keys(words).length === 0 ? NO_PLACEMENT : words,
		};
		const actor = new HomeActor(request, args.length === 0 ? NO_ARGUMENTS : args, budget);
		this.#actors.set(id, actor);
		if (actor.isSpawned) this.#spawnedCount += 1;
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

	/** Ends the instance of an actor that may start again. With `drain` it first handles its mailbox. After `limit` milliseconds the instance is killed. */
	async halt(actor: HomeActor, limit: number, drain: boolean, move?: PlannedMove): Promise<void> {
		if (actor.phase !== "running") return;
		actor.enter("halting");
		this.#instances.stop(actor, drain);
		const timer = this.clock.schedule(limit, () => this.#instances.abandon(actor, move));
		await actor.waitWhile("halting");
		timer.cancel();
	}

	/**
	 * Resolves with the current address of the actor. It waits while the actor restarts.
	 * @param unreached the instance that the caller did not reach. The home may not know yet that this instance has ended
	 * @throws SKEIN_ACTOR_GONE, or the error of its constructor if it never started
	 */
	async find(id: string, unreached?: number): Promise<ActorAddress> {
		const actor = this.#actors.get(id);
		if (actor?.phase === "running" && actor.generation === unreached) {
			let timer: Timer | undefined;
			const timeout = new Promise<void>((resolve) => {
				timer = this.clock.schedule(NODE_LOSS_TIMEOUT_MS, resolve);
			});
			await Promise.race([actor.changed(), timeout]);
			timer?.cancel();
		}
		while (actor?.phase === "starting" || actor?.phase === "halting") await actor.changed();
		if (actor?.session !== undefined && actor.phase === "running") return this.#instances.addressOf(actor);
		if (actor?.failure !== undefined) throw actor.failure;
		throw actorGone(id);
	}

	/** The milliseconds since the final end of the actor. Undefined if it is alive, or if its end is forgotten. */
	endedAgo(id: string): number | undefined {
		const at = this.#ends.get(id)?.at;
		return at === undefined ? undefined : this.clock.now() - at;
	}

	/** Calls `listener` once: at the end of the actor, or now if it has ended. The returned function unsubscribes. */
	watch(id: string, listener: (end: ActorEnd) => void): () => void {
		const actor = this.#actors.get(id);
		if (actor !== undefined) return actor.watch(listener);
		listener(this.#ends.get(id)?.end ?? { reason: "stopped" });
		return () => undefined;
	}

	/** Calls `listener` at the final end of each actor, after its watchers, until the returned function is called. */
	watchAll(listener: (id: string) => void): () => void {
		this.#endListeners.add(listener);
		return () => this.#endListeners.delete(listener);
	}

	/** Resolves when the actor has ended permanently. */
	async stop(id: string, drain: boolean): Promise<void> {
		const actor = this.#actors.get(id);
		if (actor === undefined) return;
		const ended = new Promise<ActorEnd>((resolve) => actor.watch(resolve));
		if (actor.supervisor !== undefined) {
			await actor.supervisor.stop(undefined, drain);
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

	/** Stops those of the actors that run. Resolves with the ids of all that are left, after STOP_BATCH_MS at the latest. */
	async stopAll(ids: readonly string[]): Promise<string[]> {
		const running: HomeActor[] = [];
		for (const id of ids) {
			const actor = this.#actors.get(id);
			if (actor?.phase !== "running" || actor.supervisor !== undefined) continue;
			actor.enter("stopping");
			running.push(actor);
		}
		let timer: Timer | undefined;
		let remaining = running.length;
		await new Promise<void>((resolve) => {
			if (remaining === 0) return resolve();
			timer = this.clock.schedule(STOP_BATCH_MS, resolve);
			const onEnd = (): void => {
				remaining -= 1;
				if (remaining === 0) resolve();
			};
			for (const actor of running) actor.watch(onEnd);
			this.#instances.stopAll(running);
		});
		timer?.cancel();
		return remaining === 0 && running.length === ids.length ? [] : ids.filter((id) => this.#actors.has(id));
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

	/** Ends the actor permanently. Its instance is killed if it has one. */
	end(actor: HomeActor, end: ActorEnd): void {
		const { phase, onExit } = actor;
		if (phase === "over") return;
		const { id } = actor.request;
		this.#actors.delete(id);
		this.#ends.set(id, { end, at: this.clock.now() });
		if (actor.isSpawned) this.#spawnedCount -= 1;
		actor.supervisor?.close(end);
		actor.finish(end);
		for (const listener of this.#endListeners) listener(id);
		if (phase === "starting") this.#instances.placements.cancel(actor);
		// An instance that is still starting is abandoned when it has started.
		if (phase !== "starting" || actor.hasMailboxInThread) this.#instances.abandon(actor);
		onExit?.(end);
	}

	get sessions(): Pick<HomeInstances, "findSession" | "keyedSessions" | "moves" | "placements"> {
		return this.#instances;
	}

	get hasActors(): boolean {
		return this.#actors.size > 0;
	}

	async findActivity(): Promise<Activity> {
		if (this.#spawnedCount === 0) return "idle";
		// Other nodes may call them. Or the program waits for a signal, which does not keep it running by itself.
		if (this.runtime.address !== "" || waitsForSignal()) return "busy";
		const isInTransition = [...this.#actors.values()].some(({ isSpawned, phase }) => isSpawned && phase !== "running");
		return isInTransition ? "busy" : this.#instances.findActivity();
	}

	async endAll(): Promise<void> {
		this.disableRestarts();
		await this.#instances.leave();
	}

	/** The node stops, so no actor is restarted any longer. */
	disableRestarts(): void {
		this.#areRestartsDisabled = true;
	}

	close(): void {
		this.disableRestarts();
		this.#programEnd?.close();
		this.#instances.close();
	}

	#ended(actor: HomeActor, end: ActorEnd): void {
		const { phase, onExit } = actor;
		if (phase === "halting") actor.enter("starting");
		else if (phase === "stopping" || this.#areRestartsDisabled) this.end(actor, end);
		else if (onExit !== undefined) {
			actor.onExit = undefined;
			actor.enter("starting");
			onExit(end);
		} else if (end.reason === "stopped") this.end(actor, end);
		else if (actor.hasMailboxInThread && actor.reload !== undefined) void this.#replace(actor, actor.reload);
		else this.#restart(actor, end);
	}

	async #replace(actor: HomeActor, reload: NonNullable<HomeActor["reload"]>): Promise<void> {
		actor.enter("starting");
		try {
			actor.args = await reload(actor.request.id);
			if (!actor.isOver) await this.start(actor);
		} catch (error) {
			if (!actor.isOver) this.end(actor, { reason: "crashed", error });
		}
	}

	#restart(actor: HomeActor, end: ActorEnd): void {
		const now = this.clock.now();
		const delay = actor.budget?.delay(now) ?? 0;
		if (this.#areRestartsDisabled || actor.budget?.spend(now, end) !== true) {
			this.end(actor, end);
			return;
		}
		actor.enter("starting");
		this.clock.schedule(delay, () => {
			if (actor.isOver) return;
			this.start(actor).catch((error: unknown) => {
				if (!actor.isOver) this.#restart(actor, { reason: "crashed", error });
			});
		});
	}
}
