/** Lists and explains a dispatcher's pending and recently finished calls. */
import { type Explanation, inspectValue, MAX_EXPLANATION } from "@skein/kernel";
import { unlistedFunctions } from "../service/provided-services.js";
import type { CallLog } from "./call-log.js";
import type { FinalStatus } from "./ended-call.js";
import type { OutgoingCall } from "./outgoing-call.js";
import { RelayCall, taskIdOf } from "./relay-call.js";

/** A call in flight, as `Runtime.tasks()` lists it. */
export interface TaskView {
	/** The id of the task. */
	readonly id: string;
	/** The id of its function. */
	readonly function: string;
	/** `pending` while it waits for a node, and `running` once a node has it. */
	readonly status: "pending" | "running";
	/** The name of its node. Absent while it is pending. */
	readonly node?: string;
	/** The number of the attempt, starting at 0. */
	readonly attempt: number;
	/** The milliseconds since the call was spawned. */
	readonly age: number;
	/** The milliseconds for which the call has waited for a node. */
	readonly waited: number;
	/** The bytes of the arguments, and of what the runtime sends with them. */
	readonly sent: number;
	/** The task's latest report: a number as it is, anything else as a string of at most 200 characters. */
	readonly progress?: number | string;
}

/** A call that has ended. */
export interface EndedTask extends Omit<TaskView, "status"> {
	/** The outcome of the call. */
	readonly status: FinalStatus;
	/** The milliseconds for which the node had the call, including the round trip. */
	readonly ran: number;
	/** The bytes of the result. */
	readonly received: number;
	/** The error in one line. */
	readonly error?: string;
}

/** A snapshot of a runtime's calls. `Runtime.tasks()` returns it. */
export interface TaskList {
	/** The number of calls that a node has. */
	readonly running: number;
	/** The number of calls that wait for a node. */
	readonly pending: number;
	/** How many of the runtime's own calls have had an outcome since it started. */
	readonly finished: number;
	/** The calls in flight, oldest first. */
	readonly tasks: readonly TaskView[];
	/**
	 * The calls that ended last, newest first. There are some hundreds at most. If very many calls end, the list has
	 * some of each second, and most of the failed ones.
	 */
	readonly ended: readonly EndedTask[];
}

/** Selects the tasks that `Runtime.tasks()` lists. It does not affect the totals. */
export interface TaskFilter {
	/** A substring of the function's id. */
	readonly function?: string;
	/** The name of the node. */
	readonly node?: string;
	/** The status of a call in flight, or the outcome of one that has ended. */
	readonly status?: TaskView["status"] | FinalStatus;
	/** The maximum length of each of the two lists. Default: 100. */
	readonly most?: number;
}

export interface ListedCalls {
	readonly calls: readonly OutgoingCall[];
	readonly log: Pick<CallLog, "recent">;
	/** The first half of the ids of this runtime's own calls. The calls of its tasks are in the list, too. */
	readonly origin: number;
	/** The number of calls that this runtime itself has made. */
	readonly made: number;
	/** The time of the runtime's clock. */
	readonly now: number;
}

/** If there are more calls, only this many are sorted, because a listing must not delay the calls. */
const MAX_SORTED_CALLS = 10_000;

export function listTasks({ calls, log, origin, made, now }: ListedCalls, filter: TaskFilter = {}): TaskList {
	const { most = 100 } = filter;
	const own = calls.filter((call) => !(call instanceof RelayCall)).length;
	const isListed = listing();
	const listed = calls.filter(({ entry }) => isListed(entry.id));
	const running = listed.filter(isRunning).length;
	const fits = fitting(filter, isListed);
	const found = listed.filter((call) => fits({ function: call.entry.id, node: nodeOf(call), status: statusOf(call) }));
	const oldest = found.slice(0, MAX_SORTED_CALLS).sort((one, other) => one.sequence - other.sequence);
	const view = (call: OutgoingCall): TaskView => {
		const node = nodeOf(call);
		const since = call.made?.at ?? now;
		return {
			id: taskIdOf(call, origin),
			function: call.entry.id,
			status: statusOf(call),
			...(node === undefined ? {} : { node }),
			attempt: call.attempt,
			age: now - since,
			waited: (node === undefined ? now : (call.entered?.at ?? now)) - since,
			sent: call.sent,
			...progressOf(call),
		};
	};
	return {
		running,
		pending: listed.length - running,
		finished: made - own,
		tasks: oldest.slice(0, most).map(view),
		ended: log.recent
			.filter(fits)
			.slice(0, most)
			.map(({ made, entered = made, ended, node, error, stack: _, shown: __, ...rest }) => ({
				...rest,
				...(node === undefined ? {} : { node }),
				age: now - made,
				waited: (node === undefined ? ended : entered) - made,
				ran: node === undefined ? 0 : ended - entered,
				...(error === undefined ? {} : { error }),
			})),
	};
}

