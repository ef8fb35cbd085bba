/** The host's side of a session: lets a home run actors in one of this node's threads. */
import { type Clock, type ThreadState, wait } from "@skein/kernel";
import { distributed } from "@skein/registry";
import {
	type AddressedSpawns,
	callAt,
	currentCaller,
	currentService,
	currentTask,
	currentThreads,
	findCurrentTask,
	type NodeService,
	separateKeys,
} from "@skein/runtime/seam";
import {
	type ActorEntry,
	type ActorHead,
	type LeaveMode,
	learnClass,
	MAX_CONCURRENT_MOVES,
	type SentExit,
	sumUnsaved,
	UNKNOWN_UNSAVED,
	type Unsaved,
} from "./actor-call.js";
import type { CellList } from "./describe-cells.js";
import type { ReplacedActors } from "./replaced-actors.js";

interface Host extends NodeService {
	readonly hosted: HostedSessions;
	readonly replaced: ReplacedActors;
	onThreadLost(node: string, error: unknown): void;
}

export interface SessionRequest {
	/** The name of the session. The name of the field is part of the protocol. */
	readonly stay: string;
	/** The name of the home's node. */
	readonly home: string;
	readonly key: number;
	/** The id of an actor class. Importing its module loads the actor runtime into the thread. */
	readonly entry: string;
	readonly module: string | undefined;
	/** True if the home will use another key instead. Releases before 0.4.0 do not send it. */
	readonly acceptsRedirect?: boolean;
}

/** Returns the key that the home should use instead, if the session was not opened. */
type Exits = AsyncGenerator<readonly SentExit[], number | undefined, never>;

type SessionEntry = (
	head: readonly ["stay", string, string, number, SharedArrayBuffer],
) => AsyncIterable<readonly SentExit[], void, never>;

const service = { module: import.meta.url, service: "actors" };
/** `skein drain` may have left a `NoExecute` taint, which evicts all calls that are not local. */
const NEVER_EVICTED = { background: true, local: true } as const;

/** This call lasts as long as the home has actors there. It yields their exits. */
export const hostActors = distributed({ id: "skein/actors/host", ...service }, (request: SessionRequest): Exits => {
	const { node, signal } = currentTask();
	const task = findCurrentTask()!;
	const threads = () => task.enter(currentThreads);
	currentCaller().checkCall(request.entry);
	// A key that has actors has a call, so only those without actors move to a thread that has started late.
	separateKeys();
	const thread = callAt({ node, key: request.key }, { background: true });
	const sender = callAt({ node, key: request.key }, NEVER_EVICTED);
	// The generator starts later, when the current task is no longer known.
	return exitsOf(request, { node, thread, sender, signal, threads, host: currentService<Host>() });
});

interface HostingTask {
	/** Makes calls to the thread. */
	readonly thread: AddressedSpawns;
	/** The same for the requests of a stopping node about the tells that the thread has sent. */
	readonly sender: AddressedSpawns;
	readonly signal: AbortSignal;
	readonly node: string;
	readonly host: Host;
	threads(): readonly (ThreadState | undefined)[];
}

async function* exitsOf(
	{ stay: session, home, key, entry, module, acceptsRedirect }: SessionRequest,
	{ node, thread, sender, signal, threads, host }: HostingTask,
): Exits {
	const otherKey = findKeyOfSameThread(key, threads(), host.hosted);
	if (otherKey !== undefined && acceptsRedirect === true) return otherKey;
	const { fn } = learnClass(entry, module);
	const queuedTells = new Int32Array(new SharedArrayBuffer(4));
	const exits = thread.spawnStream(fn as SessionEntry, ["stay", session, home, key, queuedTells.buffer]);
	signal.addEventListener("abort", () => exits.abort(), { once: true });
	host.hosted.set(session, {
		key,
		home,
		queuedTells,
		ask: (head) => (head[0] === "flush" || head[0] === "undelivered" ? sender : thread).spawnFn(fn as ActorEntry, head),
		endThread: () => exits.kill(),
	});
	let isOpen = false;
	try {
		for await (const batch of exits) {
			isOpen = true;
			for (const exit of batch) {
				if (typeof exit === "string") continue;
				if (exit.replaced !== undefined) host.replaced.add({ node, reason: exit.replaced });
				if (exit.tells !== undefined) host.hosted.onTellsLeft(key, exit.actor);
			}
			yield batch;
		}
	} catch (error) {
		if (isOpen && !signal.aborted) host.onThreadLost(node, error);
		throw error;
	} finally {
		host.hosted.delete(session);
	}
	return undefined;
}

