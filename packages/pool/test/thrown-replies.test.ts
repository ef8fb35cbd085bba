import { ByteWriter, encodeArguments } from "@skein/codec";
import { FrameKind, frameIn, HEADER_BYTES, writeHeader } from "@skein/kernel";
import { findFunctionById, registerFunction } from "@skein/registry";
import { createVirtualClock } from "@skein/testkit";
import { expect, it, vi } from "vitest";
import { ReplyHold } from "../dist/thread/reply-hold.js";
import { Tasks } from "../dist/thread/tasks.js";

function refuse(): never {
	throw new Error("gone");
}
registerFunction(refuse, { id: "thrown/refuse" });

it("the errors of short calls are sent in batches", () => {
	const clock = createVirtualClock();
	clock.advance(1);
	const sender = { send: vi.fn(), flush: vi.fn() };
	const tasks = new Tasks({ node: "here", streams: { items: 4, bytes: 1_000 }, clock, sender, hold: new ReplyHold() });
	tasks.now = clock.now();
	const writer = new ByteWriter();
	writer.position = HEADER_BYTES;
	encodeArguments(writer, []);
	for (let call = 0; call < 100; call += 1) {
		writeHeader(writer.view, 0, { kind: FrameKind.call, call, target: 0 }, writer.position - HEADER_BYTES);
		tasks.start(findFunctionById("thrown/refuse")!, 0, { ...frameIn(writer.bytes), end: writer.position });
	}
	expect([sender.send.mock.calls.length, sender.flush.mock.calls.length]).toEqual([100, 0]);
});
