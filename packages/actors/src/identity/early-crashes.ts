/**
 * Detects a keyed actor that crashes before any message of a caller has started. If it stops or kills itself that
 * early, this counts as a crash, too. Moves and stops by others do not.
 *
 * The thread refuses the messages that were in flight, with the error of the crash. Their sender then activates the actor again with
 * backoff, and finally fails them with that error (activation-budget.ts). A crash after a message has started does not count, because the callers make progress.
 * That is not true of the messages that the actor has sent to itself.
 */
import { type Clock, errorMessage, isSkeinError, SkeinError } from "@skein/kernel";
import { findCurrentTask, type RunningTask } from "@skein/runtime/seam";
import { type ActorEnd, type CallChain, withoutStack } from "../actor-call.js";
import { describeActor } from "../cell-errors.js";
import { Turn } from "../turn.js";
import { identityOf } from "./identity.js";

/** How long a thread remembers a crash for the messages in flight. */
const CRASH_RETENTION_MS = 30_000;

interface Activation {
	readonly id: string;
	readonly name: string;
	readonly generation: number;
	readonly outcome: ActorEnd | undefined;
	readonly isOpen: boolean;
	readonly hasHandledMessage: boolean;
}

interface Message {
	readonly task: RunningTask;
	readonly chain: CallChain | undefined;
	readonly isTell: boolean;
}

/** It gets the id of its task only when it leaves for an address. */
interface SentTell {
	readonly id: string;
}

/** By the clocks of their nodes, because simulated nodes share a thread. */
const recentCrashes = new WeakMap<Clock, Map<string, ActorEnd>>();

/** The activations that have stopped or killed themselves early. */
const ownEnds = new WeakMap<Activation, ActorEnd>();
/** The tells in flight that an activation has sent to itself early. Unlike a call, a tell does not name its sender. */
const ownTells = new WeakMap<Activation, Set<SentTell>>();

/** Returns the running actor if it has this id, is keyed, and has not handled a message of a caller yet. */
function findEarlySelf(id: string): Activation | undefined {
	const turn = findCurrentTask()?.heir;
	const cell: Activation | undefined = turn instanceof Turn ? turn.cell : undefined;
	return cell?.id === id && !cell.hasHandledMessage && identityOf(id) !== undefined ? cell : undefined;
}

/** Called before any code stops or kills the actor with this id. */
export function recordOwnEnd(id: string, reason: "stopped" | "killed"): void {
	const self = findEarlySelf(id);
	if (self?.isOpen !== true) return;
	const message = `${describeActor(self)} ${reason} itself before it had handled a message of a caller`;
	ownEnds.set(self, { reason, error: new SkeinError("SKEIN_ACTOR_GONE", message) });
}

/** Called when any code has sent a tell to the actor with this id. */
export function recordOwnTell(id: string, tell: SentTell): void {
	const self = findEarlySelf(id);
	if (self !== undefined) ownTells.set(self, (ownTells.get(self) ?? new Set<SentTell>()).add(tell));
}

/** Called once when a message arrives. Returns true if the actor itself has sent it. */
export function isOwnMessage(activation: Activation, { task, chain, isTell }: Message): boolean {
	if (!isTell) return chain?.some(([actor]) => actor === activation.id) === true;
	const tells = ownTells.get(activation);
	for (const tell of tells ?? []) if (tell.id === task.id) return tells!.delete(tell);
	return false;
}

function earlyCrashOf(activation: Activation): ActorEnd | undefined {
	const { id, outcome, hasHandledMessage } = activation;
	if (hasHandledMessage || identityOf(id) === undefined) return undefined;
	return outcome?.reason === "crashed" ? outcome : ownEnds.get(activation);
}

/** Called when an instance in this thread has ended. */
export function recordEnd(activation: Activation, clock: Clock): void {
	const { id } = activation;
	const crash = earlyCrashOf(activation);
	recentCrashes.get(clock)?.delete(id);
	if (crash === undefined) return;
	const here = recentCrashes.get(clock) ?? new Map<string, ActorEnd>();
	recentCrashes.set(clock, here.set(id, crash));
	clock.schedule(CRASH_RETENTION_MS, () => {
		if (here.get(id) === crash) here.delete(id);
	});
}

export const findRecentCrash = (id: string, clock: Clock): ActorEnd | undefined => recentCrashes.get(clock)?.get(id);

/** Returns the error that refuses a message after an early crash, or undefined if there was none. */
export function refusalOf(actor: string, end: ActorEnd | undefined): SkeinError | undefined {
	if (end === undefined) return undefined;
	const message = `the actor ended early: ${errorMessage(end.error)}`;
	return new SkeinError("SKEIN_ACTOR_GONE", message, { details: { actor, hasCrashed: true }, cause: end.error });
}

/** Returns the error with which an instance that ends, for whatever reason, refuses a message. */
export function refusalBy(activation: Activation): SkeinError {
	const { id: actor, name, generation } = activation;
	return (
		refusalOf(actor, earlyCrashOf(activation)) ??
		withoutStack(
			() => new SkeinError("SKEIN_ACTOR_GONE", `the actor ${name} has ended`, { details: { actor, generation } }),
		)
	);
}

/** Returns the error of the crash if `error` is such a refusal. */
export function crashErrorOf(error: unknown): Error | undefined {
	if (!isSkeinError(error, "SKEIN_ACTOR_GONE") || error.details.hasCrashed !== true) return undefined;
	return error.cause instanceof Error ? error.cause : error;
}
