// Tests channels over sockets between programs of different releases, and what goes over the socket between new ones.
import { once } from "node:events";
import { closeSync, fstatSync, openSync, rmSync, truncateSync } from "node:fs";
import { type AddressInfo, connect, createServer, type Server, type Socket } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { bytes, type Channel, type ChannelOptions, channel } from "@skein/channels";
import { afterEach, expect, it } from "vitest";

const MAX_LENGTH = 100_000;
const SIZE = 2 ** 20;
const of = bytes(MAX_LENGTH);
const opened: { close(): void }[] = [];
afterEach(() => {
	for (const one of opened.splice(0)) one.close();
});

function open(address: string, options: Partial<ChannelOptions<Uint8Array>> = {}): Channel<Uint8Array> {
	const one = channel(address, { of, ...options });
	opened.push(one);
	return one;
}

async function listen(onSocket: (socket: Socket) => void): Promise<string> {
	const server: Server = createServer(onSocket).listen(0, "127.0.0.1");
	opened.push(server);
	await once(server, "listening");
	return `tcp://127.0.0.1:${(server.address() as AddressInfo).port}`;
}

function framed(words: unknown): Buffer {
	const text = Buffer.from(JSON.stringify(words));
	return Buffer.concat([Buffer.from(Uint32Array.of(text.length).buffer), text]);
}

it("a program of version 1 that has the ring gets only what it knows", async () => {
	const received: Buffer[] = [];
	const address = await listen((socket) => {
		socket.on("error", () => undefined).on("data", (chunk: Buffer) => received.push(chunk));
		socket.write(framed({ slots: 4 }));
	});
	await open(address, { compress: true }).send([1, 2, 3]);
	const text = () => Buffer.concat(received);
	const message = Buffer.of(3, 0, 0, 0, 1, 2, 3);
	await expect.poll(() => text().subarray(-message.length)).toEqual(message);
	expect(text().readUInt32LE() + 4 + message.length).toBe(text().length);

	const asking = open(address, { acknowledge: true, replay: 5, from: "start" });
	const refusal = { code: "SKEIN_CHANNEL_INVALID", message: expect.stringContaining("has no acknowledge, replay") };
	await expect(asking.receive()).rejects.toMatchObject(refusal);
});

it("memory in a format that this release does not know is not used", async () => {
	const path = join(tmpdir(), `skein-form-${process.pid}.sock`);
	const memory = openSync(`${path}.memory`, "w+");
	truncateSync(`${path}.memory`, SIZE);
	const file = { process: process.pid, memory, bell: memory, bytes: SIZE, inode: fstatSync(memory).ino };
	const server = createServer((socket) => socket.on("error", () => undefined).write(framed({ slots: 4, file })));
	opened.push(server, { close: () => rmSync(`${path}.memory`) }, { close: () => closeSync(memory) });
	await once(server.listen(path), "listening");
	const messages = open(`ipc://${path}`);
	await messages.send([1, 2, 3]);
	expect(messages.carrier).toBe("socket");
});

it("a program of a version that does not exist yet learns which versions are supported", async () => {
	const messages = open("tcp://127.0.0.1:0");
	await expect.poll(() => messages.address).not.toMatch(/:0$/);
	const socket = connect({ host: "127.0.0.1", port: Number(messages.address.split(":").at(-1)) });
	socket.write(framed({ channel: 3, does: "read" }));
	const chunks = await socket.toArray();
	expect(String(Buffer.concat(chunks))).toContain(
		"it supports versions 1 to 2 of this protocol, but this program needs 3",
	);
});

it.each([true, false])("compress: %s, with messages of many lengths", async (compress) => {
	let carried = 0;
	const messages = open("tcp://127.0.0.1:0");
	await expect.poll(() => messages.address).not.toMatch(/:0$/);
	const port = Number(messages.address.split(":").at(-1));
	const address = await listen((near) => {
		const far = connect({ host: "127.0.0.1", port });
		for (const [from, to] of [
			[near, far],
			[far, near],
		] as const) {
			from.on("data", (chunk) => {
				carried += chunk.length;
			});
			from.on("error", () => undefined).pipe(to);
		}
	});
	const lengths = [0, 1, 63, 64, 65, 1000, MAX_LENGTH - 1, MAX_LENGTH, 2, 0, 70_000];
	const there = open(address, { compress });
	for (const [at, length] of lengths.entries()) await there.send(new Uint8Array(length).fill(at));
	const receiveAll = async (one: Channel<Uint8Array>): Promise<void> => {
		for (const [at, length] of lengths.entries()) {
			const received = await one.receive();
			expect(Buffer.alloc(length, at).equals(received!)).toBe(true);
		}
	};
	await receiveAll(messages);
	const reading = receiveAll(there);
	for (const [at, length] of lengths.entries()) await messages.send(new Uint8Array(length).fill(at));
	await reading;
	const total = 2 * lengths.reduce((sum, length) => sum + length, 0);
	if (compress) expect(carried).toBeLessThan(total / 20);
	else expect(carried).toBeGreaterThan(total);
});
