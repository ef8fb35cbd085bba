/**
 * Compares channels with the means that a program would use without them. Run it by itself: `npx
 * skein run benchmarks/src/measure-channels.ts`. With `-- WORDS` it measures only what has these in its title.
 * Each result is the median of the rounds.
 * Channels and their peer take turns. The time is measured from the first message that arrives to the last one.
 */
import { once } from "node:events";
import { type AddressInfo, connect, createServer, type Socket } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout } from "node:timers/promises";
import { Worker } from "node:worker_threads";
import { createRuntime, distributed } from "skein";
import { type Channel, type ChannelOptions, channel, vector } from "skein/channels";

type Numbers = Channel<Float64Array>;

const ROUNDS = 5;

export const writeBlocked = distributed((out: Numbers, count: number): void => {
	for (let n = 0; n < count; n++) {
		const slot = out.blockingClaim();
		slot.data.fill(n);
		slot.commit();
	}
	out.close();
});

/** Returns the messages per second. */
export const readBlocked = distributed((numbers: Numbers): number => {
	let [count, started] = [-1, 0];
	for (const frame of numbers) {
		if (count++ < 0) started = performance.now();
		frame.release();
	}
	return (count / (performance.now() - started)) * 1000;
});

export const writeOnLoop = distributed(async (out: Numbers, count: number): Promise<void> => {
	for (let n = 0; n < count; n++) {
		const slot = await out.claim();
		slot.data.fill(n);
		slot.commit();
	}
	out.close();
});

export const readOnLoop = distributed(async (numbers: Numbers): Promise<number> => {
	let [count, started] = [-1, 0];
	for await (const frame of numbers) {
		if (count++ < 0) started = performance.now();
		frame.release();
	}
	return (count / (performance.now() - started)) * 1000;
});

export const writeMany = distributed(async (out: Numbers, count: number): Promise<void> => {
	for (let n = 0; n < count;) {
		const slots = await out.claimMany(Math.min(256, count - n));
		for (const slot of slots) slot.data.fill(n++);
		out.commitMany(slots);
	}
	out.close();
});

export const readMany = distributed(async (numbers: Numbers): Promise<number> => {
	let [count, started] = [0, 0];
	for (let values = await numbers.receiveMany(256); values.length > 0; values = await numbers.receiveMany(256)) {
		if (count === 0) started = performance.now();
		count += values.length;
	}
	return (count / (performance.now() - started)) * 1000;
});

/** Writes frames with a length and a number to a socket, `batch` frames in each write. */
export const writeRaw = distributed(async (path: string | number, count: number, batch: number): Promise<void> => {
	const socket = typeof path === "string" ? connect(path) : connect(path, "127.0.0.1");
	await once(socket, "connect");
	for (let n = 0; n < count; n += batch) {
		const bytes = Buffer.allocUnsafe(12 * batch);
		for (let at = 0; at < bytes.length; at += 12) bytes.writeDoubleLE(n, bytes.writeUInt32LE(8, at));
		if (!socket.write(bytes)) await once(socket, "drain");
	}
	socket.end();
	await once(socket, "close");
});

/** Reads frames of 1 KB from a socket, and returns the messages per second. */
export const readRaw = distributed(async (path: string): Promise<number> => {
	let [rest, count, started] = [Buffer.alloc(0), 0, 0];
	for await (const chunk of connect(path)) {
		if (count === 0) started = performance.now();
		rest = Buffer.concat([rest, chunk]);
		let at = 0;
		for (; at + 4 <= rest.length && at + 4 + rest.readUInt32LE(at) <= rest.length; count++)
			at += 4 + rest.readUInt32LE(at);
		rest = rest.subarray(at);
	}
	return (count / (performance.now() - started)) * 1000;
});

