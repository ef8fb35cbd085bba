// Tests what a node accepts over one link from a peer that breaks the rules. The test plays the node, the link and the
// dispatcher.
import type { Member } from "@skein/cluster";
import {
	AbortMode,
	bareFrame,
	type ControlMessage,
	type Frame,
	FrameKind,
	frameCall,
	frameKind,
	type Link,
	type LinkHandlers,
	type Pool,
	type PoolCall,
	type SkeinError,
} from "@skein/kernel";
import type { AdmittedCall, Node } from "@skein/node";
import { realmFunctions, registerFunction } from "@skein/registry";
import { createVirtualClock } from "@skein/testkit";
import { expect, it, vi } from "vitest";
import { LastReplies } from "../src/engine/last-replies.js";
import { LinkRouter } from "../src/engine/link-router.js";
import type { RouterOptions } from "../src/engine/router-options.js";

registerFunction(() => undefined, { id: "router/any" });
const WINDOW = 10;

/** @param transfers whether the node moves the buffer of each call to a thread, as it does with large ones */
function route(transfers = false) {
	const admitted: AdmittedCall[] = [];
	const answers: { readonly kind: number; readonly call: number }[] = [];
	const told: ControlMessage[] = [];
	let handlers!: LinkHandlers;
	let reads = true;
	const takeBack = (call: PoolCall): boolean => {
		if (call.phase !== "started") call.onReply(bareFrame(FrameKind.cancelled, 0));
		return call.phase !== "started";
	};
	const node = {
		submit(call: AdmittedCall, { bytes: { buffer } }: Frame) {
			if (transfers) structuredClone(buffer, { transfer: [buffer as ArrayBuffer] });
			admitted.push(call);
			call.sink.admitted?.add(call);
		},
		abort: () => undefined,
		abandon: () => [],
		withdraw: (call: AdmittedCall) => call.withdraw({ takeBack } as Pool),
		state: () => ({ free: {}, running: admitted.length, draining: false }),
	} as unknown as Node;
	const ping = vi.fn<(onPong: () => void) => void>();
	const link = {
		ping,
		closed: new Promise(() => undefined),
		attach: (given: LinkHandlers) => {
			handlers = given;
		},
		send(bytes: Uint8Array, start: number) {
			const view = new DataView(bytes.buffer, bytes.byteOffset);
			answers.push({ kind: frameKind(view, start), call: frameCall(view, start) });
			return reads;
		},
		control: (message: ControlMessage) => void told.push(message),
	} as unknown as Link;
	const sendStream = vi.fn();
	const dispatcher = {
		streams: { send: sendStream, holdReply: () => false, allSent: () => undefined },
		links: { allSent: () => undefined },
	} as unknown as RouterOptions["dispatcher"];
	const router = new LinkRouter(link, { name: "caller" } as Member, {
		node,
		dispatcher,
		functions: realmFunctions,
		window: WINDOW,
		maxStreams: 1,
		onControl: () => undefined,
		onBusy: () => undefined,
	});
	router.attach();
	const receive = ({ bytes, start, end }: Frame): void => handlers.onFrames(bytes, start, end);
	return {
		router,
		link,
		ping,
		admitted,
		answers,
		told,
		sendStream,
		call: (number: number) => receive(bareFrame(FrameKind.call, number)),
		abort: (number: number, mode: AbortMode = AbortMode.abort) => receive(bareFrame(FrameKind.abort, number, mode)),
		/** Completes the call that was admitted with this index, as its thread would. */
		answer: (index: number) => admitted[index]!.onReply(bareFrame(FrameKind.ok, 0)),
		stopReading(): void {
			reads = false;
		},
		read(): void {
			reads = true;
			handlers.onAllSent();
		},
	};
}

const refusedOf = (answers: readonly { readonly kind: number; readonly call: number }[]): number[] =>
	answers.filter(({ kind }) => kind === FrameKind.refused).map(({ call }) => call);

it("takes as many calls as its window, refuses those beyond, and takes further ones for those that have completed (W116)", () => {
	const { admitted, answers, call, answer } = route();
	for (let number = 0; number < WINDOW + 2; number += 1) call(number);
	expect([admitted.length, refusedOf(answers)]).toEqual([WINDOW, [WINDOW, WINDOW + 1]]);
	answer(3);
	call(20);
	call(21);
	expect([admitted.at(-1)!.call, refusedOf(answers)]).toEqual([20, [WINDOW, WINDOW + 1, 21]]);
});

