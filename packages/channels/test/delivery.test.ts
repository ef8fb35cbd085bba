// Tests which reader gets which message of a channel over a socket. All ends are in this program, and use real sockets.
import { once } from "node:events";
import { connect, type Socket } from "node:net";
import { setImmediate } from "node:timers/promises";
import { bytes, type Channel, type ChannelOptions, channel, struct } from "@skein/channels";
import { afterEach, describe, expect, it } from "vitest";

const of = struct({ id: "u32", price: "f32", order: "u64" });
type Price = { id: number; price: number; order: bigint };
type Prices = Channel<Price>;

const opened: { close(): void }[] = [];
afterEach(() => {
	for (const one of opened.splice(0)) one.close();
});

function open(address: string, options: Partial<ChannelOptions<Price>> = {}): Prices {
	const one = channel(address, { of, ...options });
	opened.push(one);
	return one;
}

/** Opens a channel in this program, and waits for its port. */
async function host(options: Partial<ChannelOptions<Price>> = {}): Promise<Prices> {
	const prices = open("tcp://127.0.0.1:0", options);
	await expect.poll(() => prices.address).not.toMatch(/:0$/);
	return prices;
}

const priceOf = (id: number): Price => ({ id, price: id / 4, order: BigInt(id) });
async function send(prices: Prices, ...ids: number[]): Promise<void> {
	for (const id of ids) await prices.send(priceOf(id));
}
async function idsOf(prices: Prices, count = Number.POSITIVE_INFINITY): Promise<number[]> {
	const ids: number[] = [];
	while (ids.length < count) {
		const price = await prices.receive();
		if (price === undefined) break;
		ids.push(price.id);
	}
	return ids;
}

/** A program that reads without this library, so that the test decides when it releases and when it dies. */
async function readRaw({ address }: Prices, credit: number): Promise<{ socket: Socket; ids: number[] }> {
	const socket = connect({ host: "127.0.0.1", port: Number(address.split(":").at(-1)) });
	const text = Buffer.from(JSON.stringify({ channel: 1, does: "read" }));
	const four = (number: number) => Buffer.from(Uint32Array.of(number).buffer);
	socket.write(Buffer.concat([four(text.length), text, four(credit)]));
	const ids: number[] = [];
	let bytes = Buffer.alloc(0);
	let hasHandshake = false;
	socket.on("data", (chunk: Buffer) => {
		bytes = Buffer.concat([bytes, chunk]);
		while (bytes.length >= 4 && bytes.length >= 4 + bytes.readUInt32LE()) {
			const message = bytes.subarray(4, 4 + bytes.readUInt32LE());
			if (hasHandshake) ids.push(Number(message.readBigUInt64LE()));
			hasHandshake = true;
			bytes = bytes.subarray(4 + message.length);
		}
	});
	await once(socket, "connect");
	return { socket, ids };
}

describe("acknowledge", () => {
	it("another reader gets first what a dead one had not released", async () => {
		const prices = await host({ acknowledge: true });
		const dying = await readRaw(prices, 3);
		await send(prices, 1, 2, 3, 4, 5);
		await expect.poll(() => dying.ids).toEqual([1, 2, 3]);
		// It has released its first message.
		dying.socket.write(Buffer.from(Uint32Array.of(1).buffer));
		await expect.poll(() => dying.ids).toEqual([1, 2, 3, 4]);
		const living = open(prices.address, { where: {} });
		expect(await idsOf(living, 1)).toEqual([5]);
		// The stream does not end while a message may still be redelivered.
		prices.close();
		const reading = idsOf(living);
		dying.socket.destroy();
		expect(await reading).toEqual([2, 3, 4]);
	});

	it("`close()` resolves when the last reader dies with messages that it has not released", async () => {
		const prices = await host({ acknowledge: true });
		const dying = await readRaw(prices, 3);
		await send(prices, 1);
		await expect.poll(() => dying.ids).toEqual([1]);
		const closed = prices.close().then(() => "closed");
		await setImmediate();
		dying.socket.destroy();
		expect(await closed).toBe("closed");
	});

	it("without it, they are lost", async () => {
		const prices = await host();
		const dying = await readRaw(prices, 3);
		await send(prices, 1, 2, 3, 4, 5);
		await expect.poll(() => dying.ids).toEqual([1, 2, 3]);
		dying.socket.destroy();
		prices.close();
		expect(await idsOf(prices)).toEqual([4, 5]);
	});
});

