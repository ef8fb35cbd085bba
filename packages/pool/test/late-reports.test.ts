import { type Frame, FrameKind, frameIn, HEADER_BYTES, realClock, SLOT_MASK, writeHeader } from "@skein/kernel";
import { createLoopPool } from "@skein/pool";
import { type CurrentTask, currentTask } from "@skein/pool/thread";
import { findFunction, registerFunction } from "@skein/registry";
import { expect, it, vi } from "vitest";
import { TestCall } from "./fixtures/start-pool.js";

/** Its payload is the number of arguments, 0. */
function callFrame(): Frame {
	const frame = frameIn(new Uint8Array(HEADER_BYTES + 1));
	writeHeader(frame.view, 0, { kind: FrameKind.call }, 1);
	return frame;
}

it("a report of a task that has ended does not reach a later call with the same id", async () => {
	let first: CurrentTask | undefined;
	let isReused = false;
	const work = (): void => {
		first ??= currentTask();
		if (isReused) first.report("of the first call");
	};
	const entry = findFunction(registerFunction(work, { id: "test/reportsLate", module: import.meta.url }))!;
	const streams = { items: 4, bytes: 1_000 };
	const pool = createLoopPool({ node: "a", streams, clock: realClock, owner: {}, find: () => entry });
	const onStream = vi.fn();
	while (!isReused) {
		const call = Object.assign(new TestCall(0), { onStream });
		pool.submit(call, callFrame());
		isReused = first !== undefined && call.id === 0;
		expect((await call.reply).kind).toBe(FrameKind.ok);
	}
	expect(onStream).not.toHaveBeenCalled();
});

it("the end of a killed task does not settle a later call with the same id", async () => {
	const ends: (() => void)[] = [];
	const work = () => new Promise<void>((resolve) => ends.push(resolve));
	const entry = findFunction(registerFunction(work, { id: "test/endsLate", module: import.meta.url }))!;
	const streams = { items: 4, bytes: 1_000 };
	const pool = createLoopPool({ node: "a", streams, clock: realClock, owner: {}, find: () => entry });
	const begin = async (): Promise<TestCall> => {
		const call = new TestCall(0);
		pool.submit(call, callFrame());
		await Promise.resolve();
		return call;
	};
	const killed = await begin();
	pool.kill(killed);
	expect((await killed.reply).kind).toBe(FrameKind.lost);
	// Ids repeat after 2,048 calls in a row.
	for (let count = 1; count < 2_048; count += 1) {
		const call = await begin();
		ends.pop()!();
		await call.reply;
	}
	const last = await begin();
	for (const end of ends.splice(0)) end();
	expect((await last.reply).kind).toBe(FrameKind.ok);
	expect([await begin(), await begin()].map(({ id }) => id & SLOT_MASK)).toContain(killed.id & SLOT_MASK);
});
