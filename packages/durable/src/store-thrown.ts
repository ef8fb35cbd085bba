/** Stores what follows from an attempt whose function has not returned: the run waits, goes to another node, is retried, or fails. */
import {
	errorMessage,
	inspectValue,
	isSkeinError,
	type NodeView,
	type Random,
	realDate,
	warnOnce,
} from "@skein/kernel";
import type { RegisteredFunction } from "@skein/registry";
import type { Runtime } from "@skein/runtime";
import { isLeaving, isOnlyCordoned, isStopError } from "./is-stop-error.js";
import { hasErrors, isCancelOf, type Parked } from "./journal/run-facts.js";
import { nameFinalError, nameSkippedStep } from "./journal/stored-journal.js";
import type { RunFunctions } from "./run-functions.js";
import type { RunHead } from "./run-records.js";
import type { ClaimedRun, StoreAccess } from "./run-store.js";
import { DEFAULT_POLICY, retryDelayAfter } from "./step-policy.js";
import { valueBytes } from "./stored-record.js";

/** For a run that no node could run. */
export const NO_NODE_RETRY_DELAY_MS = 5_000;
/** For a run whose call was placed on a node that is too old for it. */
const OLD_NODE_RETRY_DELAY_MS = 500;
/** For a run whose code no longer matches its journal. */
const CHANGED_CODE_RETRY_DELAY_MS = 60_000;
const MAX_RETAINED_ERRORS = 20;
const MAX_MESSAGE_LENGTH = 1_000;
const STEP_ADVICE = "; to retry the step itself, use its `retries` or durable({ steps: { retries } })";

/** The node that has claimed the run. */
export interface ClaimingNode {
	readonly runtime: Runtime;
	readonly name: string;
	readonly random: Random;
	readonly functions: RunFunctions;
	/** `durable.idle` in milliseconds. */
	readonly idle: number;
	readonly connection: StoreAccess;
}

export interface Attempt {
	readonly run: ClaimedRun;
	readonly host: ClaimingNode;
	/** 0 for the first one. */
	readonly number: number;
	/** Undefined until the attempt begins. */
	readonly token: number | undefined;
	/** Whether the function has read or stored its journal through this node. */
	readonly usesJournal: boolean;
	/** Only then may the run come back to a cordoned node. */
	readonly hasTolerations: boolean;
	/** True if the call has failed before the function started. */
	readonly wasRefused: boolean;
	/** Leaves the run to other nodes. */
	putBack(changes?: Partial<RunHead>, delay?: number): Promise<void>;
}

/** @param node where the function ran. Undefined if no node took the call */
export async function storeThrown(attempt: Attempt, error: unknown, node: string | undefined): Promise<void> {
	const { run, host, usesJournal } = attempt;
	if (node === undefined && isSkeinError(error))
		return attempt.putBack({ problem: error.message }, NO_NODE_RETRY_DELAY_MS);
	if (isSkeinError(error, "SKEIN_DURABLE_SLEEPS")) return suspend(attempt, error.details as unknown as Parked, node);
	if (isStopError(error) && isLeaving(findNode(host, node), run.head.cordons)) return interrupt(attempt, node);
	// A node of an earlier release cannot read the call or the journal.
	if (node !== host.name && (isSkeinError(error, "SKEIN_DURABLE_FORMAT") || isUnknownSection(error)))
		return attempt.putBack({ problem: `${node}: ${errorMessage(error)}` }, OLD_NODE_RETRY_DELAY_MS);
	// For example, the node cannot import the module or start a thread. That says nothing about the run.
	if (isSkeinError(error) && (attempt.wasRefused || error.details.isFaultOfNode === true)) {
		const { function: id } = run.head;
		warnOnce(`workflows: the runs of ${id} wait, because ${node} cannot start them: ${error.message}`, error.code, id);
		return attempt.putBack({ problem: `${node}: ${error.message}` }, NO_NODE_RETRY_DELAY_MS);
	}
	if (run.head.onCancel !== undefined && isCancelOf(run.id, error))
		return void (await host.connection.use((store) => store.cancel(run.id, true)));
	// Its code may be that of another release, which some node still has.
	if (isSkeinError(error, "SKEIN_DURABLE_CHANGED")) {
		const { function: id } = run.head;
		warnOnce(`workflows: the run ${run.id} of ${id} is paused: ${error.message}`, error.code, id);
		const hint = run.head.onCancel === undefined ? "" : " with --force, because it cannot undo its work";
		return attempt.putBack({ problem: error.message + hint }, CHANGED_CODE_RETRY_DELAY_MS);
	}
	const policy = { ...DEFAULT_POLICY, retries: run.head.retries };
	const delay = retryDelayAfter(error, (run.head.failures ?? 0) + 1, policy, host.random);
	if (delay !== undefined && usesJournal && (await run.isFinal()))
		return storeFailure(attempt, error, node ?? "", { advice: await whyNotRetried(attempt, true) });
	const wasRetried = delay === undefined && usesJournal && (run.head.failures ?? 0) > 0;
	const advice = wasRetried ? await whyNotRetried(attempt, false) : "";
	await storeFailure(attempt, error, node ?? "", { delay, advice });
}

