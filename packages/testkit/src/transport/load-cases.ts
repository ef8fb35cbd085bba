/** Cases about the sizes of frames, and about a reader that cannot keep up. */
import assert from "node:assert/strict";
import { FrameKind, HEADER_BYTES, isSkeinError, type Link } from "@skein/kernel";
import { createSampleFrame, readFrames } from "./samples.js";
import { createCase } from "./stage.js";
import type { TransportCase } from "./suite-options.js";

const SMALL_LIMIT_BYTES = 100_000;
const refusesFrame = (act: () => void): void =>
	assert.throws(act, (error) => isSkeinError(error, "SKEIN_LINK_FRAME"), "not refused with SKEIN_LINK_FRAME");

const send = (link: Link, frame: Uint8Array): boolean => link.send(frame, 0, frame.length);

/** Does what a node does with a large frame for one of its threads: afterwards this thread can no longer use the buffer. */
function giveAway(bytes: Uint8Array, start: number, end: number): void {
	const isAlone = start === 0 && bytes.byteOffset === 0 && end === bytes.buffer.byteLength;
	if (isAlone && end > 16 * 1024) structuredClone(null, { transfer: [bytes.buffer as ArrayBuffer] });
}

export const sizeCases: readonly TransportCase[] = [
	createCase("a frame without payload and one of the greatest length pass (W4)", async (stage) => {
		const maxFrame = 3_000_000;
		const { near, far } = await stage.pair({ limits: { maxFrame } }, { limits: { maxFrame } });
		const atFar = stage.recorder();
		far.attach(atFar);
		for (const payload of [0, maxFrame - HEADER_BYTES, 0, 1]) send(near, createSampleFrame(payload % 1000, payload));
		await atFar.until("4 frames", () => atFar.frames.length === 4);
		assert.deepEqual(
			atFar.frames.map((frame) => frame.length - HEADER_BYTES),
			[0, maxFrame - HEADER_BYTES, 0, 1],
		);
		assert.ok(
			atFar.frames.every((frame) => frame.isIntact),
			"a frame is damaged",
		);
	}),
	createCase("long frames arrive whole although their receiver gives each away at once (W21)", async (stage) => {
		const maxFrame = 6_000_000;
		const { near, far } = await stage.pair({ limits: { maxFrame } }, { limits: { maxFrame } });
		const sizes = Array.from({ length: 24 }, (_, i) => [40_000, 1_000_000, 17_000, 5_000_000][i % 4]! + i);
		const seen: number[] = [];
		let arrived = (): void => {};
		far.attach({
			onFrames(bytes, start, end) {
				for (const { isIntact, length, call } of readFrames(bytes, start, end)) {
					seen.push(isIntact && length - HEADER_BYTES === sizes[call] ? call : -1);
				}
				giveAway(bytes, start, end);
				if (seen.length === sizes.length) arrived();
			},
			onControl() {},
			onAllSent() {},
		});
		const all = new Promise<void>((resolve) => {
			arrived = resolve;
		});
		// These are replies, so that they may overtake each other.
		sizes.forEach((payload, call) => void send(near, createSampleFrame(call, payload, FrameKind.ok)));
		await stage.within("all frames", Promise.race([all, far.closed.then(({ error }) => Promise.reject(error))]));
		assert.deepEqual(
			seen.sort((a, b) => a - b),
			sizes.map((_, call) => call),
		);
	}),
	createCase("a frame over the limit of the peer is refused before any of its run is sent", async (stage) => {
		const { near, far } = await stage.pair({}, { limits: { maxFrame: SMALL_LIMIT_BYTES } });
		const [atNear, atFar] = [stage.recorder(), stage.recorder()];
		near.attach(atNear);
		far.attach(atFar);
		const tooLong = createSampleFrame(1, SMALL_LIMIT_BYTES - HEADER_BYTES + 1);
		refusesFrame(() => send(near, tooLong));
		refusesFrame(() => send(near, Buffer.concat([createSampleFrame(2), tooLong])));
		send(near, createSampleFrame(3, SMALL_LIMIT_BYTES - HEADER_BYTES));
		send(far, createSampleFrame(4, SMALL_LIMIT_BYTES));
		await atFar.until("one frame", () => atFar.frames.length > 0);
		await atNear.until("one frame", () => atNear.frames.length > 0);
		assert.deepEqual(
			atFar.frames.map(({ call }) => call),
			[3],
		);
		assert.deepEqual(
			atNear.frames.map(({ call }) => call),
			[4],
		);
	}),
	createCase("a run that is longer than the limit passes when each of its frames is not", async (stage) => {
		const { near, far } = await stage.pair({}, { limits: { maxFrame: SMALL_LIMIT_BYTES } });
		const atFar = stage.recorder();
		far.attach(atFar);
		const frames = Array.from({ length: 5 }, (_, call) => createSampleFrame(call, SMALL_LIMIT_BYTES / 2));
		send(near, Buffer.concat(frames));
		await atFar.until("5 frames", () => atFar.frames.length === 5);
		assert.ok(atFar.frames.every((frame) => frame.isIntact));
	}),
];

