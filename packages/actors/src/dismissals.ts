/** Collects on a drained node what the supervisors of its actors drop while these move. Only their homes know that (planned-moves.ts). */
import { distributed } from "@skein/registry";
import { type AddressedSpawns, currentService, type NodeService } from "@skein/runtime/seam";
import { sumUnsaved, type Unsaved } from "./actor-call.js";
import type { ActorHome } from "./actor-home.js";
import type { MoveLosses } from "./planned-moves.js";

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
		// Otherwise the home has ended with its supervisors, or has a release that cannot say. It warns of its kills, too.
		const { dropped, isPending = false } = response.status === "ok" ? response.value : ({} as Partial<MoveLosses>);
		if (dropped?.tells !== undefined || dropped?.isPartial === true) this.#dropped.push(dropped);
		if (!isPending && this.sessions.get(session) === dismissal) this.sessions.delete(session);
		return isPending;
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
		// The question may have overtaken the exit of a supervised actor.
		const awaitsExit = [...(sessions.findSession(name)?.actors ?? [])].some(
			({ onExit, request }) => onExit !== undefined && dismissed?.has(request.id) !== false,
		);
		return { dropped, isPending: isPending || awaitsExit };
	},
);
