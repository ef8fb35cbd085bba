// Tests what a channel over datagrams receives, and what it ignores. All sockets stay on this machine.
import { createHash } from "node:crypto";
import { createSocket } from "node:dgram";
import { setImmediate } from "node:timers/promises";
import { vector, type WhenFull } from "@skein/channels";
import { afterEach, expect, it, onTestFinished } from "vitest";
import { Datagrams } from "../src/datagram/datagrams.js";
import { messageStart } from "../src/ring/ring-memory.js";

const GROUP = "239.7.5.1";
const SECRET = "the secret of these numbers";
const opened: Datagrams[] = [];
// A channel repeats its close datagram for a while, and Linux may give its port to the next test's sockets, too.
afterEach(async () => {
	for (const one of opened) one.close();
	await Promise.all(opened.splice(0).map(({ sent }) => sent));
});

async function open(port: number, length = 1, secret?: string, whenFull: WhenFull = "wait"): Promise<Datagrams> {
	const of = vector("f64", length);
	const one = await Datagrams.open({
		address: `udp://${GROUP}`,
		slots: 4,
		secret,
		target: { group: GROUP, port },
		of,
		whenFull,
	});
	opened.push(one);
	return one;
}

function send({ to }: Datagrams, number: number): void {
	const slot = to.claim();
	new Float64Array(to.memory.shared, messageStart(to.memory, slot), 1)[0] = number;
	to.commit(slot, to.memory.messageBytes);
}

function take({ from }: Datagrams): number | undefined {
	const slot = from.take();
	if (slot < 0) return undefined;
	const [number] = new Float64Array(from.memory.shared, messageStart(from.memory, slot), 1);
	from.release(slot);
	return number;
}

it.each([undefined, SECRET])(
	"receives only from programs with the same secret (%s) and the same messages",
	async (secret) => {
		const numbers = await open(0, 1, secret);
		const friend = await open(numbers.port, 1, secret);
		send(await open(numbers.port, 2, secret), 1);
		send(await open(numbers.port, 1, "the secret of other numbers"), 2);
		send(friend, 3);
		await expect.poll(() => take(numbers)).toBe(3);
		expect(take(numbers)).toBeUndefined();
		expect(numbers.from.dropped).toBe(0);
	},
);

it("drops an empty message, and stays open", async () => {
	const numbers = await open(0);
	const friend = await open(numbers.port);
	send(friend, 1);
	friend.to.commit(friend.to.claim(), 0);
	send(friend, 2);
	await expect.poll(() => take(numbers)).toBe(1);
	await expect.poll(() => (numbers.to.isClosed ? "closed" : take(numbers))).toBe(2);
	expect(numbers.from.dropped).toBe(1);
});

it("ignores what is repeated, and counts what is missing", async () => {
	const numbers = await open(0);
	const friend = await open(numbers.port);
	const recorded: Buffer[] = [];
	const recorder = createSocket({ type: "udp4", reuseAddr: true }).on("message", (one) => recorded.push(one));
	onTestFinished(() => void recorder.close());
	await new Promise<void>((resolve) => recorder.bind(numbers.port, resolve));
	recorder.addMembership(GROUP, "127.0.0.1");
	recorder.setMulticastInterface("127.0.0.1");
	send(friend, 1);
	await expect.poll(() => take(numbers)).toBe(1);
	await expect.poll(() => recorded.length).toBe(1);
	const [first] = recorded;
	const later = Buffer.from(first!);
	later.writeBigUInt64LE(5n, 8);
	later.writeDoubleLE(5, 16);
	for (const one of [first!, Buffer.of(1, 2, 3), later]) recorder.send(one, numbers.port, GROUP);
	await expect.poll(() => take(numbers)).toBe(5);
	expect(numbers.from.dropped).toBe(3);
});

it("receives messages in order, and counts those that were lost", async () => {
	const numbers = await open(0);
	const friend = await open(numbers.port);
	send(friend, 0);
	await expect.poll(() => take(numbers)).toBe(0);
	const sending = (async () => {
		for (let number = 1; number < 1_000;) {
			if (friend.to.claimed - friend.to.taken < 4) send(friend, number++);
			else await setImmediate();
		}
		friend.close();
	})();
	const received: number[] = [];
	for (let isOver = false; !isOver; await setImmediate()) {
		isOver = numbers.from.isClosed;
		for (let next = take(numbers); next !== undefined; next = take(numbers)) received.push(next);
	}
	await sending;
	expect(received.length).toBeGreaterThan(0);
	expect(received).toEqual([...new Set(received)].sort((a, b) => a - b));
	expect(received.length + numbers.from.dropped).toBe(999);
});

it("a program that drops the oldest messages keeps the newest", async () => {
	const numbers = await open(0, 1, undefined, "drop-oldest");
	const friend = await open(numbers.port);
	for (let number = 1; number <= 6; number++) {
		send(friend, number);
		await expect.poll(() => numbers.from.claimed).toBe(number);
	}
	expect([1, 2, 3, 4].map(() => take(numbers))).toEqual([3, 4, 5, 6]);
	expect(numbers.from.dropped).toBe(2);
});

it("without a secret, it receives only what programs of this machine send to the group", async () => {
	const numbers = await open(0);
	const type = createHash("sha256")
		.update(JSON.stringify(vector("f64", 1).description))
		.digest();
	// The second address stands for another machine.
	const ways = [
		["127.0.0.1", "127.0.0.1"],
		["127.0.0.2", GROUP],
		["127.0.0.1", GROUP],
	] as const;
	for (const [number, [from, to]] of ways.entries()) {
		const datagram = Buffer.concat([type.subarray(0, 4), Buffer.alloc(20)]);
		datagram.writeUInt32LE(number, 4);
		datagram.writeBigUInt64LE(1n, 8);
		datagram.writeDoubleLE(number, 16);
		const sender = createSocket("udp4");
		await new Promise<void>((resolve) => sender.bind(0, from, resolve));
		sender.setMulticastInterface("127.0.0.1");
		await new Promise((resolve) => sender.send(datagram, numbers.port, to, resolve));
		sender.close();
	}
	await expect.poll(() => numbers.from.claimed).toBeGreaterThan(0);
	expect([take(numbers), take(numbers)]).toEqual([2, undefined]);
});

it("refuses messages that no datagram can carry", async () => {
	await expect(open(0, 10_000)).rejects.toMatchObject({ code: "SKEIN_CHANNEL_INVALID" });
});
