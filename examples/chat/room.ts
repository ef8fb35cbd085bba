/** A chat room as a keyed actor, and the workflow in which an agent answers there. */
import { once } from "node:events";
import { actor, actorOf, actorState, currentActor, currentClient, currentTask, distributed } from "skein";
import { currentRun, durable, step } from "skein/durable";
import { complete } from "./model.js";

export interface User {
	name: string;
}

export interface Line {
	/** The sender chooses it, so that it can safely send the line again. */
	id: string;
	number: number;
	at: Date;
	by: string;
	text: string;
	/** The run that writes this line, if it is the agent's. `text` is empty until the answer is complete. */
	run?: string;
}

export type RoomEvent = { line: Line } | { people: string[]; node: string };

const MAX_LINES = 500;
const MAX_LENGTH = 2_000;

@actor()
export class Room {
	readonly lines = actorState<Line[]>([]);
	readonly #visitors = new Set<User>();

	async say(id: string, text: string): Promise<void> {
		const { name } = currentClient<User>()!.identity;
		if (id.length > 36 || text.trim() === "" || text.length > MAX_LENGTH)
			throw new RangeError(`A line needs a UUID, and 1 to ${MAX_LENGTH} characters.`);
		if (!this.lines.value.some((line) => line.id === id)) await this.post({ id, by: name, text });
		// The key makes a repeated call find the same run.
		if (/@agent\b/i.test(text)) await durable({ key: id, retries: 5 }).spawnFn(answer, currentActor().key!, text);
	}

	history(): Line[] {
		return this.lines.value;
	}

	/** A person is in the room as long as this stream is open. The gateway ends it when the page disconnects. */
	async *visit(): AsyncGenerator<void> {
		const user = currentClient<User>()!.identity;
		const left = once(currentTask().signal, "abort");
		this.#visitors.add(user);
		try {
			this.#announce();
			yield;
			await left;
		} finally {
			this.#visitors.delete(user);
			if (!currentActor().signal.aborted) this.#announce();
		}
	}

	/** Adds a line, or replaces the one with its id. The gateway does not expose this, so pages cannot call it. */
	async post(draft: Omit<Line, "number" | "at">): Promise<void> {
		const lines = this.lines.value;
		const index = lines.findIndex(({ id }) => id === draft.id);
		const line = { number: (lines.at(-1)?.number ?? 0) + 1, at: new Date(), ...lines[index], ...draft };
		await this.lines.update(() => (index < 0 ? [...lines, line].slice(-MAX_LINES) : lines.with(index, line)));
		currentActor().broadcast({ line } satisfies RoomEvent);
	}

	#announce(): void {
		const people = [...new Set(Array.from(this.#visitors, ({ name }) => name))].sort();
		currentActor().broadcast({ people, node: currentTask().node } satisfies RoomEvent);
	}
}

/** Pages read the words from the stream of the run. If its node dies, another one continues with the unfinished step. */
export const answer = distributed({ idempotent: true }, async (room: string, question: string): Promise<void> => {
	const run = currentRun();
	const post = (text: string) => actorOf(Room, room).post({ id: run.id, by: "Agent", text, run: run.id });
	await step("announce", () => post(""), { retries: 10 });
	const text = await step("think", async () => {
		let whole = "";
		for await (const word of complete(question)) {
			whole += word;
			await run.write(word);
		}
		return whole;
	});
	await step("save", () => post(text), { retries: 10 });
});
