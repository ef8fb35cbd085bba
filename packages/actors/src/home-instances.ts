/** Makes the instances of the actors of one home in threads of the nodes, and hears of their ends. It does not decide what follows. */
import { type Clock, isSkeinError, SkeinError } from "@skein/kernel";
import type { RegisteredFunction } from "@skein/registry";
import type { Runtime } from "@skein/runtime";
import { type PlacerWords, withOptions } from "@skein/runtime/seam";
import type { ActorEnd, ActorEntry, ActorNews } from "./actor-call.js";
import { learnClass } from "./actor-call.js";
import type { ActorAddress, HomeActor } from "./home-actor.js";
import { HomeStay } from "./home-stay.js";

type Stay = HomeStay<HomeActor>;

export interface HomeInstancesOptions {
	readonly runtime: Runtime;
	/** The name of the home's node. */
	readonly home: string;
	readonly clock: Clock;
	/** Returns undefined if the actor has ended for good. */
	find(id: string): HomeActor | undefined;
	/** Called when the instance of an actor has ended. */
	onEnd(actor: HomeActor, end: ActorEnd): void;
}

/** A thread that does not answer for so many milliseconds is stuck. */
const STUCK = 5_000;
/** How many nodes or threads may disappear before an actor is made there. */
const ATTEMPTS = 3;
/** For how many actors that start in one turn of the loop the scheduler chooses a node. The others go to the same nodes. */
const CHOICES = 64;

interface Located {
	readonly nodes: Promise<string>[];
	count: number;
}

export class HomeInstances {
	readonly #options: HomeInstancesOptions;
	readonly #stays = new Map<string, Stay>();
	/** The number of the thread that got the last actor, by the name of its node. */
	readonly #last = new Map<string, number>();
	/** The nodes that were chosen in this turn of the loop, by the words of `place()`. */
	readonly #located = new Map<PlacerWords, Located>();
	#made = 0;

	constructor(options: HomeInstancesOptions) {
		this.#options = options;
	}

