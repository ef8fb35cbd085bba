/** Stores new runs, and decides what a call gets whose key has been used. */
import { realDate } from "@skein/kernel";
import { reuseHolder, warnOfReplacedRun } from "../key-warnings.js";
import { numberedKey, type RunHead, rankOf, runId } from "../run-records.js";
import type { NewRun } from "../run-store.js";
import { writeRecord } from "../stored-record.js";
import { findLeftovers } from "./key-leftovers.js";
import { withKeyLock } from "./key-lock.js";
import { largeValues } from "./large-values.js";
import { findIn, isOpen, type Located, locateRun } from "./locate-run.js";
import { runControl } from "./run-control.js";
import { runEnds } from "./run-ends.js";
import { runLinks } from "./run-links.js";
import { type Notes, runNotes } from "./run-notes.js";
import type { RunQueue } from "./run-queue.js";
import { isSameSchedule, runSchedule } from "./run-schedule.js";
import type { StreamHead } from "./streams.js";

/** Returns the id of the run that now has the key. */
export async function addRun(queue: RunQueue, run: NewRun): Promise<string> {
	const { hasOwnKey, parent, cron } = run.head;
	if (hasOwnKey === true) return parent === undefined ? store(queue, run) : addChild(queue, run, parent);
	const call = { add: () => addWithKey(queue, run), find: () => findHolder(queue, run) };
	const id = await (run.isDebounced === true ? debounce(queue, run) : withKeyLock(queue, run, call));
	if (parent !== undefined && cron === undefined) await runEnds.retainFor(queue, id, parent);
	return id;
}

async function addWithKey(queue: RunQueue, run: NewRun): Promise<string> {
	const { id, head, args } = run;
	const { earlier, note } = await findEarlier(queue, run);
	if (head.cron === undefined) {
		const holder = holderAmong(earlier, run);
		if (holder !== undefined) return idOfHolder(run, holder);
		return (run.reuse === undefined ? addKeyed : addNext)(queue, run, { earlier, note });
	}
	const schedule = earlier.find(isOpen)?.id ?? id;
	if ((await findIn(queue, "ends", schedule))?.head.status === "completed") warnOfReplacedRun(head);
	await runSchedule.repeat(queue, schedule, { head: { ...head, cron: head.cron }, body: args });
	return schedule;
}

/** What `addWithKey` would return without storing anything. */
async function findHolder(queue: RunQueue, run: NewRun): Promise<string | undefined> {
	const { id, head, args } = run;
	// With `reuse`, `earlier` includes the run with the id itself.
	const [{ earlier }, own] = await Promise.all([
		findEarlier(queue, run),
		run.reuse === undefined ? locateRun(queue, id, 1) : undefined,
	]);
	if (head.cron !== undefined) {
		const there = [...earlier, own].find(isOpen);
		return there !== undefined && isSameSchedule(there, { head, body: args }) ? there.id : undefined;
	}
	const holder = holderAmong(earlier, run) ?? (own && holderAmong([own], run));
	return holder && idOfHolder(run, holder);
}

function holderAmong(runs: readonly Located[], run: NewRun): Located | undefined {
	const [last] = runs.toSorted((one, other) => Date.parse(other.since) - Date.parse(one.since));
	const holder = runs.find((one) => isOpen(one) || isSameCall(one, run.head)) ?? last;
	return holder !== undefined && holdsKey(holder, run) ? holder : undefined;
}

/** Changes nothing if the queue has a run with this id. */
async function store(queue: RunQueue, { id, head, args, delay }: NewRun): Promise<string> {
	const record = await largeValues.put(queue, "arguments", { head, body: args });
	if (!(await runSchedule.once(queue, id, { ...record, delay }))) await largeValues.remove(queue, record.head);
	return id;
}

