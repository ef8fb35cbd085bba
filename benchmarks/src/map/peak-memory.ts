/** Reads a map over a generator, in order, and prints the peak memory of the process in bytes: `node peak-memory.js COUNT`. */
import { createRuntime } from "skein";
import { areaOf } from "../functions.js";
import { type Shape, shapeAt } from "./shapes.js";

const count = Number(process.argv[2]);

function* shapes(): Generator<Shape> {
	for (let index = 0; index < count; index += 1) yield shapeAt(index);
}

const runtime = await createRuntime({ pool: { threads: 2 } });
let read = 0;
for await (const { area } of runtime.spawnMap(areaOf, shapes())) {
	if (area !== 2 * read) throw new Error(`a wrong result for item ${read}`);
	read += 1;
}
if (read !== count) throw new Error(`${read} results for ${count} items`);
console.log(process.resourceUsage().maxRSS * 1024);
await runtime.shutdown();
