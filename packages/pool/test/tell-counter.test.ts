// Tests the count of a thread's tells, as its node reads it.
import { expect, it } from "vitest";
import { allocateRing, openRing, WORD } from "../src/ring/ring-memory.js";
import { TellCounter } from "../src/ring/tell-counter.js";

function counters(earlier = 0) {
	const shared = openRing(allocateRing());
	shared.words[WORD.confirmedTells] = earlier;
	return { thread: new TellCounter(shared), node: new TellCounter(shared) };
}

it.each([0, 2 ** 31 - 1])("a confirmation counts once, whether or not the thread has read it (after %i)", (earlier) => {
	const { thread, node } = counters(earlier);
	for (let i = 0; i < 3; i += 1) thread.count(1);
	expect(node.unconfirmed).toBe(3);
	node.confirm();
	expect(node.unconfirmed).toBe(2);
	thread.onConfirmed();
	thread.count(-1);
	expect(node.unconfirmed).toBe(2);
});

it("the confirmation of a tell that the thread has given up does not hide a later tell", () => {
	const { thread, node } = counters();
	thread.count(1);
	thread.count(-1);
	node.confirm();
	expect(node.unconfirmed).toBe(0);
	thread.count(1);
	expect(node.unconfirmed).toBe(1);
});

it.each([0, 1])("a late confirmation that the thread reads changes no count (%i other tells in flight)", (others) => {
	const { thread, node } = counters();
	for (let i = 0; i <= others; i += 1) thread.count(1);
	thread.count(-1);
	node.confirm();
	thread.count(1);
	thread.onConfirmed();
	thread.count(0);
	expect(node.unconfirmed).toBe(others + 1);
});

it("a late confirmation does not count twice when the numbers wrap around", () => {
	const { thread, node } = counters(2 ** 31 - 2);
	node.confirm();
	thread.count(1);
	node.confirm();
	for (const change of [0, -1] as const) {
		thread.onConfirmed();
		thread.count(change);
	}
	expect(node.unconfirmed).toBe(0);
});
