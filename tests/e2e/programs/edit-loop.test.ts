import type { ChildProcess } from "node:child_process";
import { on, once } from "node:events";
import { mkdirSync, readdirSync, readFileSync, renameSync, symlinkSync, writeFileSync } from "node:fs";
import { SourceMap } from "node:module";
import { join } from "node:path";
import { describe, expect, it, onTestFinished } from "vitest";
import WebSocket from "ws";
import { childrenOf, isRunning, runCommand } from "../../support/run-command.js";
import { CLI } from "../../support/start-node.js";
import { type UserProject, userProject } from "../../support/user-project.js";

/** Starts `skein run`. `next` waits for output that follows what it has found before. */
function start(project: UserProject, ...args: string[]) {
	const temporary = join(project.folder, ".tmp");
	mkdirSync(temporary);
	let child!: ChildProcess;
	let unread = "";
	const ended = runCommand(process.execPath, [CLI, "run", "app.ts", ...args], {
		cwd: project.folder,
		env: { SKEIN_POOL_THREADS: "1", TMPDIR: temporary },
		onStart(started) {
			child = started;
			for (const output of [child.stdout!, child.stderr!])
				output.on("data", (text: string) => {
					unread += text;
				});
		},
	});
	onTestFinished(() => void child.kill("SIGKILL"));
	async function next(pattern: RegExp): Promise<string> {
		await expect.poll(() => unread).toMatch(pattern);
		const match = pattern.exec(unread)!;
		unread = unread.slice(match.index + match[0].length);
		return match[1] ?? match[0];
	}
	return { child, ended, next, temporary };
}

function saveByRename({ folder }: UserProject, name: string, text: string): void {
	writeFileSync(join(folder, `${name}~`), text);
	renameSync(join(folder, `${name}~`), join(folder, name));
}

describe("skein run --watch", () => {
	it("restarts the program when an imported link gets another target", async () => {
		using project = userProject({
			"app.ts": 'import { stage } from "./current.js"; console.log(stage);',
			"dev.ts": 'export const stage = "dev";',
			"prod.ts": 'export const stage = "prod";',
		});
		symlinkSync("dev.ts", join(project.folder, "current.ts"));
		const run = start(project, "--watch");
		await run.next(/^dev$/m);
		symlinkSync("prod.ts", join(project.folder, "next"));
		renameSync(join(project.folder, "next"), join(project.folder, "current.ts"));
		await run.next(/current\.ts changed; restarting/);
		await run.next(/^prod$/m);
		run.child.kill("SIGTERM");
		await run.ended;
	});

	it("does not take a file that a failed program has written for an edit", async () => {
		using project = userProject({
			"app.ts": `
				import { writeFileSync } from "node:fs";
				writeFileSync("report.json", String(process.pid));
				process.exitCode = 1;`,
		});
		const run = start(project, "--watch");
		await run.next(/waiting for changes/);
		// A poll names the first change that it finds, and looks into directories last.
		mkdirSync(join(project.folder, "lib"));
		writeFileSync(join(project.folder, "lib/new.ts"), "");
		expect(await run.next(/(\S+) changed; restarting/)).toBe("lib/new.ts");
		run.child.kill("SIGTERM");
		await run.ended;
	});

	it("restarts the program and its node after edits and failures, and leaves nothing behind", async () => {
		using project = userProject({
			"app.ts": `
				import { spawn } from "node:child_process";
				import { spawnFn } from "skein";
				import { greet } from "./jobs.ts";
				const helper = spawn("sleep", ["600"], { stdio: "ignore" });
				process.on("SIGINT", () => { helper.kill(); process.exit(0); });
				if (process.env.WHO === "stubborn") process.on("SIGTERM", () => undefined);
				console.log(await spawnFn(greet).then(String, () => { helper.kill(); process.exit(1); }), process.env.WHO);`,
			// Only the node's thread loads word.ts.
			"jobs.ts": `
				import { distributed } from "skein";
				export const greet = distributed(async () => (await import("./word" + ".ts")).word);`,
			"word.ts": 'export const word = "one";',
			".env": "WHO=stubborn",
		});
		const run = start(project, "--watch", "--nodes", "1", "--env-file", ".env");
		await run.next(/^one stubborn$/m);
		const first = childrenOf(run.child.pid!).filter((pid) => readFileSync(`/proc/${pid}/comm`, "utf8") !== "cat\n");

		saveByRename(project, ".env", "WHO=ann");
		await run.next(/\.env changed; restarting/);
		await run.next(/^one ann$/m);
		expect(first.length).toBeGreaterThanOrEqual(3);
		expect(first.filter(isRunning)).toEqual([]);

		saveByRename(project, "word.ts", 'export { word } from "./lib/new.ts";');
		await run.next(/exited with code 1; waiting for changes/);
		mkdirSync(join(project.folder, "lib"));
		saveByRename(project, "lib/new.ts", 'export const word = "two";');
		await run.next(/^two ann$/m);

		const app = readFileSync(join(project.folder, "app.ts"), "utf8");
		writeFileSync(join(project.folder, "app.ts"), "const = ;");
		await run.next(/waiting for changes/);
		saveByRename(project, "app.ts", app);
		await run.next(/^two ann$/m);

		const last = childrenOf(run.child.pid!);
		run.child.kill("SIGINT");
		expect((await run.ended).code).toBe(0);
		await expect.poll(() => last.filter(isRunning)).toEqual([]);
		expect(readdirSync(run.temporary)).toEqual([]);
	});
});

