/**
 * Calls nodes continuously until it is told to stop. Then it waits for all outcomes. Usage: `caller.ts NAME SEED
 * DIRECTORY ADDRESSES`.
 */
import { createSeededRandom } from "@skein/testkit";
import { createRuntime, type JoinHandle, type Outcome } from "skein";
import { type Kind, write } from "./chaos-log.js";
import { alwaysFails, countsUp, runsAgain, runsAtOnce, runsLonger } from "./functions.js";

const [name = "", seed = "", directory = "", addresses = ""] = process.argv.slice(2);
/** The number of calls that are in flight at the same time. */
const CALLERS = 24;
const VALUES = 100;
const random = createSeededRandom(Number(seed));
let stopping = false;
process.once("message", () => {
	stopping = true;
});

const runtime = await createRuntime({
	node: { name },
	pool: { threads: 0 },
	discovery: { static: addresses.split(","), joinTimeout: "60s" },
});
let made = 0;

const spawn = (kind: Kind, id: string, place = runtime.place().waitForNodes()): JoinHandle<unknown> => {
	const milliseconds = random.integer(40);
	if (kind === "quick") return place.spawnFn(runsAtOnce, directory, id);
	if (kind === "slow") return place.spawnFn(runsLonger, directory, id, milliseconds);
	if (kind === "careful") return place.spawnFn(runsAgain, directory, id, milliseconds);
	return place.spawnFn(alwaysFails, directory, id);
};

async function read(id: string): Promise<Outcome<unknown>> {
	const stream = runtime.place().waitForNodes().spawnStream(countsUp, directory, id, VALUES);
	try {
		for await (const value of stream) write(directory, { event: "value", id, value });
	} catch {
		// The outcome already says how the call ended.
	}
	return stream.outcome();
}

async function call(): Promise<void> {
	made += 1;
	const id = `${name}-${process.pid}-${made}`;
	const draw = random.next();
	const kind: Kind =
		draw < 0.4 ? "quick" : draw < 0.6 ? "slow" : draw < 0.8 ? "careful" : draw < 0.9 ? "fails" : "numbers";
	const timeout = random.next() < 0.1 ? 5 + random.integer(50) : 0;
	const at = performance.now();
	write(directory, { event: "made", id, kind, timeout: kind === "numbers" ? 0 : timeout, at });
	let outcome: Outcome<unknown>;
	if (kind === "numbers") outcome = await read(id);
	else {
		const place = runtime.place().waitForNodes();
		const handle = spawn(kind, id, timeout > 0 ? place.withTimeout(timeout) : place);
		if (random.next() < 0.05) {
			await new Promise((resolve) => setImmediate(resolve));
			write(directory, { event: "aborted", id });
			handle.abort();
		}
		outcome = await handle.outcome();
	}
	const detail = outcome.status === "ok" ? outcome.value : outcome.status === "threw" ? outcome.error : "";
	write(directory, {
		event: "settled",
		id,
		status: outcome.status,
		detail: detail instanceof Error ? `${detail.name}: ${detail.message}` : String(detail),
		...(outcome.status === "lost" ? { mayHaveRun: outcome.mayHaveRun } : {}),
		after: performance.now() - at,
	});
}

// Processes are killed and frozen only after the first call.
await call();
process.send?.("calls");
const caller = async (): Promise<void> => {
	while (!stopping) await call();
};
await Promise.all(Array.from({ length: CALLERS }, caller));
write(directory, { event: "finished", caller: name, pending: runtime.metrics().pending });
await runtime.shutdown();
process.disconnect?.();
