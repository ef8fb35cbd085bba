/** Lists the actors and supervisors of a node for diagnostics. */
import type { Clock, Timer } from "@skein/kernel";
import { distributed } from "@skein/registry";
import { callAt, currentService, findCurrentTask, type NodeService } from "@skein/runtime/seam";
import type { ActorHome } from "./actor-home.js";
import { type CellList, type CellView, describeCells } from "./describe-cells.js";
import type { HostedSessions } from "./host-actor.js";

interface Host extends NodeService {
	readonly hosted: HostedSessions;
	/** Undefined before the first actor was spawned on the node. */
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
	/** The numbers of the threads that do not respond, because something keeps them busy. */
	readonly silent: readonly number[];
	/** The supervisors that were spawned on the node. */
	readonly supervisors: ReturnType<ActorHome["supervisors"]>;
}

/** How many actors each thread lists, and how many supervisors the node lists. */
const MAX_ENTRIES = 100;
/** How long a thread has to respond. */
const RESPONSE_TIMEOUT_MS = 1_000;

export const listActors = distributed(
	{ id: "$skein/actors", module: import.meta.url, service: "actors" },
	async (): Promise<ActorList> => {
		const { node, clock } = findCurrentTask()!;
		const { hosted, ownHome } = currentService<Host>();
		const threads = [...new Set([...hosted.values()].map(({ key }) => key))];
		const lists = await Promise.all(threads.map((key) => withinTimeout(ask(hosted, node, key), clock)));
		return {
			count: lists.reduce((sum, list) => sum + (list?.count ?? 0), 0),
			messages: lists.reduce((sum, list) => sum + (list?.messages ?? 0), 0),
			actors: lists.flatMap((list, at) => list?.busiest.map((one) => ({ ...one, thread: threads[at]! })) ?? []),
			silent: threads.filter((_, at) => lists[at] === undefined),
			supervisors: ownHome?.supervisors().slice(0, MAX_ENTRIES) ?? [],
		};
	},
);

/** Each thread has at most one request in flight, because requests to a busy thread would pile up. */
function ask({ pendingLists }: HostedSessions, node: string, key: number): Promise<CellList> {
	const open = pendingLists.get(key);
	if (open !== undefined) return open;
	const response = callAt({ node, key }, { background: true }).spawnFn(describeCells, MAX_ENTRIES).outcome();
	const list = response
		// A thread that has ended has no actors.
		.then((outcome) => (outcome.status === "ok" ? outcome.value : { count: 0, messages: 0, busiest: [] }))
		.finally(() => pendingLists.delete(key));
	pendingLists.set(key, list);
	return list;
}

async function withinTimeout<T>(response: Promise<T>, clock: Clock): Promise<T | undefined> {
	let timer: Timer | undefined;
	const timeout = new Promise<undefined>((resolve) => {
		timer = clock.schedule(RESPONSE_TIMEOUT_MS, () => resolve(undefined));
	});
	const first = await Promise.race([response, timeout]);
	timer?.cancel();
	return first;
}
