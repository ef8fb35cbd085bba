/** Reads runs for programs and people: one by its id or key, pages of them, their numbers, and a run's history. */
import { realDate } from "@skein/kernel";
import { endedHead, isRunId, type RunStatus, runId, shownHead } from "../run-records.js";
import type { FoundRun, QueueCounts, RunHistory, RunPage, RunQuery } from "../run-store.js";
import { largeValues } from "./large-values.js";
import { findIn, isOpen, type Located, locatedIn, locateRun, type RunStream } from "./locate-run.js";
import { retainedRun } from "./retained-run.js";
import { runNotes } from "./run-notes.js";
import type { RunQueue } from "./run-queue.js";
import { storedJournal } from "./stream-journal.js";
import { inBatches, STREAMS } from "./streams.js";

/** Runs that wait only for others have a later time. */
const MAX_SHOWN_MS = 367 * 24 * 3_600_000;
/** How many records are read for one page, unless its limit is higher. */
const MAX_SCANNED_RECORDS = 1_000;

/** Where the runs with each status are. */
const STREAMS_BY_STATUS: Readonly<Record<RunQuery["status"], readonly RunStream[]>> = {
	waiting: ["runs", "waits"],
	running: ["runs", "waits"],
	sleeping: ["waits"],
	failed: ["failed"],
	dismissed: ["ends"],
	completed: ["ends"],
	cancelled: ["ends"],
};

export const runViews = {
	async find(queue: RunQueue, id: string): Promise<FoundRun | undefined> {
		const run = await locateDetails(queue, id);
		return run && viewOf(run, run.stream === "runs" ? (await queue.deliveries()).last : 0);
	},

	async findByKey(queue: RunQueue, key: string, functions?: readonly string[]): Promise<readonly string[]> {
		const names = functions ?? (await runNotes.find(queue, "functions", "all"))?.ids ?? [];
		const found = await inBatches(names, async (name) => {
			const latest = await runNotes.find(queue, "latest", runId(key, name));
			const ids = [...(latest === undefined ? [] : [latest.run]), runId(key, name)];
			const runs = (await Promise.all(ids.map((id) => locateRun(queue, id)))).flatMap((run) => run ?? []);
			return runs.sort((a, b) => Number(isOpen(b)) - Number(isOpen(a)) || b.since.localeCompare(a.since)).slice(0, 1);
		});
		const old = await locateRun(queue, runId(key));
		const hasOld = old !== undefined && (functions?.includes(old.head.function) ?? true);
		const runs = found.flat();
		if (hasOld && !runs.some(({ head }) => head.function === old.head.function)) runs.push(old);
		if (functions === undefined && runs.length === 0) return searchKey(queue, key);
		return runs.map(({ id }) => id).slice(0, functions === undefined ? undefined : 1);
	},

	/**
	 * `next` has the index of the stream, the last record that was read, the last record of each stream at the first page, and the
	 * fingerprints of the listed runs that have a claim.
	 */
	async list(queue: RunQueue, { status, limit, after }: RunQuery): Promise<RunPage> {
		const streams = STREAMS_BY_STATUS[status];
		const lastOf = async (stream: RunStream): Promise<number> =>
			(await queue.manager.streams.info(STREAMS[stream])).state.last_seq;
		let [place = 0, sequence = 0, ...ends] = after?.split(" ").map(Number) ?? [
			0,
			0,
			...(await Promise.all(streams.map(lastOf))),
		];
		const claimed = new Set(ends.splice(streams.length));
		const taken = streams.includes("runs") ? (await queue.deliveries()).last : 0;
		const runs: FoundRun[] = [];
		for (
			let read = 0;
			place < streams.length && runs.length < limit && read < Math.max(limit, MAX_SCANNED_RECORDS);
			read += 1
		) {
			const stream = streams[place]!;
			if (stream === "runs" && status === "waiting") sequence = Math.max(sequence, taken);
			const [record] = await queue.list(stream, 1, { after: sequence });
			const end = stream === "runs" && status === "running" ? Math.min(taken, ends[place]!) : ends[place]!;
			const run = record && locatedIn(stream, record.id, record);
			// The renewal of a claim replaces the record of a running run.
			if (run === undefined || (run.sequence > end && !(stream === "waits" && status === "running"))) {
				[place, sequence] = [place + 1, 0];
				continue;
			}
			sequence = run.sequence;
			const view = viewOf(run, taken);
			const isListed =
				view.status === (status === "dismissed" ? "failed" : status) && !runs.some(({ id }) => id === run.id);
			if (!isListed || claimed.has(fingerprintOf(run)) || (await isElsewhere(queue, run, status))) continue;
			runs.push(view);
			if (stream === "waits" && status === "running") claimed.add(fingerprintOf(run));
		}
		return { runs, next: place < streams.length ? [place, sequence, ...ends, ...claimed].join(" ") : undefined };
	},

	/** Runs with a priority or a limit count as sleeping until they have ended. */
	async count(queue: RunQueue): Promise<QueueCounts> {
		const { waiting, running, last } = await queue.deliveries();
		const messages = async (stream: RunStream): Promise<number> =>
			(await queue.manager.streams.info(STREAMS[stream])).state.messages;
		const [oldest] = waiting === 0 ? [] : await queue.list("runs", 1, { after: last });
		const oldestSeconds = oldest === undefined ? 0 : Math.max(0, (realDate() - Date.parse(oldest.since)) / 1_000);
		return { waiting, running, sleeping: await messages("waits"), failed: await messages("failed"), oldestSeconds };
	},

	async history(queue: RunQueue, id: string): Promise<RunHistory | undefined> {
		const run = await locateDetails(queue, id);
		if (run === undefined || run.stream === "ends")
			return run === undefined || run.head.status === "failed" ? undefined : retainedRun.find(queue, id);
		const { attempts, failures = 0 } = run.head;
		const attempt = Math.max(0, (attempts ?? failures) - (run.stream === "failed" ? 1 : 0));
		const [args, journal] = await Promise.all([
			largeValues.get(queue, "arguments", run),
			storedJournal.list(queue, id),
		]);
		// It may have completed meanwhile.
		const hasCompleted = (await findIn(queue, "ends", id))?.head.status === "completed";
		return hasCompleted ? retainedRun.find(queue, id) : { args, attempt, journal };
	},
};

