/** Measures calls to one actor on one worker thread of this process. */
import { createRuntime } from "skein";
import type { Caller } from "../harness/contestant.js";
import { Counter } from "./counter.js";

export async function open(): Promise<Caller> {
	const runtime = await createRuntime({ pool: { threads: 1 } });
	const counter = runtime.place().spawnActor(Counter);
	return {
		kind: "calls",
		call: () => counter.add(1, 2),
		accepts: (response) => response === 3,
		close: () => runtime.shutdown(),
	};
}