/** A new run under a used key makes the same calls as the old one, and must not get that one's children. */
async function addChild(queue: RunQueue, run: NewRun, parentId: string): Promise<string> {
	const parent = (await locateRun(queue, parentId))?.head;
	const key = numberedKey(run.head.key, parent?.generation ?? 0);
	const keepsId =
		parent?.generation === undefined ||
		(parent.mayHaveOldChildren === true && (await locateRun(queue, run.id, 3)) !== undefined);
	const child = keepsId ? run : { ...run, id: runId(key, run.head.function), head: { ...run.head, key } };
	const isOwn = run.delay === 0;
	const [there] = await Promise.all([
		locateRun(queue, child.id, 1),
		isOwn && runLinks.add(queue, parentId, { child: child.id }),
	]);
	// The parent made this call before it learned that it was cancelled.
	if (there === undefined && isOwn && parent?.status === "cancelled") {
		await runControl.end(queue, child.id, child.head);
		return child.id;
	}
	if (there === undefined) await store(queue, child);
	// A cancel stores the end first. So it finds the link and the child, or the end is found here.
	if (isOwn && (await findIn(queue, "ends", parentId))?.head.status === "cancelled")
		await runControl.cancel(queue, child.id);
	return child.id;
}

interface Earlier {
	/** The runs with the key, also under earlier ids of the function, and under the id of 0.2.0, which was made of the key alone. */
	readonly earlier: readonly Located[];
	readonly note: Latest | undefined;
}
type Latest = Notes["latest"] & { readonly sequence: number };

async function findEarlier(queue: RunQueue, { id, head, aliases, reuse }: NewRun): Promise<Earlier> {
	const named = [id, ...aliases.map((name) => runId(head.key, name))];
	const locate = (ids: readonly string[], reads: number) => Promise.all(ids.map((one) => locateRun(queue, one, reads)));
	const [notes, first] = await Promise.all([
		Promise.all(named.map((one) => runNotes.find(queue, "latest", one))),
		// Without `reuse`, `addKeyed` reads the run with the id itself.
		locate([...named.slice(reuse === undefined ? 1 : 0), runId(head.key)], reuse === undefined ? 1 : 2),
	]);
	const latest = await locate(
		notes.flatMap((note) => note?.run ?? []),
		3,
	);
	const names = [head.function, ...aliases];
	const earlier = [...latest, ...first].filter((one): one is Located => names.includes(one?.head.function ?? ""));
	return { earlier, note: notes[0] };
}

/**
 * Stores the next run of a key that no run holds. It gets an id of its own if there are earlier ones, so that whoever waits for
 * one of those gets its result. The note decides between calls that come at once.
 */
async function addNext(queue: RunQueue, run: NewRun, { earlier, note }: Earlier): Promise<string> {
	// A retry of a failed one would create two open runs.
	for (const one of earlier.filter(({ stream, head }) => stream === "failed" || head.status === "failed"))
		if (!(await runControl.dismiss(queue, one))) return addWithKey(queue, run);
	const { key, function: name } = run.head;
	let id = note?.run ?? run.id;
	const isStored = earlier.some((one) => one.id === id);
	if (!isPending(queue, note, isStored)) {
		const generation = Math.max(realDate(), (note?.generation ?? 0) + 1);
		id = earlier.length === 0 ? run.id : runId(numberedKey(key, generation), name);
		if (!(await runNotes.put(queue, "latest", run.id, { run: id, generation }, note?.sequence ?? 0)))
			return addWithKey(queue, run);
	}
	return addKeyed(queue, { ...run, id });
}

/** Whether another call has named the next run, and has not stored it yet. */
const isPending = (queue: RunQueue, note: Latest | undefined, isStored: boolean): boolean =>
	note !== undefined && !isStored && realDate() - note.generation < Math.min(queue.lease, queue.keep);

const idOfHolder = (run: NewRun, { id, head }: Located): string =>
	reuseHolder(run, { id, isSchedule: head.cron !== undefined, isCancelled: head.status === "cancelled" });

function holdsKey(there: Located, { reuse, head }: NewRun): boolean {
	if (isOpen(there) || isSameCall(there, head)) return true;
	if (there.stream === "failed" || there.head.isCopy === true || reuse === "after-end") return false;
	return reuse === undefined || there.head.status === "completed";
}

