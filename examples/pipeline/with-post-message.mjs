/** The same three stages with `postMessage`. Each frame is copied from thread to thread. */
import { isMainThread, MessageChannel, parentPort, Worker } from "node:worker_threads";

/** The highest number of frames in flight, so that they do not fill the memory. */
const WINDOW = 64;

/** @typedef {{ stage: string, from?: MessagePort, to: MessagePort, frames: number, samples: number }} Start */

/** @type {Record<string, (start: any) => void>} */
const stages = {
	make({ to, frames, samples }) {
		let sent = 0;
		const send = (/** @type {number} */ count) => {
			for (const end = Math.min(frames, sent + count); sent < end; sent++) {
				to.postMessage(new Float32Array(samples).fill(sent % 100));
			}
		};
		to.on("message", send);
		send(WINDOW);
	},
	smooth({ from, to }) {
		from.on("message", (/** @type {Float32Array} */ frame) => {
			const smoothed = new Float32Array(frame.length);
			let last = 0;
			for (let i = 0; i < frame.length; i++) {
				last += (frame[i] - last) / 2;
				smoothed[i] = last;
			}
			to.postMessage(smoothed);
		});
		to.on("message", (count) => from.postMessage(count));
	},
	measure({ from, frames }) {
		let peak = 0;
		let seen = 0;
		from.on("message", (/** @type {Float32Array} */ frame) => {
			peak = Math.max(peak, frame[frame.length - 1]);
			seen += 1;
			if (seen % (WINDOW / 2) === 0) from.postMessage(WINDOW / 2);
			if (seen === frames) parentPort?.postMessage(peak);
		});
	},
};

if (!isMainThread) parentPort?.once("message", (start) => stages[start.stage]?.(start));

/**
 * Returns the number of frames per millisecond.
 * @param {{ frames: number, samples: number }} size
 */
export async function runWithPostMessage(size) {
	const [raw, smoothed] = [new MessageChannel(), new MessageChannel()];
	const workers = Object.keys(stages).map(() => new Worker(new URL(import.meta.url)));
	const ports = [{ to: raw.port1 }, { from: raw.port2, to: smoothed.port1 }, { from: smoothed.port2 }];
	await Promise.all(workers.map((worker) => new Promise((resolve) => worker.once("online", resolve))));
	const started = performance.now();
	const over = new Promise((resolve) => workers[2]?.once("message", resolve));
	for (const [i, stage] of Object.keys(stages).entries()) {
		workers[i]?.postMessage({ stage, ...ports[i], ...size }, Object.values(ports[i] ?? {}));
	}
	await over;
	const milliseconds = performance.now() - started;
	await Promise.all(workers.map((worker) => worker.terminate()));
	return size.frames / milliseconds;
}
