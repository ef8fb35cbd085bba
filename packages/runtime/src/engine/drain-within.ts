/**
 * Gives the tasks of a node time to finish before the node ends.
 *
 * G1  a task that still runs when a quarter of the time is left sees its signal fire, so that its `finally` blocks run. What it
 *     then returns counts, unless a durable run would store it.
 * G2  a call of another node that still does not finish reports that, and the node warns of it.
 * G3  without a grace period, services still release their idle resources. Calls end at once.
 * G4  the log of the node names the calls that were cut off, also when there is no grace period.
 * G5  if data is lost with the node, such as states of actors, the node warns of it.
 * G6  a draining node starts no actor, so the tells that the program has sent get some time to arrive before. The rest are counted.
 * G7  a tell may still be in flight when its task has ended. The node waits for it, and counts it when the time is over, also if its thread is blocked.
 */
import { failureFrame } from "@skein/codec";
import { type Clock, FrameKind, SkeinError, waitAtMost } from "@skein/kernel";
import type { AdmittedCall } from "@skein/node";
import type { ProgramTells } from "../call/program-tells.js";
import { writeNodeLog } from "../service/own-log.js";
import type { Engine } from "./create-engine.js";

/** The share of the grace period that the node waits for tells before it drains. */
const TELL_FLUSH_SHARE = 0.25;
/** The share of the grace period after which the signals fire. */
const ABORT_AFTER_SHARE = 0.75;
/** How long services have to clean up if there is no grace period. */
const CLEANUP_TIMEOUT_MS = 5_000;
/** How many milliseconds a drained node waits for a moment without calls, in which it stops reading them. */
const QUIET_MOMENT_MS = 1_000;
/** How long it then waits for its last replies to arrive. The calls that it has not read wait, too. */
const LAST_REPLIES_MS = 10_000;

interface Owner {
	readonly clock: Clock;
	deadLetters: number;
	isClosingLinks: boolean;
}

const awaited = new WeakMap<Owner, Promise<unknown>>();

/** Makes the grace period of a runtime also wait for work that is not a task of its node, such as a gateway's calls to other nodes. */
export function awaitInGrace(runtime: Owner, work: Promise<unknown>): void {
	awaited.set(runtime, Promise.allSettled([awaited.get(runtime), work]));
}

const graceEnds = new WeakMap<Owner, Promise<void>>();

/** Makes the grace period of a runtime end when `end` resolves, because its tasks can then no longer finish. Their calls are lost. */
export function endGraceOn(runtime: Owner, end: Promise<void>): void {
	graceEnds.set(runtime, end);
}

/** Resolves with false if data was lost. */
export async function closeEngine(engine: Engine, grace: number, owner: Owner, tells: ProgramTells): Promise<boolean> {
	const { clock } = owner;
	const start = clock.now();
	const lastReplies = engine.trackLastReplies();
	if (grace > 0 && tells.pending > 0) await tells.flush(clock, TELL_FLUSH_SHARE * grace);
	engine.membership.broadcast({ kind: "goodbye", reason: "the node is shutting down" });
	const isDrained = await drainWithin(engine, { start, grace }, owner, tells);
	const losses = await engine.losses();
	for (const loss of losses) {
		const message = `node ${engine.node.description.name} is shutting down, and ${loss}`;
		process.emitWarning(message, { type: "SkeinWarning", code: "SKEIN_ACTOR_STATE_UNSAVED" });
	}
	// Calls with a key are still admitted, for example from a caller that has the old address of an actor. Their replies say where to go.
	if (isDrained) {
		owner.isClosingLinks = true;
		// `endGraceOn` does not end this wait, because the callers still need the results that the node has.
		await lastReplies.awaitCallers(start + grace);
		await waitAtMost(clock, QUIET_MOMENT_MS, engine.node.drain());
		await lastReplies.finish(Math.min(start + grace, clock.now() + LAST_REPLIES_MS));
	}
	// No reply or report is read between this count and `close`, so no tell counts twice.
	for (const [count, whose] of [
		[tells.pending, "the program's"],
		[engine.countUnconfirmedTells(), "its tasks'"],
	] as const) {
		if (count === 0) continue;
		owner.deadLetters += count;
		const message = `node ${engine.node.description.name} is shutting down, and ${count} of ${whose} tells have not been confirmed by their receivers; they may be lost, and count as deadLetters`;
		process.emitWarning(message, { type: "SkeinWarning", code: "SKEIN_ACTOR_GONE" });
	}
	await engine.close(new SkeinError("SKEIN_RUNTIME_CLOSED", "the runtime was shut down"));
	owner.isClosingLinks = false;
	return losses.length === 0;
}

