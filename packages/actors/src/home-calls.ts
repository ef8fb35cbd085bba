/** The service functions that references call on the home of their actor. */
import { distributed } from "@skein/registry";
import {
	currentCaller,
	currentService,
	currentTask,
	findCurrentTask,
	type NodeService,
	type PlacerOptions,
	type RunningTask,
} from "@skein/runtime/seam";
import type { ActorEnd } from "./actor-call.js";
import type { ActorHome } from "./actor-home.js";
import { sendableEnd } from "./cell-errors.js";
import type { ActorAddress, ActorRequest } from "./home-actor.js";
import { outcomesOf } from "./start-outcomes.js";
import { entriesOf, type SupervisorRequest, startSupervisor } from "./supervision-tree.js";

interface HasHome extends NodeService {
	home(task: Pick<RunningTask, "node" | "clock">): ActorHome;
	/** @param print is not called while the node stops, because it then warns once of all dead letters */
	countDeadLetter(print?: () => void, count?: number): void;
}

const service = { module: import.meta.url, service: "actors" };
const home = (): ActorHome => currentService<HasHome>().home(findCurrentTask()!);

export const makeActor = distributed(
	{ id: "skein/actors/make", ...service },
	(request: ActorRequest, ...args: unknown[]): Promise<ActorAddress> => {
		currentCaller().checkCall(request.entry);
		return home().make(request, args);
	},
);

/** Only the threads of the home's own node call this. The actors differ from `request` in their ids. */
export const makeActors = distributed(
	{ id: "skein/actors/make-all", ...service },
	(request: ActorRequest, actors: readonly (readonly [id: string, ...args: unknown[]])[]) => {
		currentCaller().checkCall(request.entry);
		return outcomesOf(home().makeAll(request, actors));
	},
);

export const findActor = distributed(
	{ id: "skein/actors/find", ...service },
	(id: string, left?: number): Promise<ActorAddress> => home().find(id, left),
);

/** Responds at once. Undefined if the actor is alive, or if its end is forgotten. Releases before 0.3.0 do not have this function. */
export const endedAgo = distributed({ id: "skein/actors/ended-ago", ...service }, (id: string): number | undefined =>
	home().endedAgo(id),
);

/** Responds at once, with true if the restart of the actor waits for a cordoned node. Releases before 0.4.0 do not have this function. */
export const isStalled = distributed({ id: "skein/actors/is-stalled", ...service }, (id: string): boolean =>
	home().sessions.placements.isStalled(id),
);

/** `leave`: the actor stops itself, and nobody waits for that. */
export type EndMode = "stop" | "drain" | "kill" | "leave";

export const endActor = distributed(
	{ id: "skein/actors/end", ...service },
	(id: string, how: EndMode, drain = false): Promise<void> | void => {
		const entry = home().entryOf(id);
		if (entry !== undefined) currentCaller().checkCall(entry);
		if (how === "kill") home().kill(id);
		else if (how === "leave") home().leave(id, drain);
		else return home().stop(id, how === "drain");
	},
);

/** Only the threads of the home's own node call this. It responds soon, with the ids of the actors that have not ended by then. */
export const stopActors = distributed(
	{ id: "skein/actors/stop-all", ...service },
	(ids: readonly string[]): Promise<string[]> => {
		const here = home();
		for (const entry of new Set(ids.map((id) => here.entryOf(id))))
			if (entry !== undefined) currentCaller().checkCall(entry);
		return here.stopAll(ids);
	},
);

/** Resolves with the address of the supervisor when all children have started. */
export const superviseActors = distributed(
	{ id: "skein/actors/supervise", ...service },
	async (id: string, placement: PlacerOptions, request: SupervisorRequest): Promise<ActorAddress> => {
		const { node } = currentTask();
		const caller = currentCaller();
		for (const entry of entriesOf(request)) caller.checkCall(entry);
		await startSupervisor(home(), id, placement, request);
		return { node, key: 0, home: node, generation: 1 };
	},
);

export const awaitEnd = distributed({ id: "skein/actors/watch", ...service }, (id: string): Promise<ActorEnd> => {
	const { signal } = currentTask();
	return new Promise((resolve) => {
		const unwatch = home().watch(id, (end) => resolve(sendableEnd(end)));
		const stopWatching = (): void => {
			unwatch();
			// The task has to end. Nobody reads its result.
			resolve({ reason: "stopped" });
		};
		signal.addEventListener("abort", stopWatching, { once: true });
	});
});

/** Counts messages that were dropped, by default one, on the node that noticed it. */
export const countDeadLetter = distributed(
	{ id: "skein/actors/dead-letter", ...service },
	(line?: string, count?: number): void =>
		currentService<HasHome>().countDeadLetter(
			line === undefined ? undefined : () => findCurrentTask()!.log(line),
			count,
		),
);
