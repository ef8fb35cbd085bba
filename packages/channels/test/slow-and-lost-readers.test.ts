// Tests channels over sockets and in shared memory whose readers are slow, end early, or begin before the writer.
import { spawnSync } from "node:child_process";
import { randomUUID } from "node:crypto";
import { once } from "node:events";
import { type AddressInfo, createConnection, createServer, Socket } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { setImmediate } from "node:timers/promises";
import { threadId } from "node:worker_threads";
import { type ChannelOptions, channel, vector } from "@skein/channels";
import { realClock } from "@skein/kernel";
import { createVirtualClock } from "@skein/testkit";
import { afterEach, expect, it, type TestContext, vi } from "vitest";
import { turnLoop } from "../src/event-loop.js";
import { Sharers } from "../src/mapped/sharers.js";
import { openRing } from "../src/ring/create-ring.js";
import { enterRing } from "../src/ring/ring-memory.js";
import { ByteSource, readHandshake, sendHandshake, VERSION } from "../src/socket/handshake.js";
import { host, receive } from "../src/socket/host.js";
import { Hub } from "../src/socket/hub.js";
import { openSocket, shareRing } from "../src/socket/open-socket.js";
import { dialSocket } from "../src/socket/open-sockets.js";
import { Port } from "../src/socket/port.js";
import { ReaderWindow } from "../src/socket/serve-reader.js";
import { type OpenSocket, socketTarget } from "../src/socket/socket-target.js";
import type { SocketChannel } from "../src/socket-channel.js";

const of = vector("f64", 1);
const opened: { close(): void }[] = [];
afterEach(() => {
	vi.restoreAllMocks();
	for (const one of opened.splice(0)) one.close();
});

async function open(address: string, options: Partial<ChannelOptions<Float64Array>> = {}) {
	const one = channel(address, { of, ...options }) as unknown as SocketChannel<Float64Array>;
	opened.push(one);
	await one.opened;
	return one;
}

/** Connects as another program would. */
async function connect(address: string, secret?: string) {
	const settings = { address, of, slots: 64, whenFull: "wait", secret } as const;
	const { channel: numbers, read } = await openSocket({ ...settings, target: socketTarget(settings), mayHost: false });
	opened.push(numbers);
	return { numbers, read };
}

it("a quick reader gets what a slow one cannot read", async () => {
	const numbers = await open("tcp://127.0.0.1:0");
	const [slow, quick] = [await connect(numbers.address), await connect(numbers.address)];
	for (const { read } of [slow, quick]) read();
	let [count, late] = [0, 0];
	const reading = (async () => {
		for await (const [isLate] of quick.numbers.values()) {
			count += 1;
			late += isLate!;
		}
	})();
	// The slow one takes its first message and does not release it.
	const frames = slow.numbers[Symbol.asyncIterator]();
	const first = frames.next();
	let isTaken = false;
	void first.then(() => {
		isTaken = true;
	});
	while (!isTaken || count === 0) {
		await numbers.send([0]);
		await setImmediate();
	}
	for (let i = 0; i < 200; i += 1) await numbers.send([1]);
	await expect.poll(() => late).toBeGreaterThan(190);
	const { value } = await first;
	value?.release();
	numbers.close();
	await reading;
});

it("a reader may have more messages in flight as long as they do not queue up, whatever the latency", () => {
	const clock = createVirtualClock();
	const window = new ReaderWindow(clock, 64);
	/** Fills the window, and releases the messages one after another. Returns how many there were. */
	const round = (way: number, work: number): number => {
		let given = 0;
		for (; !window.isFull; given += 1) window.give();
		clock.advance(way);
		for (let i = 0; i < given; i += 1) {
			clock.advance(work);
			window.release(1);
		}
		return given;
	};
	const rounds = (way: number, work: number) => Array.from({ length: 12 }, () => round(way, work)).slice(-4);
	expect(Math.min(...rounds(100, 0.01))).toBe(64);
	expect(Math.max(...rounds(0, 500))).toBeLessThanOrEqual(4);
	expect(Math.min(...rounds(100, 0.01))).toBe(64);
});

it("a writer that is faster than its socket adds no listener for each message", async () => {
	const warnings = vi.spyOn(process, "emitWarning").mockReturnValue();
	const numbers = await open("tcp://127.0.0.1:0", { of: vector("f64", 1_000), slots: 1_024 } as never);
	const settings = { address: numbers.address, of: vector("f64", 1_000), slots: 1_024, whenFull: "wait" } as const;
	const { channel: writer } = await openSocket({ ...settings, target: socketTarget(settings), mayHost: false });
	opened.push(writer);
	const sending = (async () => {
		for (let i = 0; i < 3_000; i += 1) (await writer.claim()).commit();
	})();
	for (let i = 0; i < 3_000; i += 1) await numbers.receive();
	await sending;
	expect(warnings).not.toHaveBeenCalled();
});

