// Bun and Deno take messages off a port some time before they deliver them, so `receiveMessageOnPort` overtakes those.
import { MessageChannel, receiveMessageOnPort } from "node:worker_threads";
import { FrameKind, frameCall, frameIn, HEADER_BYTES, platform, writeHeader } from "@skein/kernel";
import { expect, it, onTestFinished, vi } from "vitest";
import { type ChannelMessage, FrameReceiver } from "../dist/frame-receiver.js";
import { FrameSender } from "../dist/frame-sender.js";
import { allocateRing, openRing, RING_BYTES } from "../dist/ring/ring-memory.js";
import { RingReader } from "../dist/ring/ring-reader.js";
import { RingWriter } from "../dist/ring/ring-writer.js";

/** With this size, each round of the ring has its frames at the same offsets. */
const FRAME_BYTES = 2_048;
const CALLS = (3 * RING_BYTES) / FRAME_BYTES;

function openChannel() {
	const { port1, port2 } = new MessageChannel();
	onTestFinished(() => port1.close());
	const shared = allocateRing();
	const sender = new FrameSender(new RingWriter(openRing(shared)), port1, 0);
	const reader = new RingReader(openRing(shared));
	const receiver = new FrameReceiver(reader.memory, port2);
	/** For each call, the number in the buffer that it got. */
	const found: (number | undefined)[] = [];
	let sent = 0;
	return {
		found,
		send(count: number): void {
			for (const end = sent + count; sent < end; sent += 1) {
				const frame = frameIn(new Uint8Array(FRAME_BYTES), [Uint32Array.of(sent).buffer]);
				writeHeader(frame.view, 0, { kind: FrameKind.call, call: sent }, FRAME_BYTES - HEADER_BYTES);
				sender.send(frame);
			}
		},
		takeBatch(): ChannelMessage[] {
			const batch: ChannelMessage[] = [];
			for (let next = receiveMessageOnPort(port2); next; next = receiveMessageOnPort(port2)) batch.push(next.message);
			return batch;
		},
		deliver(message: ChannelMessage): void {
			receiver.receive(message);
			while (reader.seen !== reader.tail()) {
				const frame = receiver.take(reader.at(reader.seen));
				if (frame === undefined) break;
				const buffer = frame.attachments?.[0] as ArrayBuffer | undefined;
				found[frameCall(frame.view, frame.start)] = buffer && new Uint32Array(buffer)[0];
				reader.seen = reader.after(reader.seen);
				reader.done(reader.seen);
			}
			reader.free();
		},
	};
}

const OWN_NUMBERS = Array.from({ length: CALLS }, (_, call) => call);

it.for(["Bun", "Deno"] as const)(
	"each call gets its own buffer if messages are delivered in batches, as under %s",
	(runtime) => {
		const flag = vi.spyOn(platform, `is${runtime}`, "get").mockReturnValue(true);
		const { found, send, takeBatch, deliver } = openChannel();
		flag.mockRestore();
		for (let call = 0; call < CALLS; call += 4) {
			send(3);
			const batch = takeBatch();
			send(1);
			for (const message of batch) deliver(message);
			for (const message of takeBatch()) deliver(message);
		}
		expect(found).toEqual(OWN_NUMBERS);
	},
);

it("a message that comes after its call has failed goes to no other call, even when the ring has wrapped", () => {
	const { found, send, takeBatch, deliver } = openChannel();
	send(2);
	for (const message of takeBatch().reverse()) deliver(message);
	for (let call = 2; call < CALLS; call += 1) {
		send(1);
		for (const message of takeBatch()) deliver(message);
	}
	expect(found).toEqual([undefined, ...OWN_NUMBERS.slice(1)]);
});
