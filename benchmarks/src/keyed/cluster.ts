/** Starts `skein node` processes on loopback TCP, and programs that call them. */
import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { createRuntime, type Runtime } from "skein";

export interface Node {
	readonly name: string;
	readonly address: string;
	/** The resident memory in bytes, or 0 after the exit. */
	rss(): number;
	/** The live bytes of the main thread. */
	heap(): Promise<number>;
	/** Resolves when the process has exited. */
	stop(signal: NodeJS.Signals): Promise<void>;
}

const SKEIN = fileURLToPath(new URL("bin/skein.js", import.meta.resolve("skein/package.json")));
const ENTRY = fileURLToPath(new URL("player.js", import.meta.url));
const PROBE = new URL("heap-probe.js", import.meta.url).href;
const SECRET = "a secret for this benchmark only";

const started: ChildProcess[] = [];
process.on("exit", () => {
	for (const child of started) child.kill("SIGKILL");
});
process.on("SIGTERM", () => process.exit(1));

export async function startNode(name: string, store: string, seed?: Node): Promise<Node> {
	const flags = { name, entry: ENTRY, threads: 1, transport: "tcp://127.0.0.1:0", grace: "2m", seed: seed?.address };
	const args = Object.entries(flags).flatMap(([flag, value]) => (value === undefined ? [] : [`--${flag}=${value}`]));
	const child = spawn(process.execPath, ["--expose-gc", `--import=${PROBE}`, SKEIN, "node", ...args], {
		env: { ...process.env, SKEIN_SECRET: SECRET, SKEIN_ACTORS_STORE: store },
		stdio: ["ignore", "ignore", "pipe", "ipc"],
	});
	started.push(child);
	// A node that loses states may print a line for each.
	let log = "";
	child.stderr!.on("data", (text) => {
		log = `${log}${text}`.slice(-2_000);
	});
	const exited = once(child, "exit");
	const nextMessage = async (): Promise<{ ready: string; heap: number }> => {
		const failed = exited.then(() => Promise.reject(new Error(`node ${name} has exited:\n${log}`)));
		return (await Promise.race([once(child, "message"), failed]))[0];
	};
	return {
		name,
		address: (await nextMessage()).ready,
		rss() {
			if ((child.exitCode ?? child.signalCode) !== null) return 0;
			return Number(/VmRSS:\s*(\d+)/.exec(readFileSync(`/proc/${child.pid}/status`, "utf8"))?.[1] ?? 0) * 1024;
		},
		async heap() {
			child.send("heap");
			return (await nextMessage()).heap;
		},
		async stop(signal) {
			child.kill(signal);
			await exited;
		},
	};
}

/** Runs `use` in a program that only calls these nodes. */
export async function withProgram<T>(nodes: readonly Node[], use: (runtime: Runtime) => Promise<T>): Promise<T> {
	const discovery = { static: nodes.map(({ address }) => address) };
	const runtime = await createRuntime({ secret: SECRET, pool: { threads: 0 }, discovery });
	try {
		return await runtime.run(() => use(runtime));
	} finally {
		await runtime.shutdown();
	}
}
