/**
 * Posts a large ArrayBuffer to a worker. Without `moved`, it is the same one each time, and the worker gets a copy.
 * With `moved`, it is a new one each time, and its memory is moved. The time to make it is not measured. Options:
 * `bytes`, `moved`.
 */
import { Worker } from "node:worker_threads";
import type { Caller, ContestantOptions } from "../harness/contestant.js";

const MARK = 7;

export function open({ bytes, moved }: ContestantOptions): Caller {
	const worker = new Worker(new URL("./last-byte-worker.js", import.meta.url));
	const make = (): ArrayBuffer => {
		const buffer = new ArrayBuffer(Number(bytes));
		new Uint8Array(buffer)[buffer.byteLength - 1] = MARK;
		return buffer;
	};
	let buffer = make();
	return {
		kind: "calls",
		call: () =>
			new Promise((resolve) => {
				worker.once("message", resolve);
				worker.postMessage(buffer, moved === true ? [buffer] : []);
			}),
		accepts: (response) => response === MARK,
		rest: async () => {
			if (moved === true) buffer = make();
		},
		close: async () => void (await worker.terminate()),
	};
}
