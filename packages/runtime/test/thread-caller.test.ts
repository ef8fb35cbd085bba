// Tests what a thread reports to its node about the calls that its tasks make.
import type { AsyncLocalStorage } from "node:async_hooks";
import { type Frame, FrameKind, frameKind, frameOrigin, NO_CALL } from "@skein/kernel";
import { BusyFlag, openRing } from "@skein/pool/thread";
import { registerFunction } from "@skein/registry";
import { expect, it } from "vitest";
import { Spawner } from "../src/spawner.js";
import { ThreadCaller } from "../src/thread/thread-caller.js";

const tasks = (globalThis as unknown as Record<symbol, AsyncLocalStorage<object>>)[Symbol.for("skein.current-task")]!;

it.each([
	{ of: "a task that runs is its child", isOver: false, maker: 7 },
	{ of: "one that is over is nobody's: its number may be another's by now", isOver: true, maker: NO_CALL },
])("a call of $of", ({ isOver, maker }) => {
	const child = () => 0;
	registerFunction(child, { id: `thread-caller/${maker}`, module: "file:///child.js" });
	const makers: number[] = [];
	const caller = new ThreadCaller(1, { items: 1, bytes: 1 });
	caller.connect({
		busy: new BusyFlag(openRing(new SharedArrayBuffer(64))),
		send: ({ view, start }: Frame) => {
			if (frameKind(view, start) === FrameKind.call) makers.push(frameOrigin(view, start));
		},
	});
	const task = { call: 7, isOver, aborted: false, left: () => Number.POSITIVE_INFINITY };
	const handle = tasks.run(task, () => new Spawner(caller).spawnFn(child));
	expect(makers).toEqual([maker]);
	handle.abort();
});
