// The actor that each server in this directory exposes. Start one with `npx skein run express.ts`, and then:
//   curl -N http://127.0.0.1:3000/api/actors/polls/Poll/lunch/events &
//   curl http://127.0.0.1:3000/api/actors/polls/Poll/lunch/vote --json '["soup"]'
import { actor, currentActor } from "skein";

export class Poll {
	readonly #votes = new Map<string, number>();

	/** Counts a vote, and returns how many that choice has. */
	vote(choice: "soup" | "salad"): number {
		const votes = (this.#votes.get(choice) ?? 0) + 1;
		this.#votes.set(choice, votes);
		currentActor().broadcast({ choice, votes });
		return votes;
	}
}
actor(Poll);
