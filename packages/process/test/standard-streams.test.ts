// Tests the standard streams of programs, on a node in this process.
import { ChildProcess, spawn } from "node:child_process";
import { PassThrough } from "node:stream";
import { text } from "node:stream/consumers";
import { announceConsumer, findSystemCalls, reserveInput } from "@skein/kernel";
import { createRuntime } from "@skein/runtime";
import { createVirtualClock } from "@skein/testkit";
import { expect, it, onTestFinished, vi } from "vitest";
import { findProgram } from "../src/find-program.js";
import { ProcessService } from "../src/index.js";
import { OutputReader } from "../src/output-reader.js";
import { BufferedOutput } from "../src/process-output.js";

const start = () => createRuntime({ pool: { threads: 0 }, services: [new ProcessService(["sh"])] });

vi.mock(import("@skein/kernel"), async (load) => {
	const kernel = await load();
	return { ...kernel, findSystemCalls: vi.fn(kernel.findSystemCalls) };
});

vi.mock(import("../src/find-program.js"), { spy: true });
vi.mock(import("node:child_process"), async (load) => {
	const original = await load();
	return { ...original, spawn: vi.fn(original.spawn) as never };
});

/** Replaces the interval at which a node polls the children of a program that has exited. */
function pollEvery(intervalMs: number): Disposable {
	const { drain } = OutputReader.prototype;
	return vi.spyOn(OutputReader.prototype, "drain").mockImplementation(function (this: OutputReader) {
		return drain.call(this, intervalMs);
	});
}

it("without koffi and perl, programs get sockets, with one warning", async () => {
	await using runtime = await start();
	using warn = vi.spyOn(process, "emitWarning").mockReturnValue();
	vi.mocked(findSystemCalls).mockReturnValue(undefined);
	vi.mocked(findProgram).mockImplementation((name) => (name === "sh" ? "/bin/sh" : undefined));
	onTestFinished(() => void vi.resetAllMocks());
	for (const stdin of "ab") {
		const run = runtime.place().spawnProcess("sh", ["-ec", "test -S /dev/stdout; cat; echo done >&2"], { stdin });
		expect(await Promise.all([text(run.stdout), text(run.stderr)])).toEqual([stdin, "done\n"]);
	}
	expect(warn.mock.calls).toEqual([[expect.stringContaining("install perl"), expect.anything()]]);
});

it("a child finishes the output of a program that has exited (R4)", async () => {
	await using runtime = await start();
	using _ = pollEvery(60_000);
	const script = "(while kill -0 $$; do :; done 2>&-; head -c 3000000 /dev/zero) &";
	expect((await text(runtime.place().spawnProcess("sh", ["-c", script]).stdout)).length).toBe(3_000_000);
});

it("a child that writes elsewhere is awaited, too (R4)", async () => {
	await using runtime = await start();
	using drain = vi.spyOn(OutputReader.prototype, "drain");
	const run = runtime.place().spawnProcess("sh", ["-c", "exec >&- 2>&-; sleep 600 &"]);
	await expect.poll(() => drain.mock.calls.length, { timeout: 30_000 }).toBeGreaterThan(1);
	run.kill();
	expect((await run).code).toBe(0);
});

it("a child that stays and a daemon that keeps writing do not keep a run open (R4)", async () => {
	await using runtime = await start();
	using _ = pollEvery(0);
	using warn = vi.spyOn(process, "emitWarning").mockReturnValue();
	const script = "trap 'exit 0' USR1; sleep 600 & setsid sh -c \"kill -USR1 $$; exec yes\" & wait";
	expect(await runtime.place().spawnProcess("sh", ["-c", script])).toEqual({
		code: 0,
		signal: null,
		status: "completed",
	});
	expect(warn).toHaveBeenCalledWith(expect.stringContaining("may lack its end"), "SkeinWarning");
});

it("two programs and a loop each get the whole output (T1)", async () => {
	await using runtime = await start();
	const { stdout } = runtime.place().spawnProcess("sh", ["-c", "head -c 3000000 /dev/zero"], { sigpipe: true });
	const through = (script: string) =>
		text(runtime.place().spawnProcess("sh", ["-c", script], { stdin: stdout }).stdout);
	const outputs = await Promise.all([through("cat"), through("head -c 1"), text(stdout)]);
	expect(outputs.map(({ length }) => length)).toEqual([3_000_000, 1, 3_000_000]);
});

