// Tests functions that Python processes serve. Debian's Python runs them, with the package in `clients/python`.
import { type ChildProcess, fork, spawn } from "node:child_process";
import { once } from "node:events";
import { type AddressInfo, connect, createServer } from "node:net";
import { createInterface } from "node:readline";
import { fileURLToPath } from "node:url";
import { createRuntime, type Runtime } from "skein";
import { share } from "skein/objects";
import { pythonFunction } from "skein/python";
import { afterAll, beforeAll, beforeEach, describe, expect, it, onTestFinished } from "vitest";
import { hasPythonGrpc, PYTHON } from "../../support/python-grpc.js";
import { runCommand } from "../../support/run-command.js";
import { CLI, fixture } from "../../support/start-node.js";
import { type UserProject, userProject } from "../../support/user-project.js";

const JOBS = `import { distributed, spawnFn } from "skein";
import { pythonFunction } from "skein/python";
const terms = pythonFunction<() => unknown>("vision/terms", { timeout: "50s" });
const back = pythonFunction<() => unknown>("vision/askBack", { timeout: "40s" });
export const askTwice = distributed(async (): Promise<unknown> => spawnFn(back));
export const askPython = distributed(async (): Promise<unknown> => spawnFn(terms));
export const ramp = distributed((length: number): Float64Array => new Float64Array(length).map((_, at) => at));
`;
const CLIENT = fileURLToPath(new URL("../../../clients/python", import.meta.url));
const WITH_CLIENT = { PYTHONPATH: CLIENT, PYTHONDONTWRITEBYTECODE: "1" };

const embed = pythonFunction<(texts: string[], scale: number) => Float32Array>("vision/embed");
const same = pythonFunction<(...values: unknown[]) => unknown[]>("vision/same");
const halves = pythonFunction<(rows: Float32Array[]) => Float32Array[]>("vision/halves");
const zeros = pythonFunction<(bytes: number) => Uint8Array>("vision/zeros");
const widen = pythonFunction<(photos: { taken: Date; width: number }[]) => unknown>("vision/widen");
const memory = pythonFunction<(numbers: Float32Array | Uint8Array) => unknown>("vision/memory");
const ramp = pythonFunction<(length: number) => Float64Array>("vision/ramp");
const spoil = pythonFunction<(...arrays: Float64Array[]) => unknown>("vision/spoil");
const spoilRows = pythonFunction<(table: { rows: Float64Array[] }) => unknown>("vision/spoilRows");
const mapped = pythonFunction<() => number>("vision/mapped");
const fetchKept = pythonFunction<(length: number) => unknown>("vision/fetch");
const terms = pythonFunction<() => { left: number | null; traceparent?: string }>("vision/terms");
const where = pythonFunction<() => [string, number[]]>("vision/where");
const count = pythonFunction<(to: number) => AsyncGenerator<number, string>>("vision/count");
const ticks = pythonFunction<(to: number) => AsyncIterable<number>>("vision/ticks");
const ticked = pythonFunction<() => number>("vision/ticked");
const sell = pythonFunction<(name: string) => void>("vision/sell");
const stay = pythonFunction<() => string>("vision/stay");
const stayAgain = pythonFunction<() => string>("vision/stay", { idempotent: true, retries: 1 });

interface PythonProcess {
	readonly child: ChildProcess;
	/** What it prints. */
	readonly lines: AsyncIterator<string>;
}

let gateway: ChildProcess;
let grpc: string;
let origin: string;
let project: UserProject;
let program: Runtime;
let left: PythonProcess;
const started: ChildProcess[] = [];

/** Resolves when the program can call the process. @param before a command that starts Python */
async function startPython(name: string, address = grpc, before: readonly string[] = []): Promise<PythonProcess> {
	const events = program.events();
	const [command, ...words] = [...before, PYTHON, fixture("python_functions.py"), address, CLIENT, name];
	const child = spawn(command!, words, {
		env: { ...process.env, PYTHONDONTWRITEBYTECODE: "1" },
		stdio: ["ignore", "pipe", "inherit"],
	});
	started.push(child);
	for await (const { kind, node } of events) if (kind === "joined" && node === name) break;
	return { child, lines: createInterface(child.stdout)[Symbol.asyncIterator]() };
}

beforeAll(async () => {
	if (!hasPythonGrpc()) return;
	const flags = ["--http", "127.0.0.1:0", "--grpc", "127.0.0.1:0", "--transport", "tcp://127.0.0.1:0"];
	project = userProject({ "jobs.ts": JOBS });
	const own = ["--entry", "jobs.ts", "--expose", "my-app/*", "--threads", "1"];
	gateway = fork(CLI, ["gateway", "--serve", "vision/*", ...own, ...flags], {
		cwd: project.folder,
		stdio: ["ignore", "ignore", "inherit", "ipc"],
	});
	const [ready] = (await once(gateway, "message")) as [{ ready: string; grpc: string; node: string }];
	origin = ready.ready;
	grpc = ready.grpc;
	program = await createRuntime({ pool: { threads: 0 }, discovery: { static: [ready.node] } });
	left = await startPython("left");
});
afterAll(async () => {
	for (const child of started) child.kill("SIGKILL");
	await program?.shutdown();
	if (gateway?.kill() === true) await once(gateway, "exit");
	project?.[Symbol.dispose]();
});
beforeEach((context) => {
	if (!hasPythonGrpc()) context.skip("missing python3-grpcio: apt-get install python3-grpcio python3-numpy");
});

