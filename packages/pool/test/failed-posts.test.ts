// A posted frame is sent in two steps: its header in the ring, and then a message. These tests make the second step fail.
import { MessageChannel, type MessagePort } from "node:worker_threads";
import {
	type Frame,
	FrameKind,
	findPayload,
	frameIn,
	HEADER_BYTES,
	LARGE_FRAME_BYTES,
	writeHeader,
} from "@skein/kernel";
import { afterEach, describe, expect, it, vi } from "vitest";
import { FrameReceiver } from "../dist/frame-receiver.js";
import { FrameSender } from "../dist/frame-sender.js";
import { allocateRing, openRing } from "../dist/ring/ring-memory.js";
import { RingReader } from "../dist/ring/ring-reader.js";
import { RingWriter } from "../dist/ring/ring-writer.js";

const SECTION_BYTES = 8;

/** Every byte of the payload and of the attachment is the number of the call. */
function frameOf(kind: FrameKind, call: number, size: number): Frame {
	const frame = frameIn(new Uint8Array(HEADER_BYTES + size).fill(call), [new Uint8Array(8).fill(call).buffer]);
	writeHeader(frame.view, 0, { kind, call, sections: SECTION_BYTES }, size);
	return frame;
}

type Post = (post: () => void, transfers: boolean) => void;

/** Sends the calls, of which the second is posted by `second`. Returns the distinct bytes that each one brings. */
function send(
	kind: FrameKind,
	size: number,
	second: Post,
	calls = [1, 2, 3],
): { payload: number[]; attached: number[] }[] {
	const { port1, port2 } = new MessageChannel();
	const shared = allocateRing();
	let post: Post | undefined;
	const postMessage: MessagePort["postMessage"] = (message, moved) => {
		const real = (): void => port1.postMessage(message, moved as ArrayBuffer[]);
		if (post === undefined || message.attachments === undefined) real();
		else post(real, moved !== undefined);
	};
	const sender = new FrameSender(new RingWriter(openRing(shared)), { postMessage }, 0);
	for (const call of calls) {
		post = call === 2 ? second : undefined;
		sender.send(frameOf(kind, call, size));
	}
	const reader = new RingReader(openRing(shared));
	const receiver = new FrameReceiver(reader.memory, port2);
	const received = [];
	for (; reader.seen !== reader.tail(); reader.seen = reader.after(reader.seen)) {
		const { bytes, start, end, attachments = [] } = findPayload(receiver.take(reader.at(reader.seen))!);
		expect(start).toBeLessThanOrEqual(end);
		const attached = attachments.flatMap((buffer) => [...new Uint8Array(buffer as ArrayBuffer)]);
		received.push({ payload: [...new Set(bytes.subarray(start, end))], attached: [...new Set(attached)] });
	}
	port1.close();
	return received;
}

const whole = (call: number) => ({ payload: [call], attached: [call] });

afterEach(() => vi.restoreAllMocks());

const KINDS = { call: FrameKind.call, result: FrameKind.ok, "value of a stream": FrameKind.items };

describe.each(
	Object.entries(KINDS).flatMap(([name, kind]) => [
		{ name: `a small ${name}`, kind, size: 64, payload: [2] },
		{ name: `a large ${name}`, kind, size: 2 * LARGE_FRAME_BYTES, payload: [] },
	]),
)("$name with an attachment (S5)", ({ kind, size, payload }) => {
	it("is copied if Node refuses to transfer its memory", () => {
		const refuse: Post = (post, transfers) => {
			if (transfers) throw new DOMException("Cannot transfer object of unsupported type.", "DataCloneError");
			post();
		};
		expect(send(kind, size, refuse)).toEqual([whole(1), whole(2), whole(3)]);
	});

	it("arrives without its buffers if it cannot be posted at all, and a warning names the cause", () => {
		const warn = vi.spyOn(process, "emitWarning").mockImplementation(() => undefined);
		const fail: Post = () => {
			throw new RangeError("out of memory");
		};
		expect(send(kind, size, fail)).toEqual([whole(1), { payload, attached: [] }, whole(3)]);
		expect(warn.mock.calls).toEqual([[expect.stringContaining("out of memory"), expect.anything()]]);
		// The receiver must not depend on the message of a later frame.
		expect(send(kind, size, fail, [1, 2])).toEqual([whole(1), { payload, attached: [] }]);
	});

	it("does not get the buffers of the next frame if its message is lost", () => {
		expect(send(kind, size, () => undefined)).toEqual([whole(1), { payload, attached: [] }, whole(3)]);
	});
});
