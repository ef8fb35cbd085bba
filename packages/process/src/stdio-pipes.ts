/**
 * Starts programs with pipes as their standard streams. Node.js would give them sockets, which Linux cannot open as
 * `/dev/stdin`, `/dev/stdout` or `/dev/stderr`.
 *
 * Node.js cannot create a pipe, so a short-lived shell creates a batch, and this process opens them through `/proc`. Named
 * pipes would not do: opening `/dev/stdin` would block once the whole input has been written.
 */
import { type ChildProcess, type StdioOptions, spawn } from "node:child_process";
import { once } from "node:events";
import { closeSync, constants, createReadStream, openSync } from "node:fs";
import { Socket } from "node:net";
import { text } from "node:stream/consumers";
import { errorMessage, realClock, splitLines } from "@skein/kernel";

const BATCH_SIZE = 12;
const SHELL_TIMEOUT_MS = 30_000;
/** Each stage of the pipeline prints its process id, and holds its input open until that of the shell ends. */
const SCRIPT = `exec 3<&0 4>&1
hold() { read -r pid rest </proc/self/stat && echo "$pid" >&4 && read -r rest <&3; }
: ${"| { hold; } 5<&0 ".repeat(BATCH_SIZE)}`;

const { O_RDONLY, O_WRONLY, O_RDWR } = constants;

export class StdioPipes {
	/** One descriptor for each unused pipe. */
	readonly #spare: number[] = [];
	#refilling: Promise<boolean> | undefined;
	#hasWarned = false;
	#isClosed = false;

	/** Calls `start` with the option `stdio`, and resolves when its process has started. */
	async spawn(file: string, hasInput: boolean, start: (stdio: StdioOptions) => ChildProcess): Promise<ChildProcess> {
		const pipes = (await isNodeProgram(file)) ? undefined : await this.#take(hasInput ? 3 : 2);
		if (pipes !== undefined) return spawnWith(pipes, start);
		const child = start([hasInput ? "pipe" : "ignore", "pipe", "pipe"]);
		await once(child, "spawn");
		return child;
	}

	async close(): Promise<void> {
		this.#isClosed = true;
		await this.#refilling;
		for (const pipe of this.#spare.splice(0)) closeSync(pipe);
	}

	/** Resolves with undefined where sockets have to do. */
	async #take(count: number): Promise<number[] | undefined> {
		while (this.#spare.length < count) {
			if (process.platform !== "linux" || this.#isClosed) return undefined;
			this.#refilling ??= this.#refill();
			if (!(await this.#refilling)) return undefined;
		}
		return this.#spare.splice(0, count);
	}

	async #refill(): Promise<boolean> {
		try {
			for await (const pipe of createPipes()) this.#spare.push(pipe);
			return true;
		} catch (error) {
			const message = `programs cannot open /dev/stdin, /dev/stdout or /dev/stderr, which needs /bin/sh and /proc on this node: ${errorMessage(error)}`;
			if (!this.#hasWarned) process.emitWarning(message, { type: "SkeinWarning" });
			this.#hasWarned = true;
			return false;
		} finally {
			this.#refilling = undefined;
		}
	}
}

/** Such programs get sockets: at `process.exit()` they discard the output that does not fit, and a pipe holds less. */
async function isNodeProgram(file: string): Promise<boolean> {
	if (/\/node(?:js)?$/.test(file)) return true;
	// A file that cannot be read cannot run as a script.
	const head = await text(createReadStream(file, { end: 255 })).catch(() => "");
	return /^#!.*[ /]node(?:js)?\s/.test(head);
}

async function* createPipes(): AsyncGenerator<number, void> {
	// In a process group of its own, it does not get the terminal's Ctrl-C.
	const shell = spawn("/bin/sh", ["-c", SCRIPT], {
		cwd: "/",
		env: {},
		detached: true,
		stdio: ["pipe", "pipe", "ignore"],
	});
	await once(shell, "spawn");
	const timer = realClock.schedule(SHELL_TIMEOUT_MS, () => shell.stdout.destroy(new Error("the shell timed out")));
	try {
		let count = 0;
		for await (const pid of splitLines(shell.stdout)) {
			yield openSync(`/proc/${pid}/fd/5`, O_RDWR);
			count += 1;
			if (count === BATCH_SIZE) return;
		}
		throw new Error("the shell has ended early");
	} finally {
		timer.cancel();
		shell.stdin.destroy();
	}
}

/** @param pipes for stdout, for stderr, and for stdin if the program has one. They are closed. */
async function spawnWith(
	pipes: readonly number[],
	start: (stdio: StdioOptions) => ChildProcess,
): Promise<ChildProcess> {
	const theirs: number[] = [];
	const ours: Socket[] = [];
	try {
		for (const [at, pipe] of pipes.entries()) {
			const [path, isInput] = [`/proc/self/fd/${pipe}`, at === 2];
			theirs.push(openSync(path, isInput ? O_RDONLY : O_WRONLY));
			const fd = openSync(path, isInput ? O_WRONLY : O_RDONLY);
			ours.push(new Socket({ fd, readable: !isInput, writable: isInput }));
		}
		const child = start([theirs[2] ?? "ignore", theirs[0], theirs[1]]);
		await once(child, "spawn");
		const [stdout, stderr, stdin = null] = ours;
		child.once("exit", () => stdin?.destroy());
		return Object.assign(child, { stdin, stdout, stderr });
	} catch (error) {
		for (const socket of ours) socket.destroy();
		throw error;
	} finally {
		for (const descriptor of [...pipes, ...theirs]) closeSync(descriptor);
	}
}