/** @param delay the backoff in milliseconds until the next attempt. Without it the run has failed */
export function storeFailure(
	{ run, number, usesJournal }: Attempt,
	error: unknown,
	node: string,
	{ delay, advice = "" }: { delay?: number | undefined; advice?: string } = {},
): Promise<void> {
	const message = describeThrown(error).slice(0, MAX_MESSAGE_LENGTH) + advice;
	const attemptError = { message, at: new Date(realDate()).toISOString(), node };
	const head = {
		...cleared(run.head),
		errors: [...(run.head.errors ?? []), attemptError].slice(-MAX_RETAINED_ERRORS),
		failures: (run.head.failures ?? 0) + 1,
		attempts: number + 1,
		...(usesJournal ? { hasJournal: true as const } : {}),
	};
	return delay === undefined ? run.fail(head, valueBytes.ofError(error)) : run.sleep(head, delay);
}

function interrupt(attempt: Attempt, node: string | undefined): Promise<void> {
	const view = findNode(attempt.host, node);
	const { cordons = 0, stops = 0 } = attempt.run.head;
	const attempts = attempt.number + 1;
	// If its own node stays, the stop of another one has interrupted it.
	if (!isLeaving(view, cordons)) return attempt.putBack({ attempts, stops: stops + 1 });
	const mayReturn = attempt.hasTolerations && isOnlyCordoned(view);
	return attempt.putBack(mayReturn ? { attempts, cordons: cordons + 1 } : { attempts });
}

async function suspend(attempt: Attempt, parked: Parked, node: string | undefined): Promise<void> {
	const { run, token, number, host } = attempt;
	const { why, thread, args } = parked;
	if (why === "replaced") return;
	if (why === "interrupted") return interrupt(attempt, node);
	if (why === "stalls") return attempt.putBack({ attempts: number + 1, stalls: (run.head.stalls ?? 0) + 1 });
	if (args !== undefined) return run.restart(restarted(run.head, host.functions.find(run.head)), args);
	const home = thread === undefined ? {} : { home: { thread, token: token!, until: realDate() + host.idle } };
	return run.park({ ...cleared(run.head), attempts: number, hasJournal: true, ...home }, parked);
}

/** Names the failure that retries skip. @param isFinal whether the function has ended with an error that it had handled */
async function whyNotRetried({ run, host }: Attempt, isFinal: boolean): Promise<string> {
	const journal = (await host.connection.use((store) => store.history(run.id)))?.journal ?? [];
	const what = isFinal ? nameFinalError(journal) : nameSkippedStep(journal);
	if (what === undefined) return "";
	return ` (not retried, because the function continued after ${what} had failed${what.includes("step") ? STEP_ADVICE : ""})`;
}

const findNode = ({ runtime }: ClaimingNode, node: string | undefined): NodeView | undefined =>
	runtime.nodes().find(({ name }) => name === node);

/** Drops the fields that are stale once the function has reached its end or a wait. */
const cleared = ({ lost, problem, needsNode, home, worksAside, stalls, cordons, stops, ...head }: RunHead): RunHead =>
	head;

/** The head after `continueAsNew`. The new arguments come from today's code, and fit its contract. */
function restarted(before: RunHead, entry: RegisteredFunction | string): RunHead {
	const { failures, errors, hasJournal, trace, contract, calls, ...head } = cleared(before);
	const promised =
		typeof entry === "string" || entry.contract === "" ? {} : { contract: entry.contract, calls: entry.calls };
	return { ...head, ...promised, attempts: 0, restarts: (head.restarts ?? 0) + 1 };
}

const isUnknownSection = (error: unknown): boolean =>
	isSkeinError(error, "SKEIN_LINK_FRAME") && error.message.includes("is mandatory");

/** An error with `write` and `read` is only its class name and its data in the main thread of a node. */
const describeThrown = (thrown: unknown): string =>
	typeof thrown === "object" && !(thrown instanceof Error)
		? inspectValue(thrown, { breakLength: Number.POSITIVE_INFINITY })
		: hasErrors(thrown) && thrown.message === ""
			? thrown.errors.map(errorMessage).join("; ")
			: errorMessage(thrown);