/** Two threads with a message port between them. */
const POSTING = `
const { parentPort } = require("node:worker_threads");
parentPort.once("message", ({ port, count, length }) => {
	if (count > 0) for (let n = 0; n < count; n++) port.postMessage(new Float64Array(length).fill(n));
	else {
		let [seen, started] = [-1, 0];
		port.on("message", () => {
			if (seen++ < 0) started = performance.now();
			if (seen === -count - 1) parentPort.postMessage((seen / (performance.now() - started)) * 1000);
		});
	}
});`;

async function postMessages(count: number, length: number): Promise<number> {
	const { port1, port2 } = new MessageChannel();
	const [writer, reader] = [new Worker(POSTING, { eval: true }), new Worker(POSTING, { eval: true })];
	reader.postMessage({ port: port2, count: -count, length }, [port2 as never]);
	writer.postMessage({ port: port1, count, length }, [port1 as never]);
	const [rate] = (await once(reader, "message")) as [number];
	await Promise.all([writer.terminate(), reader.terminate()]);
	return rate;
}

const runtime = await createRuntime({ pool: { threads: 4 } });
let opened = 0;

interface Way {
	readonly address: string;
	readonly length: number;
	readonly count: number;
	readonly slots: NonNullable<ChannelOptions<Float64Array>["slots"]>;
	readonly blocked?: boolean;
	/** Whether loops take many messages in one turn. */
	readonly many?: boolean;
	readonly ends?: "one" | "many";
}

async function overChannel({ address, length, count, slots, blocked, many, ends = "many" }: Way): Promise<number> {
	const numbers = channel(address.replace("NAME", `bench-${process.pid}-${++opened}`), {
		of: vector("f64", length),
		slots,
		producers: ends,
		consumers: ends,
	});
	if (blocked) {
		const rate = runtime.spawnBlocking(readBlocked, numbers);
		await runtime.spawnBlocking(writeBlocked, numbers, count);
		return rate;
	}
	const rate = runtime.spawnFn(many ? readMany : readOnLoop, numbers);
	await runtime.spawnFn(many ? writeMany : writeOnLoop, numbers, count);
	return rate;
}

/** One end is in this thread, and the other one in another thread. */
async function overSocket(where: string | number, count: number, batch: number): Promise<number> {
	let [seen, started, sum] = [0, 0, 0];
	const server = createServer((socket) =>
		socket.on("data", (chunk: Buffer) => {
			if (seen === 0) started = performance.now();
			seen += chunk.length;
			for (let at = 0; at + 12 <= chunk.length; at += 12) sum += chunk.readUInt32LE(at);
		}),
	).listen(where);
	await once(server, "listening");
	const at = typeof where === "string" ? where : (server.address() as AddressInfo).port;
	await runtime.spawnFn(writeRaw, at, count, batch);
	server.close();
	return sum === 0 ? 0 : (seen / 12 / (performance.now() - started)) * 1000;
}

/** Like with the socket above, one end of the channel is in this thread. */
async function toProgram(address: string, count: number): Promise<number> {
	const numbers = channel(address.replace("NAME", `bench-${process.pid}-${++opened}`), {
		of: vector("f64", 1),
		slots: 4096,
	});
	void runtime.spawnFn(writeOnLoop, numbers, count);
	return readOnLoop(numbers);
}

const [READERS, of] = [[1, 2, 3], vector("f64", 128)];

/** One writer, and three readers that all hear messages of 1 KB. Returns the messages per second of the slowest one. */
async function toAll(count: number, isBlocked: boolean): Promise<number> {
	const numbers = channel(`ipc://all-${process.pid}-${++opened}`, { of, slots: 1024, consumers: "all" });
	const read: (numbers: Numbers) => number | Promise<number> = isBlocked ? readBlocked : readOnLoop;
	const write: (out: Numbers, count: number) => unknown = isBlocked ? writeBlocked : writeOnLoop;
	const rates = READERS.map(() => runtime.spawnBlocking(read, numbers));
	// A reader that begins after the writer would not hear everything.
	await setTimeout(500);
	await runtime.spawnBlocking(write, numbers, count);
	return Math.min(...(await Promise.all(rates)));
}

