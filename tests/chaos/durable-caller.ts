/**
 * A program that makes durable calls until it is told to stop. Usage: `node durable-caller.ts NAME SEED DIRECTORY
 * START`, where START says how often the program was started before.
 */
import { createSeededRandom } from "@skein/testkit";
import { durable } from "skein/durable";
import { write } from "./chaos-log.js";
import { marksOrder, marksWorkflow } from "./functions.js";

/** The number of calls that have no result yet. */
const IN_FLIGHT = 60;
/** Of this many calls, one is repeated. */
const AGAIN = 10;

const [name = "", seed = "0", directory = "", start = "0"] = process.argv.slice(2);
const random = createSeededRandom(Number(seed));
let made = 0;
let isOver = false;
process.once("message", () => {
	isOver = true;
});
process.send?.("ready");

async function make(): Promise<void> {
	while (!isOver) {
		made += 1;
		// Some calls were made before, often by the process that was killed.
		const isAgain = random.integer(AGAIN) === 0;
		const id = isAgain
			? `${name}-${random.integer(Number(start) + 1)}-${random.integer(made)}`
			: `${name}-${start}-${made}`;
		const fn = /[05]$/.test(id) ? marksWorkflow : marksOrder;
		const run = await durable({ key: id, retries: 3 }).spawnFn(fn, directory, id, random.integer(30));
		write(directory, { event: "stored", id, run: run.id });
		await run.result();
	}
}

await Promise.all(Array.from({ length: IN_FLIGHT }, make));
process.disconnect!();
