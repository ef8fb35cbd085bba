/**
 * Takes spawned actors off a node that `skein drain` empties. They leave as they leave a stopping node: each handles its mailbox and ends,
 * and its home restarts it. The node itself keeps no state for this, so it takes actors again after `skein uncordon`.
 *
 * V1  only its home knows whether an actor would start on another node. An actor that would not stays until the grace period is over.
 * V2  a supervisor may kill the siblings of an actor that moves. The tells that this drops are reported once.
 */
import { errorMessage, wait, waitAtMost } from "@skein/kernel";
import { distributed } from "@skein/registry";
import type { Runtime } from "@skein/runtime";
import {
	type AddressedSpawns,
	callAt,
	currentCaller,
	currentService,
	findCurrentTask,
	type NodeService,
} from "@skein/runtime/seam";
import { learnClass, type Unsaved } from "./actor-call.js";
import type { ActorHome } from "./actor-home.js";
import { chooseNode } from "./choose-node.js";
import type { Dismissals } from "./dismissals.js";
import type { ActorRequest } from "./home-actor.js";
import type { HostedSessions } from "./host-actor.js";

interface Host extends NodeService {
	readonly hosted: HostedSessions;
	readonly dismissals: Dismissals;
	readonly ownHome: ActorHome | undefined;
}

export interface Movable {
	readonly actors: readonly (readonly [id: string, entry: string])[];
	/** True if other actors of the session are starting, and may be able to move afterwards. */
	readonly hasStarting: boolean;
}

export interface MoveReport {
	/** Why some actors could not be moved. */
	readonly problems?: readonly string[];
	/** What was lost with the siblings that supervisors have killed. */
	readonly dropped?: Unsaved;
}

const service = { module: import.meta.url, service: "actors" };
/** How long an actor may wait for capacity on another node. */
const PENDING_TIMEOUT_MS = 2_000;
/** A node that accepts an actor may still have to start a thread and load the class. */
const LOCATE_TIMEOUT_MS = 30_000;
const QUERY = { background: true, timeout: LOCATE_TIMEOUT_MS + PENDING_TIMEOUT_MS } as const;
/** For how long actors that are starting are waited for if there is no grace period. */
const START_TIMEOUT_MS = 30_000;
/** The same for the siblings of the actors that have moved. */
const SIBLINGS_TIMEOUT_MS = 60_000;
const POLL_MS = 100;

/** Resolves when the actors that can move have ended here, or the grace period is over. */
export async function moveSpawned(grace: number | undefined): Promise<MoveReport> {
	const { node, clock } = findCurrentTask()!;
	const { hosted, dismissals } = currentService<Host>();
	const caller = currentCaller();
	const deadline = clock.now() + (grace ?? START_TIMEOUT_MS);
	const problems = new Set<string>();
	const move = async (session: string, homeName: string, home: AddressedSpawns): Promise<void> => {
		const ends: Promise<void>[] = [];
		let dismissed: string[] = [];
		while (hosted.has(session)) {
			const { actors, hasStarting } = await home.spawnFn(findMovable, session);
			for (const [, entry] of actors) caller.checkCall(entry);
			const ids = actors.map(([id]) => id);
			if (ids.length > 0) {
				dismissed = [...new Set([...dismissed, ...ids])];
				dismissals.sessions.set(session, { home: homeName, ids: dismissed });
				ends.push(hosted.dismiss(session, ids));
			}
			if (!hasStarting || clock.now() >= deadline) break;
			await wait(clock, POLL_MS);
		}
		await Promise.all(ends);
		// Siblings on other nodes may still be handling their mailboxes.
		const end = grace === undefined ? clock.now() + SIBLINGS_TIMEOUT_MS : deadline;
		while ((await dismissals.collect(session, home)) && clock.now() < end) await wait(clock, POLL_MS);
	};
	const moves = Array.from(hosted, ([session, { home = node }]) =>
		move(session, home, callAt({ node: home }, QUERY)).catch((error: unknown) => {
			// Otherwise the actors have ended with their home.
			if (hosted.has(session)) problems.add(`could not move the actors that ${home} spawned: ${errorMessage(error)}`);
		}),
	);
	await waitAtMost(clock, grace, Promise.all(moves));
	const dropped = dismissals.take();
	return { ...(problems.size > 0 && { problems: [...problems] }), ...(dropped && { dropped }) };
}

/** The host of a session asks its home. Releases before 0.4.0 do not have this function. */
const findMovable = distributed({ id: "skein/actors/movable", ...service }, async (name: string): Promise<Movable> => {
	const home = currentService<Host>().ownHome;
	// A home that stops restarts no actor.
	const session = home?.runtime.nodes()[0]?.draining ? undefined : home?.sessions.findSession(name);
	const spawned = [...(session?.actors ?? [])].filter(({ isSpawned }) => isSpawned);
	const hasStarting = spawned.some(({ phase }) => phase === "starting");
	const restarting = spawned.filter((actor) => actor.phase === "running" && actor.outlivesDrain);
	const fits = new Map<string, Promise<boolean>>();
	const actors: [string, string][] = [];
	const check = async (request: ActorRequest): Promise<void> => {
		const kind = `${request.entry}\n${JSON.stringify(request.words)}`;
		if (!fits.has(kind)) fits.set(kind, canPlaceElsewhere(home!.runtime, request, session!.node));
		if (await fits.get(kind)) actors.push([request.id, request.entry]);
	};
	await Promise.all(restarting.map(({ request }) => check(request)));
	return { actors, hasStarting };
});

async function canPlaceElsewhere(
	runtime: Runtime,
	{ entry, module, words }: ActorRequest,
	node: string,
): Promise<boolean> {
	const where = { ...words, pendingTimeout: PENDING_TIMEOUT_MS, timeout: LOCATE_TIMEOUT_MS };
	const located = await chooseNode(runtime, learnClass(entry, module), where).outcome();
	return located.status === "ok" && located.value !== node;
}