it("the slots of a program that ended before it had a connection are freed", async (context) => {
	const numbers = await open(`ipc://early-${process.pid}`, { slots: 2 });
	if (numbers.carrier !== "memory") return context.skip("missing koffi: programs cannot share memory without it");
	const { memory } = numbers.inner!;
	const { pid } = spawnSync("true");
	// This is the number of a thread of another process. See `sharers.ts`.
	const lost = openRing(memory, enterRing(memory, 2 ** 20 + (pid % 2 ** 21) * 2 ** 9));
	await numbers.send([1]);
	expect(lost.take()).toBe(0);
	expect(lost.claim()).toBe(1);
	expect(numbers.tryClaim()).toBeUndefined();
	await numbers.send([2]);
	expect(await numbers.receive()).toEqual(new Float64Array([2]));
});

it("an end that loses the race for an address releases the memory that it has prepared", async (context) => {
	const [create, release] = [vi.spyOn(Sharers, "create"), vi.spyOn(Sharers.prototype, "release")];
	const settings = { address: `ipc://race-${process.pid}`, of, slots: 2, whenFull: "wait" } as const;
	const options = { ...settings, target: socketTarget(settings), mayHost: true };
	const [winner, loser] = await Promise.all([host(options), host(options)]);
	opened.push((winner as OpenSocket<unknown, unknown>).channel);
	expect(loser).toBeUndefined();
	const unused = create.mock.results[1]!.value;
	if (unused === undefined) return context.skip("missing koffi: programs cannot share memory without it");
	expect(release.mock.contexts).toContain(unused);
});

it.each(["timers", "connection"])("a thread that was busy while it dialled dials again (%s first)", async (first) => {
	let connections = 0;
	// A host drops a connection that has sent no handshake in time.
	const server = createServer((socket) => socket.end(++connections === 1 ? "" : "served"));
	opened.push(server);
	await once(server.listen(0, "127.0.0.1"), "listening");
	const target = { host: "127.0.0.1", port: (server.address() as AddressInfo).port, isFar: false };
	const clock = createVirtualClock();
	vi.spyOn(realClock, "schedule").mockImplementation((ms, callback) => clock.schedule(ms, callback));
	const now = vi.spyOn(realClock, "now").mockReturnValue(0);
	const dialling = dialSocket({ address: "tcp://busy", target });
	await new Promise((resolve) => process.nextTick(resolve));
	now.mockReturnValue(6_000);
	if (first === "timers") clock.advance(6_000);
	expect(await text(await dialling)).toBe("served");
});

it.each([
	{ client: "has sent its handshake", sends: true, response: expect.objectContaining({ slots: 0 }) },
	{ client: "stays silent", sends: false, response: undefined },
])("a host that was busy drops a client only for its own delay: one that $client", async ({ sends, response }) => {
	const server = createServer();
	opened.push(server);
	await once(server.listen(0, "127.0.0.1"), "listening");
	const client = createConnection((server.address() as AddressInfo).port, "127.0.0.1");
	opened.push({ close: () => client.destroy() });
	const [accepted] = (await once(server, "connection")) as [Socket];
	const timers: (() => void)[] = [];
	const schedule = (_: number, callback: () => void) => {
		timers.push(callback);
		return { cancel: () => undefined };
	};
	vi.spyOn(realClock, "schedule").mockImplementation(schedule);
	vi.spyOn(accepted, "setTimeout").mockImplementation((ms, callback) => {
		if (callback !== undefined) schedule(ms, callback);
		return accepted;
	});
	void receive(accepted, new Port(true));
	// After a block, all timers are due, and they fire before sockets are read.
	for (const fire of timers.splice(0)) fire();
	if (sends) sendHandshake(client, { channel: VERSION, does: "carry" });
	else while (timers.length > 0) timers.shift()!();
	expect(await readHandshake(new ByteSource(client))).toEqual(response);
});