	addressOf({ stay, generation }: HomeActor): ActorAddress {
		const { node, key } = stay!;
		return { node, key, home: this.#options.home, generation };
	}

	/**
	 * Resolves when the actor has an instance, or has ended for good. Rejects with the error of its constructor. If messages wait for the
	 * instance in a thread, it is made there.
	 */
	async start(actor: HomeActor, attempts = ATTEMPTS): Promise<void> {
		const entry = entryOf(actor);
		const node = actor.isAwaitedInThread ? undefined : await this.#locate(actor, entry);
		if (actor.isOver) return;
		const stay = node === undefined ? actor.stay! : this.#stayAt(node, entry);
		actor.stay = stay;
		actor.early = undefined;
		actor.generation += 1;
		stay.actors.add(actor);
		let isThere = false;
		try {
			await stay.begun;
			isThere = true;
			await stay.ask(
				entry.fn,
				["make", actor.request.id, stay.id, actor.generation, actor.isReplaceable],
				...actor.args,
			);
		} catch (error) {
			// The thread has refused those messages.
			actor.isAwaitedInThread = false;
			this.#leave(actor);
			// The thread has disappeared since it was chosen.
			if ((!isThere || isUnmade(error, actor)) && attempts > 1) return this.start(actor, attempts - 1);
			throw error;
		}
		actor.isAwaitedInThread = false;
		if (actor.isOver) this.abandon(actor);
		else {
			actor.enter("running");
			this.#endEarly(actor);
		}
	}

	/** Ends the instance after the message that runs. With `drain` it ends after all messages that wait. */
	stop(actor: HomeActor, drain: boolean): void {
		// If this fails, the thread has ended, and its stay reports that.
		void ignoring(actor.stay!.ask(entryOf(actor).fn, ["stop", actor.request.id, drain]));
	}

	/** Ends the instance at once. Its thread is ended only if it is stuck. */
	abandon(actor: HomeActor): void {
		const { stay } = actor;
		if (stay === undefined) return;
		const stuck = this.#options.clock.schedule(STUCK, () => void ignoring(stay.endThread()));
		void ignoring(stay.ask(entryOf(actor).fn, ["kill", actor.request.id])).then(() => {
			stuck.cancel();
			if (actor.isOver) this.#leave(actor);
		});
	}

	/** Resolves with true if the threads have nothing to do for actors that `spawnActor` made. */
	async rest(): Promise<boolean> {
		for (const stay of this.#stays.values()) if (!(await stay.rests())) return false;
		return true;
	}

	/** The number of stays in which only actors by identity live. Each of them counts as a running call of this node. */
	get identityStays(): number {
		const isThere = ({ isAwaited, phase }: HomeActor): boolean => !isAwaited && phase === "running";
		return [...this.#stays.values()].filter(({ actors }) => [...actors].every(isThere)).length;
	}

	/** Resolves when all instances have answered what waits, and have ended. */
	async leave(): Promise<void> {
		await Promise.all([...this.#stays.values()].map((stay) => ignoring(stay.leave())));
	}

	close(): void {
		for (const stay of this.#stays.values()) stay.close();
	}

	/** Chooses the node for an actor. If many actors start together, the later ones take turns on the nodes of the first ones. */
	#locate({ request: { words } }: HomeActor, entry: RegisteredFunction): Promise<string> {
		const located = this.#located.get(words) ?? { nodes: [], count: 0 };
		if (located.count === 0) {
			this.#located.set(words, located);
			setImmediate(() => this.#located.delete(words));
		}
		const at = located.count % CHOICES;
		located.count += 1;
		located.nodes[at] ??= this.#choose(words, entry);
		return located.nodes[at];
	}

	async #choose(words: PlacerWords, entry: RegisteredFunction, attempts = ATTEMPTS): Promise<string> {
		// The time is meant for calls. A node that answers late must not end the actor, so here it limits only the wait for room.
		const { timeout = 0, ...where } = words;
		const by = withOptions(
			this.#options.runtime.place(),
			timeout === 0 ? where : { pendingTimeout: timeout, ...where },
		);
		try {
			return (await by.spawnFn(entry.fn as ActorEntry, ["locate"])) as string;
		} catch (error) {
			if (isSkeinError(error, "SKEIN_PENDING_TIMEOUT") && timeout !== 0 && where.pendingTimeout === undefined)
				throw new SkeinError("SKEIN_TASK_DEADLINE", error.message, { cause: error });
			// No code of the actor has run, so the question can be asked again.
			if (isSkeinError(error, "SKEIN_TASK_LOST") && attempts > 1) return this.#choose(words, entry, attempts - 1);
			throw error;
		}
	}

	/** Returns the stay for the next actor on the node. The threads of a node take turns. */
	#stayAt(node: string, entry: RegisteredFunction): Stay {
		const { runtime, home } = this.#options;
		const threads = runtime.nodes().find(({ name }) => name === node)?.threads ?? 1;
		const key = ((this.#last.get(node) ?? -1) + 1) % Math.max(1, threads);
		this.#last.set(node, key);
		const known = this.#stays.get(`${node}/${key}`);
		if (known !== undefined) return known;
		this.#made += 1;
		const stay: Stay = new HomeStay<HomeActor>({
			id: `${home}/${this.#made}`,
			home,
			node,
			key,
			entry,
			by: runtime.place(),
			onNews: (news) => this.#onNews(news),
			onLost: (error) => this.#onLost(stay, error),
		});
		this.#stays.set(`${node}/${key}`, stay);
		return stay;
	}

	#endEarly(actor: HomeActor): void {
		const { early } = actor;
		if (early !== undefined) this.#ended(actor, early.end, early.replaced);
	}

	#onNews({ actor: id, end, leaves, replaced }: ActorNews): void {
		const actor = this.#options.find(id);
		if (actor === undefined) return;
		const isLost = leaves === true && actor.phase === "running" && actor.mayRestart;
		this.#ended(actor, isLost ? { reason: "lost", error: new Error("its node is shutting down") } : end, replaced);
	}

	#onLost(stay: Stay, error: unknown): void {
		this.#forget(stay);
		for (const actor of [...stay.actors]) {
			actor.isAwaitedInThread = false;
			this.#ended(actor, { reason: "lost", error });
		}
	}

	#ended(actor: HomeActor, end: ActorEnd, replaced?: string): void {
		if (actor.phase === "starting") {
			// The thread has yet to answer whether the actor was made.
			actor.early = { end, replaced };
			return;
		}
		actor.isAwaitedInThread = replaced !== undefined;
		if (!actor.isAwaitedInThread) this.#leave(actor);
		if (!actor.isOver) this.#options.onEnd(actor, end);
	}

	#leave(actor: HomeActor): void {
		const { stay } = actor;
		actor.stay = undefined;
		if (stay === undefined) return;
		stay.actors.delete(actor);
		if (stay.actors.size > 0) return;
		this.#forget(stay);
		stay.close();
	}

	#forget(stay: Stay): void {
		const at = `${stay.node}/${stay.key}`;
		if (this.#stays.get(at) === stay) this.#stays.delete(at);
	}
}

const entryOf = ({ request: { entry, module } }: HomeActor): RegisteredFunction => learnClass(entry, module);

/** This is true if the constructor has not run: its node could not be reached, or no longer had the actor. */
const isUnmade = (error: unknown, { request }: HomeActor): boolean =>
	isSkeinError(error, "SKEIN_UNSCHEDULABLE") ||
	(isSkeinError(error, "SKEIN_ACTOR_GONE") && error.details.actor === request.id);

async function ignoring(asked: PromiseLike<unknown>): Promise<void> {
	try {
		await asked;
	} catch {
		// The thread or its node has ended, and the stay reports that.
	}
}
