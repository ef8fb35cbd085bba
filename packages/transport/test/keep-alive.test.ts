import { FrameKind, type PeerLiveness } from "@skein/kernel";
import { describe, expect, it, vi } from "vitest";
import type { FakeStream } from "./support/fake-stream.js";
import { callFrame, createLinked, frame, settle } from "./support/node.js";

const limits = { pingInterval: 1_000, idleTimeout: 3_500, highWaterMark: 1_000 };
const kinds = (stream: FakeStream): number[] => {
	const found: number[] = [];
	const bytes = stream.written();
	for (let at = 0; at < bytes.length; at += bytes.readUInt32LE(at)) found.push(bytes[at + 4]!);
	return found;
};

describe("keep-alive", () => {
	it("pings after each interval of silence, then closes with a timeout (W58, W116)", async () => {
		const { link, stream, clock } = await createLinked({ limits });
		const pings: number[] = [];
		for (const at of [999, 1_000, 1_249, 1_250, 1_500, 2_499, 2_500, 3_499]) {
			clock.advance(at - clock.now());
			await settle();
			pings.push(kinds(stream).length);
		}
		expect(pings).toEqual([0, 1, 1, 2, 3, 3, 4, 4]);
		expect(new Set(kinds(stream))).toEqual(new Set([FrameKind.ping]));
		expect(stream.isDestroyed).toBe(false);
		clock.advance(1);
		expect(stream.isDestroyed).toBe(true);
		expect((await link.closed).error).toMatchObject({
			code: "SKEIN_LINK_TIMEOUT",
			message: 'node "there" sent nothing for 3500 ms',
		});
		expect(clock.pending).toBe(0);
	});

	it("counts any received byte as a sign of life (W63)", async () => {
		const { stream, clock } = await createLinked({ limits: { ...limits, frameTimeout: 60_000 } });
		const trickle = callFrame(1, 100);
		for (let index = 0; index < 40; index += 1) {
			clock.advance(900);
			stream.feed(trickle.subarray(index, index + 1));
		}
		await settle();
		expect(kinds(stream)).toEqual([]);
		expect(stream.isDestroyed).toBe(false);
	});

	it("measures silence from the last byte, not from the last timer", async () => {
		const { stream, clock } = await createLinked({ limits });
		clock.advance(600);
		stream.feed(frame(FrameKind.pong));
		clock.advance(999);
		await settle();
		expect(kinds(stream)).toEqual([]);
		clock.advance(1);
		await settle();
		expect(kinds(stream)).toEqual([FrameKind.ping]);
	});

	it("pings on request, and reports only the next pong", async () => {
		const { link, stream } = await createLinked({ limits });
		const onPong = vi.fn();
		link.ping!(onPong);
		stream.feed(callFrame(1, 100));
		await settle();
		expect(kinds(stream)).toEqual([FrameKind.ping]);
		expect(onPong).not.toHaveBeenCalled();
		stream.feed(frame(FrameKind.pong), frame(FrameKind.pong));
		expect(onPong).toHaveBeenCalledOnce();
	});

	it("responds to a ping", async () => {
		const { stream } = await createLinked({ limits });
		stream.feed(frame(FrameKind.ping));
		await settle();
		expect(kinds(stream)).toEqual([FrameKind.pong]);
	});

	it("does not pile up responses for a peer that pings and does not read", async () => {
		const { stream } = await createLinked({ limits });
		stream.block();
		const pings = Buffer.concat(Array.from({ length: 1_000 }, () => frame(FrameKind.ping)));
		for (let index = 0; index < 10; index += 1) stream.feed(pings);
		await settle();
		expect(stream.written().length).toBeLessThan(2 * limits.highWaterMark);
	});

	it("has one timer, whatever passes", async () => {
		const { link, stream, clock } = await createLinked({ limits });
		link.attach({ onFrames() {}, onControl() {}, onAllSent() {} });
		await settle();
		for (let call = 0; call < 100; call += 1) {
			stream.feed(callFrame(call));
			const bytes = callFrame(call);
			link.send(bytes, 0, bytes.length);
			clock.advance(10);
		}
		expect(clock.pending).toBe(1);
	});

	it("does not count a silence during which this process was stalled (W64)", async () => {
		const node = await createLinked({ limits });
		node.clock.stall(60_000);
		expect(node.stream.isDestroyed).toBe(false);
		node.clock.advance(3_499);
		expect(node.stream.isDestroyed).toBe(false);
		node.clock.advance(1);
		expect(node.stream.isDestroyed).toBe(true);
	});

	it("does not count the time in which it does not read", async () => {
		const { link, stream, clock } = await createLinked({ limits });
		stream.feed(callFrame(1, 2_000));
		expect(stream.isPaused).toBe(true);
		clock.advance(60_000);
		expect(stream.isDestroyed).toBe(false);
		link.attach({ onFrames() {}, onControl() {}, onAllSent() {} });
		await settle();
		expect(stream.isPaused).toBe(false);
		clock.advance(3_499);
		expect(stream.isDestroyed).toBe(false);
		clock.advance(1);
		expect(stream.isDestroyed).toBe(true);
	});
});

