import { LateAddress } from "@skein/runtime/seam";
import { createVirtualClock } from "@skein/testkit";
import { expect, it } from "vitest";
import { TellWindow } from "../src/identity/tell-window.js";

function holdMessage({ isHere = false } = {}) {
	const clock = createVirtualClock();
	const address = new LateAddress({
		receiver: { id: "list", isIn: () => isHere, isTell: () => true },
		isLeft: () => true,
		find: () => new Promise(() => undefined),
		isOver: () => false,
		findEnd: () => undefined,
	});
	address.settle({ node: "a", key: 0 });
	const first = address.open!;
	const window = new TellWindow();
	window.hold(address, { clock, node: "a" });
	let isSent = false;
	void address.passed().then(() => {
		isSent = true;
	});
	const isSentAfter = async (ms: number): Promise<boolean> => {
		clock.advance(ms);
		await new Promise((resolve) => setImmediate(resolve));
		return isSent;
	};
	return { address, first, window, isSentAfter };
}

it("messages wait until an earlier one has ended, unless the actor is in the sender's thread", async () => {
	const { window, isSentAfter } = holdMessage();
	expect(await isSentAfter(0)).toBe(false);
	window.onMessageEnd(false);
	expect(await isSentAfter(0)).toBe(true);
	expect(await holdMessage({ isHere: true }).isSentAfter(0)).toBe(true);
});

it("messages wait for 1 s at each address that does not respond", async () => {
	const { address, first, isSentAfter } = holdMessage();
	address.isLeft(first, new Error("refused"), true);
	expect(await isSentAfter(5_000)).toBe(false);
	address.settle({ node: "b", key: 0 });
	expect(await isSentAfter(990)).toBe(false);
	expect(await isSentAfter(20)).toBe(true);
});

it("a second burst in the same turn does not keep the messages of the first waiting", async () => {
	const { address, window, isSentAfter } = holdMessage();
	window.onMessageEnd(true);
	window.hold(address, { clock: createVirtualClock(), node: "a" });
	expect(await isSentAfter(0)).toBe(true);
});

it("only the start of a burst fills the window", () => {
	const window = new TellWindow();
	const isFullAfter = (tells: number): boolean => {
		for (let sent = 0; sent < tells; sent += 1) window.countTell();
		return window.isFull;
	};
	window.onMessageEnd(false);
	expect(isFullAfter(2_000)).toBe(false);
	window.onMessageEnd(true);
	expect([isFullAfter(255), isFullAfter(1)]).toEqual([false, true]);
});
