/** What is stored about a run while it is retained, and what follows from that: its id and its rank. */
import { hash, randomUUID } from "node:crypto";
import { realDate, SkeinError } from "@skein/kernel";
import type { StepPolicy } from "./step-policy.js";

/**
 * The status of a run: `waiting` for a node, `running`, `sleeping` (suspended until a timer, a signal or its next
 * retry), `completed` with a result, `failed` permanently, or `cancelled`.
 */
export type RunStatus = "waiting" | "running" | "sleeping" | EndHead["status"];

/** What the journal has of a durable call that a run has made. */
export interface RecordedCall {
	readonly run: string;
	/** Whether it ends with the run: it has no key, delay or schedule of its own. */
	readonly isOwn: boolean;
	/** Set if the id can mean another run at another call. Then the journal has a result for each call. */
	readonly position?: number | string;
}

/** A run that must still happen. Its arguments follow this record. */
export interface RunHead {
	/** The id of the function. */
	readonly function: string;
	/** What the function promised to the program that stored the run. Absent if that program was not built. */
	readonly contract?: string;
	/** Earlier contracts of the function that fit the arguments, too. */
	readonly calls?: readonly string[];
	readonly key: string;
	/** Set if the key was made for this call, so that no other call can have it. */
	readonly hasOwnKey?: true;
	/** How often the run is retried after an error of the function. */
	readonly retries: number;
	/** The default options of its steps. */
	readonly steps?: Partial<StepPolicy>;
	readonly onCancel?: "throw";
	/** How often it has continued as new. Absent if it never has. */
	readonly restarts?: number;
	/** The span of the caller, to whose trace all attempts belong. */
	readonly trace?: string;
	/** Where the suspended function is in memory: its thread, the token of its last call, and until when, in milliseconds since 1970. */
	readonly home?: { readonly thread: number; readonly token: number; readonly until: number };
	/** Set if work that runs concurrently with a wait has woken the run. */
	readonly worksAside?: true;
	/** How often it was moved to another thread for lack of progress, since it last waited or failed. */
	readonly stalls?: number;
	/** How often it was interrupted by a cordon that it tolerates, since it last waited or failed. */
	readonly cordons?: number;
	/** The same for the stops of other nodes. */
	readonly stops?: number;
	/** How many attempts have failed. Absent if none has. */
	readonly failures?: number;
	/** How many attempts have begun. Absent in records older than 0.2.0, where it is the same as `failures`. */
	readonly attempts?: number;
	/** The errors of the last attempts, the latest at the end. */
	readonly errors?: readonly RunError[];
	/** When the run must be woken, in milliseconds since 1970. Set only while it sleeps. */
	readonly due?: number;
	/** Greater goes first. Absent for 0. */
	readonly priority?: number;
	readonly limit?: LimitRule;
	/** Set while a node works on a run with a priority or a limit. Such runs are not moved to another stream for that. */
	readonly claim?: {
		/** A random id. */
		readonly by: string;
		/** How many nodes have taken the run since it last slept. */
		readonly times: number;
	};
	/** Set for a schedule, which creates a run at each of its times. */
	readonly cron?: CronRule;
	/** Set while the run waits for a signal, another run or a time, and may be woken by them. */
	readonly isParked?: true;
	/** Set if the journal has more than releases before 0.3.0 know. Those leave the run to others. */
	readonly hasJournal?: true;
	/** The run that has made this call. It may wait for the result. */
	readonly parent?: string;
	/** The call that has stored the run with `reuse` or `debounce`, so that a replay or a repeated request does not store another. */
	readonly call?: string;
	/**
	 * Distinguishes the runs that have had the same key, and is part of the keys of their children. The store sets it.
	 * Absent if the key was made for this call, and in runs of releases before 0.4.0.
	 */
	readonly generation?: number;
	/** The latest run of a schedule with `overlap`. */
	readonly last?: string;
	/** Set while a schedule with `overlap: "queue"` is behind: the time for which its next run is created. */
	readonly owed?: number;
	/** How often the run was lost with its thread or node before it was put back into the queue. */
	readonly lost?: number;
	/** Set if a node without the function has had the run. */
	readonly needsNode?: true;
	/** Why no node runs it. */
	readonly problem?: string;
	/** The number of the record from which the run was woken. */
	readonly woke?: number;
	/** The name of the arguments in the server's object store, if they do not follow this record. */
	readonly value?: string;
}

/** What all runs with the same key may do together. */
export interface LimitRule {
	readonly key: string;
	/** How many may run at the same time. */
	readonly concurrency?: number;
	/** How many may start within `per` milliseconds. */
	readonly rate?: number;
	readonly per: number;
}

/** A cancelled run counts towards its `concurrency` until its attempt has stopped, but for no longer than this. */
export const MAX_STOPPING_MS = 60_000;

/** The signal that asks a run with `onCancel` to end. It is never taken, so each attempt sees it. */
export const CANCEL_SIGNAL = "$skein/cancel";

export interface CronRule {
	readonly expression: string;
	readonly timeZone: string;
	/** What happens after a time at which nobody woke the schedule. */
	readonly missed: "run" | "skip";
	/** What happens at a time at which the run before is still open. Absent if both may be open. */
	readonly overlap?: "skip" | "queue";
}

