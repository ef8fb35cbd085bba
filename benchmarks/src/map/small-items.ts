/** Maps small items on two threads. Options: `count`, `items` (`objects` or `numbers`), and `with` (`spawnMap` or `spawnFn`). */
import { createRuntime } from "skein";
import { areaOf, twice } from "../functions.js";
import type { ContestantOptions, Runner } from "../harness/contestant.js";
import { repeatMap, shapeAt } from "./shapes.js";

export async function open(options: ContestantOptions): Promise<Runner> {
	const runtime = await createRuntime({ pool: { threads: 2 } });
	const numbers = Array.from({ length: Number(options.count) }, (_, index) => index);
	const shapes = numbers.map(shapeAt);
	const ways = {
		"objects spawnMap": () => runtime.spawnMap(areaOf, shapes),
		"numbers spawnMap": () => runtime.spawnMap(twice, numbers),
		"objects spawnFn": () => Promise.all(shapes.map((shape) => runtime.spawnFn(areaOf, shape))),
		"numbers spawnFn": () => Promise.all(numbers.map((number) => runtime.spawnFn(twice, number))),
	};
	const mapAll = ways[`${options.items} ${options.with}` as keyof typeof ways];
	return { kind: "runs", run: repeatMap(mapAll, numbers.length), close: () => runtime.shutdown() };
}