/** The last 48 bits of a run's id, which are those of a hash. */
const fingerprintOf = ({ id }: Located): number => Number.parseInt(id.slice(-12), 16);

/** For a failed run, the list of failed ones has more details than its end. */
async function locateDetails(queue: RunQueue, id: string): Promise<Located | undefined> {
	const run = isRunId(id) ? await locateRun(queue, id) : undefined;
	return run?.head.status === "failed" ? ((await findIn(queue, "failed", id)) ?? run) : run;
}

/** Whether another record says what has become of the run. */
async function isElsewhere(queue: RunQueue, run: Located, status: RunQuery["status"]): Promise<boolean> {
	const { id, stream } = run;
	if (status === "dismissed") return (await queue.find("failed", id)) !== undefined;
	if (status === "failed") return statusOf((await locateRun(queue, id, 1)) ?? run, 0) !== "failed";
	if (status !== "running" && status !== "waiting") return false;
	const others = stream === "runs" ? (["ends", "waits"] as const) : (["ends"] as const);
	return (await Promise.all(others.map((other) => queue.find(other, id)))).some((record) => record !== undefined);
}

/** Reads all runs, because releases before 0.4.0 did not note the functions of theirs. */
async function searchKey(queue: RunQueue, key: string): Promise<readonly string[]> {
	const ids = new Set<string>();
	for (const stream of ["runs", "waits", "failed", "ends"] as const)
		for (
			let [one] = await queue.list(stream, 1);
			one !== undefined;
			[one] = await queue.list(stream, 1, { after: one.sequence })
		)
			if (locatedIn(stream, one.id, one).head.key === key) ids.add(one.id);
	return [...ids];
}

/** @param taken the number of the last record in `runs` that a node has got */
function viewOf(run: Located, taken: number): FoundRun {
	const known = { id: run.id, since: run.since, status: statusOf(run, taken) };
	if (run.stream === "ends") return { ...endedHead(run.head), ...known };
	const { claim, woke, value, hasLargeEntries, isReused, mayHaveOldChildren, staleUntil, starting, due, ...head } =
		run.head;
	const isShown = known.status === "sleeping" && due !== undefined && due <= realDate() + MAX_SHOWN_MS;
	return { ...shownHead(head), ...(isShown ? { due } : {}), ...known };
}

function statusOf({ stream, head, sequence }: Located, taken: number): RunStatus {
	if (stream === "ends") return head.status!;
	if (stream === "failed") return stream;
	if (stream === "runs") return sequence <= taken ? "running" : "waiting";
	if (head.claim !== undefined) return "running";
	return head.cron !== undefined || (head.due ?? 0) > realDate() ? "sleeping" : "waiting";
}
