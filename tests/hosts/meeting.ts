/** Calls until this many nodes have responded, and reports the names of all that it has met: `meeting.ts NODES`. */
import { Runtime, spawnFn } from "skein";
import { sleep } from "skein/sync";
import { where } from "./functions.js";

const wanted = Number(process.argv[2]);
const names = new Set<string>();
while (names.size < wanted) {
	for (const name of await Promise.all(Array.from({ length: 2 * wanted }, () => spawnFn(where)))) names.add(name);
	// The machine has other work.
	await sleep("100ms");
}
const runtime = Runtime.current();
const [, ...others] = runtime.nodes();
process.send?.(others.map(({ name }) => name).sort());
await runtime.shutdown();
process.disconnect?.();
