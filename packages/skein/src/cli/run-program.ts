/** Runs the process of a program for `skein run`, passes signals on to it, and makes sure that it ends with the command. */
import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { constants } from "node:os";
import { platform, realClock } from "@skein/kernel";
import { programTree, signalPrograms } from "@skein/pool";
import { npmEnds, REPEAT_MS } from "./stop-requested.js";
import { stopChild } from "./stop-signal.js";

export interface Program {
	readonly entry: string;
	readonly args: readonly string[];
	readonly nodeFlags: readonly string[];
	readonly env: NodeJS.ProcessEnv;
	/** The file through which it passes its environment to the nodes. */
	readonly surroundings: number | undefined;
	/** Stops the program and all that it has started. */
	readonly restart: AbortSignal | undefined;
	onStart(pid: number): void;
}

export interface StopSignals {
	/** The first signal that asked the command to stop. */
	received: NodeJS.Signals | undefined;
	/** Fires when `received` is set. */
	readonly requested: AbortSignal;
	forward: (signal: NodeJS.Signals) => void;
	close(): Promise<void>;
}

/** How long a program has between SIGTERM and SIGKILL when it is restarted. */
const RESTART_GRACE_MS = 3_000;

/**
 * The program gets each signal once, either from the terminal or from here. The nodes are stopped after it has ended.
 * @param killsAtSecond whether a second signal kills the program
 */
export function listenForStop(killsAtSecond: boolean): StopSignals {
	const witness = new GroupWitness();
	const request = new AbortController();
	const stop: StopSignals = {
		received: undefined,
		requested: request.signal,
		forward: () => undefined,
		close: () => witness.close(),
	};
	const receive = (signal: NodeJS.Signals): void => {
		stop.received ??= signal;
		request.abort();
	};
	let firstAt: number | undefined;
	void npmEnds().then(() => {
		receive("SIGTERM");
		stop.forward("SIGTERM");
	});
	for (const signal of ["SIGINT", "SIGTERM", "SIGHUP"] as const) {
		process.on(signal, async () => {
			firstAt ??= realClock.now();
			if (killsAtSecond && realClock.now() - firstAt > REPEAT_MS) stop.forward("SIGKILL");
			receive(signal);
			// On Windows these events come only from the console, which sends them to the program, too.
			if (!platform.isWindows && !(await witness.saw(signal))) stop.forward(signal);
		});
	}
	return stop;
}

/** Returns the exit code, which is 128 plus the number of the signal if one has killed the program. */
export async function runProgram(program: Program, stop: StopSignals): Promise<number> {
	const { entry, args, nodeFlags, env, surroundings, restart } = program;
	if (stop.received !== undefined || restart?.aborted) return 128 + constants.signals[stop.received ?? "SIGTERM"];
	// The loader comes first, so that modules which the flags preload may be TypeScript.
	const loader = ["--import", import.meta.resolve("@skein/macros/register")];
	if (platform.isWindows && restart !== undefined)
		loader.push("--import", new URL("./receive-stop.js", import.meta.url).href);
	const child = spawn(process.execPath, [...loader, ...nodeFlags, entry, ...args], {
		stdio: ["inherit", "inherit", "inherit", surroundings ?? "ignore"],
		env,
	});
	stop.forward = (signal) => child.kill(signal);
	restart?.addEventListener("abort", () => terminate(child));
	// On Windows, Node.js ends child processes with their parent.
	const release = child.pid === undefined || platform.isWindows ? undefined : endWithMe(child.pid);
	if (child.pid !== undefined) program.onStart(child.pid);
	const [code, signal] = (await once(child, "exit")) as [number | null, NodeJS.Signals | null];
	await release?.();
	return code ?? 128 + constants.signals[signal!];
}

/** The child processes that the program leaves behind are killed, because the next run would find their ports in use. */
function terminate(child: ChildProcess): void {
	if (child.pid === undefined || child.exitCode !== null || child.signalCode !== null) return;
	const tree = programTree([child.pid]);
	const timer = realClock.schedule(RESTART_GRACE_MS, () => child.kill("SIGKILL"));
	child.once("exit", () => {
		timer.cancel();
		signalPrograms(tree.slice(1), "SIGKILL");
	});
	stopChild(child);
}

/** Sends SIGTERM to the program, and SIGKILL after three seconds. */
const SCRIPT = `
read -r over && exit
kill -TERM "$1" || exit
for second in 1 2 3; do sleep 1; kill -0 "$1" || exit; done
kill -KILL "$1"
`;

/**
 * Ends a program when this process has ended without stopping it, even after SIGKILL, and even if the program's event
 * loop is blocked. A shell waits at the other end of a pipe, which the operating system closes when this process ends. If the
 * machine has no shell, nothing does this.
 * @returns a function to call when the program has ended
 */
function endWithMe(pid: number): () => Promise<void> {
	// The shell has a process group of its own, so that ending this process's group does not end it.
	const shell = spawn("sh", ["-c", SCRIPT, "skein-watch", String(pid)], {
		stdio: ["pipe", "ignore", "ignore"],
		detached: true,
	});
	const gone = once(shell, "exit").catch(() => undefined);
	shell.stdin.on("error", () => undefined);
	return async () => {
		shell.stdin.end("over\n");
		await gone;
	};
}

/** How long it may take until the end of a process is noticed, even on a busy machine. */
const EXIT_TIMEOUT_MS = 250;

/**
 * Finds out whether a signal was sent to the whole process group, like Ctrl-C in a terminal, or only to this process.
 *
 * Node does not say who sent a signal. So there is a second process in the same group that only waits. If the signal
 * has ended it, the signal was sent to the group. That process reads from this one, and so it ends when this process
 * does.
 */
class GroupWitness {
	#process = start();

	/** This must be called as soon as the signal has arrived. */
	async saw(signal: NodeJS.Signals): Promise<boolean> {
		const witness = this.#process;
		if (witness?.pid === undefined) return false;
		if (witness.signalCode === null && witness.exitCode === null) {
			const waiting = new AbortController();
			const timer = realClock.schedule(EXIT_TIMEOUT_MS, () => waiting.abort());
			await once(witness, "exit", { signal: waiting.signal }).catch(() => undefined);
			timer.cancel();
		}
		if (witness.signalCode !== signal) return false;
		this.#process = start();
		return true;
	}

	async close(): Promise<void> {
		const witness = this.#process;
		this.#process = undefined;
		if (witness?.pid === undefined || witness.exitCode !== null || witness.signalCode !== null) return;
		const ended = once(witness, "exit");
		witness.ref();
		witness.kill("SIGKILL");
		await ended;
	}
}

function start(): ChildProcess | undefined {
	// Windows has no such groups.
	if (platform.isWindows) return undefined;
	const witness = spawn("cat", { stdio: ["pipe", "ignore", "ignore"] });
	// If the machine does not have this program, there is no second process.
	witness.on("error", () => undefined);
	witness.unref();
	return witness;
}
