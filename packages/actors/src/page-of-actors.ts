/** The functions by which the actors of a class are listed, page by page. */
import { distributed } from "@skein/registry";
import { callAt, currentCaller, currentService, findCurrentTask, type NodeService } from "@skein/runtime/seam";
import { cellsOn } from "./describe-cells.js";
import type { HostedSessions } from "./host-actor.js";

export interface PageRequest {
	/** The id of the class. */
	readonly entry: string;
	/** The id of the last actor of the page before. */
	readonly after: string;
}

export interface ListedActor {
	readonly id: string;
	readonly waiting: number;
	/** The number of its thread. */
	readonly key: number;
	/** The name of the node that supervises the actor. */
	readonly home: string;
	readonly generation: number;
}

interface Host extends NodeService {
	readonly hosted: HostedSessions;
	/** Returns the names of all nodes on which actors may live. */
	hosts(): readonly string[];
}

/** All nodes that list their actors offer this function. */
export const PAGE_ID = "skein/actors/page";
const MAX_ENTRIES = 1_000;
const service = { module: import.meta.url, service: "actors" };

const order = (one: ListedActor, other: ListedActor): number => (one.id < other.id ? -1 : 1);

export const hostsOfActors = distributed({ id: "skein/actors/hosts", ...service }, (): readonly string[] =>
	currentService<Host>().hosts(),
);

/** The actors on one node, in the order of their ids. */
export const pageOfActors = distributed(
	{ id: PAGE_ID, ...service },
	async (request: PageRequest): Promise<readonly ListedActor[]> => {
		currentCaller().checkCall(request.entry);
		const { node } = findCurrentTask()!;
		const threads = new Set([...currentService<Host>().hosted.values()].map(({ key }) => key));
		const calls = [...threads].map((key) => callAt({ node, key }, { background: true }));
		const lists = await Promise.all(calls.map((thread) => thread.spawnFn(pageOfCells, request).outcome()));
		// A thread that has ended has no actors.
		return lists
			.flatMap((list) => (list.status === "ok" ? list.value : []))
			.sort(order)
			.slice(0, MAX_ENTRIES);
	},
);

/** A thread that has actors has loaded this function already. */
const pageOfCells = distributed(
	{ id: "skein/actors/cells", module: import.meta.url },
	({ entry, after }: PageRequest): ListedActor[] =>
		[...cellsOn(findCurrentTask()!).values()]
			.filter(({ name, id }) => name === entry && id > after)
			.map(({ id, messages, generation, stay: { key, home } }) => ({ id, waiting: messages, key, home, generation }))
			.sort(order)
			.slice(0, MAX_ENTRIES),
);