it.each([0, 1])("an announced consumer loses nothing, with %i other readers", async (others) => {
	const output = new BufferedOutput(() => undefined, undefined, createVirtualClock());
	const onStarted = announceConsumer();
	const texts = Array.from({ length: others }, () => text(output));
	void output.add(new Uint8Array(2 ** 21)).then(() => output.end());
	await new Promise((turned) => setImmediate(turned));
	texts.push(text(output));
	onStarted();
	for (const { length } of await Promise.all(texts)) expect(length).toBe(2 ** 21);
});

it("a reader that starts late causes a warning, and takes nothing from the first (T1)", async () => {
	using warn = vi.spyOn(process, "emitWarning").mockReturnValue();
	const output = new BufferedOutput(() => undefined);
	for (const chunk of "ab") await output.add(Buffer.from(chunk));
	output.end();
	const first = output[Symbol.asyncIterator]();
	await first.next();
	expect([await text(output), warn.mock.calls.length]).toEqual(["b", 0]);
	expect([String((await first.next()).value), warn.mock.calls.length]).toEqual(["b", 1]);
});

it("a reader waits for one that is far behind, but not forever (T2, T3)", async () => {
	const clock = createVirtualClock();
	const output = new BufferedOutput(() => undefined, undefined, clock);
	const [idle, busy] = [output[Symbol.asyncIterator](), output[Symbol.asyncIterator]()];
	await Promise.all([busy.next(), output.add(new Uint8Array(2 ** 26 + 1))]);
	output.end();
	const end = busy.next();
	expect(await Promise.race([end, new Promise((turned) => setImmediate(turned))])).toBeUndefined();
	clock.advance(10_000);
	expect((await end).done).toBe(true);
	await expect(idle.next()).rejects.toMatchObject({ code: "SKEIN_PROCESS_LAGGED" });
});

it.runIf(process.platform === "linux")("a program that a real-time signal kills has failed", async () => {
	await using runtime = await start();
	const run = runtime.place().spawnProcess("sh", ["-c", "echo; exec sleep 600"]);
	for await (const _ of run.stdout) setImmediate(() => process.kill(run.pid!, 35));
	expect(await run).toEqual({ code: 163, signal: null, status: "failed" });
});

it.each(["koffi", "perl"])(
	"a Node.js program opens /dev/stdout, and loses nothing at its exit (%s)",
	async (source) => {
		if (source === "perl") vi.mocked(findSystemCalls).mockReturnValueOnce(undefined);
		await using runtime = await start();
		const script = 'fs.writeFileSync("/dev/stdout", "a"); process.stdout.write("b".repeat(250000)); process.exit()';
		const run = runtime.place().spawnProcess("sh", ["-c", '"$0" -e "$1"', process.execPath, script]);
		expect((await text(run.stdout)).length).toBe(250_001);
	},
);

it("with `sigpipe`, a producer gets SIGPIPE when its consumer has ended (O4)", async () => {
	await using runtime = await start();
	const first = runtime.place().spawnProcess("sh", ["-c", "exec yes"], { sigpipe: true });
	const second = runtime.place().spawnProcess("sh", ["-c", "head -1"], { stdin: first.stdout });
	expect(await text(second.stdout)).toBe("y\n");
	expect((await first).signal).toBe("SIGPIPE");
});

it("without it, a producer runs to its end, with a warning (O4)", async () => {
	await using runtime = await start();
	using warn = vi.spyOn(process, "emitWarning").mockReturnValue();
	const first = runtime.place().spawnProcess("sh", ["-c", "head -c 100000000 /dev/zero"]);
	await runtime.place().spawnProcess("sh", ["-c", "head -c 1"], { stdin: first.stdout });
	expect((await first).code).toBe(0);
	expect(warn).toHaveBeenCalledWith(expect.stringContaining("sigpipe: true"), "SkeinWarning");
});

it.each(["kill", Symbol.asyncDispose] as const)("%s ends a run whose reader has stopped (O5)", async (end) => {
	await using runtime = await start();
	const run = runtime.place().spawnProcess("sh", ["-c", "exec yes"]);
	const add = vi.spyOn(run.stdout as BufferedOutput, "add");
	await run.stdout[Symbol.asyncIterator]().next();
	await expect.poll(() => add.mock.settledResults.at(-1)?.type).toBe("incomplete");
	await run[end]();
	expect((await run).status).toBe("killed");
});

