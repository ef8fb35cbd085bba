/** Counts the tells that supervisors drop while the actors of a drained or stopping node move away. Only their homes know the numbers (planned-moves.ts). */
import { wait } from "@skein/kernel";
import { distributed } from "@skein/registry";
import type { Runtime } from "@skein/runtime";
import { type AddressedSpawns, callAt, currentService, type NodeService } from "@skein/runtime/seam";
import { sumUnsaved, type Unsaved } from "./actor-call.js";
import type { ActorHome } from "./actor-home.js";
import type { HostedSessions } from "./host-actor.js";
import { isLastNode } from "./identity/node-names.js";
import type { MoveLosses } from "./planned-moves.js";

const POLL_MS = 100;
/** The grace period is its deadline. A home reports each loss once, so a late response must still count. */
const UNTIL_CLOSED = { background: true } as const;

interface Dismissal {
	/** The name of the home's node. */
	readonly home: string;
	/** Undefined means all spawned actors. */
	readonly ids: readonly string[] | undefined;
}

export class Dismissals {
	/** The sessions whose homes may have more to report. Some are closed already. */
	readonly sessions: Map<string, Dismissal> = new Map();
	readonly #dropped: Unsaved[] = [];

	/** Asks the home once. Resolves with true if more may follow. */
	async collect(session: string, home: AddressedSpawns): Promise<boolean> {
		const dismissal = this.sessions.get(session);
		if (dismissal === undefined) return false;
		const response = await home.spawnFn(takeMoveLosses, session, dismissal.ids).outcome();
		// Otherwise the home has ended with its supervisors, or its release lacks this function. The home also warns of its kills itself.
		const { dropped, isPending = false } = response.status === "ok" ? response.value : ({} as Partial<MoveLosses>);
		if (dropped?.tells !== undefined || dropped?.isPartial === true) this.#dropped.push(dropped);
		if (!isPending && this.sessions.get(session) === dismissal) this.sessions.delete(session);
		return isPending;
	}

	/** The number of losses that `take` has not returned. */
	get reports(): number {
		return this.#dropped.length;
	}

	/** Called when the node begins to stop. Resolves when supervisors on other nodes have stopped the siblings of its actors. */
	async follow(hosted: HostedSessions, runtime: Runtime): Promise<void> {
		const node = runtime.nodes()[0]!.name;
		// A home that stops restarts no actor.
		for (const [session, { home = node }] of hosted)
			if (home !== node) this.sessions.set(session, { home, ids: undefined });
		const poll = async ([session, { home }]: [string, Dismissal]): Promise<void> => {
			const calls = callAt({ node: home }, UNTIL_CLOSED, runtime.place());
			while ((await this.collect(session, calls)) && !isLastNode(runtime)) await wait(runtime.clock, POLL_MS);
			// If all nodes stop, a supervisor may wait for a new one. Each node then counts the dead letters of its own actors.
			this.sessions.delete(session);
		};
		await Promise.all(Array.from(this.sessions, poll));
	}

	/** Called when the grace period is over. The nodes of the siblings count the dead letters. */
	reportAtStop(runtime: Runtime): void {
		const report = (what: string): void => {
			runtime.hasLostData = true;
			const message = `node ${runtime.nodes()[0]!.name} is shutting down, and ${what}`;
			process.emitWarning(message, { type: "SkeinWarning", code: "SKEIN_ACTOR_GONE" });
		};
		const dropped = this.take();
		if (dropped !== undefined)
			report(
				`supervisors have killed siblings of its actors, which dropped ${dropped.isPartial ? "an unknown number" : dropped.tells} of their queued tells; raise the \`shutdown\` time of those children`,
			);
		for (const home of new Set(Array.from(this.sessions.values(), (dismissal) => dismissal.home)))
			report(
				`${home} has not confirmed that any supervised siblings of its actors have handled their queued tells, so these may be lost; raise the grace period`,
			);
	}

	/** Returns what was collected since the last call, or undefined if nothing was dropped. */
	take(): Unsaved | undefined {
		return this.#dropped.length === 0 ? undefined : sumUnsaved(this.#dropped.splice(0));
	}
}

const takeMoveLosses = distributed(
	{ id: "skein/actors/move-losses", module: import.meta.url, service: "actors" },
	(name: string, ids: readonly string[] | undefined): MoveLosses => {
		const sessions = currentService<NodeService & { readonly ownHome: ActorHome | undefined }>().ownHome?.sessions;
		if (sessions === undefined) return { dropped: { states: 0 }, isPending: false };
		const { dropped, isPending } = sessions.moves.take(name);
		const dismissed = ids && new Set(ids);
		// The request may have overtaken the exit of a supervised actor.
		const awaitsExit = [...(sessions.findSession(name)?.actors ?? [])].some(
			({ onExit, stopsSiblings, request }) =>
				onExit !== undefined && stopsSiblings && dismissed?.has(request.id) !== false,
		);
		return { dropped, isPending: isPending || awaitsExit };
	},
);
