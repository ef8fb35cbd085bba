// Tests what a channel over a socket does with bytes that are not messages. The test itself opens all the sockets.
import { once } from "node:events";
import { connect } from "node:net";
import { bytes, type Channel, channel } from "@skein/channels";
import { createSeededRandom } from "@skein/testkit";
import { afterAll, beforeAll, expect, it } from "vitest";

const HANDSHAKE = { channel: 1, does: "write", of: { kind: "bytes", length: 8 } };

let messages: Channel<Uint8Array>;
beforeAll(async () => {
	messages = channel("tcp://127.0.0.1:0", { of: bytes(8) });
	await messages.send(Uint8Array.of(1));
	expect(await messages.receive()).toEqual(Uint8Array.of(1));
});
afterAll(() => messages.close());

function framed(words: unknown): Buffer {
	const text = Buffer.from(JSON.stringify(words));
	const length = Buffer.alloc(4);
	length.writeUInt32LE(text.length);
	return Buffer.concat([length, text]);
}

/** Connects, sends something, and waits until the channel closes the connection. */
async function say(...pieces: Buffer[]): Promise<void> {
	const socket = connect({ host: "127.0.0.1", port: Number(messages.address.split(":").at(-1)) });
	socket.on("error", () => socket.destroy()).resume();
	await once(socket, "connect");
	for (const piece of pieces) socket.write(piece);
	await once(socket, "close");
}

it("closes a connection with an invalid handshake, and keeps serving", async () => {
	const random = createSeededRandom(1);
	const noise = Array.from({ length: 20 }, () => Buffer.from(Array.from({ length: 64 }, () => random.next() * 256)));
	// The channel waits for the rest of a message that is too short. So each attempt begins with an impossible length.
	for (const piece of noise) await say(Buffer.of(255, 255, 255, 255), piece);
	await say(Buffer.from("GET / HTTP/1.1\r\nHost: localhost\r\n\r\n"));
	for (const words of [null, 1, [], {}, { channel: 2 }]) await say(framed(words));
	await say(framed({ ...HANDSHAKE, of: { kind: "bytes", length: 9 } }));
	await messages.send(Uint8Array.of(2));
	expect(await messages.receive()).toEqual(Uint8Array.of(2));
});

it("takes nothing that does not fit into a slot, and keeps what came before it", async () => {
	const good = Buffer.of(2, 0, 0, 0, 7, 8);
	await say(framed(HANDSHAKE), good, Buffer.of(9, 0, 0, 0, 1, 2, 3, 4, 5, 6, 7, 8, 9));
	expect(messages.tryReceive()).toEqual(Uint8Array.of(7, 8));
	await messages.send(Uint8Array.of(3));
	expect(await messages.receive()).toEqual(Uint8Array.of(3));
});

it("keeps to this machine, and to addresses that it knows", () => {
	const invalid = expect.objectContaining({ code: "SKEIN_CHANNEL_INVALID" });
	for (const address of [
		"tcp://0.0.0.0:1",
		"tcp://example.com:1",
		"tcp://127.0.0.1",
		"tcp://127.0.0.1:99999",
		"ipc://a/b",
		"ws://x",
	]) {
		expect(() => channel(address, { of: bytes(8) })).toThrow(invalid);
	}
});
