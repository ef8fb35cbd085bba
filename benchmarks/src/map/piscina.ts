/** Maps small objects with p-map over piscina, one item for each task. Options: `count`, `threads`, `tasksPerThread`, `atomics`. */
import pMap from "p-map";
import { Piscina } from "piscina";
import type { ContestantOptions, Runner } from "../harness/contestant.js";
import { type Measured, repeatMap, shapeAt } from "./shapes.js";

export function open({ count, threads, tasksPerThread, atomics }: ContestantOptions): Runner {
	const pool = new Piscina({
		filename: new URL("./shapes.js", import.meta.url).href,
		name: "measureShape",
		minThreads: Number(threads),
		maxThreads: Number(threads),
		concurrentTasksPerWorker: Number(tasksPerThread),
		atomics: atomics as "sync" | "disabled",
	});
	const shapes = Array.from({ length: Number(count) }, (_, index) => shapeAt(index));
	// With one task for each thread, the next one must already wait in piscina's queue.
	const concurrency = Number(threads) * Math.max(2, Number(tasksPerThread));
	const mapAll = (): Promise<Measured[]> => pMap(shapes, (shape) => pool.run(shape), { concurrency });
	return { kind: "runs", run: repeatMap(mapAll, shapes.length), close: () => pool.destroy() };
}