/** Shares the ring of a host that does nothing but accept the connection. */
async function shareWithHost(context: TestContext) {
	const sharers =
		Sharers.create({ slots: 4, messageBytes: 8 }, false) ??
		context.skip("missing koffi: programs cannot share memory without it");
	const path = join(tmpdir(), `skein-${randomUUID()}.sock`);
	const server = createServer((socket) => sendHandshake(socket.resume(), { slots: 4 }));
	opened.push(server, { close: () => sharers.release() });
	await once(server.listen(path), "listening");
	const file = { ...sharers.file };
	const numbers = shareRing({ address: `ipc://${path}`, of, slots: 4, whenFull: "wait" }, file)!;
	const [socket] = (await once(server, "connection")) as [Socket];
	return { sharers, numbers, file, socket };
}

it.for(["thread", "program"])(
	"a reader gets the rest and then an error if the hosting %s ends between a claim and its commit",
	async (ended, context) => {
		const { sharers, numbers, file, socket } = await shareWithHost(context);
		const { memory } = sharers.ring;
		sharers.ring.claim();
		if (ended === "program") {
			openRing(memory, enterRing(memory, threadId + 1)).claim();
			file.process = spawnSync("true").pid;
		}
		await numbers.send([1]);
		socket.end();
		expect(await numbers.receive()).toEqual(Float64Array.of(1));
		await expect(numbers.receive()).rejects.toMatchObject({ code: "SKEIN_CHANNEL_LOST" });
	},
);

it("a reader ends if the host exits while its `close()` waits for a writer", async (context) => {
	const { sharers, numbers, socket } = await shareWithHost(context);
	await sharers.close();
	socket.end();
	expect(await numbers.receive()).toBeUndefined();
});

it("a writer for other machines is warned that a reader has bound the port for this machine only", async () => {
	const warnings = vi.spyOn(process, "emitWarning").mockReturnValue();
	const secret = "a-secret-of-two-machines";
	const { address } = await open("tcp://127.0.0.1:0", { secret });
	await connect(address, secret);
	expect(warnings).not.toHaveBeenCalled();
	await connect(address.replace("127.0.0.1", "0.0.0.0"), secret);
	expect(warnings.mock.calls.map(([text]) => text)).toEqual([expect.stringContaining("other machines cannot reach")]);
});

it.each(["", "/named"])("`close()` resolves when the program that has the ring has all messages (%s)", async (name) => {
	const numbers = await open(`tcp://127.0.0.1:0${name}`, { slots: 2 });
	const { to: ring } = numbers.inner!.rings;
	const { numbers: writer } = await connect(numbers.address);
	for (let i = 0; i < 10; i += 1) await writer.send([i]);
	const claimed = writer.close().then(() => ring.claimed);
	await expect.poll(() => ring.space.waits).toBe(1);
	for (let i = 0; i < 10; i += 1) expect(await numbers.receive()).toEqual(Float64Array.of(i));
	expect(await claimed).toBe(10);
});

it("`close()` of the program that has the ring resolves when its reader has all messages", async () => {
	const numbers = await open("tcp://127.0.0.1:0");
	for (let i = 0; i < 10; i += 1) await numbers.send([i]);
	const { numbers: reader, read } = await connect(numbers.address);
	read();
	await numbers.close();
	expect(Array.from({ length: 10 }, () => reader.tryReceive()?.[0])).toEqual([0, 1, 2, 3, 4, 5, 6, 7, 8, 9]);
});

it.each(["hosts", "connects"])(
	"`close()` of the end that %s does not wait for an unread end of its program",
	async (role) => {
		const host = await open("tcp://127.0.0.1:0", { slots: 2 });
		const { numbers: other, read } = await connect(host.address);
		const [writer, reader] = role === "hosts" ? [host, other] : [other, host];
		if (reader === other) read();
		for (let i = 0; i < 4; i += 1) await writer.send([i]);
		await writer.close();
		const rest: unknown[] = [];
		for await (const [number] of reader.values()) rest.push(number);
		expect(rest).toEqual([0, 1, 2, 3]);
	},
);

it("`close()` does not wait for a second end of its program to begin reading (H7)", async () => {
	const address = `ipc://second-${process.pid}`;
	const [writer, reader] = await Promise.all([open(address), open(address)]);
	await writer.send([1]);
	expect(await Promise.race([writer.close(), setImmediate("waits")])).toBeUndefined();
	expect(await reader.receive()).toEqual(Float64Array.of(1));
});

