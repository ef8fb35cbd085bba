/** Runs a command to its end and returns its output, which must not contain the secret that the command was given. */
import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { readdirSync, readFileSync } from "node:fs";

export interface CommandResult {
	readonly code: number | null;
	readonly signal: NodeJS.Signals | null;
	readonly stdout: string;
	readonly stderr: string;
}

export interface CommandOptions {
	readonly cwd?: string;
	readonly env?: NodeJS.ProcessEnv;
	/** True if `onOutput` writes to `child.stdin`. By default there is no input. */
	readonly hasInput?: boolean;
	/** Called with the process as soon as it has started. */
	readonly onStart?: (child: ChildProcess) => void;
	/** Called with the whole output so far whenever some arrives. */
	readonly onOutput?: (all: string, child: ChildProcess) => void;
}

/** The certificates that this machine needs to reach a registry. vitest.config.ts hides them from all other processes. */
export const FOR_REGISTRY: NodeJS.ProcessEnv = {
	NODE_EXTRA_CA_CERTS: process.env.REGISTRY_CA_CERTS || process.env.NODE_EXTRA_CA_CERTS,
};

/** For each command that has not ended, a function that describes it and the end of its output. */
export const openCommands = new Set<() => string>();

export async function runCommand(
	command: string,
	args: readonly string[],
	options: CommandOptions = {},
): Promise<CommandResult> {
	const certificates = command === "npm" || command === "npx" ? FOR_REGISTRY : {};
	const env: NodeJS.ProcessEnv = { ...process.env, NODE_OPTIONS: "", ...certificates, ...options.env };
	const child = spawn(command, args, {
		cwd: options.cwd,
		env,
		stdio: [options.hasInput === true ? "pipe" : "ignore", "pipe", "pipe"],
	});
	options.onStart?.(child);
	let stdout = "";
	let stderr = "";
	child.stdout!.setEncoding("utf8").on("data", (piece: string) => {
		stdout += piece;
		options.onOutput?.(stdout, child);
	});
	child.stderr!.setEncoding("utf8").on("data", (piece: string) => {
		stderr += piece;
	});
	const describe = (): string => `${args.join(" ")}\nstdout: ${stdout.slice(-1_000)}\nstderr: ${stderr.slice(-1_000)}`;
	openCommands.add(describe);
	const closed = once(child, "close").finally(() => openCommands.delete(describe));
	const [code, signal] = (await closed) as [number | null, NodeJS.Signals | null];
	const { SKEIN_SECRET: secret = "" } = env;
	if (secret !== "" && (stdout + stderr).includes(secret)) throw new Error(`${args.join(" ")} prints its secret`);
	return { code, signal, stdout, stderr };
}

/** From /proc. A process that has exited, and that its parent has not reaped yet, does not count. */
export function isRunning(pid: number): boolean {
	try {
		return !/^.*\) Z/s.test(readFileSync(`/proc/${pid}/stat`, "latin1"));
	} catch {
		return false;
	}
}

/** Returns the child processes of `pid`, and their children, from /proc. */
export function childrenOf(pid: number): number[] {
	const parents = new Map<number, number>();
	for (const name of readdirSync("/proc").filter((entry) => /^\d+$/.test(entry))) {
		const parent = parentOf(Number(name));
		if (parent !== undefined) parents.set(Number(name), parent);
	}
	const found: number[] = [];
	for (const [child] of parents) {
		for (let up = parents.get(child); up !== undefined; up = parents.get(up)) if (up === pid) found.push(child);
	}
	return found;
}

function parentOf(pid: number): number | undefined {
	try {
		return Number(/\) \S (\d+)/.exec(readFileSync(`/proc/${pid}/stat`, "utf8"))?.[1]);
	} catch {
		return undefined;
	}
}
