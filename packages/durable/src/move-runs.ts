/** Copies all runs of one store to another. Both are drained meanwhile, and nothing is removed from the source. */
import { randomUUID } from "node:crypto";
import { type Clock, SkeinError, wait } from "@skein/kernel";
import type { RunStore } from "./run-store.js";
import { STATE } from "./sql/tables.js";
import type { WholeRun } from "./whole-run.js";

/** Programs may still store runs and signals, so the source is read until nothing is new, but at most this often. */
const MAX_PASSES = 5;
const MAX_LISTED_PROBLEMS = 20;
const POLL_MS = 250;

/** Sends a request to a store, and retries it during a short outage. */
export type UseStore = <T>(request: (store: RunStore) => Promise<T>) => Promise<T>;

export interface MoveOptions {
	readonly source: UseStore;
	readonly target: UseStore;
	readonly clock: Clock;
	/** For how many milliseconds it waits for running runs. */
	readonly timeout: number;
	/** Called once if it has to wait for them. */
	readonly onWait: () => void;
}

export interface MoveReport {
	/** How many runs of the source the target has now, by their status in the source. */
	readonly runs: Readonly<Record<string, number>>;
	/** How many copies this move has written. A run that has changed meanwhile counts again. */
	readonly written: number;
	/** How many runs were not copied. */
	readonly missing: number;
	/** The first of those. */
	readonly problems: readonly { readonly id: string; readonly reason: string }[];
	/** False if the source was still changing at the end. */
	readonly isSettled: boolean;
	/** Whether the target is still drained. */
	readonly isTargetDrained: boolean;
}

/** By the values of `STATE`. */
const STATUSES = ["waiting", "waiting", "running", "sleeping", "completed", "failed", "cancelled", "failed"];
const RUNNING = "it is still running";
const CONFLICT = "the target has another run with its key, or another state of it; move into an empty store";

/** @throws SKEIN_CONFIG_INVALID if the stores are the same, and the errors of the stores */
export async function moveRuns(options: MoveOptions): Promise<MoveReport> {
	const { source, target } = options;
	const mark = randomUUID();
	await target(({ transfer }) => transfer.setMark!(mark));
	if (await source(async ({ transfer }) => transfer.hasMark?.(mark)))
		throw new SkeinError(
			"SKEIN_CONFIG_INVALID",
			"the source and the target are the same store; give --to another address",
		);
	const wasDrained = await target((store) => store.isDrained());
	await source((store) => store.setDrained(true));
	await waitForAttempts(options);
	// A run must not start there before the runs that it waits for have arrived.
	await target((store) => store.setDrained(true));
	let pass = await copyAll(options);
	let { written } = pass;
	for (let passes = 1; pass.written > 0 && passes < MAX_PASSES; passes += 1) {
		pass = await copyAll(options);
		written += pass.written;
	}
	const isSettled = pass.written === 0;
	const isTargetDrained = wasDrained || (written > 0 && (!isSettled || pass.missing > 0));
	if (!isTargetDrained) await target((store) => store.setDrained(false));
	return { ...pass, written, isSettled, isTargetDrained };
}

/** Runs that outlast the timeout are reported by `copyAll`. */
async function waitForAttempts({ source, clock, timeout, onWait }: MoveOptions): Promise<void> {
	const deadline = clock.now() + timeout;
	for (let polls = 0; clock.now() < deadline && (await source(({ transfer }) => transfer.isBusy())); polls += 1) {
		if (polls === 0) onWait();
		await wait(clock, POLL_MS);
	}
}

async function copyAll({ source, target }: MoveOptions): Promise<Omit<MoveReport, "isSettled" | "isTargetDrained">> {
	const token = await source(({ transfer }) => transfer.lastToken());
	const runs: Record<string, number> = {};
	const problems: MoveReport["problems"][number][] = [];
	let [written, missing] = [0, 0];
	const miss = (id: string, reason: string): void => {
		missing += 1;
		if (problems.length < MAX_LISTED_PROBLEMS) problems.push({ id, reason });
	};
	let after: string | undefined;
	do {
		const page = await source(({ transfer }) => transfer.exportRuns(after));
		const isRunning = ({ state }: WholeRun): boolean => state === STATE.running;
		for (const { id, reason } of page.problems) miss(id, reason);
		for (const { id } of page.runs.filter(isRunning)) miss(id, RUNNING);
		const idleRuns = page.runs.filter((run) => !isRunning(run));
		const outcomes = await target(({ transfer }) => transfer.importRuns!(idleRuns, token));
		for (const [index, { id, state }] of idleRuns.entries()) {
			// The row that names the latest run of a key is not a run.
			const status = STATUSES[state];
			if (status === undefined) continue;
			if (outcomes[index] === "conflict") miss(id, CONFLICT);
			else runs[status] = (runs[status] ?? 0) + 1;
			if (outcomes[index] === "copied") written += 1;
		}
		after = page.next;
	} while (after !== undefined);
	return { runs, written, missing, problems };
}
