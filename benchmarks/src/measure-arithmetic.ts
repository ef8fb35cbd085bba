/**
 * Compares the arithmetic of `skein/channels` with plain loops, on the slots of a ring. Run it by itself: `npx
 * skein run benchmarks/src/measure-arithmetic.ts`. Both take turns, and each result is the median of
 * the rounds.
 */
import { type Channel, channel, checksum, convert, scale, sum, vector } from "skein/channels";

const ROUNDS = 15;
/** How many numbers each round handles. */
const NUMBERS = 60_000_000;
const LENGTHS = [1_024, 65_536];

/** Each loop is used with arrays of one type only, because V8 makes slower code for several. */
const loops = {
	sum(data: Float32Array): number {
		let total = 0;
		for (let i = 0; i < data.length; i++) total += data[i]!;
		return total;
	},
	sumBytes(data: Int8Array): number {
		let total = 0;
		for (let i = 0; i < data.length; i++) total += data[i]!;
		return total;
	},
	scale(data: Float32Array, factor: number): void {
		for (let i = 0; i < data.length; i++) data[i] = data[i]! * factor;
	},
	toBytes(data: Float32Array, to: Int8Array): void {
		for (let i = 0; i < data.length; i++) to[i] = Math.min(127, Math.max(-128, Math.round(data[i]!)));
	},
	fromBytes(data: Int8Array, to: Float32Array): void {
		for (let i = 0; i < data.length; i++) to[i] = data[i]!;
	},
	checksum(data: Uint8Array): number {
		let [bytes, sums] = [1, 0];
		for (let i = 0; i < data.length;) {
			for (const end = Math.min(i + 5_552, data.length); i < end; i++) {
				bytes += data[i]!;
				sums += bytes;
			}
			bytes %= 65_521;
			sums %= 65_521;
		}
		return sums * 65_536 + bytes;
	},
};

async function slotOf<T>(frames: Channel<T>): Promise<T> {
	return (await frames.claim()).data;
}

const median = (times: number[]): number => times.toSorted((a, b) => a - b)[times.length >> 1]!;

/** Returns the nanoseconds of the processor for one number. What else runs on the machine hardly changes them. */
function time(work: () => unknown, length: number): number {
	const times = Math.ceil(NUMBERS / length / ROUNDS);
	const before = process.cpuUsage();
	for (let i = 0; i < times; i++) work();
	return (process.cpuUsage(before).user * 1e3) / (times * length);
}

function compare(title: string, length: number, ours: () => unknown, loop: () => unknown): void {
	const [fast, plain]: [number[], number[]] = [[], []];
	// The first rounds do not count, because the code is still being compiled.
	for (let round = -5; round < ROUNDS; round++) {
		const [a, b] = [time(ours, length), time(loop, length)];
		if (round < 0) continue;
		fast.push(a);
		plain.push(b);
	}
	const [a, b] = [median(fast), median(plain)];
	console.log(`${title}, ${length}: ${a.toFixed(2)} ns a number, loop ${b.toFixed(2)} ns, ratio ${(b / a).toFixed(1)}`);
}

for (const length of LENGTHS) {
	const floats = await slotOf(channel(`memory://floats-${length}`, { of: vector("f32", length) }));
	const others = await slotOf(channel(`memory://others-${length}`, { of: vector("f32", length) }));
	const small = await slotOf(channel(`memory://bytes-${length}`, { of: vector("i8", length) }));
	const bytes = await slotOf(channel(`memory://plain-${length}`, { of: vector("u8", length) }));
	for (let i = 0; i < length; i++) {
		floats[i] = (i % 200) - 100;
		bytes[i] = i;
	}
	compare(
		"sum of f32",
		length,
		() => sum(floats),
		() => loops.sum(floats),
	);
	compare(
		"sum of i8",
		length,
		() => sum(small),
		() => loops.sumBytes(small),
	);
	compare(
		"scale f32",
		length,
		() => scale(floats, -1),
		() => loops.scale(floats, -1),
	);
	compare(
		"f32 to i8",
		length,
		() => convert(floats, small),
		() => loops.toBytes(floats, small),
	);
	compare(
		"i8 to f32",
		length,
		() => convert(small, others),
		() => loops.fromBytes(small, others),
	);
	compare(
		"checksum of bytes",
		length,
		() => checksum(bytes),
		() => loops.checksum(bytes),
	);
}
