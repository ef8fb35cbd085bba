/** Tells people which actors live on a node, and which supervisors. */
import type { Clock, Timer } from "@skein/kernel";
import { distributed } from "@skein/registry";
import { callAt, currentService, findCurrentTask, type NodeService } from "@skein/runtime/seam";
import type { ActorHome } from "./actor-home.js";
import { type CellList, type CellView, describeCells } from "./describe-cells.js";
import type { HostedStays } from "./host-actor.js";

interface Host extends NodeService {
	readonly hosted: HostedStays;
	/** Undefined before the first actor was made on the node. */
	readonly ownHome: ActorHome | undefined;
}

export interface ActorView extends CellView {
	/** The number of its thread. */
	readonly thread: number;
}

export interface ActorList {
	readonly count: number;
	/** The running and queued messages of all actors. Nodes of 0.3.0 do not send it. */
	readonly messages: number;
	/** The actors with the most messages of each thread. */
	readonly actors: readonly ActorView[];
	/** The numbers of the threads that do not answer, because something keeps them busy. */
	readonly silent: readonly number[];
	/** The supervisors that were made on the node. */
	readonly supervisors: ReturnType<ActorHome["supervisors"]>;
}

/** How many actors each thread names, and how many supervisors the node names. */
const MAX_ENTRIES = 100;
/** How many milliseconds a thread has for its answer. */
const ANSWER_TIME = 1_000;

export const listActors = distributed(
	{ id: "$skein/actors", module: import.meta.url, service: "actors" },
	async (): Promise<ActorList> => {
		const { node, clock } = findCurrentTask()!;
		const { hosted, ownHome } = currentService<Host>();
		const threads = [...new Set([...hosted.values()].map(({ key }) => key))];
		const lists = await Promise.all(threads.map((key) => inTime(ask(hosted, node, key), clock)));
		return {
			count: lists.reduce((sum, list) => sum + (list?.count ?? 0), 0),
			messages: lists.reduce((sum, list) => sum + (list?.messages ?? 0), 0),
			actors: lists.flatMap((list, at) => list?.busiest.map((one) => ({ ...one, thread: threads[at]! })) ?? []),
			silent: threads.filter((_, at) => lists[at] === undefined),
			supervisors: ownHome?.supervisors().slice(0, MAX_ENTRIES) ?? [],
		};
	},
);

/** A thread is not asked again before it has answered, because questions to a busy thread would pile up. */
function ask({ asked }: HostedStays, node: string, key: number): Promise<CellList> {
	const open = asked.get(key);
	if (open !== undefined) return open;
	const answer = callAt({ node, key }, { background: true }).spawnFn(describeCells, MAX_ENTRIES).outcome();
	const list = answer
		// A thread that has ended has no actors.
		.then((outcome) => (outcome.status === "ok" ? outcome.value : { count: 0, messages: 0, busiest: [] }))
		.finally(() => asked.delete(key));
	asked.set(key, list);
	return list;
}

async function inTime<T>(answer: Promise<T>, clock: Clock): Promise<T | undefined> {
	let timer: Timer | undefined;
	const late = new Promise<undefined>((over) => {
		timer = clock.schedule(ANSWER_TIME, () => over(undefined));
	});
	const first = await Promise.race([answer, late]);
	timer?.cancel();
	return first;
}