/**
 * While a thread is missing, its key shares the thread of another one. Actors would tie it to that thread for as long as they live, and
 * the new thread would get none. So they take the key that has actors there already.
 */
function findKeyOfSameThread(
	key: number,
	threads: readonly (ThreadState | undefined)[],
	hosted: HostedSessions,
): number | undefined {
	const used = new Set(hosted.values().map((session) => session.key));
	if (used.has(key) || threads[key] === undefined) return undefined;
	return used.values().find((other) => threads[other] === threads[key]);
}

/** A thread counts as blocked if its event loop is unresponsive for this long. */
const BLOCKED_AFTER_MS = 2_000;

/** Terminates a thread if it is blocked. One that drains a backlog is spared. */
export const endThread = distributed(
	{ id: "skein/actors/end-thread", ...service },
	async (name: string): Promise<void> => {
		const session = currentService<Host>().hosted.get(name);
		if (session === undefined) return;
		const threads = currentThreads();
		const thread = threads[session.key % threads.length];
		const before = thread?.ring.heartbeat;
		thread?.nudge();
		await wait(findCurrentTask()!.clock, BLOCKED_AFTER_MS);
		if (thread?.ring.heartbeat === before) session.endThread();
	},
);

export interface HostedSession {
	/** The number of the thread. */
	readonly key: number;
	/** The name of the home's node. */
	readonly home?: string;
	/** The number of tells in its mailboxes, which only the thread writes. It is in shared memory, because an exiting process cannot ask. */
	readonly queuedTells?: Int32Array;
	/** Makes a call in that thread. */
	ask(head: ActorHead): PromiseLike<unknown>;
	endThread(): void;
}

/** The milliseconds that a thread has to count its unsaved states. */
const COUNT_TIMEOUT_MS = 2_000;

/** The sessions in the threads of one node, by their names. The node can make a session stop its actors, and can terminate its thread. */
export class HostedSessions extends Map<string, HostedSession> {
	/** The list requests that are in flight, by the numbers of their threads. */
	readonly pendingLists: Map<number, Promise<CellList>> = new Map();

	/** The sessions whose actors are saving because the node stops. */
	readonly #saving = new Map<string, HostedSession>();
	/** What the sessions that have finished could not save. */
	readonly #lost: Unsaved[] = [];
	/** A session of each thread whose last tells may not have arrived, by the number of the thread. */
	readonly #sending = new Map<number, HostedSession>();
	/** The same for threads in which an actor has ended with tells in flight. These sessions may be closed. */
	readonly #withTellsLeft = new Map<number, HostedSession>();
	/** The unsaved changes of the actors that have ended without a move. */
	discarded: Unsaved = { states: 0 };
	#isMoving = false;
	/** True once the last count was taken. Requests that fail afterwards were only cancelled with the runtime. */
	#isAbandoned = false;