describe("replay", () => {
	it("a reader that comes late gets the messages that are kept, and then new ones", async () => {
		const prices = await host({ replay: 3 });
		await send(prices, 0, 1, 2, 3, 4);
		expect(await idsOf(prices, 5)).toEqual([0, 1, 2, 3, 4]);
		expect(prices.position).toBe(5);
		const late = open(prices.address, { replay: 3, from: "start" });
		expect(await idsOf(late, 3)).toEqual([2, 3, 4]);
		expect(late.position).toBe(5);
		await send(prices, 5);
		expect(await idsOf(late, 1)).toEqual([5]);
		const back = open(prices.address, { replay: 3, from: 4, where: { id: { max: 9 } } });
		expect(back.position).toBe(4);
		expect(await idsOf(back, 2)).toEqual([4, 5]);
		expect(back.position).toBe(6);
		const ahead = open(prices.address, { replay: 3, from: 99 });
		const reading = idsOf(ahead);
		(await ahead.claim())[Symbol.dispose]();
		prices.close();
		expect(await reading).toEqual([]);
	});
});

describe("where", () => {
	it("a reader gets only what it wants, and the rest is dropped and counted", async () => {
		const prices = await host();
		const readers = [
			open(prices.address, { where: { id: [2, 13, 15, 17], price: { min: 3.5 }, order: { max: 15n } } }),
			open(prices.address, { where: { price: 0.5 } }),
		];
		const received: number[][] = [[], []];
		const reading = readers.map(async (one, at) => {
			for await (const { id } of one.values()) received[at]!.push(id);
		});
		let sent = 0;
		const sendAll = async (...ids: number[]): Promise<void> => {
			sent += ids.length;
			await send(prices, ...ids);
		};
		// The first message of each reader shows that it is connected.
		while (received.some(({ length }) => length === 0)) await sendAll(15, 2).then(() => setImmediate());
		await sendAll(13, 17, 14);
		await sendAll(15);
		prices.close();
		await Promise.all(reading);
		expect(received.map((ids) => [...new Set(ids)])).toEqual([[15], [2]]);
		expect(received.flat().length + prices.dropped).toBe(sent);
	});

	it("with `routeBy`, messages with the same key go to the same reader", async () => {
		const prices = await host({ routeBy: "id" });
		const readers = [0, 1, 2].map((min) => open(prices.address, { routeBy: "id", where: { price: { min: min / 8 } } }));
		const received: number[][] = [[], [], []];
		const reading = readers.map(async (one, at) => {
			for await (const { id } of one.values()) received[at]!.push(id);
		});
		const keys = Array.from({ length: 30 }, (_, id) => id + 1);
		while (received.some(({ length }) => length === 0)) await send(prices, ...keys).then(() => setImmediate());
		const later = keys.map((id) => id + 100);
		for (let times = 0; times < 5; times++) await send(prices, ...later);
		prices.close();
		await Promise.all(reading);
		const readersOf = (id: number) => received.filter((ids) => ids.includes(id)).length;
		expect(later.map(readersOf)).toEqual(later.map(() => 1));
		expect(received.flat().filter((id) => id > 100)).toHaveLength(150);
	});

	it.each([
		[{ of: bytes(8), where: { length: 1 } }, "have no fields"],
		[{ of, where: { name: 1 } }, 'no field "name"'],
		[{ of, where: { id: 0.5 } }, "cannot hold 0.5"],
		[{ of, where: { id: -1 } }, "cannot hold -1"],
		[{ of, where: { order: 0.5 } }, "cannot hold 0.5"],
		[{ of, where: { id: { least: 1 } } }, "min and max"],
		[{ of, routeBy: "name" }, 'no field "name"'],
		[{ of, from: 1 }, "needs `replay`"],
		[{ of, from: -1, replay: 1 }, "from is -1"],
		[{ of, replay: 0 }, "replay must be"],
	])("refuses %j at once", (options, reason) => {
		const opening = () => channel("tcp://127.0.0.1:0", options as unknown as ChannelOptions<Price>);
		expect(opening).toThrow(
			expect.objectContaining({ code: "SKEIN_CHANNEL_INVALID", message: expect.stringContaining(reason) }),
		);
	});
});