/** Resolves with true if everything has finished within the grace period. */
async function drainWithin(
	engine: Engine,
	{ start, grace }: Record<"start" | "grace", number>,
	owner: Owner,
	tells: ProgramTells,
): Promise<boolean> {
	const { clock } = owner;
	const drained = engine.drain(start + grace - clock.now()).then(async () => {
		if (awaited.has(owner)) await awaited.get(owner);
		if (grace > 0 && tells.pending > 0) await tells.flush(clock, grace);
		return true;
	});
	const { name } = engine.node.description;
	if (grace === 0) {
		const cut = engine.node.calls();
		const message = `node ${name} is shutting down without a grace period, and aborts ${nameCalls(engine, cut)}`;
		if (cut.length > 0) writeNodeLog({ node: name, level: "warn", message });
		await waitAtMost(clock, CLEANUP_TIMEOUT_MS, engine.cleanUp());
		return false;
	}
	const outcome = Promise.race([drained, graceEnds.get(owner)?.then(() => false) ?? drained]);
	const isOver = outcome.then(() => true);
	if (await waitAtMost(clock, Math.max(0, start + ABORT_AFTER_SHARE * grace - clock.now()), isOver)) return outcome;
	const message = `node ${name} is shutting down, and the task did not finish within the grace period of ${grace} ms`;
	const details = { hasStopped: true };
	const error = new SkeinError("SKEIN_TASK_EVICTED", message, { details });
	engine.hurry(error);
	if (await waitAtMost(clock, (1 - ABORT_AFTER_SHARE) * grace, isOver)) return outcome;
	// The remaining calls already hold this error, and their tasks have not stopped at the signal.
	details.hasStopped = false;
	const late = engine.node.calls();
	// A service may still be needed although no call runs.
	if (late.length === 0) return false;
	process.emitWarning(
		`node ${name} is shutting down, and ${nameCalls(engine, late)} did not finish within ${grace} ms`,
		{
			type: "SkeinWarning",
			code: error.code,
		},
	);
	// The program's own calls are cancelled, as the caller of `shutdown` expects.
	for (const call of late) if (call.sink !== engine.dispatcher) call.onReply(failureFrame(FrameKind.lost, error));
	return false;
}

/** The maximum number of kinds of calls that are named. */
const MAX_NAMED_KINDS = 20;

/** Such as `3 calls (2 of my-app/resize for batch-1, 1 of my-app/index for web)`. */
function nameCalls({ functionOf }: Pick<Engine, "functionOf">, calls: readonly AdmittedCall[]): string {
	const counts = new Map<string, number>();
	for (const { target, sink } of calls) {
		const what = `${functionOf(target)}${sink.caller === undefined ? "" : ` for ${sink.caller}`}`;
		counts.set(what, (counts.get(what) ?? 0) + 1);
	}
	const named = [...counts].slice(0, MAX_NAMED_KINDS).map(([what, count]) => `${count} of ${what}`);
	if (counts.size > MAX_NAMED_KINDS) named.push("and others");
	return `${calls.length} ${calls.length === 1 ? "call" : "calls"} (${named.join(", ")})`;
}
