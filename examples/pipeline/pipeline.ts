/**
 * Three stages on three threads: they make, smooth and measure samples. Each frame is written and read in shared
 * memory, without a copy.
 */
import { createRuntime, distributed } from "skein";
import { type Channel, channel, vector } from "skein/channels";
import { runWithPostMessage } from "./with-post-message.mjs";

type Samples = Channel<Float32Array>;

export const make = distributed(async (out: Samples, frames: number): Promise<void> => {
	for (let n = 0; n < frames; n++) {
		const slot = await out.claim();
		slot.data.fill(n % 100);
		slot.commit();
	}
	out.close();
});

export const smooth = distributed(async (samples: Samples, out: Samples): Promise<void> => {
	for await (const frame of samples) {
		const slot = await out.claim();
		let last = 0;
		for (let i = 0; i < frame.data.length; i++) {
			last += (frame.data[i]! - last) / 2;
			slot.data[i] = last;
		}
		slot.commit();
		frame.release();
	}
	out.close();
});

export const measure = distributed(async (samples: Samples): Promise<number> => {
	let peak = 0;
	for await (const frame of samples) {
		peak = Math.max(peak, frame.data.at(-1)!);
		frame.release();
	}
	return peak;
});

const size = { frames: 10_000, samples: 1024 };
await using runtime = await createRuntime({ pool: { threads: 3 } });

/** Returns the number of frames per millisecond. */
async function runWithChannels({ frames, samples }: typeof size): Promise<number> {
	const of = vector("f32", samples);
	const raw = channel("memory://raw", { of, producers: "one", consumers: "one" });
	const smoothed = channel("memory://smoothed", { of, producers: "one", consumers: "one" });
	const started = performance.now();
	const [peak] = await Promise.all([
		runtime.spawnFn(measure, smoothed),
		runtime.spawnFn(smooth, raw, smoothed),
		runtime.spawnFn(make, raw, frames),
	]);
	console.log(`${frames} frames of ${samples} samples, peak ${peak.toFixed(1)}`);
	return frames / (performance.now() - started);
}

await runWithChannels({ ...size, frames: 1000 }); // The first runs do not count, because the threads start.
const [rate, posted] = [await runWithChannels(size), await runWithPostMessage(size)];
console.log(`channels: ${Math.round(rate)} frames a millisecond; postMessage: ${Math.round(posted)}`);