interface Message {
	readonly id?: number;
	readonly method?: string;
	// biome-ignore lint/suspicious/noExplicitAny: each event has parameters of its own
	readonly params?: any;
	readonly result?: { readonly result?: { readonly value?: unknown } };
}

const JOBS = `import { distributed } from "skein";

interface Order {
	readonly cents: number;
}

export const total = distributed((order: Order): number => {
	const doubled = order.cents * 2;
	return doubled;
});`;
const BREAKPOINT_LINE = JOBS.split("\n").indexOf("\treturn doubled;");

/**
 * Does what a debugger does for one thread: it sets a breakpoint by the source map, and reads a variable there.
 * @returns the listener for the messages of the thread
 */
function debugThread(send: (message: object) => void, onValue: (value: unknown) => void): (message: Message) => void {
	const VALUE = 1;
	const post = (method: string, params = {}, id = 2): void => send({ id, method, params });
	let jobs: { scriptId: string; sourceMapURL: string } | undefined;
	post("Debugger.enable");
	post("Debugger.setBreakpointByUrl", { urlRegex: "jobs\\.ts", lineNumber: 0 });
	post("Runtime.runIfWaitingForDebugger");
	return ({ id, method, params, result }) => {
		if (id === VALUE) onValue(result?.result?.value);
		if (method === "Debugger.scriptParsed" && params.url.includes("jobs.ts")) jobs = params;
		if (method !== "Debugger.paused") return;
		const { callFrameId, location } = params.callFrames[0];
		if (jobs !== undefined && location.scriptId === jobs.scriptId) {
			const map = new SourceMap(JSON.parse(Buffer.from(jobs.sourceMapURL.split(",")[1]!, "base64").toString()));
			const sourceLine = (line: number) => (map.findEntry(line, 1_000) as { originalLine?: number }).originalLine;
			const lineNumber = [...Array(50).keys()].find((line) => sourceLine(line) === BREAKPOINT_LINE);
			if (location.lineNumber !== lineNumber)
				post("Debugger.setBreakpoint", { location: { scriptId: jobs.scriptId, lineNumber } });
			else post("Debugger.evaluateOnCallFrame", { callFrameId, expression: "doubled" }, VALUE);
		}
		post("Debugger.resume");
	};
}

describe("skein run --inspect-brk", () => {
	it.each([
		["stops at a breakpoint inside a task, in the main thread", "main", ["--nodes", "2"]],
		["stops at a breakpoint inside a task, in a worker thread", "worker", ["--inspect-threads"]],
		["does not make worker threads wait for a debugger that ignores them", undefined, ["--inspect-threads"]],
	])("%s", async (_name, thread, flags) => {
		using project = userProject({
			"jobs.ts": JOBS,
			"app.ts": `
				import { spawnFn } from "skein";
				import { total } from "./jobs.ts";
				console.log("total", await spawnFn(total, { cents: 21 }));`,
		});
		const run = start(project, "--inspect-brk=127.0.0.1:0", ...flags);
		const socket = new WebSocket(await run.next(/ws:\/\/\S+(?=\n)/));
		await once(socket, "open");
		const send = (message: object): void => socket.send(JSON.stringify(message));
		// Node accepts a debugger before it waits for one, and ignores a request to run that comes earlier.
		send({ id: 2, method: "NodeRuntime.enable" });
		for await (const [data] of on(socket, "message"))
			if ((JSON.parse(String(data)) as Message).method === "NodeRuntime.waitingForDebugger") break;
		const stops: unknown[] = [];
		if (thread === "worker") send({ id: 2, method: "NodeWorker.enable", params: { waitForDebuggerOnStart: true } });
		const main = debugThread(send, (value) => stops.push(["main", value]));
		const workers = new Map<string, (message: Message) => void>();
		socket.on("message", (data) => {
			const message = JSON.parse(String(data)) as Message;
			const sessionId = message.params?.sessionId as string;
			const sendToWorker = (inner: object): void =>
				send({
					id: 2,
					method: "NodeWorker.sendMessageToWorker",
					params: { sessionId, message: JSON.stringify(inner) },
				});
			if (message.method === "NodeWorker.attachedToWorker")
				workers.set(
					sessionId,
					debugThread(sendToWorker, (value) => stops.push(["worker", value])),
				);
			else if (message.method === "NodeWorker.receivedMessageFromWorker")
				workers.get(sessionId)!(JSON.parse(message.params.message));
			else main(message);
		});
		await run.next(/^total 42$/m);
		await expect.poll(() => stops).toEqual(thread === undefined ? [] : [[thread, 42]]);
		socket.close();
		expect((await run.ended).code).toBe(0);
	});
});
