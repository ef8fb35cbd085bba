/**
 * What the threads of a mount share. The reader thread forwards the kernel's requests to the serving thread, which has called
 * `mount`. The deadline thread refuses those for which the serving thread may itself be waiting.
 */
import { writeSync, writevSync } from "node:fs";
import type { MessagePort } from "node:worker_threads";
import { Op, replyHeader } from "./fuse-protocol.js";

export interface ReaderData {
	readonly folder: string;
	readonly device: number;
	/** One of `Reader`. */
	readonly state: Int32Array;
	/** The number of forwarded requests for whose replies programs wait. */
	readonly pending: Int32Array;
	/** The memory of `WaitingRequests`. Undefined without `blockedTimeout`. */
	readonly table: SharedArrayBuffer | undefined;
	/** The kernel's id of the serving thread. */
	readonly server: number;
	/** Takes each `TimedRequest`. Undefined if the mount has no deadline thread. */
	readonly deadlines: MessagePort | undefined;
}

export interface DeadlineData extends Pick<ReaderData, "folder" | "state" | "pending" | "table"> {
	/** In milliseconds. */
	readonly timeout: number;
	/** The option `blockedTimeout`. After it, no request waits any longer. */
	readonly maxBlockedMs: number | undefined;
	/** The serving thread raises it whenever it responds. */
	readonly responses: Int32Array;
	readonly isServedByMainThread: boolean;
	/** Has the file descriptor of the device, once it is mounted. */
	readonly device: Int32Array;
}

/** No program waits for the replies to these. */
export const BACKGROUND_OPS: readonly number[] = [Op.release, Op.releasedir, Op.forget, Op.forgetMany, Op.interrupt];

/** Bare bytes have no deadline, and are the cheapest to send. Only the request of a new user has a claim. */
export type ForwardedRequest =
	| Uint8Array
	| { readonly request: Uint8Array; readonly slot: number | undefined; readonly claim: Int32Array | undefined };

/** The request of a new user. */
export interface TimedRequest {
	readonly id: bigint;
	/** In `WaitingRequests`. */
	readonly slot: number | undefined;
	/** One of `Claim`. */
	readonly claim: Int32Array;
}

/** A request is either served or refused, so a refused one has no effect later. */
export const Claim = { open: 0, served: 1, refused: 2 } as const;

/** Returns false if the other thread was first. */
export const takeClaim = (claim: Int32Array, as: number): boolean =>
	Atomics.compareExchange(claim, 0, Claim.open, as) === Claim.open;

export const sharedWord = (): Int32Array => new Int32Array(new SharedArrayBuffer(4));

export const RESPONSES_SLOT = "skein.mount-responses";

let isExplained = false;

/** Prints once for each thread. It writes directly, because the program's main thread may never handle another message. */
export function explainOnce(folder: string, cause: string): void {
	try {
		if (!isExplained) writeSync(2, `${folder}: ${cause}\n`);
		isExplained = true;
	} catch {
		// Standard error is full or closed. The request is handled all the same.
	}
}

export function reply(device: number, id: bigint, error: number, body: Uint8Array = new Uint8Array()): void {
	try {
		writevSync(device, [replyHeader(id, body.length, error), body]);
	} catch {
		// Nothing waits for this reply.
	}
}