export interface RunError {
	readonly message: string;
	/** ISO 8601. */
	readonly at: string;
	/** The name of the node. */
	readonly node: string;
}

/** How a run ended. The result or the error follows this record. */
export interface EndHead {
	readonly status: "completed" | "failed" | "cancelled";
	readonly function: string;
	readonly key: string;
	/** The name of the result in the server's object store, if it does not follow this record. */
	readonly value?: string;
}

/**
 * Creates the id of a run from its function and its key.
 * @param of the id of the function. Without it, the id is the one that 0.2.0 gave to the key.
 */
export function runId(key: string, of?: string): string {
	const digest = hash("sha256", of === undefined ? key : `${of}\n${key}`);
	return GENERATED_KEY.test(key) ? key.slice(0, 12) + digest.slice(12) : digest;
}

/** The form of the keys of `generateKey`. */
const GENERATED_KEY = /^[0-9a-f]{12}-skein-[0-9a-f-]{36}$/;

/**
 * The key of a call that names none. It begins with the time, and so does the id of its run. So new ids are neighbours in the
 * index of a store, which then writes one page for a batch instead of one for each run.
 */
export function generateKey(): string {
	return `${Math.floor(realDate()).toString(16).padStart(12, "0")}-skein-${randomUUID()}`;
}

/** A key can have several runs that are stored at once. Each after the first gets its id from this. */
export const numberedKey = (key: string, number: number): string => `${key} (${number})`;

/** Any other string could not be a part of a subject, or would mean several runs there. */
export const isRunId = (text: unknown): boolean => typeof text === "string" && /^[0-9a-f]{64}$/.test(text);

const RECEIPT = "0".repeat(12);

/** The id of a call in a user's transaction. It has the form of a run's id, and after the commit it names the run that the call has got. */
export const generateReceipt = (): string => RECEIPT + runId(generateKey()).slice(RECEIPT.length);
export const isReceipt = (id: unknown): boolean => typeof id === "string" && id.startsWith(RECEIPT);

/** Without the fields that only the engine needs. */
export const shownHead = ({
	hasOwnKey,
	hasJournal,
	needsNode,
	lost,
	home,
	worksAside,
	stalls,
	cordons,
	stops,
	trace,
	...head
}: RunHead): RunHead => head;

/** What every store retains of the head of a run that has ended. */
export const endedHead = ({
	function: name,
	key,
	generation,
}: RunHead): Pick<RunHead, "function" | "key" | "generation"> => ({
	function: name,
	key,
	...(generation === undefined ? {} : { generation }),
});

/**
 * Whether a later run has taken the id of the run with this generation. A head without one proves nothing, because a node of 0.3.0
 * drops it when it ends a run.
 */
export const isReplaced = (head: Pick<RunHead, "generation">, generation: number | undefined): boolean =>
	generation !== undefined && head.generation !== undefined && head.generation !== generation;

export const stillRunning = (id: string): SkeinError =>
	new SkeinError("SKEIN_DURABLE_STEP", `${id} is running; retry the step when its current attempt has ended`);

export const unknownRun = (id: string): SkeinError =>
	new SkeinError(
		"SKEIN_DURABLE_UNKNOWN",
		`no workflow run ${id} is stored${isRunId(id) ? "" : "; if that is a key, use durableRun(fn, key)"}`,
		{ details: { run: id } },
	);

export const keyOfOpenRun = ({ function: name, key }: RunHead): SkeinError =>
	new SkeinError(
		"SKEIN_FUNCTION_OPTIONS",
		`durable(): an open run of ${name} has the key ${JSON.stringify(key)}; give the schedule another key`,
	);

export const stillOpen = (run: string): SkeinError =>
	new SkeinError(
		"SKEIN_FUNCTION_OPTIONS",
		`the schedule allows no overlap, and its previous run ${run} has not ended; wait for that run or cancel it`,
	);

/** What all nodes know of a waiting run without reading it. Runs without a rank start in their order. */
export interface Rank {
	/** Greater goes first. */
	readonly priority: number;
	/** Names the group of runs that share a limit. Empty if the run has no limit. */
	readonly group: string;
	/** The id of the function, if a node without it has had the run. Only nodes with the function take it then. */
	readonly needs?: string;
}

type RankedHead = Pick<RunHead, "function" | "priority" | "limit" | "cron" | "needsNode">;

/** What makes a run start before or after others: its priority and its limit. */
export function rankOf({ priority = 0, limit, cron, needsNode, function: needs }: RankedHead): Rank | undefined {
	if (cron !== undefined || (priority === 0 && limit === undefined && needsNode !== true)) return undefined;
	return { priority, group: limit === undefined ? "" : groupOf(limit), ...(needsNode === true ? { needs } : {}) };
}

export const groupOf = ({ key }: LimitRule): string => runId(key);

/** As a header of the record. */
export const rankHeader = {
	write: ({ priority, group, needs }: Rank): string =>
		`${priority} ${group}${needs === undefined ? "" : ` ${encodeURIComponent(needs)}`}`,
	read(text: string): Rank | undefined {
		const [priority = "", group = "", needs] = text.split(" ");
		if (text === "" || !Number.isInteger(Number(priority))) return undefined;
		return { priority: Number(priority), group, ...(needs === undefined ? {} : { needs: decodeURIComponent(needs) }) };
	},
};
