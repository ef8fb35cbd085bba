/** Lets people inspect the runs in the store, cancel them and retry them, as `skein durable` does. */
import { createHash, timingSafeEqual } from "node:crypto";
import { realDate } from "@skein/kernel";
import { currentCaller, currentService, distributed, type NodeService } from "@skein/runtime/seam";
import { linkStep } from "./journal/stored-journal.js";
import { retryFor } from "./run-access.js";
import { checkedId, lastError, requireRun, runsWith } from "./run-lists.js";
import { isRunId, type RunError, type RunStatus } from "./run-records.js";
import type { FoundRun, QueueCounts, RunStore } from "./run-store.js";
import { valueBytes } from "./stored-record.js";

interface HasStore extends NodeService {
	ask<T>(query: (store: RunStore) => Promise<T>): Promise<T>;
}

export interface RunView {
	readonly id: string;
	readonly key: string;
	readonly function: string;
	readonly status: RunStatus;
	/** When it got this status, in ISO 8601. */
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

/** How many runs of each status are listed, the oldest first. */
const MAX_ENTRIES = 50;

const service = { module: import.meta.url, service: "durable" };
const queryStore = <T>(query: (store: RunStore) => Promise<T>): Promise<T> => currentService<HasStore>().ask(query);

/** What waits, runs, sleeps or has failed. */
export const listRuns = distributed(
	{ id: "$skein/runs", ...service },
	(): Promise<RunList> =>
		queryStore(async (store) => {
			const runs = new Map<string, RunView>();
			for await (const run of runsWith(store, ["running", "waiting", "sleeping", "failed"], MAX_ENTRIES))
				runs.set(run.id, viewOf(run));
			return { counts: await store.count(), runs: [...runs.values()] };
		}),
);

function viewOf(run: FoundRun): RunView {
	const { id, key, function: name, status, since, due, failures = 0, errors = [], isParked } = run;
	const error = lastError(run);
	return {
		...{ id, key, function: name, status, since, failures, errors },
		...(due === undefined ? {} : { due }),
		...(isParked === undefined ? {} : { isParked }),
		...(error === undefined ? {} : { error }),
	};
}

/**
 * Its id does not begin with `$skein/`, because a peer that may only inspect tasks must not change any.
 * @throws SKEIN_DURABLE_UNKNOWN
 */
export const changeRun = distributed(
	{ id: "skein/durable/change", ...service },
	async (id: string, how: "retry" | "cancel"): Promise<void> => {
		const [caller, at, request] = [currentCaller(), realDate(), {}];
		await queryStore<unknown>((store) =>
			how === "retry" ? retryFor(caller, store, id, at, request) : store.cancel(checkedId(id)),
		);
	},
);

/**
 * The run's function, its key, its generation or 0, and its id in the store, which differs from the id that a transaction gave.
 * @throws SKEIN_DURABLE_UNKNOWN
 */
export const functionOf = distributed(
	{ id: "skein/durable/function-of", ...service },
	(id: string): Promise<Pick<RunView, "id" | "function" | "key"> & { readonly generation: number }> =>
		queryStore(async (store) => {
			const run = await requireRun(store, id);
			return { id: run.id, function: run.function, key: run.key, generation: run.generation ?? 0 };
		}),
);

/** Whether the run has created a link with this secret for the signal, and has neither completed nor been cancelled. */
export const hasLink = distributed(
	{ id: "skein/durable/has-link", ...service },
	(id: string, signal: string, secret: string): Promise<boolean> =>
		queryStore(async (store) => {
			const run = isRunId(id) ? await store.find(id) : undefined;
			if (run === undefined || run.status === "completed" || run.status === "cancelled") return false;
			const entries = (await store.history(id))?.journal ?? [];
			const known = entries.find(({ group, name }) => group === "step" && name === linkStep(signal));
			return known !== undefined && isSame(String(valueBytes.toValue(known.bytes)), secret);
		}),
);

/** Compares in constant time, so that timing reveals nothing about the secret. */
function isSame(one: string, other: string): boolean {
	const [a, b] = [one, other].map((text) => createHash("sha256").update(text).digest());
	return timingSafeEqual(a!, b!);
}