describe("@skein.function", () => {
	it("serves calls of a TypeScript program, with arrays of numbers as they are", async () => {
		expect(await program.spawnFn(embed, ["to be", "or"], 0.5)).toEqual(Float32Array.of(2.5, 1));
		const rows = [Float32Array.of(1, 2), Float32Array.of(3, 4)];
		expect(await program.spawnFn(halves, rows)).toEqual([Float32Array.of(0.5, 1), Float32Array.of(1.5, 2)]);
	});

	it("fails alone when its result is longer than the gateway takes", async () => {
		const process = await program.spawnFn(where);
		await expect(program.spawnFn(zeros, 65 * 2 ** 20)).rejects.toMatchObject({
			code: "SKEIN_GATEWAY_SIZE",
			message: expect.stringMatching(/^the result has 681\d{5} bytes, but this gateway allows 67108864 /),
		});
		expect(await program.spawnFn(zeros, 20 * 2 ** 20)).toHaveLength(20 * 2 ** 20);
		expect(await program.spawnFn(where)).toEqual(process);
	});

	it("gets and gives values that JSON does not know", async () => {
		const values = [
			...[null, true, -1.5, Number.NaN, Number.NEGATIVE_INFINITY, 2n ** 70n, "é"],
			new Date("2024-02-29T10:00:00.250Z"),
			new Map<unknown, unknown>([
				[1, "one"],
				["two", [2]],
			]),
			new Set(["a", 1]),
			{ "@date": "text", toString: 1, inner: { list: [{}, []] } },
			Uint8Array.of(1, 2, 3),
			[BigInt64Array.of(-5n), Float64Array.of(0.1)],
		];
		expect(await program.spawnFn(same, ...values)).toEqual(values);
	});

	it("gets and gives dataclasses, and gives the numbers and dates of numpy", async () => {
		const taken = new Date("2024-02-29");
		expect(await program.spawnFn(widen, [{ taken, width: 2 }])).toEqual([[{ taken, width: 4 }], taken]);
	});

	it("gets shared values without a copy of its own, and its results can be kept", async () => {
		const numbers = new Float32Array(100_000).fill(1);
		await using shared = await program.run(() => share(numbers));
		expect(await program.spawnFn(memory, numbers)).toEqual({ length: 100_000, isCopy: true });
		expect(await program.spawnFn(memory, shared)).toEqual({ length: 100_000, isCopy: false });
		await using kept = program.spawnFn(embed, Array.from(numbers, String), 2).keep();
		expect(await program.spawnFn(memory, kept)).toMatchObject({ length: 100_000 });
		expect((await kept.value()).subarray(0, 2)).toEqual(Float32Array.of(2, 2));
	});

	it("knows the deadline and the trace of its call", async () => {
		expect(await program.spawnFn(terms)).toEqual({ left: null, attempt: 0 });
		const { left: seconds } = await program.place().withTimeout("100s").spawnFn(terms);
		expect([seconds! > 0, seconds! <= 100]).toEqual([true, true]);
		const traceparent = `00-${"1".repeat(32)}-${"2".repeat(16)}-01`;
		const headers = { traceparent, tracestate: "a=b" };
		const response = await fetch(`${origin}/call/my-app/askPython`, { method: "POST", headers });
		const received = (await response.json()) as { left: number };
		expect(received).toMatchObject(headers);
		expect(received.left).toBeLessThanOrEqual(50);
		// This goes through a call that a function in Python makes itself. Each step may round up.
		const further = await fetch(`${origin}/call/my-app/askTwice`, { method: "POST", headers });
		expect(await further.json()).toMatchObject({ ...headers, left: expect.toSatisfy((left: number) => left < 42) });
	});

	it("belongs to the trace that a client in Python names", async () => {
		const script = `import asyncio, json, sys, skein
trace = json.loads(sys.argv[2])
async def ask():
    async with skein.aio.connect(sys.argv[1]) as program:
        return await program.call("my-app/askPython", trace=trace)
with skein.connect(sys.argv[1]) as program:
    kept = program.keep("my-app/askPython", trace=trace)
    print(json.dumps([program.call("my-app/askPython", trace=trace), kept.value(), asyncio.run(ask())]))`;
		const trace = { traceparent: `00-${"3".repeat(32)}-${"4".repeat(16)}-01`, tracestate: "c=d" };
		const { stdout, stderr } = await runCommand(PYTHON, ["-c", script, grpc, JSON.stringify(trace)], {
			env: WITH_CLIENT,
		});
		expect(stderr).toBe("");
		expect(JSON.parse(stdout)).toMatchObject([trace, trace, trace]);
	});

	it("gives streams, no faster than they are read, and ends those that nobody reads", async () => {
		const counted = program.spawnStream(count, 1_000);
		let sum = 0;
		let next = await counted.next();
		for (; next.done !== true; next = await counted.next()) sum += next.value;
		expect([sum, next.value]).toEqual([499_500, "counted"]);
		expect(await program.spawnStream(count, 0).next()).toEqual({ done: true, value: "counted" });
		// Only two calls may run there at once.
		for (let time = 0; time < 3; time += 1) {
			for await (const number of program.spawnStream(ticks, 1e12)) if (number === 100) break;
		}
		await using unread = program.spawnStream(ticks, 1e12);
		await unread.next();
		// What the runtime and the process may be ahead of a reader, together.
		for (let time = 0; time < 50; time += 1) expect(await program.spawnFn(ticked)).toBeLessThan(2 * 1_024);
	});

	it("fails with the error that Python has raised", async () => {
		await expect(program.spawnFn(sell, "lamp")).rejects.toMatchObject({
			name: "SoldOut",
			message: "lamp is sold out",
			code: "SOLD_OUT",
		});
	});

	it("may serve only what the gateway allows", async () => {
		const script = `import sys, skein
skein.function("other/print")(print)
try:
    skein.serve(sys.argv[1])
except skein.SkeinError as error:
    print(error.code, error)`;
		const { stdout, stderr } = await runCommand(PYTHON, ["-c", script, grpc], { env: WITH_CLIENT });
		expect([stderr, stdout]).toEqual(["", expect.stringMatching(/^SKEIN_ACCESS_DENIED .*other\/print/)]);
	});

	it("is aborted with its call", async () => {
		const call = program.spawnFn(stay);
		expect((await left.lines.next()).value).toBe("begun");
		call.abort();
		await expect(call).rejects.toMatchObject({ code: "SKEIN_TASK_CANCELLED" });
		expect((await left.lines.next()).value).toBe("ended");
	});

	it("is chosen by labels and GPUs, and lost with its process, or called again elsewhere", async () => {
		const gpu = program.place().onGpuNodes({ count: 1, model: "H200" });
		expect(await gpu.spawnFn(where)).toEqual(["left", [0]]);
		const [lost, again] = [program.spawnFn(stay), program.spawnFn(stayAgain)];
		for (const _ of [again, lost]) expect((await left.lines.next()).value).toBe("begun");

		await startPython("right");
		expect(await program.place().withNodeSelector({ side: "right" }).spawnFn(where)).toEqual(["right", []]);
		left.child.kill("SIGKILL");
		await expect(lost).rejects.toMatchObject({ code: "SKEIN_TASK_LOST", mayHaveRun: true });
		expect(await again).toBe("right");
	});
});