interface Sought {
	readonly function: string;
	readonly node: string | undefined;
	readonly status: string;
}

function progressOf({ reported }: OutgoingCall): Pick<TaskView, "progress"> {
	if (reported === undefined) return {};
	if (typeof reported === "number") return { progress: reported };
	return { progress: (typeof reported === "string" ? reported : inspectValue(reported, INLINE)).slice(0, 200) };
}

const INLINE = { breakLength: Number.POSITIVE_INFINITY, depth: 2, maxArrayLength: 10, maxStringLength: 200 };

type IsListed = (id: string) => boolean;

/** Leaves out the calls by which nodes query each other, for example for this list. */
export function listing(): IsListed {
	const unlisted = unlistedFunctions();
	return (id) => !id.startsWith("$skein/") && !unlisted.has(id);
}

const fitting =
	(filter: TaskFilter, isListed: IsListed) =>
	(one: Sought): boolean =>
		isListed(one.function) &&
		(filter.function === undefined || one.function.includes(filter.function)) &&
		(filter.node === undefined || one.node === filter.node) &&
		(filter.status === undefined || one.status === filter.status);

export const isRunning = ({ isUnplaced, node }: OutgoingCall): boolean => !isUnplaced && node !== undefined;
const statusOf = (call: OutgoingCall): TaskView["status"] => (isRunning(call) ? "running" : "pending");
const nodeOf = (call: OutgoingCall): string | undefined => (isRunning(call) ? call.node : undefined);

/** Why a task runs on its node, or why it is pending. `Runtime.explainTask()` returns it. */
export interface TaskExplanation extends Explanation {
	/** The id of the task. */
	readonly task: string;
	/** The id of its function. */
	readonly function: string;
	/** `pending` while it waits for a node, and `running` once a node has it. */
	readonly status: "pending" | "running";
	/** The name of its node. Absent while it is pending. */
	readonly node?: string;
	/** The number of the attempt, starting at 0. */
	readonly attempt: number;
}

/** The longest summary, in characters, if the reasons of the single nodes are left out. */
const MAX_SUMMARY_LENGTH = 4 * 1024;

/**
 * Finds what a dispatcher knows about a task by its id: where it runs and why, or why it waits.
 * @param origin the first half of the ids of this runtime's own calls. The calls of its tasks have other ids
 * @param explain says why a call is on its node
 */
export function explainTask(
	task: string,
	calls: readonly OutgoingCall[],
	origin: number,
	explain: (call: OutgoingCall) => Explanation,
): TaskExplanation | undefined {
	const call = calls.find((one) => one.sequence > 0 && taskIdOf(one, origin) === task);
	if (call === undefined) return undefined;
	const { entry, node, attempt } = call;
	const waits = call.isUnplaced || node === undefined;
	const place = waits ? {} : { node };
	const basics = {
		task,
		function: entry.id,
		status: waits ? ("pending" as const) : ("running" as const),
		attempt,
		...place,
	};
	const { summary, remedy, scores, rejections } = explain(call);
	const whole = { ...basics, summary, ...(remedy === undefined ? {} : { remedy }), scores, rejections };
	if (JSON.stringify(whole).length <= MAX_EXPLANATION) return whole;
	return { ...whole, summary: summary.slice(0, MAX_SUMMARY_LENGTH), scores: {}, rejections: {} };
}
