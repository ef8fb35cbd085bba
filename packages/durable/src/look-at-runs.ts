/** Lets people look at the runs on the server, cancel them and make them again, as `skein durable` does. */
import { createHash, timingSafeEqual } from "node:crypto";
import { currentService, distributed, type NodeService } from "@skein/runtime/seam";
import { linkStep, storedJournal } from "./journal/stored-journal.js";
import { type RunStatus, runControl } from "./run-control.js";
import type { QueueCounts, RunQueue } from "./run-queue.js";
import type { RunError } from "./run-records.js";
import { isRunId } from "./run-records.js";
import { valueBytes } from "./stored-record.js";

interface HasQueue extends NodeService {
	ask<T>(question: (queue: RunQueue) => Promise<T>): Promise<T>;
}

export interface RunView {
	readonly id: string;
	readonly key: string;
	readonly function: string;
	readonly status: RunStatus;
	/** When its latest record was stored, in ISO 8601. */
	readonly since: string;
	/** When it must be woken, in milliseconds since 1970. */
	readonly due?: number;
	/** Set while it waits for a signal, another run or a time. */
	readonly isParked?: true;
	readonly failures: number;
	/** The last error. */
	readonly error?: string;
	/** The last attempts that have failed. */
	readonly errors: readonly RunError[];
}

export interface RunList {
	readonly counts: QueueCounts;
	readonly runs: readonly RunView[];
}

/** How many runs of each kind are listed, the oldest first. */
const MAX_ENTRIES = 50;

const service = { module: import.meta.url, service: "durable" };
const ask = <T>(question: (queue: RunQueue) => Promise<T>): Promise<T> => currentService<HasQueue>().ask(question);

/** What waits, runs, sleeps or has failed. */
export const listRuns = distributed(
	{ id: "$skein/runs", ...service },
	(): Promise<RunList> =>
		ask(async (queue) => {
			const lists = await Promise.all(
				(["runs", "waits", "failed"] as const).map((place) => runControl.list(queue, place, MAX_ENTRIES)),
			);
			const runs = lists
				.flat()
				.map(({ id, key, function: name, status, since, due, failures = 0, errors = [], problem, isParked }) => ({
					...{ id, key, function: name, status, since, failures, errors },
					...(due === undefined ? {} : { due }),
					...(isParked === undefined ? {} : { isParked }),
					...(problem === undefined && errors.length === 0 ? {} : { error: problem ?? errors.at(-1)!.message }),
				}));
			return { counts: await queue.count(), runs };
		}),
);

/**
 * Its id does not begin with `$skein/`, because whoever may only look at tasks must not change any.
 * @throws SKEIN_DURABLE_UNKNOWN
 */
export const changeRun = distributed(
	{ id: "skein/durable/change", ...service },
	async (id: string, how: "retry" | "cancel"): Promise<void> => {
		await ask<unknown>((queue) => runControl[how](queue, id));
	},
);

/**
 * The id of the run's function.
 * @throws SKEIN_DURABLE_UNKNOWN
 */
export const functionOf = distributed(
	{ id: "skein/durable/function-of", ...service },
	(id: string): Promise<string> => ask(async (queue) => (await runControl.find(queue, id)).function),
);

/** Whether the run has made a link with this secret for the signal. */
export const hasLink = distributed(
	{ id: "skein/durable/has-link", ...service },
	(id: string, signal: string, secret: string): Promise<boolean> =>
		ask(async (queue) => {
			if (!isRunId(id)) return false;
			const entries = await storedJournal.list(queue, id);
			const known = entries.find(({ group, name }) => group === "step" && name === linkStep(signal));
			return known !== undefined && isSame(String(valueBytes.toValue(known.bytes)), secret);
		}),
);

/** It takes a time that tells nothing about the secret. */
function isSame(one: string, other: string): boolean {
	const [a, b] = [one, other].map((text) => createHash("sha256").update(text).digest());
	return timingSafeEqual(a!, b!);
}
