// Tests channels in which every reader gets every message, over each carrier.
import { type Channel, channel, vector, type WhenFull } from "@skein/channels";
import { afterEach, describe, expect, it } from "vitest";
import { trafficOf } from "../src/channel-service.js";
import type { RingChannel } from "../src/ring-channel.js";
import { openSocket } from "../src/socket/open-socket.js";
import { socketTarget } from "../src/socket/socket-target.js";

const of = vector("f64", 1);
const opened: { close(): void }[] = [];
afterEach(() => {
	for (const one of opened.splice(0)) one.close();
});

let count = 0;
const ADDRESSES: Readonly<Record<string, () => string>> = {
	memory: () => `memory://all-${++count}`,
	ipc: () => `ipc://all-${process.pid}-${++count}`,
	tcp: () => "tcp://127.0.0.1:0",
	"tcp with a name": () => "tcp://127.0.0.1:0/all",
};

async function open(carrier: string, whenFull: WhenFull = "wait", slots = 4): Promise<Channel<Float64Array>> {
	const one = channel(ADDRESSES[carrier]!(), { of, slots, whenFull, consumers: "all" });
	opened.push(one);
	if ("opened" in one) await one.opened;
	return one;
}

/** Another program that has opened the channel. Channels in memory are opened once more by this one. */
async function join(one: Channel<Float64Array>, whenFull: WhenFull = "wait"): Promise<Channel<Float64Array>> {
	const { address } = one;
	if (address.startsWith("memory:")) return channel(address, { of, slots: 4, whenFull, consumers: "all" });
	const settings = { address, of, slots: 4, whenFull, consumers: "all", features: { all: whenFull } } as const;
	const { channel: other, read } = await openSocket({ ...settings, target: socketTarget(settings), mayHost: false });
	opened.push(other);
	read();
	return other;
}

async function collect(one: Channel<Float64Array>): Promise<number[]> {
	const got: number[] = [];
	for await (const [number] of one.values()) got.push(number!);
	return got;
}

/** What people see of the readers. */
function readersOf(one: Channel<Float64Array>) {
	const { to, from } = (("inner" in one ? one.inner : one) as RingChannel<Float64Array>).rings;
	return trafficOf(to, from).readers!;
}

const numbers = (length: number): number[] => Array.from({ length }, (_, i) => i);

describe.each(Object.keys(ADDRESSES))("over %s", (carrier) => {
	it("each reader gets each message, and a slow one blocks the writer", async () => {
		const one = await open(carrier);
		const readers = [one, one, await join(one), await join(one)].map(collect);
		const slow = (async () => {
			const got: number[] = [];
			for await (const frame of await join(one)) {
				await new Promise((resolve) => setImmediate(resolve));
				got.push(frame.data[0]!);
				frame.release();
			}
			return got;
		})();
		await expect.poll(() => readersOf(one)).toHaveLength(5);
		for (const number of numbers(500)) await one.send([number]);
		one.close();
		expect(await Promise.all([...readers, slow])).toEqual(Array.from({ length: 5 }, () => numbers(500)));
		expect(one.dropped).toBe(0);
	});

	it("statistics show the lag of each reader", async () => {
		const one = await open(carrier);
		const other = await join(one);
		for (const number of numbers(3)) await one.send([number]);
		await one.receive();
		const name = expect.stringMatching(new RegExp(`^process ${process.pid}\\b`));
		for (const behind of [2, 1, 0]) {
			await other.receive();
			await expect.poll(() => readersOf(one)).toContainEqual({ name, behind, missed: 0 });
			expect(readersOf(one).map((reader) => reader.behind)).toContain(2);
		}
	});

	it("a loop that was left no longer blocks the writer", async () => {
		const one = await open(carrier);
		await one.send([0]);
		for await (using _ of one) break;
		const reading = collect(await join(one));
		for (const number of numbers(20).slice(1)) await one.send([number]);
		one.close();
		expect((await reading).at(-1)).toBe(19);
	});

	it("a slow reader misses the oldest messages if the writer does not wait, and knows how many", async () => {
		const one = await open(carrier, "drop-oldest");
		const slow = await join(one, "drop-oldest");
		await one.send([0]);
		expect(await slow.receive()).toEqual(new Float64Array([0]));
		const quick = collect(one);
		for (const number of numbers(1_000).slice(1)) {
			await one.send([number]);
			if (number % 2 === 0) await new Promise((resolve) => setImmediate(resolve));
		}
		one.close();
		const got = await collect(slow);
		expect(got.at(-1)).toBe(999);
		expect(got).toEqual(got.toSorted((a, b) => a - b));
		expect(got.length).toBeLessThan(999);
		expect(slow.dropped).toBe(999 - got.length);
		expect((await quick).at(-1)).toBe(999);
	});
});
