// The actor that each server in this directory exposes. Start one with `npx skein run express.ts`, and then:
//   curl -N http://127.0.0.1:3000/api/actors/polls/Poll/lunch/events &
//   curl http://127.0.0.1:3000/api/actors/polls/Poll/lunch/vote --json '["soup"]'
import { actor, actorState, currentActor } from "skein";

export class Poll {
	readonly votes = actorState({ soup: 0, salad: 0 });

	/** Counts a vote, and returns how many that choice has. */
	async vote(choice: "soup" | "salad"): Promise<number> {
		const votes = this.votes.value[choice] + 1;
		await this.votes.update((all) => ({ ...all, [choice]: votes }));
		currentActor().broadcast({ choice, votes });
		return votes;
	}
}
actor(Poll);
