/** Compares actors with plain calls. */
import type { Subject } from "../harness/subject.js";

export const actorSubjects: readonly Subject[] = [
	{
		area: "actors",
		title: "calls to one actor, one thread",
		measure: { kind: "throughput", inFlight: 1000 },
		ours: { name: "skein", module: "actors/one-actor.js" },
		against: [{ name: "`spawnFn(add, 1, 2)`", module: "local/skein.js" }],
	},
	{
		area: "actors",
		title: "actors made and called once, in batches of 10,000, on 4 nodes of a process",
		measure: { kind: "throughput", inFlight: 1000 },
		ours: { name: "skein", module: "actors/many-actors.js" },
		against: [{ name: "`spawnFn(add, 1, 2)` on them", module: "actors/four-nodes.js" }],
	},
];
