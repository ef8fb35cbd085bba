// Tests programs on a node in another process, as docs/PROCESSES.md promises.
import { once } from "node:events";
import { existsSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { type AddressInfo, createServer } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { createRuntime, type Runtime } from "skein";
import { type ProcessOptions, type ProcessRun, spawnProcess } from "skein/process";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { fixture, type NodeProcess, startNode } from "../../support/start-node.js";
import { runEach, runOn } from "../fixtures/process-tasks.js";

let folder: string;
let node: NodeProcess;
let runtime: Runtime;
beforeAll(async () => {
	folder = mkdtempSync(join(tmpdir(), "skein-processes-"));
	const config = join(folder, "allows.json");
	writeFileSync(config, JSON.stringify({ processes: { allow: ["node", "sh", `${folder}/jobs/*`] } }));
	node = await startNode("b", "tcp://127.0.0.1:0", "--config", config, "--entry", fixture("process-tasks.ts"));
	runtime = await createRuntime({
		node: { name: "a" },
		pool: { threads: 1 },
		discovery: { static: [node.address] },
	});
});
afterAll(async () => {
	await runtime.shutdown();
	await node.stop();
	rmSync(folder, { recursive: true });
});

const onB = (code: string, options?: ProcessOptions): ProcessRun =>
	runtime.place().onNode("b").spawnProcess("node", ["-e", code], options);

describe("a program on another node", () => {
	it("reports its output while it runs, its status and its end", async () => {
		let tell: (pieces: string[]) => void = () => undefined;
		const told = new Promise<string[]>((resolve) => {
			tell = resolve;
		});
		const run = onB(
			`
			process.stderr.write("to the other");
			process.stdout.write("first");
			process.stdin.once("data", (line) => { process.stdout.write("then " + line); process.exitCode = 3; process.stdin.destroy(); });`,
			{
				stdin: (async function* () {
					yield* await told;
				})(),
			},
		);
		expect(run.status).toBe("pending");
		const pieces: string[] = [];
		for await (const piece of run.stdout) {
			pieces.push(String(piece));
			if (pieces.length === 1) {
				expect([run.status, run.node]).toEqual(["running", "b"]);
				tell(["hello"]);
			}
		}
		expect(pieces).toEqual(["first", "then hello"]);
		expect(await run).toEqual({ code: 3, signal: null, status: "failed" });
		expect(await text(run.stderr)).toBe("to the other");
		expect(run.status).toBe("failed");
	});

	it("is started with the top-level function, too, and by a task", async () => {
		const run = runtime.run(() => spawnProcess("node", ["-p", "6 * 7"]));
		expect(await text(run.stdout)).toBe("42\n");
		expect(await run).toEqual({ code: 0, signal: null, status: "completed" });
		expect(await runtime.place().onNode("a").spawnFn(runOn, "b", "console.log(process.ppid)")).toBe(
			`${node.child.pid}\n`,
		);
	});

	it("gets its arguments as they are, and the environment that it is given with a few variables of its node", async () => {
		const args = ["$HOME; echo `id`", "a  b", "*", ""];
		const show = "console.log(JSON.stringify([process.argv.slice(1), process.env, process.cwd()]))";
		const run = runtime
			.place()
			.onNode("b")
			.spawnProcess("node", ["-e", show, "--", ...args], {
				env: { COLOUR: "röd", HOME: "/nowhere", ABSENT: undefined },
				cwd: folder,
			});
		const [argv, env, cwd] = JSON.parse(await text(run.stdout));
		expect([argv, cwd]).toEqual([args, folder]);
		expect(env).toMatchObject({ COLOUR: "röd", HOME: "/nowhere", PATH: process.env.PATH });
		const known = [
			"COLOUR",
			"CUDA_DEVICE_ORDER",
			"CUDA_VISIBLE_DEVICES",
			"HOME",
			"LANG",
			"LC_ALL",
			"LOGNAME",
			"PATH",
			"SKEIN_PROCESS",
			"TMPDIR",
			"TZ",
			"USER",
		];
		expect(known).toEqual(expect.arrayContaining(Object.keys(env)));
	});

	it("waits for its reader, and for nobody where nobody reads", async () => {
		const write = "for (let i = 0; i < 80; i += 1) require('fs').writeSync(1, Buffer.alloc(65536, i))";
		const unread = onB(write);
		expect(await unread).toMatchObject({ status: "completed" });
		const left: Buffer[] = [];
		for await (const piece of unread.stdout) left.push(piece);
		const kept = Buffer.concat(left);
		expect(unread.stdout.dropped + kept.length).toBe(80 * 65536);
		expect([kept.length <= 2 ** 20, kept.at(-1)]).toEqual([true, 79]);

		const read = onB(`${write}; console.error("all is written")`);
		const pieces = read.stdout[Symbol.asyncIterator]();
		let size = (await pieces.next()).value!.length;
		for (let turn = 0; turn < 50; turn += 1) await onNextTurn();
		expect([read.status, await hasEnded(read)]).toEqual(["running", false]);
		for (let next = await pieces.next(); !next.done; next = await pieces.next()) size += next.value.length;
		expect([size, read.stdout.dropped, await text(read.stderr)]).toEqual([80 * 65536, 0, "all is written\n"]);
	});

	it("gets standard input of any length, and need not read it", async () => {
		const count = "let n = 0; process.stdin.on('data', (d) => { n += d.length; }).on('end', () => console.log(n))";
		const bytes = new Uint8Array(3_000_000);
		expect(await text(onB(count, { stdin: bytes }).stdout)).toBe("3000000\n");
		expect(await text(onB(count).stdout)).toBe("0\n");
		expect(await onB("", { stdin: bytes })).toMatchObject({ status: "completed" });
		const broken = (async function* () {
			yield "half of it";
			throw new Error("the disk is gone");
		})();
		await expect(onB(count, { stdin: broken })).rejects.toThrow("the disk is gone");
	});

	it("may read a part of an endless input, and leave a child that has its output open", async () => {
		const endless = (async function* () {
			for (;;) yield "größer\n".repeat(1_000);
		})();
		const script = "head -n 2 | tail -n 1; sleep 600 & exit 5";
		const run = runtime.place().onNode("b").spawnProcess("sh", ["-c", script], { stdin: endless });
		expect([await text(run.stdout), await run]).toEqual(["größer\n", { code: 5, signal: null, status: "failed" }]);
	});

	it("is killed with a signal of choice, and ended when its time is up", async () => {
		const stays = "console.log('ready'); setInterval(() => {}, 1000)";
		const killed = onB(stays);
		await killed.stdout[Symbol.asyncIterator]().next();
		killed.kill("SIGINT");
		expect(await killed).toEqual({ code: null, signal: "SIGINT", status: "killed" });
		killed.kill();
		const early = onB(stays);
		early.kill();
		expect(await early).toMatchObject({ code: null, status: "killed" });
		expect(await onB(stays, { timeout: "300ms" })).toEqual({ code: null, signal: "SIGTERM", status: "timeout" });
		const deaf = onB(`process.on('SIGTERM', () => {}); ${stays}`, { timeout: "4s" });
		expect(await deaf).toEqual({ code: null, signal: "SIGKILL", status: "timeout" });
	});
});

it("a program ends with the block that it belongs to, and says where it runs and what ends with it", async () => {
	let left: ProcessRun;
	{
		await using run = onB("console.log('ready'); setInterval(() => {}, 1000)");
		await run.stdout[Symbol.asyncIterator]().next();
		expect([run.node, run.limits, run.explain().summary]).toEqual([
			"b",
			{ processes: "all" },
			expect.stringMatching(/\bb\b/),
		]);
		left = run;
	}
	expect([left.status, await left]).toEqual(["killed", { code: null, signal: "SIGTERM", status: "killed" }]);
	expect(existsSync(`/proc/${left.pid}`)).toBe(false);
});

describe("a program gets no more than it asked for", () => {
	it("of the cores", async (context) => {
		const spin =
			"const end = Date.now() + 1500; while (Date.now() < end); console.log(process.cpuUsage().user / 1.5e6)";
		const run = onB(spin, { cpu: 0.2 });
		const share = Number(await text(run.stdout));
		if (run.limits?.cpu === "none") context.skip("the node may not make control groups here");
		expect(share).toBeLessThan(0.3);
	});

	it("of the memory, by whatever means the node has, even when place() says it", async () => {
		const take =
			"const all = []; for (let i = 0; i < 40; i += 1) all.push(Buffer.alloc(1e7, 1)); console.log('has it')";
		const placed = runtime.place().onNode("b").withResources({ memory: "300Mi" });
		for (const run of [placed.spawnProcess("node", ["-e", take]), onB(take, { memory: "300Mi" })]) {
			expect((await run).code).not.toBe(0);
			expect(await text(run.stdout)).toBe("");
			expect(run.limits?.memory).toMatch(/^(cgroup|prlimit|watch)$/);
		}
		expect(await text(onB(take).stdout)).toBe("has it\n");
	});
});

it("a program in a sandbox writes in its directory alone, and reaches no network", async (context) => {
	context.skip(!existsSync("/usr/bin/bwrap"), "missing bubblewrap: not in /usr/bin");
	const server = createServer((socket) => socket.end("reached")).listen(0, "127.0.0.1");
	await once(server, "listening");
	const { port } = server.address() as AddressInfo;
	const cwd = mkdtempSync(join(folder, "box-"));
	const outside = join(folder, "outside");
	const code = `
		const { writeFileSync } = require("node:fs");
		const write = (file) => { try { writeFileSync(file, "x"); return "written"; } catch ({ code }) { return code; } };
		const said = [write("inside"), write(${JSON.stringify(outside)}), write("/etc/skein-test")];
		const socket = require("node:net").connect(${port}, "127.0.0.1");
		const tell = (net) => console.log(JSON.stringify([...said, net]));
		socket.on("error", ({ code }) => tell(code)).on("data", (data) => tell(String(data)));`;
	const open = JSON.parse(await text(onB(code.replace("/etc/skein-test", "/nowhere/x"), { cwd }).stdout));
	expect(open).toEqual(["written", "written", "ENOENT", "reached"]);
	rmSync(outside);
	const closed = onB(code, { cwd, sandbox: true, memory: "2Gi" });
	expect(JSON.parse(await text(closed.stdout))).toEqual(["written", "written", "EROFS", "ECONNREFUSED"]);
	// The program has written to its own /tmp.
	expect(existsSync(outside)).toBe(false);
	expect([await closed, existsSync(join(cwd, "inside"))]).toEqual([
		{ code: 0, signal: null, status: "completed" },
		true,
	]);
	server.close();
});

it("a program in the node's /tmp runs in a sandbox, which hides the rest of that directory", async (context) => {
	context.skip(!existsSync("/usr/bin/bwrap"), "missing bubblewrap: not in /usr/bin");
	const jobs = mkdtempSync("/tmp/skein-jobs-");
	context.onTestFinished(() => rmSync(jobs, { recursive: true }));
	for (const file of ["job", "other"]) writeFileSync(join(jobs, file), `#!/bin/sh\nls ${jobs}\n`, { mode: 0o755 });
	await using local = await createRuntime({ processes: { allow: [`${jobs}/*`] }, pool: { threads: 1 } });
	const run = local.place().spawnProcess(`${jobs}/job`, [], { sandbox: true });
	expect(await text(run.stdout)).toBe("job\n");
	expect(await run).toMatchObject({ code: 0 });
});

describe("what cannot be started is refused with its reason", () => {
	const start = (program: string, options?: ProcessOptions): PromiseLike<unknown> =>
		runtime.place().onNode("b").spawnProcess(program, [], options);

	it("programs that the node does not allow, however they are written", async () => {
		mkdirSync(join(folder, "jobs"));
		for (const file of ["jobs/good job", "bad", "node"])
			writeFileSync(join(folder, file), "#!/bin/sh\nexit 7\n", { mode: 0o755 });
		expect(await start(`${folder}/jobs/good job`)).toMatchObject({ code: 7 });
		expect(await start("./good job", { cwd: `${folder}/jobs` })).toMatchObject({ code: 7 });
		// The caller's PATH must not decide what "node" means.
		expect(await start("node", { env: { PATH: folder } })).toMatchObject({ code: 0 });
		for (const program of ["true", `${folder}/bad`, `${folder}/jobs/../bad`, `${folder}/node`, "/not/there"])
			await expect(start(program)).rejects.toMatchObject({
				code: "SKEIN_PROCESS_DENIED",
				message: expect.stringContaining(
					`node b is not allowed to start "${program}": its configuration allows node, sh, `,
				),
			});
	});

	it("programs and directories that are not there", async () => {
		await expect(start(`${folder}/jobs/none`)).rejects.toThrow(/node b could not start .*no such executable was found/);
		await expect(start("node", { cwd: "/no/where" })).rejects.toMatchObject({
			code: "SKEIN_PROCESS_START",
			message: 'node b could not start "node": the directory /no/where does not exist',
		});
		const run = runtime.place().onNode("b").spawnProcess("true");
		await expect(text(run.stdout)).rejects.toMatchObject({ code: "SKEIN_PROCESS_DENIED" });
	});

	it("nodes that allow nothing", async () => {
		await expect(runtime.place().onNode("a").spawnProcess("node")).rejects.toMatchObject({
			code: "SKEIN_UNSCHEDULABLE",
			message: expect.stringContaining("processes: { allow: "),
		});
	});

	it("options that make no sense", () => {
		const wrong =
			(options: object): (() => unknown) =>
			() =>
				start("node", options);
		expect(wrong({ timout: 1 })).toThrow('spawnProcess: node: unknown option "timout"; did you mean "timeout"?');
		expect(wrong({ timeout: "soon" })).toThrow('node: timeout: "soon" is not a duration');
		expect(wrong({ env: { A: 1 } })).toThrow("node: env.A must be a string without NUL, not a value of type number");
		expect(wrong({ stdin: 5 })).toThrow("node: stdin must be a string, bytes or an async iterable of either");
		expect(() => runtime.place().spawnProcess("node", "-v" as never)).toThrow(
			"the arguments must be an array of strings",
		);
	});
});

const onNextTurn = (): Promise<void> => new Promise((turn) => setImmediate(turn));

async function hasEnded(run: ProcessRun): Promise<boolean> {
	return (await Promise.race([run, onNextTurn()])) !== undefined;
}

it("a task starts a program on its own node while that stops, if there is no other", async () => {
	await using only = await createRuntime({ pool: { threads: 1 }, processes: { allow: ["node"] } });
	async function* afterShutdown(): AsyncGenerator<string> {
		void only.shutdown({ grace: "20s" });
		await expect.poll(() => only.nodes()[0]!.draining).toBe(true);
		yield 'process.stdout.write("done")';
	}
	expect(await only.spawnFn(runEach, afterShutdown())).toEqual(["done"]);
});