describe("a peer that does not respond and has a thread that speaks for it", () => {
	/** A link whose peer gets the responses in `words`, in order. The last one is repeated. */
	async function createBusy(words: readonly PeerLiveness[], busyTimeout = 60_000) {
		const asked: number[] = [];
		const heard: boolean[] = [];
		const linked = await createLinked({
			limits: { ...limits, busyTimeout },
			askPeer: async ({ node }) => {
				expect(node.name).toBe("there");
				asked.push(linked.clock.now());
				return words[Math.min(asked.length, words.length) - 1]!;
			},
		});
		linked.link.attach({ onFrames() {}, onControl() {}, onAllSent() {}, onBusy: (busy) => void heard.push(busy) });
		await settle();
		const advance = async (milliseconds: number): Promise<void> => {
			for (let left = milliseconds; left > 0; left -= 100) {
				linked.clock.advance(100);
				await settle();
			}
		};
		return { ...linked, asked, heard, advance };
	}

	it("is asked for when a ping got no response, and busy while it says so (W61)", async () => {
		const { stream, asked, heard, advance } = await createBusy(["busy"]);
		await advance(1_200);
		expect([asked, heard]).toEqual([[], []]);
		await advance(30_000);
		expect(stream.isDestroyed).toBe(false);
		expect(asked.slice(0, 3)).toEqual([1_250, 1_500, 2_500]);
		expect(heard).toEqual([true]);
	});

	it("is ready again with the first byte, and asked for no more", async () => {
		const { stream, asked, heard, advance } = await createBusy(["busy"]);
		await advance(5_000);
		stream.feed(frame(FrameKind.pong));
		expect(heard).toEqual([true, false]);
		const before = asked.length;
		await advance(1_200);
		expect(asked.length).toBe(before);
		await advance(10_000);
		expect(heard).toEqual([true, false, true]);
	});

	it("is lost when the heartbeat thread is also silent for the idle timeout (W62)", async () => {
		const { link, stream, advance } = await createBusy(["busy", "busy", undefined]);
		await advance(1_500 + 3_400);
		expect(stream.isDestroyed).toBe(false);
		await advance(200);
		expect(stream.isDestroyed).toBe(true);
		expect((await link.closed).error).toMatchObject({ message: 'node "there" sent nothing for 3500 ms' });
	});

	it("is lost as usual when its heartbeat reports a running main loop, because then the link is broken (W62)", async () => {
		const { stream, heard, advance } = await createBusy(["turns"]);
		await advance(3_500);
		expect([stream.isDestroyed, heard]).toEqual([true, [true]]);
	});

	it("is busy without a report, too, once it has responded to neither of two pings (W59)", async () => {
		const { stream, heard, advance } = await createBusy(["turns"]);
		await advance(1_400);
		expect([kinds(stream).length, heard]).toEqual([2, []]);
		await advance(100);
		expect(heard).toEqual([true]);
		stream.feed(frame(FrameKind.pong));
		expect(heard).toEqual([true, false]);
	});

	it("is lost at once when its heartbeat thread is gone (W62)", async () => {
		const { link, stream, advance } = await createBusy(["busy", "gone"]);
		await advance(1_500);
		expect(stream.isDestroyed).toBe(true);
		expect((await link.closed).error).toMatchObject({ code: "SKEIN_LINK_CLOSED" });
	});

	it("is gone when it is busy for longer than a peer may be, and the error says so (W61)", async () => {
		const { link, stream, advance } = await createBusy(["busy"], 20_000);
		await advance(19_900);
		expect(stream.isDestroyed).toBe(false);
		await advance(1_100);
		expect(stream.isDestroyed).toBe(true);
		expect((await link.closed).error).toMatchObject({
			code: "SKEIN_LINK_TIMEOUT",
			message: 'node "there" sends heartbeats, but its event loop has been blocked for 20000 ms',
		});
	});

	it("is not busy because of a response that comes after the peer sent data", async () => {
		let respond = (_answer: PeerLiveness): void => undefined;
		const { link, stream, clock } = await createLinked({
			limits,
			askPeer: () =>
				new Promise((resolve) => {
					respond = resolve;
				}),
		});
		const received: boolean[] = [];
		link.attach({ onFrames() {}, onControl() {}, onAllSent() {}, onBusy: (busy) => void received.push(busy) });
		await settle();
		clock.advance(1_250);
		stream.feed(frame(FrameKind.pong));
		respond("busy");
		await settle();
		expect(received).toEqual([]);
	});
});
