import { execFile } from "node:child_process";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import { setEnvironmentData } from "node:worker_threads";
import { FrameKind, isSkeinError, platform } from "@skein/kernel";
import { createVirtualClock } from "@skein/testkit";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { ChannelSupervisor } from "../src/host/channel-supervisor.js";
import { startPool, type TestPool } from "./fixtures/start-pool.js";

describe("a thread", () => {
	it("that is ended while its modules are loaded ends nothing else", async () => {
		const program = fileURLToPath(new URL("./fixtures/end-while-loading.mjs", import.meta.url));
		const { stdout } = await promisify(execFile)(process.execPath, [program], { timeout: 60_000 });
		expect(stdout).toMatch(/^ended after \d+ threads$/m);
	});

	it("starts only when the arguments of the program are known, and calls wait for it", async () => {
		let tell!: (args: readonly string[]) => void;
		const args = new Promise<readonly string[]>((resolve) => {
			tell = resolve;
		});
		await using pool = startPool(1, { programArgs: async () => ({ args: await args }) });
		const { reply } = pool.call("args");
		await new Promise(setImmediate);
		tell(["--dry-run"]);
		expect((await reply).value).toEqual(["--dry-run"]);
	});

	it("that dies in a preloaded module is retried, and at last the calls learn why (H2)", async () => {
		const options = vi.spyOn(platform, "findNodeOptions").mockReturnValue("--require /nowhere/preload.cjs");
		onTestFinished(() => options.mockRestore());
		await using pool = startPool(2);
		const { value } = await pool.call("add", 1, 2).reply;
		expect((value as Error).message).toContain("/nowhere/preload.cjs");
	});

	function startShortLived(exits: number): TestPool {
		setEnvironmentData("exits", new Int32Array(new SharedArrayBuffer(4)).fill(exits));
		return startPool(1, { entry: new URL("./fixtures/short-lived-entry.mjs", import.meta.url) });
	}

	it("that exits before its start is reported has started, so the queued calls do not fail (H2)", async () => {
		await using pool = startShortLived(5);
		expect((await pool.call("add", 1, 2).reply).value).toBe(3);
	});

	it("that exits before its start is reported names its exit code like any other", async () => {
		await using pool = startShortLived(100);
		const { value } = await pool.call("add", 1, 2).reply;
		expect((value as Error).message).toContain("the thread exited with code 7");
	});

	it("that was replaced may finish draining after no other one could be started", async () => {
		const clock = createVirtualClock();
		const failAll = vi.fn();
		const queued = { channels: [], keyed: { has: () => false, leave: () => undefined } };
		const options = { clock, programArgs: () => Promise.reject(new Error("no thread")) };
		const supervisor = new ChannelSupervisor(options as never, { owner: {}, calls: { failAll }, queued } as never);
		supervisor.start();
		const replaced = { inFlight: 0, keyed: 0, hasMadeCalls: true, kill: vi.fn() };
		supervisor.leaving.channels.add(replaced as never);
		supervisor.leaving.check(replaced as never);
		await vi.waitFor(() => expect(failAll).toHaveBeenCalled(), 60_000);
		await clock.advance(1_000);
		// The closing host lets it dispose of its values first.
		expect(replaced.kill).not.toHaveBeenCalled();
	});

	it.each([
		[
			"module cannot be loaded",
			"file:///nowhere/entry.mjs",
			/could not start a worker thread: .*\/nowhere\/entry\.mjs/,
		],
		[
			"channel cannot be opened",
			"data:text/javascript,export function openWorkerChannel() { throw new Error('no channel'); }",
			/could not start a worker thread: no channel/,
		],
	])("whose %s is retried, and at last the calls learn why", async (_what, entry, why) => {
		await using pool = startPool(1, { entry: new URL(entry) });
		const { kind, value } = await pool.call("add", 1, 2).reply;
		expect(kind).toBe(FrameKind.refused);
		expect(isSkeinError(value, "SKEIN_TASK_LOST")).toBe(true);
		expect((value as Error).message).toMatch(why);
	});
});
