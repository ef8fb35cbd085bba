/**
 * Makes calls until it is told to stop, and says what became of them: `caller.ts FILE NODES`. It begins when it has met that many nodes. Half of
 * the calls may be retried when their node is lost.
 */
import { setTimeout as wait } from "node:timers/promises";
import { Runtime } from "skein";
import { work, workAgain } from "./functions.js";

const [file = "", nodes = ""] = process.argv.slice(2);
/** Milliseconds between two calls, and those that each takes. */
const PAUSE = 20;
const LENGTH = 100;

const runtime = Runtime.current();
await runtime.ready;
const others = (): number => runtime.nodes().length - 1;
while (others() < Number(nodes)) await wait(50);
process.send?.({ ready: others() });

let isOver = false;
process.once("message", () => {
	isOver = true;
});
const ends: Promise<unknown>[] = [];
/** Numbers of the calls that were lost. */
const lost: number[] = [];
const failed: string[] = [];
let answered = 0;
// The messages of the parent keep this process alive.
while (!isOver) {
	const call = ends.length;
	const handle = runtime
		.place()
		.waitForNodes()
		.spawnFn(call % 2 === 0 ? work : workAgain, file, call, LENGTH);
	ends.push(
		handle.outcome().then((outcome) => {
			if (outcome.status === "ok") answered += 1;
			else if (outcome.status === "lost") lost.push(call);
			else failed.push(`${call}: ${outcome.status}`);
		}),
	);
	await wait(PAUSE);
}
await Promise.all(ends);
process.send?.({ made: ends.length, answered, lost, failed, nodes: others() });
await runtime.shutdown();
process.disconnect?.();