it("holds calls while its replies are not read, within the same window, and takes them in order then", () => {
	const { admitted, answers, call, abort, answer, stopReading, read } = route();
	call(0);
	stopReading();
	answer(0);
	for (let number = 1; number <= WINDOW + 1; number += 1) call(number);
	abort(2);
	abort(3, AbortMode.detach);
	expect(admitted.map((one) => one.call)).toEqual([0]);
	expect(answers.slice(1)).toEqual([
		{ kind: FrameKind.refused, call: WINDOW + 1 },
		{ kind: FrameKind.cancelled, call: 2 },
	]);
	read();
	expect(admitted.map((one) => one.call)).toEqual([0, 1, 3, 4, 5, 6, 7, 8, 9, 10]);
	expect(admitted.filter((one) => one.detached).map((one) => one.call)).toEqual([3]);
});

it("admits held calls whose buffers move to a thread", () => {
	const { admitted, call, abort, answer, stopReading, read } = route(true);
	call(0);
	stopReading();
	answer(0);
	call(1);
	call(2);
	abort(2, AbortMode.detach);
	read();
	expect(admitted.slice(1)).toMatchObject([
		{ call: 1, detached: false },
		{ call: 2, detached: true },
	]);
});

it("gives up a held call that is withdrawn, and says of a call that has begun that it stays (W270, W271)", () => {
	const { admitted, answers, call, abort, answer, stopReading, read } = route();
	call(0);
	call(1);
	admitted[1]!.phase = "started";
	stopReading();
	answer(0);
	call(2);
	for (const number of [1, 2, 3]) abort(number, AbortMode.withdraw);
	read();
	expect(admitted.map((one) => one.call)).toEqual([0, 1]);
	expect(answers.slice(1)).toEqual([
		{ kind: FrameKind.started, call: 1 },
		{ kind: FrameKind.cancelled, call: 2 },
	]);
});

it("counts withdrawn calls among those that have not begun when the link ends, unless they came again (W272)", () => {
	const { router, call, abort } = route();
	for (const number of [0, 1]) {
		call(number);
		abort(number, AbortMode.withdraw);
	}
	call(1);
	router.abandon();
	expect(router.unbegun).toEqual([0]);
});

it.each([
	["calls", ({ call }: ReturnType<typeof route>, number: number) => call(number)],
	[
		"calls and aborts",
		({ call, abort }: ReturnType<typeof route>, number: number) => {
			call(number);
			abort(number);
		},
	],
])("closes the link of a peer that reads no reply and keeps sending %s (W116)", (_, send) => {
	const router = route();
	for (let number = 0; number < WINDOW; number += 1) router.call(number);
	router.stopReading();
	router.answer(0);
	const before = router.told.length;
	let error: SkeinError | undefined;
	let sent = 0;
	while (error === undefined && sent < 100) {
		try {
			send(router, 100 + sent);
			sent += 1;
		} catch (caught) {
			error = caught as SkeinError;
		}
	}
	expect(error).toMatchObject({ code: "SKEIN_LINK_FRAME" });
	expect(router.answers.length).toBe(1 + WINDOW);
	// None of these may also send the node's state.
	expect(router.told.length - before).toBe(0);
});

it("a call whose stream cannot be sent gets one reply, so that no second one reaches a later call with its id", () => {
	const { router, answers, sendStream, call, answer } = route();
	call(7);
	sendStream.mockImplementationOnce(() => {
		throw new Error("the value is too large");
	});
	for (const _ of ["too large", "after the gap"]) router.stream(bareFrame(FrameKind.items, 7));
	answer(0);
	call(7);
	answer(1);
	expect(answers.map(({ kind }) => kind)).toEqual([FrameKind.threw, FrameKind.ok]);
	expect(sendStream).toHaveBeenCalledOnce();
});

it("a stopping node reads no further calls, and waits until the caller has the replies to the others", async () => {
	const { router, link, ping, admitted, call, answer } = route();
	const [idle, clock, onFinished] = [route(), createVirtualClock(), vi.fn()];
	const lastReplies = new LastReplies(new Map([[link, router]]).set(idle.link, idle.router), clock);
	const advance = async (): Promise<void> => {
		clock.advance(2_000);
		await new Promise(setImmediate);
	};
	call(0);
	const finished = lastReplies.finish(clock.now() + 10_000).then(onFinished);
	call(1);
	await advance();
	expect([router.read, admitted.length, ping.mock.calls.length]).toEqual([1, 1, 0]);
	answer(0);
	router.admitted.remove(admitted[0]!);
	await advance();
	await advance();
	expect(onFinished).not.toHaveBeenCalled();
	ping.mock.calls[1]![0]();
	await finished;
	expect(idle.ping).not.toHaveBeenCalled();
});

it("a stopping node serves calls while it waits for a blocked caller, and only until its deadline", async () => {
	const { router, link, ping, admitted, call } = route();
	const clock = createVirtualClock();
	call(0);
	const waited = new LastReplies(new Map([[link, router]]), clock).awaitCallers(clock.now() + 1_000);
	call(1);
	clock.advance(1_000);
	await waited;
	expect([admitted.length, ping.mock.calls.length]).toEqual([2, 1]);
});
