import { type ChildProcess, spawn } from "node:child_process";
import { EventEmitter } from "node:events";
import { createVirtualClock } from "@skein/testkit";
import { expect, it, onTestFinished, vi } from "vitest";
import { superviseNode } from "../src/cli/supervise-node.js";

// Node.js emits EAGAIN and EMFILE as it does ENOENT, without the event "exit". It throws other errors.
it.each([
	["emitted", "ENOENT", () => spawn("./no-such-program")],
	["thrown", "ENOMEM", () => expect.fail("spawn ENOMEM")],
])("a restart of a local node is retried if it fails with an error that is %s", async (_, code, fail) => {
	const printed = vi.spyOn(console, "error").mockImplementation(() => undefined);
	onTestFinished(() => printed.mockRestore());
	const clock = createVirtualClock();
	const [first, last] = [1, 2].map((pid) => Object.assign(new EventEmitter(), { pid }) as ChildProcess);
	const launch = vi.fn().mockReturnValueOnce(first).mockImplementationOnce(fail).mockReturnValueOnce(last);
	const starting = superviseNode("node-1", launch, undefined, clock);
	first!.emit("message", { ready: "unix:///node-1.sock" });
	const node = await starting;
	first!.emit("exit", null, "SIGKILL");
	clock.advance(100);
	await new Promise(process.nextTick);
	clock.advance(200);
	expect(node.pid).toBe(2);
	expect(printed).toHaveBeenLastCalledWith(expect.stringMatching(`node-1 did not start .*${code}.*; restarting it`));
});

it.each([
	["SIGSEGV", ["skein: node-1 was killed by SIGSEGV while it was stopping, so what it had not saved is lost"]],
	// It had no handler yet, and so no work.
	["SIGTERM", []],
])("the stop of a local node reports a crash, and nothing else (%s)", async (signal, lines) => {
	using printed = vi.spyOn(console, "error").mockReturnValue();
	const child = Object.assign(new EventEmitter(), { exitCode: null, signalCode: null, kill: vi.fn() });
	const starting = superviseNode("node-1", () => child as unknown as ChildProcess, undefined);
	child.emit("message", { ready: "unix:///node-1.sock" });
	const stopped = (await starting).stop();
	child.emit("exit", null, signal);
	await stopped;
	expect(printed.mock.calls.flat()).toEqual(lines);
});