describe("the arrays of shared values and kept results", () => {
	const LENGTH = 700_000;
	const SUM = (LENGTH * (LENGTH - 1)) / 2;
	const numbers = new Float64Array(LENGTH).map((_, at) => at);
	/** Like another machine, a process there cannot open the files of the gateway. */
	const APART = ["unshare", "--map-root-user", "--pid", "--fork", "--kill-child", "--mount-proc"];

	/** Starts a process, and uses three values in it. Resolves with how many times the bytes of one have come over its connection. */
	async function copiesSentTo(name: string, before: readonly string[], maps: number): Promise<number> {
		let sent = 0;
		const proxy = createServer((outer) => {
			const inner = connect(Number(grpc.split(":")[1]), "127.0.0.1").on("data", ({ length }) => (sent += length));
			outer.on("error", () => inner.destroy()).pipe(inner);
			inner.on("error", () => outer.destroy()).pipe(outer);
		}).listen(0, "127.0.0.1");
		onTestFinished(() => void proxy.close());
		await once(proxy, "listening");
		await startPython(name, `127.0.0.1:${(proxy.address() as AddressInfo).port}`, before);
		const there = program.place().onNode(name);
		const shared = await program.run(() => share({ rows: [numbers.subarray(0, 4_096), numbers] }));
		await using kept = there.spawnFn(ramp, LENGTH).keep();
		for (let time = 0; time < 2; time += 1) {
			const rows = [
				[(4_096 * 4_095) / 2, false],
				[SUM, false],
			];
			expect(await Promise.all([1, 2].map(() => there.spawnFn(spoilRows, shared)))).toEqual([rows, rows]);
			// No call sees what an earlier one has written.
			expect(await there.spawnFn(spoil, kept)).toEqual([[SUM, true]]);
		}
		expect(await there.spawnFn(fetchKept, LENGTH)).toEqual([[SUM, false]]);
		await expect.poll(() => there.spawnFn(mapped)).toBe(maps);
		await shared.free();
		await expect.poll(() => there.spawnFn(mapped)).toBe(0);
		return Math.round(sent / numbers.byteLength);
	}

	it("are mapped by Python on the gateway's machine, until they are freed", async () => {
		expect(await copiesSentTo("near", [], 1)).toBe(0);
	});

	it("are fetched once by Python elsewhere", async (context) => {
		const { code } = await runCommand(APART[0]!, [...APART.slice(1), "true"]);
		if (code !== 0) context.skip("missing the right to make namespaces");
		expect(await copiesSentTo("far", APART, 0)).toBe(3);
	});
});
