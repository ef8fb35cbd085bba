/** Gets permits of a semaphore that belongs to the whole cluster. */
import { randomUUID } from "node:crypto";
import { isSkeinError, KeepAlive, listenForAbort, realClock, SkeinError, wait } from "@skein/kernel";
import type { JoinHandle } from "@skein/runtime";
import { callAt, callHere } from "@skein/runtime/seam";
import type { ClusterPermits, HeldPermits } from "@skein/sync";
import { holdPermits, ownerOfLock, releasePermits } from "./lock-service.js";

/** The delay until another node is asked, because the one that counted the permits has gone. */
const RETRY_DELAY_MS = 100;

export async function acquirePermits(wanted: ClusterPermits): Promise<HeldPermits> {
	const alive = new KeepAlive();
	alive.hold();
	try {
		let node: string | undefined;
		for (;;) {
			node ??= await callHere().spawnFn(ownerOfLock, wanted.name);
			// The signal may have fired in the meantime, and would not do so again.
			wanted.signal?.throwIfAborted();
			const got = await requestPermits(wanted, node);
			if (typeof got === "object") return got;
			node = got;
			if (node === undefined) await wait(realClock, RETRY_DELAY_MS);
		}
	} finally {
		alive.close();
	}
}

/** Returns the name of the node to ask in place of this one, and undefined if that is not known. */
async function requestPermits(
	{ name, total, count, signal }: ClusterPermits,
	node: string,
): Promise<HeldPermits | string | undefined> {
	const there = callAt({ node }, { background: true });
	const ticket = randomUUID();
	const call = there.spawnFn(holdPermits, name, total, count, ticket);
	// A node older than 0.2.0 knows only this way to release them.
	const release = async (): Promise<void> => {
		if ((await there.spawnFn(releasePermits, ticket).outcome()).status !== "ok") call.abort();
	};
	const abort = (): void => call.abort();
	listenForAbort(signal, abort);
	try {
		const { done } = await call.progress.next();
		if (done !== true) return heldBy(call, name, release);
		return await call;
	} catch (error) {
		signal?.throwIfAborted();
		if (isSkeinError(error, "SKEIN_TASK_LOST") || isSkeinError(error, "SKEIN_UNSCHEDULABLE")) return undefined;
		throw error;
	} finally {
		signal?.removeEventListener("abort", abort);
	}
}

function heldBy(call: JoinHandle<unknown>, name: string, release: () => Promise<void>): HeldPermits {
	const lost = new AbortController();
	let isReleased = false;
	const ended = (): void => {
		if (isReleased) return;
		const message = `the node that managed the permits of ${JSON.stringify(name)} is gone; others may hold them now`;
		lost.abort(new SkeinError("SKEIN_SYNC_LOST", message));
	};
	call.then(ended, ended);
	return {
		lost: lost.signal,
		release() {
			isReleased = true;
			void release();
		},
	};
}
