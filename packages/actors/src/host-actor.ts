/** The part of the node on which actors live. It lets a home have actors in one of its threads. */
import { type Clock, wait } from "@skein/kernel";
import { distributed } from "@skein/registry";
import {
	type AddressedSpawns,
	callAt,
	currentCaller,
	currentService,
	currentTask,
	type NodeService,
} from "@skein/runtime/seam";
import {
	type ActorEntry,
	type ActorHead,
	type ActorNews,
	learnClass,
	MAX_CONCURRENT_MOVES,
	sumUnsaved,
	type Unsaved,
	type WayToLeave,
} from "./actor-call.js";
import type { CellList } from "./describe-cells.js";
import type { ReplacedActors } from "./replaced-actors.js";

interface Host extends NodeService {
	readonly hosted: HostedStays;
	readonly replaced: ReplacedActors;
}

export interface StayRequest {
	readonly stay: string;
	/** The name of the home's node. */
	readonly home: string;
	readonly key: number;
	/** The id of a class of actors. Its module brings into the thread what runs actors. */
	readonly entry: string;
	readonly module: string | undefined;
}

type Stay = (head: readonly ["stay", string, string, number]) => AsyncIterable<readonly ActorNews[], void, never>;

const service = { module: import.meta.url, service: "actors" };

/** This call lasts as long as the home has actors there. It yields their ends. */
export const hostActors = distributed(
	{ id: "skein/actors/host", ...service },
	(request: StayRequest): AsyncGenerator<readonly ActorNews[], void, never> => {
		const { node, signal } = currentTask();
		currentCaller().checkCall(request.entry);
		const thread = callAt({ node, key: request.key }, { background: true });
		// The generator begins later, when nothing tells any more which task it belongs to.
		return newsOf(request, { node, thread, signal, host: currentService<Host>() });
	},
);

interface HostingTask {
	/** Makes calls to the thread. */
	readonly thread: AddressedSpawns;
	readonly signal: AbortSignal;
	readonly node: string;
	readonly host: Host;
}

async function* newsOf(
	{ stay, home, key, entry, module }: StayRequest,
	{ node, thread, signal, host }: HostingTask,
): AsyncGenerator<readonly ActorNews[], void, never> {
	const { fn } = learnClass(entry, module);
	const news = thread.spawnStream(fn as Stay, ["stay", stay, home, key]);
	signal.addEventListener("abort", () => news.abort(), { once: true });
	host.hosted.set(stay, {
		key,
		ask: (head) => thread.spawnFn(fn as ActorEntry, head),
		endThread: () => news.kill(),
	});
	try {
		for await (const batch of news) {
			for (const { replaced } of batch) if (replaced !== undefined) host.replaced.add({ node, reason: replaced });
			yield batch;
		}
	} finally {
		host.hosted.delete(stay);
	}
}

/** Ends a thread in which something runs that never ends. */
export const endThread = distributed({ id: "skein/actors/end-thread", ...service }, (stay: string): void => {
	currentService<Host>().hosted.get(stay)?.endThread();
});

export interface HostedStay {
	/** The number of the thread. */
	readonly key: number;
	/** Makes a call in that thread. */
	ask(head: ActorHead): PromiseLike<unknown>;
	endThread(): void;
}

/** The milliseconds that a thread has to count its unsaved states. */
const COUNT_TIMEOUT_MS = 2_000;

/** Keeps the stays in the threads of one node by their names. The node can tell a stay to leave, and can end its thread. */
export class HostedStays extends Map<string, HostedStay> {
	/** The questions that threads have not answered yet, by the numbers of the threads. */
	readonly asked: Map<number, Promise<CellList>> = new Map();

	/** The stays whose actors are saving because the node stops. */
	readonly #saving = new Map<string, HostedStay>();
	/** What the stays that have finished could not save. */
	readonly #lost: Unsaved[] = [];

	/** Resolves when the actors have answered all messages that wait, and have ended. */
	async leave(way?: WayToLeave): Promise<void> {
		const concurrency = Math.ceil(MAX_CONCURRENT_MOVES / this.size);
		const leave = async ([name, stay]: [string, HostedStay]): Promise<void> => {
			if (way === "moving") this.#saving.set(name, stay);
			try {
				const lost = (await stay.ask(["leave", name, way, concurrency])) as Unsaved | undefined;
				if (lost !== undefined) this.#lost.push(lost);
			} finally {
				if (way === "moving") this.#saving.delete(name);
			}
		};
		const stays = [...this];
		await Promise.allSettled(stays.map(leave));
		if (way !== "moving") return;
		// What the actors have told others last may still be waiting for an actor that moves.
		const threads = new Map(stays.map(([, stay]) => [stay.key, stay]));
		await Promise.allSettled([...threads.values()].map((stay) => stay.ask(["flush"])));
	}

	/** Makes the actors, or one of them, check their revisions. It takes effect before each message that arrives from now on. */
	doubt(duration: number, actor?: string): void {
		// If this fails, the thread has ended with its actors.
		for (const [name, stay] of this) stay.ask(["doubt", name, duration, actor]).then(undefined, () => undefined);
	}

	/** Counts the changed states that `leave("moving")` has not saved. Undefined if a thread does not answer in time. */
	async countUnsaved(clock: Clock): Promise<Unsaved | undefined> {
		const count = async (): Promise<Unsaved> => {
			const names = [...this.#saving.keys()];
			const answers = await Promise.all([...this.#saving].map(([name, stay]) => stay.ask(["unsaved", name])));
			// A stay that has finished meanwhile is counted once.
			return sumUnsaved([...this.#lost, ...(answers as Unsaved[]).filter((_, at) => this.#saving.has(names[at]!))]);
		};
		if (this.#saving.size === 0) return count();
		return Promise.race([count().catch(() => undefined), wait(clock, COUNT_TIMEOUT_MS).then(() => undefined)]);
	}
}