const PAYLOAD_BYTES = 8_000;
/** More than any transport buffers below a link. */
const MAX_UNREAD_FRAMES = 3_000;

/** Sends in several turns until the link says to wait. Returns how many frames that took. */
async function fill(link: Link): Promise<number> {
	for (let call = 0; call < MAX_UNREAD_FRAMES; call += 1) {
		const frame = createSampleFrame(call, PAYLOAD_BYTES);
		if (!link.send(frame, 0, frame.length)) return call + 1;
		if (call % 10 === 0) await new Promise((resolve) => setImmediate(resolve));
	}
	throw new Error(`send never signalled backpressure, after ${MAX_UNREAD_FRAMES} unread frames`);
}

/** Cases about batches, back-pressure, and what arrives before a link is attached. */
export const pressureCases: readonly TransportCase[] = [
	createCase("a sender is told to wait for a slow reader, then to go on, and nothing is lost (W40)", async (stage) => {
		const { near, far } = await stage.pair();
		const [atNear, atFar] = [stage.recorder(), stage.recorder()];
		near.attach(atNear);
		const sent = await fill(near);
		assert.equal(atNear.timesAllSent, 0, "reported that all was sent, although nothing was read");
		far.attach(atFar);
		await atNear.until("the notification that all is sent", () => atNear.timesAllSent > 0);
		await atFar.until("all frames", () => atFar.frames.length >= sent);
		assert.deepEqual(
			atFar.frames.map(({ call }) => call),
			Array.from({ length: sent }, (_, call) => call),
		);
		assert.ok(atFar.frames.every((frame) => frame.isIntact));
		const last = createSampleFrame(sent);
		assert.equal(near.send(last, 0, last.length), true, "still signals backpressure, although all was sent");
	}),
	createCase(
		"a link whose small high-water mark is passed within one turn says when all is sent (W116)",
		async (stage) => {
			const { near, far } = await stage.pair({ limits: { highWaterMark: 1_000 } });
			const [atNear, atFar] = [stage.recorder(), stage.recorder()];
			near.attach(atNear);
			far.attach(atFar);
			const frame = createSampleFrame(0, 2_000);
			assert.equal(near.send(frame, 0, frame.length), false);
			await atNear.until("the notification that all is sent", () => atNear.timesAllSent === 1);
		},
	),
	createCase("what came before attach is kept and delivered first, in order", async (stage) => {
		const { near, far } = await stage.pair();
		for (let call = 0; call < 5; call += 1) {
			const frame = createSampleFrame(call, call * 5_000);
			near.send(frame, 0, frame.length);
			if (call === 2) near.control({ kind: "goodbye", reason: "early" });
		}
		const sign = createSampleFrame(99);
		const atNear = stage.recorder();
		near.attach(atNear);
		far.send(sign, 0, sign.length);
		await atNear.until("a sign of the other side", () => atNear.frames.length === 1);
		const atFar = stage.recorder();
		far.attach(atFar);
		const late = createSampleFrame(5);
		near.send(late, 0, late.length);
		await atFar.until("6 frames", () => atFar.frames.length === 6);
		assert.deepEqual(
			atFar.frames.map(({ call, isIntact }) => (isIntact ? call : "damaged")),
			[0, 1, 2, 3, 4, 5],
		);
		assert.equal(
			atFar.events.findIndex((event) => event.what === "control"),
			3,
		);
	}),
	createCase("handlers never run inside a call of their link", async (stage) => {
		const { near, far } = await stage.pair({ limits: { highWaterMark: 100 } });
		const atFar = stage.recorder();
		far.attach(atFar);
		let isInside = false;
		const seenInside: string[] = [];
		const note = (what: string) => (isInside ? void seenInside.push(what) : undefined);
		const frame = createSampleFrame(0, 500);
		far.send(frame, 0, frame.length);
		await new Promise((resolve) => setImmediate(resolve));
		isInside = true;
		near.attach({
			onFrames: () => note("onFrames"),
			onControl: () => note("onControl"),
			onAllSent: () => note("onAllSent"),
		});
		near.send(frame, 0, frame.length);
		near.control({ kind: "goodbye", reason: "" });
		const closed = near.close();
		isInside = false;
		await stage.within("close", closed);
		assert.deepEqual(seenInside, []);
	}),
	createCase(
		{ name: "all frames and control messages of a turn leave in one write (W39)", needs: "countsWrites" },
		async (stage) => {
			const { near, far } = await stage.pair();
			const atFar = stage.recorder();
			far.attach(atFar);
			for (const [turn, payload] of [
				[1, 0],
				[2, 2_000],
				[3, 20_000],
			] as const) {
				const before = stage.writes();
				for (let call = 0; call < 10; call += 1) {
					const frame = createSampleFrame(call, payload);
					near.send(frame, 0, frame.length);
				}
				near.control({ kind: "goodbye", reason: "end of turn" });
				await atFar.until("a turn", () => atFar.controls.length === turn);
				assert.equal(stage.writes() - before, 1, `turn ${turn}`);
			}
		},
	),
];