/** The same with a socket for each reader. This thread writes each message to all of them. */
async function toAllSockets(path: string, count: number): Promise<number> {
	const sockets: Socket[] = [];
	const server = createServer((socket) => sockets.push(socket)).listen(path);
	await once(server, "listening");
	const rates = READERS.map(() => runtime.spawnFn(readRaw, path));
	while (sockets.length < READERS.length) await once(server, "connection");
	for (let n = 0; n < count; n++) {
		const bytes = Buffer.allocUnsafe(4 + 1024).fill(n);
		bytes.writeUInt32LE(1024);
		const full = sockets.filter((socket) => !socket.write(bytes));
		if (full.length > 0) await Promise.all(full.map((socket) => once(socket, "drain")));
	}
	for (const socket of sockets) socket.end();
	server.close();
	return Math.min(...(await Promise.all(rates)));
}

const median = (rates: number[]): number => rates.toSorted((a, b) => a - b)[rates.length >> 1]!;

async function compare(title: string, subject: () => Promise<number>, peer: () => Promise<number>): Promise<void> {
	if (!title.includes(process.argv[2] ?? "")) return;
	const [ours, theirs]: [number[], number[]] = [[], []];
	for (let round = 0; round < ROUNDS; round++) {
		ours.push(await subject());
		theirs.push(await peer());
	}
	const [a, b] = [median(ours), median(theirs)];
	console.log(`${title}: ${Math.round(a)} a second, peer ${Math.round(b)}, ratio ${(a / b).toFixed(1)}`);
}

const small = { address: "memory://NAME", length: 1, count: 1_000_000, slots: 4096 };
const large = { address: "memory://NAME", length: 131_072, count: 2_000, slots: 8 };
const path = join(tmpdir(), `bench-${process.pid}.sock`);
await compare(
	"8 bytes, blocked, beside postMessage",
	() => overChannel({ ...small, blocked: true }),
	() => postMessages(100_000, 1),
);
await compare(
	"8 bytes, blocked, for one writer and one reader, beside the same for many",
	() => overChannel({ ...small, blocked: true, ends: "one" }),
	() => overChannel({ ...small, blocked: true }),
);
await compare(
	"8 bytes, blocked, growing, beside the same with a fixed number of slots",
	() => overChannel({ ...small, slots: { min: 64, max: 4096 }, blocked: true }),
	() => overChannel({ ...small, blocked: true }),
);
await compare(
	"8 bytes, on loops, beside postMessage",
	() => overChannel(small),
	() => postMessages(100_000, 1),
);
await compare(
	"8 bytes, on loops, up to 256 at once, beside one by one",
	() => overChannel({ ...small, many: true }),
	() => overChannel(small),
);
await compare(
	"1 MB, beside postMessage",
	() => overChannel({ ...large, blocked: true }),
	() => postMessages(500, 131_072),
);
await compare(
	"ipc, 8 bytes, blocked, beside a write for each",
	() => overChannel({ ...small, address: "ipc://NAME", blocked: true }),
	() => overSocket(path, 100_000, 1),
);
await compare(
	"ipc, 8 bytes, on loops, beside a write for each",
	() => toProgram("ipc://NAME", 300_000),
	() => overSocket(path, 100_000, 1),
);
await compare(
	"tcp, 8 bytes, beside a write for each",
	() => toProgram("tcp://127.0.0.1:0", 300_000),
	() => overSocket(0, 300_000, 1),
);
await compare(
	"tcp, 8 bytes, beside writes of 60 KB",
	() => toProgram("tcp://127.0.0.1:0", 300_000),
	() => overSocket(0, 1_000_000, 5_000),
);
for (const isBlocked of [true, false]) {
	await compare(
		`ipc, 1 KB to three readers, ${isBlocked ? "blocked" : "on loops"}, beside a socket for each`,
		() => toAll(200_000, isBlocked),
		() => toAllSockets(path, 50_000),
	);
}
await runtime.shutdown();