	/**
	 * Resolves when the actors have drained their mailboxes, and have ended.
	 * @param delay how long a thread waits for the first message of a new actor
	 */
	async leave(mode: LeaveMode | undefined, isLastNode: boolean, delay = 0): Promise<void> {
		const concurrency = Math.ceil(MAX_CONCURRENT_MOVES / this.size);
		const leave = async ([name, session]: [string, HostedSession]): Promise<void> => {
			if (mode === "moving") this.#saving.set(name, session);
			const lost = await askUnsaved(session, ["leave", name, mode, concurrency, isLastNode, delay]);
			if (mode === "moving") {
				this.#saving.delete(name);
				if (lost !== undefined) this.#lost.push(lost);
			} else if (!this.#isAbandoned) this.discarded = sumUnsaved([this.discarded, lost]);
		};
		this.#isMoving ||= mode === "moving";
		if (mode !== "short")
			for (const session of [...this.#withTellsLeft.values(), ...this.values()])
				this.#sending.set(session.key, session);
		await Promise.allSettled([...this].map(leave));
		if (mode === "short") return;
		// The last tells that the actors have sent may still be waiting for an actor that moves, or to be counted as dead letters.
		const flush = async (session: HostedSession): Promise<void> => {
			if ((await session.ask(["flush"])) === true) this.#sending.delete(session.key);
		};
		await Promise.allSettled([...this.#sending.values()].map(flush));
	}

	/** Resolves when those spawned actors of the session, or all, have left like those of a stopping node. */
	async dismiss(name: string, actors?: readonly string[]): Promise<void> {
		const session = this.get(name);
		if (session === undefined) return;
		// If the node stops next, it waits for the last tells of these actors.
		this.#withTellsLeft.set(session.key, session);
		// If this fails, the thread has ended, and the session reports that.
		await session.ask(["dismiss", name, actors]).then(undefined, () => undefined);
	}

	/** Counts the changed states and the queued tells that the actors have now. */
	async countLeft(clock: Clock): Promise<Unsaved> {
		return sumUnsaved(
			await Promise.all(Array.from(this, ([name, one]) => askWithTimeout(one, ["unsaved", name], clock))),
		);
	}

	/** Keeps the thread reachable for the tells of an actor that ends, and makes a stopping node wait for them, even if it has no actors by then. */
	onTellsLeft(key: number, actor: string): void {
		const session = [...this.values()].findLast((one) => one.key === key);
		if (session === undefined) return;
		this.#withTellsLeft.set(key, session);
		// If this fails, the thread has ended with its tells.
		session.ask(["pin", actor]).then(undefined, () => undefined);
	}

	/** Makes the actors, or one of them, check their revisions. It takes effect before each message that arrives from now on. */
	revalidate(duration: number, actor?: string): void {
		// If this fails, the thread has ended with its actors.
		for (const [name, session] of this) session.ask(["doubt", name, duration, actor]).then(undefined, () => undefined);
	}

	/** Called when the time is over. Counts the tells that still wait in mailboxes, or were dropped without a report. The runtime counts those in flight. */
	async abandon(clock: Clock): Promise<Unsaved> {
		const askSender = (session: HostedSession) => askWithTimeout(session, ["undelivered"], clock);
		const undelivered = Promise.all(Array.from(this.#sending.values(), askSender));
		const left = await this.countLeft(clock);
		this.#isAbandoned = true;
		if (!this.#isMoving) this.discarded = sumUnsaved([this.discarded, left]);
		// A thread that has died since the node began to stop has no session any longer.
		const hasDied = [this.discarded, ...this.#lost].some(({ isPartial }) => isPartial);
		return sumUnsaved([left, ...(await undelivered), hasDied ? UNKNOWN_UNSAVED : undefined]);
	}

	/** Counts the changed states that `leave("moving")` has not saved. Undefined if a thread does not respond in time. */
	async countUnsaved(clock: Clock): Promise<Unsaved | undefined> {
		const count = async (): Promise<Unsaved> => {
			const names = [...this.#saving.keys()];
			const responses = await Promise.all([...this.#saving].map(([name, session]) => session.ask(["unsaved", name])));
			// A session that has finished meanwhile is counted once.
			return sumUnsaved([...this.#lost, ...(responses as Unsaved[]).filter((_, at) => this.#saving.has(names[at]!))]);
		};
		if (this.#saving.size === 0) return count();
		return Promise.race([count().catch(() => undefined), wait(clock, COUNT_TIMEOUT_MS).then(() => undefined)]);
	}
}

const askWithTimeout = (session: HostedSession, head: ActorHead, clock: Clock): Promise<Unsaved | undefined> =>
	Promise.race([askUnsaved(session, head), wait(clock, COUNT_TIMEOUT_MS).then(() => UNKNOWN_UNSAVED)]);

async function askUnsaved(session: HostedSession, head: ActorHead): Promise<Unsaved | undefined> {
	try {
		return (await session.ask(head)) as Unsaved | undefined;
	} catch {
		return UNKNOWN_UNSAVED;
	}
}
