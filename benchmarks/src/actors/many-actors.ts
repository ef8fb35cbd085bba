/**
 * Creates actors on four nodes of this process, in batches, and counts those that have responded. They live until the
 * end.
 */
import { createRuntime } from "skein";
import type { Runner } from "../harness/contestant.js";
import { Counter } from "./counter.js";

const BATCH = 10_000;

export async function open(): Promise<Runner> {
	const runtime = await createRuntime({ localNodes: 4, pool: { threads: 4 } });
	return {
		kind: "runs",
		async run(milliseconds) {
			const until = performance.now() + milliseconds;
			let made = 0;
			do {
				const actors = Array.from({ length: BATCH }, () => runtime.place().spawnActor(Counter));
				await Promise.all(actors.map((actor) => actor.add(1, 2)));
				made += BATCH;
			} while (performance.now() < until);
			return made;
		},
		close: () => runtime.shutdown(),
	};
}