it("`close()` of a writer in the host's program waits for a slow reader in another program (H6)", async () => {
	const settings = { address: "tcp://127.0.0.1:0", of, slots: 2, whenFull: "wait" } as const;
	const { channel: host } = await openSocket({ ...settings, target: socketTarget(settings), mayHost: true });
	opened.push(host);
	const { meet } = Hub.prototype;
	vi.spyOn(Hub.prototype, "meet").mockImplementation(function (this: Hub, hello, ...rest) {
		return meet.call(this, hello.does === "read" ? { ...hello, instance: "other" } : hello, ...rest);
	});
	const [{ numbers: writer }, { numbers: reader, read }] = [await connect(host.address), await connect(host.address)];
	read();
	for (let i = 0; i < 8; i += 1) await writer.send([i]);
	await reader.receive();
	const clock = createVirtualClock();
	vi.spyOn(realClock, "schedule").mockImplementation((delay, work) => clock.schedule(delay, work));
	const onClosed = vi.fn();
	const closed = writer.close().then(onClosed);
	for (let polls = 0; polls < 400; polls += 1) await setImmediate(clock.advance(5));
	expect(onClosed).not.toHaveBeenCalled();
	for (let i = 1; i < 8; i += 1) expect(await reader.receive()).toEqual(Float64Array.of(i));
	await closed;
});

it("`close()` waits a minute for a connected program to begin reading, and then warns (H8)", async () => {
	const settings = { address: "tcp://127.0.0.1:0", of, slots: 2, whenFull: "wait" } as const;
	const { channel: host } = await openSocket({ ...settings, target: socketTarget(settings), mayHost: true });
	const { meet } = Hub.prototype;
	const met = vi.spyOn(Hub.prototype, "meet").mockImplementation(function (this: Hub, hello, ...rest) {
		return meet.call(this, { ...hello, instance: "other" }, ...rest);
	});
	await connect(host.address);
	await host.send([1]);
	const clock = createVirtualClock();
	vi.spyOn(realClock, "schedule").mockImplementation((delay, work) => clock.schedule(delay, work));
	vi.spyOn(realClock, "now").mockImplementation(() => clock.now());
	const [onClosed, warned] = [vi.fn(), once(process, "warning")];
	void host.close().then(onClosed);
	await met.mock.results[0]!.value;
	for (const [ms, calls] of [
		[59_000, 0],
		[1_000, 0],
		[5_000, 1],
	] as const) {
		await setImmediate(clock.advance(ms));
		expect(onClosed).toHaveBeenCalledTimes(calls);
	}
	expect(String(await warned)).toContain("nobody has read the 1");
});

it("an unread end in the same program does not keep a closed channel in shared memory alive", async ({ skip }) => {
	const sharers =
		Sharers.create({ slots: 2, messageBytes: 8 }, false) ??
		skip("missing koffi: programs cannot share memory without it");
	const socket = new Socket().destroy();
	void sharers.serve(socket, { next: () => new Promise(() => undefined) } as ByteSource, 1);
	sharers.ring.claim();
	expect(await Promise.race([sharers.close(), setImmediate("waits")])).toBeUndefined();
	sharers.release();
});

it("`close()` fails if the other program has ended before it had all messages", async () => {
	const server = createServer((socket) => {
		sendHandshake(socket, { slots: 4, offers: ["confirm"] });
		socket.on("data", (bytes: Buffer) => bytes.includes(Buffer.of(0xfe, 0xff, 0xff, 0xff)) && socket.end());
	});
	opened.push(server);
	await once(server.listen(0, "127.0.0.1"), "listening");
	const { numbers } = await connect(`tcp://127.0.0.1:${(server.address() as AddressInfo).port}`);
	await numbers.send([1]);
	await expect(numbers.close()).rejects.toMatchObject({ code: "SKEIN_CHANNEL_LOST" });
});

it("messages that are ready leave in one write, on sockets that hold nothing back", async () => {
	const quick = vi.spyOn(Socket.prototype, "setNoDelay");
	const numbers = await open("tcp://127.0.0.1:0");
	const { numbers: writer } = await connect(numbers.address);
	const ports = (quick.mock.contexts as Socket[]).map(({ localPort }) => `tcp://127.0.0.1:${localPort}`);
	expect(ports.map((end) => end === numbers.address).sort()).toEqual([false, true]);

	const slots = await writer.claimMany(8);
	const write = vi.spyOn(Socket.prototype, "write");
	// While no time passes, the loop need not turn between two messages.
	vi.spyOn(realClock, "now").mockReturnValue(realClock.now());
	await turnLoop();
	writer.commitMany(slots);
	await expect.poll(() => numbers.inner!.rings.to.claimed).toBe(8);
	const lengths = write.mock.calls.flatMap(([bytes], at) =>
		(write.mock.contexts[at] as Socket).remotePort === undefined ? [] : bytes.length,
	);
	expect(lengths).toEqual([8 * (4 + 8)]);
});