it("a second loop that follows at once loses nothing", async () => {
	const output = new BufferedOutput(() => undefined);
	await output.add(Buffer.from("header"));
	for await (const _ of output) {
		void output.add(new Uint8Array(2 ** 21)).then(() => output.end());
		break;
	}
	expect((await text(output)).length).toBe(2 ** 21);
});

it("concurrent programs open their streams in /dev, even after their input has ended", async () => {
	await using runtime = await start();
	const script = "cat /dev/stdin >/dev/stdout; cat /dev/stdin; echo done >/dev/stderr";
	const inputs = [..."abcdef"];
	const results = inputs.map((stdin) => {
		const run = runtime.place().spawnProcess("sh", ["-ec", script], { stdin });
		return Promise.all([text(run.stdout), text(run.stderr)]);
	});
	expect(await Promise.all(results)).toEqual(inputs.map((input) => [input, "done\n"]));
});

it("a long input causes no warning about listeners", async () => {
	using warn = vi.spyOn(process, "emitWarning");
	await using runtime = await start();
	async function* stdin(): AsyncGenerator<Uint8Array> {
		for (let count = 0; count < 16; count += 1) yield new Uint8Array(2 ** 19);
	}
	const run = runtime.place().spawnProcess("sh", ["-c", "wc -c"], { stdin: stdin() });
	expect(Number(await text(run.stdout))).toBe(2 ** 23);
	expect(warn).not.toHaveBeenCalled();
});

it("output that is the input of a program is not dropped before that program starts (O3)", async () => {
	await using runtime = await start();
	const stdin = new BufferedOutput(() => undefined);
	const run = runtime.place().spawnProcess("sh", ["-c", "wc -c"], { stdin });
	await stdin.add(new Uint8Array(2 ** 21));
	stdin.end();
	expect(Number(await text(run.stdout))).toBe(2 ** 21);
});

it("a program does not wait for a reader that could not start", async () => {
	await using runtime = await start();
	const first = runtime.place().spawnProcess("sh", ["-c", "head -c 20000000 /dev/zero"]);
	await expect(runtime.place().spawnProcess("wc", [], { stdin: first.stdout })).rejects.toThrow("not allowed");
	expect((await first).code).toBe(0);
});

it("warns of a reader that keeps a program waiting, and of one that comes too late", async () => {
	using warn = vi.spyOn(process, "emitWarning").mockReturnValue();
	const clock = createVirtualClock();
	const output = new BufferedOutput(() => undefined, "the output of cat", clock);
	const [, release] = reserveInput(output);
	const added = output.add(new Uint8Array(2 ** 21));
	clock.advance(10_000);
	release();
	await added;
	output.end();
	await text(output);
	expect(warn.mock.calls.join()).toMatch(/has not started.*lacks 2097152 bytes/);
});

it("a blocked event loop does not cut off the output of a program that has ended", async () => {
	const clock = createVirtualClock();
	const stdout = new PassThrough();
	const output = new OutputReader(stdout, new PassThrough(), clock);
	const closed = output.drain(250).then(() => output.close());
	// Timers that are due run before the pipes are polled.
	setImmediate(() => stdout.push("rest"));
	clock.advance(1_000);
	await closed;
	expect((await output.read().next()).value).toEqual([1, Buffer.from("rest")]);
});

it("a node that has no descriptor for its watchdog shell warns, and starts it with the next program", async () => {
	await using runtime = await start();
	using warn = vi.spyOn(process, "emitWarning").mockReturnValue();
	// Node.js then creates no streams, and emits no `exit`.
	vi.mocked(spawn)
		.mockClear()
		.mockImplementationOnce(() => {
			const child = new ChildProcess();
			process.nextTick(() => child.emit("error", Object.assign(new Error("spawn sh EMFILE"), { code: "EMFILE" })));
			return child;
		});
	for (let i = 0; i < 2; i += 1) expect((await runtime.place().spawnProcess("sh", ["-c", ":"])).code).toBe(0);
	expect(warn.mock.calls).toEqual([[expect.stringContaining("EMFILE"), expect.anything()]]);
	expect(vi.mocked(spawn).mock.calls.filter(([, args]) => String(args).includes("skein-reaper"))).toHaveLength(2);
});

it("a chunk that arrives after a waiting reader has left goes to the next reader", async () => {
	const output = new BufferedOutput(() => undefined);
	const first = output[Symbol.asyncIterator]();
	const waiting = first.next();
	await first.return!();
	for (const chunk of "ab") await output.add(Buffer.from(chunk));
	output.end();
	expect((await waiting).done).toBe(true);
	expect(await text(output)).toBe("ab");
});
