/** Builds the supervision tree that a program requests, from actors of their home. */
import type { Timer } from "@skein/kernel";
import type { PlacerOptions } from "@skein/runtime/seam";
import type { ActorEnd } from "./actor-call.js";
import type { ActorHome } from "./actor-home.js";
import type { HomeActor } from "./home-actor.js";
import type { PlannedMove } from "./planned-moves.js";
import { DRAINED, type RestartRule } from "./restart-budget.js";
import { type ChildRestart, type SupervisedChild, Supervisor, type SupervisorStrategy } from "./supervisor.js";

export interface ChildRequest {
	readonly id: string;
	readonly entry: string;
	readonly module: string | undefined;
	readonly restart: ChildRestart;
	/** How many milliseconds the child has to stop before it is killed. */
	readonly shutdown: number;
	readonly args: readonly unknown[];
}

export interface SupervisorRequest {
	readonly strategy: SupervisorStrategy;
	readonly rule: RestartRule;
	readonly restart: ChildRestart;
	readonly children: readonly (ChildRequest | SupervisorRequest)[];
}

/** The ids of the classes of all children, also of those below other supervisors. */
export const entriesOf = ({ children }: SupervisorRequest): string[] =>
	children.flatMap((child) => ("children" in child ? entriesOf(child) : [child.entry]));

/** Resolves when all children have started. */
export async function startSupervisor(
	home: ActorHome,
	id: string,
	placement: PlacerOptions,
	request: SupervisorRequest,
): Promise<void> {
	const record = home.add({ id, entry: "skein/supervisor", module: undefined, words: placement }, []);
	const supervisor = buildSupervisor(home, record, request);
	record.supervisor = supervisor;
	try {
		await supervisor.start((end) => home.end(record, end));
		record.enter("running");
	} catch (error) {
		home.end(record, { reason: "crashed", error });
		throw error;
	}
}

function buildSupervisor(
	home: ActorHome,
	top: HomeActor,
	{ strategy, rule, restart, children }: SupervisorRequest,
): Supervisor {
	const build = (child: ChildRequest | SupervisorRequest): SupervisedChild => {
		if ("children" in child) return buildSupervisor(home, top, child);
		const { id, entry, module, args } = child;
		const actor = home.add({ id, entry, module, words: top.request.words }, args);
		actor.tree = top.request.id;
		actor.hasStrictSupervisor = rule.limit === 0;
		actor.stopsSiblings = children.length > 1 && (strategy !== "oneForOne" || rule.limit === 0);
		return new ActorChild(home, actor, child);
	};
	return new Supervisor({ strategy, rule, restart, children: children.map(build), clock: home.clock });
}

class ActorChild implements SupervisedChild {
	readonly restart: ChildRestart;
	readonly #home: ActorHome;
	readonly #actor: HomeActor;
	readonly #shutdown: number;
	#startTimeout: Timer | undefined;

	constructor(home: ActorHome, actor: HomeActor, { restart, shutdown }: ChildRequest) {
		this.#home = home;
		this.#actor = actor;
		this.restart = restart;
		actor.isTemporary = restart === "temporary";
		this.#shutdown = shutdown;
	}

	get isOver(): boolean {
		return this.#actor.isOver;
	}

	async start(onEnd: (end: ActorEnd, move?: PlannedMove) => void): Promise<void> {
		let session = "";
		this.#actor.onExit = (end) =>
			onEnd(end, end === DRAINED && this.#actor.stopsSiblings ? this.#home.sessions.moves.begin(session) : undefined);
		try {
			await this.#home.start(this.#actor);
			session = this.#actor.session?.id ?? "";
			this.#actor.failure = undefined;
		} catch (error) {
			this.#actor.onExit = undefined;
			this.#actor.failure = error;
			throw error;
		} finally {
			this.#startTimeout?.cancel();
			this.#startTimeout = undefined;
		}
	}

	hurry(): void {
		const { clock, sessions } = this.#home;
		this.#startTimeout ??= clock.schedule(this.#shutdown, () => sessions.placements.cancel(this.#actor));
	}

	stop(move?: PlannedMove, drain = false): Promise<void> {
		this.#actor.onExit = undefined;
		return this.#home.halt(this.#actor, this.#shutdown, drain || move !== undefined, move);
	}

	close(end: ActorEnd): void {
		this.#actor.onExit = undefined;
		this.#home.end(this.#actor, end);
	}
}
