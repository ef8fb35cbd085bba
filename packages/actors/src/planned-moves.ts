/**
 * What the supervisors of a home drop when a child leaves a draining node. Siblings that restart with that child are killed after their
 * `shutdown` time, on whichever node they are. `skein drain` and a stopping node ask for these losses.
 */
import { BoundedMap } from "@skein/kernel";
import { sumUnsaved, UNKNOWN_UNSAVED, type Unsaved } from "./actor-call.js";

/** One child has left its node, and its supervisor stops the siblings. */
export interface PlannedMove {
	/** @param tells resolves with the number of queued tells of the killed sibling, or with undefined if that is unknown */
	countKill(entry: string, tells: Promise<number | undefined>): void;
	/** Called when the siblings have stopped. Further calls do nothing. */
	end(): void;
}

export interface MoveLosses {
	readonly dropped: Unsaved;
	/** True if more may follow. */
	readonly isPending: boolean;
}

interface SessionMoves {
	dropped: Unsaved;
	/** The moves that have not ended, and the kills without a response. */
	readonly pending: Set<object>;
}

/** A node may stop before it has asked about its sessions. */
const MAX_SESSIONS = 1_000;

export class PlannedMoves {
	readonly #sessions = new BoundedMap<string, SessionMoves>(MAX_SESSIONS);

	/** @param session the one that the child has left */
	begin(session: string): PlannedMove {
		const moves = this.#sessions.get(session) ?? { dropped: { states: 0 }, pending: new Set<object>() };
		this.#sessions.set(session, moves);
		const move: PlannedMove = {
			countKill: (entry, response) => {
				moves.pending.add(response);
				void response.then((tells) => {
					moves.pending.delete(response);
					moves.dropped = sumUnsaved([moves.dropped, tells === undefined ? UNKNOWN_UNSAVED : { states: 0, tells }]);
					if (tells !== 0) warnOfKill(entry, tells);
				});
			},
			end: () => void moves.pending.delete(move),
		};
		moves.pending.add(move);
		return move;
	}

	/** Returns each loss once. */
	take(session: string): MoveLosses {
		const moves = this.#sessions.get(session);
		if (moves === undefined) return { dropped: { states: 0 }, isPending: false };
		const { dropped, pending } = moves;
		moves.dropped = { states: 0 };
		if (pending.size === 0) this.#sessions.delete(session);
		return { dropped, isPending: pending.size > 0 };
	}
}

function warnOfKill(entry: string, tells: number | undefined): void {
	const message = `the actor ${entry} was killed after its \`shutdown\` time, when its supervisor restarted it with a sibling from a draining node. This dropped ${tells ?? "an unknown number"} of its queued tells`;
	process.emitWarning(message, { type: "SkeinWarning", code: "SKEIN_ACTOR_GONE" });
}
