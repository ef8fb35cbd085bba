/**
 * Lets one call at a time decide what becomes of a key. A schedule, a run and a run with `reuse` are stored under different subjects, so
 * their own conditional writes decide only between calls of one kind.
 */
import { backoff, isSkeinError, realDate, SkeinError, wait } from "@skein/kernel";
import type { NewRun } from "../run-store.js";
import { readRecord, writeRecord } from "../stored-record.js";
import { type Notes, noteId } from "./run-notes.js";
import type { RunQueue } from "./run-queue.js";
import { NOTHING, type Stored } from "./streams.js";

const MAX_DELAY_MS = 100;
/** A call that is repeated after a crash should not wait for a whole lease. If the owner is only slow, their writes decide. */
const SAME_KIND_TIMEOUT_MS = 1_000;
/** A call waits for two leases in total, so that it outlasts a lost owner, and at least this long. */
const MIN_TIMEOUT_MS = 60_000;

export interface KeyedCall {
	/** Called with the lock. Returns the id of the run that then has the key. */
	add(): Promise<string>;
	/** Called without the lock. Returns that id if `add` would store nothing. */
	find(): Promise<string | undefined>;
}

/** @throws SKEIN_DURABLE_KEY_LOCKED, SKEIN_DURABLE_FULL */
export async function withKeyLock(queue: RunQueue, run: NewRun, call: KeyedCall): Promise<string> {
	const id = noteId("lock", run.id);
	const kind = kindOf(run);
	const maxWait = Math.max(MIN_TIMEOUT_MS, 2 * queue.lease);
	const deadline = queue.clock.now() + maxWait;
	let seen = { sequence: 0, at: 0 };
	for (let retry = 0, expected = 0; ; retry += 1) {
		let sequence: number | undefined;
		try {
			sequence = await queue.put("notes", id, writeRecord({ kind }, NOTHING), { sequence: expected });
		} catch (error) {
			// A full server must still return the run that has the key.
			const holder = isSkeinError(error, "SKEIN_DURABLE_FULL") ? await call.find() : undefined;
			if (holder !== undefined) return holder;
			throw error;
		}
		if (sequence !== undefined) return addAndUnlock(queue, call, sequence);
		const [found, lock] = await Promise.all([call.find(), queue.find("notes", id)]);
		if (found !== undefined) return found;
		if (queue.clock.now() >= deadline) throw keyLocked(run, maxWait);
		expected = 0;
		if (lock === undefined) continue;
		if (lock.sequence !== seen.sequence) seen = { sequence: lock.sequence, at: queue.clock.now() };
		const timeout = readRecord<Notes["lock"]>(lock.bytes).head.kind === kind ? SAME_KIND_TIMEOUT_MS : queue.lease;
		if (isLockExpired(queue, lock) || queue.clock.now() - seen.at >= timeout) expected = lock.sequence;
		else await wait(queue.clock, backoff(retry, 2, MAX_DELAY_MS));
	}
}

export const isLockExpired = (queue: RunQueue, { since }: Stored): boolean =>
	realDate() - Date.parse(since) > queue.lease;

const keyLocked = ({ head }: NewRun, ms: number): SkeinError =>
	new SkeinError(
		"SKEIN_DURABLE_KEY_LOCKED",
		`a call of ${head.function} could not lock its key ${JSON.stringify(head.key)} within ${ms / 1_000} s, because other calls had the lock; retry it, or make fewer concurrent calls with this key`,
	);

function kindOf({ head, reuse }: NewRun): Notes["lock"]["kind"] {
	if (head.cron !== undefined) return "cron";
	return reuse === undefined ? "plain" : "reuse";
}

async function addAndUnlock(queue: RunQueue, call: KeyedCall, sequence: number): Promise<string> {
	// A lock that stays expires, so the call does not fail for it.
	const unlock = (): Promise<void> => queue.remove("notes", { sequence }).catch(() => undefined);
	try {
		const id = await call.add();
		await unlock();
		return id;
	} catch (error) {
		const unlocked = unlock();
		// In an outage, waiting would add a second timeout.
		if (isSkeinError(error)) await unlocked;
		throw error;
	}
}