const isSameCall = (there: Located, { call }: RunHead): boolean => call !== undefined && there.head.call === call;

/** @param found absent if the id was just created for this run */
async function addKeyed(queue: RunQueue, run: NewRun, found?: Earlier): Promise<string> {
	const { id } = run;
	const first = await locateRun(queue, id, 1);
	if (first !== undefined && holdsKey(first, run)) return idOfHolder(run, first);
	// The key is free after `durable.keep`, but a caller of the old run still needs its end.
	if (first?.head.isCopy === true && found !== undefined)
		return addNext(queue, run, { ...found, earlier: [...found.earlier, first] });
	const leftovers = await findLeftovers(queue, id);
	if (leftovers !== undefined) {
		const there = await locateRun(queue, id, 3);
		if (there !== undefined && holdsKey(there, run)) return idOfHolder(run, there);
		const isCleared = (there === undefined || leftovers.includes(there)) && (await leftovers.remove());
		if (!isCleared) return addKeyed(queue, run, found);
	}
	const generation = Math.max(realDate(), (first?.head.generation ?? 0) + 1);
	const head: StreamHead = { ...run.head, generation, ...(leftovers?.hasRun ? { isReused: true } : {}) };
	return store(queue, { ...run, head });
}

async function debounce(queue: RunQueue, run: NewRun): Promise<string> {
	const pointer = runId(run.head.key, run.head.function);
	const named = (generation: number): NewRun => {
		const key = numberedKey(run.head.key, generation);
		return { ...run, id: runId(key, run.head.function), head: { ...run.head, key, hasOwnKey: true } };
	};
	for (;;) {
		const note = await runNotes.find(queue, "latest", pointer);
		const latest = note && (await locateRun(queue, note.run));
		if (latest !== undefined && isSameCall(latest, run.head)) return latest.id;
		if (note !== undefined && latest !== undefined && isDelayed(latest)) {
			if (await replace(queue, named(note.generation), latest)) return note.run;
			continue;
		}
		// Whoever stores a pending run first, the other call replaces it.
		const isNamed = isPending(queue, note, latest !== undefined);
		const generation = isNamed ? note!.generation : Math.max(realDate(), (note?.generation ?? 0) + 1);
		const next = named(generation);
		if (!isNamed && !(await runNotes.put(queue, "latest", pointer, { run: next.id, generation }, note?.sequence ?? 0)))
			continue;
		const record = await largeValues.put(queue, "arguments", { head: next.head, body: next.args });
		if (await runSchedule.once(queue, next.id, { ...record, delay: run.delay })) return next.id;
		await largeValues.remove(queue, record.head);
	}
}

const isDelayed = ({ stream, head }: Located): boolean =>
	stream === "waits" &&
	head.hasOwnKey === true &&
	head.attempts === undefined &&
	head.claim === undefined &&
	head.due! > realDate();

/** Gives a delayed run other arguments and another delay. Returns false if it has changed meanwhile, or starts. */
async function replace(queue: RunQueue, { id, head, args, delay }: NewRun, delayed: Located): Promise<boolean> {
	const record = await largeValues.put(queue, "arguments", { head, body: args });
	const due = realDate() + delay;
	const options = { due, rank: rankOf(head), sequence: delayed.sequence };
	const sequence = await queue.put("waits", id, writeRecord({ ...record.head, due }, record.body), options);
	// A node whose clock is ahead may have woken it. Unless that attempt has begun, the new record makes it void.
	const isWoken = sequence !== undefined && (await findIn(queue, "runs", id)) !== undefined;
	const isLate = sequence !== undefined && (await queue.find("begun", id)) !== undefined;
	if (isLate) await queue.remove("waits", { sequence });
	if (sequence === undefined || isLate) await largeValues.remove(queue, record.head);
	else if (!isWoken) await largeValues.remove(queue, delayed.head);
	return sequence !== undefined && !isLate;
}
