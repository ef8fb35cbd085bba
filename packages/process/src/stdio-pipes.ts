/**
 * Starts programs with pipes as their standard streams. Node.js would give them sockets, which Linux cannot open as
 * `/dev/stdin`, `/dev/stdout` or `/dev/stderr`.
 */
import type { ChildProcess, StdioOptions } from "node:child_process";
import { once } from "node:events";
import { closeSync, constants, openSync } from "node:fs";
import { Socket } from "node:net";
import { errorMessage, platform } from "@skein/kernel";
import { createPipes } from "./create-pipes.js";

const { O_RDONLY, O_WRONLY } = constants;

export class StdioPipes {
	/** The unused pipes, three for each program. */
	readonly #spare: number[] = [];
	#refilling: Promise<boolean> | undefined;
	#hasWarned = false;
	#isClosed = false;

	/** Calls `start` with the option `stdio`, and resolves when its process has started. */
	async spawn(hasInput: boolean, start: (stdio: StdioOptions) => ChildProcess): Promise<ChildProcess> {
		const pipes = await this.#take(hasInput);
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
	async #take(hasInput: boolean): Promise<number[] | undefined> {
		while (this.#spare.length === 0) {
			// Bun does not let the streams of a child be replaced.
			if (!platform.isLinux || platform.isBun || this.#isClosed) return undefined;
			this.#refilling ??= this.#refill();
			if (!(await this.#refilling)) return undefined;
		}
		const pipes = this.#spare.splice(0, 3);
		if (!hasInput) closeSync(pipes.pop()!);
		return pipes;
	}

	async #refill(): Promise<boolean> {
		try {
			this.#spare.push(...(await createPipes()));
			return true;
		} catch (error) {
			const message = `programs cannot open /dev/stdin, /dev/stdout or /dev/stderr: ${errorMessage(error)}`;
			if (!this.#hasWarned) process.emitWarning(message, { type: "SkeinWarning" });
			this.#hasWarned = true;
			return false;
		} finally {
			this.#refilling = undefined;
		}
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
