/**
 * A camera writes frames, a GPU makes them brighter, and the program reads them. The kernel reads each frame where the camera
 * wrote it, and writes into the slot that the program reads.
 */
import { distributed, isSkeinError, spawnFn } from "skein";
import { type Channel, channel, type Gpu, matrix, openGpu, sum } from "skein/channels";
import { brighten } from "./brighten.js";

type Frames = Channel<Float32Array>;

const [HEIGHT, WIDTH] = [480, 640];

/** Stands for a camera: each frame has one brightness. */
export const record = distributed(async (frames: Frames, count: number): Promise<void> => {
	for (let n = 1; n <= count; n++) {
		const slot = await frames.claim();
		slot.data.fill(n);
		slot.commit();
	}
	frames.close();
});

async function brightenAll(gpu: Gpu, frames: Frames, brighter: Frames): Promise<void> {
	const run = gpu.kernel(brighten, "brighten", ["data", "data", "f32", "u32"]);
	for await (const frame of frames) {
		const slot = await brighter.claim();
		run({ blocks: HEIGHT, threads: WIDTH }, frame.data, slot.data, 1.5, frame.data.length);
		slot.commit();
		frame.release();
	}
	brighter.close();
}

async function measure(frames: Frames): Promise<void> {
	let [count, brightness] = [0, 0];
	for await (const frame of frames) {
		count += 1;
		brightness += sum(frame.data) / frame.data.length;
		frame.release();
	}
	console.log(`${count} frames, mean brightness ${brightness / count}`);
}

function findGpu(): Gpu | undefined {
	try {
		return openGpu();
	} catch (error) {
		if (!isSkeinError(error) || error.code !== "SKEIN_CHANNEL_GPU") throw error;
		console.log(`This example needs a GPU, and ${error.message}`);
		return undefined;
	}
}

using gpu = findGpu();
if (gpu !== undefined) {
	const of = matrix("f32", HEIGHT, WIDTH);
	const [frames, brighter] = [channel("memory://frames", { of }), channel("memory://brighter", { of })];
	await Promise.all([spawnFn(record, frames, 100), brightenAll(gpu, frames, brighter), measure(brighter)]);
}
