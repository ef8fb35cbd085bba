// A thread and its node run side by side. Here the tasks make the node's moves, at the moments that are hard to hit with real threads.
import { MessageChannel } from "node:worker_threads";
import { ByteWriter, encodeArguments } from "@skein/codec";
import { type Frame, FrameKind, frameIn, HEADER_BYTES, realClock, writeHeader } from "@skein/kernel";
import { registerFunction } from "@skein/registry";
import { expect, it, onTestFinished } from "vitest";
import { encodeDefinition } from "../dist/channel-messages.js";
import { FrameSender } from "../dist/frame-sender.js";
import { allocateRing, openRing } from "../dist/ring/ring-memory.js";
import { RingWriter } from "../dist/ring/ring-writer.js";
import { serveChannel } from "../dist/thread/channel-server.js";

const STEP = { index: 0, id: "wake-up/step", module: import.meta.url };
/** By the number of the call. */
const steps: (() => unknown)[] = [];
registerFunction((call: number) => steps[call]!(), STEP);

function frameOf(step: () => unknown, attachments?: ArrayBuffer[]): Frame {
	const call = steps.push(step) - 1;
	const writer = new ByteWriter();
	writer.position = HEADER_BYTES;
	encodeArguments(writer, [call]);
	writeHeader(writer.view, 0, { kind: FrameKind.call, call, target: STEP.index }, writer.position - HEADER_BYTES);
	return { ...frameIn(writer.bytes, attachments), end: writer.position };
}

it("a thread reads on after a task has taken the message that was to wake it", async () => {
	const { port1, port2 } = new MessageChannel();
	onTestFinished(() => port1.close());
	const ends = { port: port2, toThread: allocateRing(), toHost: allocateRing(), origin: 1, node: "here" };
	const nothingToLoad = { loader: "", loaderActive: false, slicedEntry: "", functions: {}, isOwnThread: true };
	serveChannel({ ...ends, ...nothingToLoad, streams: { items: 4, bytes: 1_000 } }, { onReply() {} }, realClock);
	let held: unknown;
	const postMessage = (message: unknown): void => {
		if (message === null) port1.postMessage(null);
		else held = message;
	};
	const node = new FrameSender(new RingWriter(openRing(ends.toThread)), { postMessage }, 0);
	node.send(encodeDefinition(STEP));
	await new Promise((resolve) => node.send(frameOf(() => resolve(true))));

	let hasRun = false;
	const last = (): void => {
		hasRun = true;
	};
	// The thread looks for new frames when a task returns an object. The message of the second call arrives just before that.
	const first = (): object => {
		port1.postMessage(held);
		return {};
	};
	const second = (): void => {
		node.send(frameOf(last));
		node.flush();
	};
	node.send(frameOf(first));
	node.flush();
	node.send(frameOf(second, [new ArrayBuffer(8)]));
	await expect.poll(() => hasRun).toBe(true);
});
