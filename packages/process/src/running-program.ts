/**
 * One program on its node, from its start to its end.
 *
 * R1  the processes that it started end with it: all processes of its group. If it was killed or ended from here, also
 *     those that have left the group.
 * R2  a program that is told to end has one second to do so.
 * R3  if its input breaks off, the program is ended, because it would otherwise take the incomplete input for all of
 *     it.
 */
import type { ChildProcess } from "node:child_process";
import { once } from "node:events";
import { callClock, type Timer } from "@skein/kernel";
import type { ProcessEnd, ProgramInput } from "./process-run.js";
import type { ProgramLimits } from "./program-limits.js";
import type { Reaper } from "./reaper.js";

/** In milliseconds (R2). */
const GRACE_PERIOD_MS = 1_000;

interface ProgramNote {
	/** The name by which the reaper finds its processes. */
	readonly name: string;
	/** Milliseconds. */
	readonly timeout: number | undefined;
}

interface Keepers {
	readonly limits: ProgramLimits;
	readonly reaper: Reaper;
}

export class RunningProgram {
	readonly pid: number;
	/** Rejects if the input has broken off. */
	readonly ended: Promise<ProcessEnd>;
	/** It is true if the program goes on after its caller has ended. */
	isDetached = false;
	readonly #child: ChildProcess;
	readonly #name: string;
	readonly #keepers: Keepers;
	readonly #timers: Timer[] = [];
	#isOutOfTime = false;
	#isEnding = false;
	#isOver = false;
	#inputError: { readonly error: unknown } | undefined;

	constructor(child: ChildProcess, { name, timeout }: ProgramNote, keepers: Keepers) {
		this.#child = child;
		this.#name = name;
		this.#keepers = keepers;
		this.pid = child.pid!;
		keepers.limits.hold(this.pid, () => this.#send("SIGKILL"));
		keepers.reaper.add(this.pid, keepers.limits.paths);
		this.ended = once(child, "exit").then(([code, signal]) => this.#over(code, signal));
		this.ended.catch(() => undefined);
		if (timeout !== undefined) this.#after(timeout, () => this.#timeIsUp());
	}

	/** Sends the program its standard input, as fast as it reads. A program need not read all of it. */
	async feed(input: ProgramInput): Promise<void> {
		const stdin = this.#child.stdin!;
		let resume = (): void => undefined;
		for (const event of ["drain", "close", "error"]) stdin.on(event, () => resume());
		try {
			for await (const piece of input) {
				if (stdin.destroyed) return;
				if (!stdin.write(piece))
					await new Promise<void>((resolve) => {
						resume = resolve;
					});
			}
			stdin.end();
		} catch (error) {
			if (this.#isOver || this.#isEnding) return;
			this.#inputError = { error };
			this.end();
		}
	}

	/** Sends a signal to all its processes. Returns false if the program has ended. */
	signal(signal: NodeJS.Signals): boolean {
		if (this.#isOver) return false;
		this.#send(signal);
		return true;
	}

	/** The program gets SIGPIPE when it next writes there. */
	closeOutput(name: "stdout" | "stderr"): void {
		this.#child[name]!.destroy();
	}

	/** Asks the program to end, and later forces it. */
	end(): void {
		if (this.#isOver || this.#isEnding) return;
		this.#isEnding = true;
		this.#send("SIGTERM");
		this.#after(GRACE_PERIOD_MS, () => this.#send("SIGKILL"));
	}

	#timeIsUp(): void {
		this.#isOutOfTime = true;
		this.end();
	}

	#over(code: number | null, signal: NodeJS.Signals | null): ProcessEnd {
		this.#isOver = true;
		for (const timer of this.#timers) timer.cancel();
		this.#send("SIGKILL");
		const { limits, reaper } = this.#keepers;
		const isTooLarge = limits.end();
		reaper.remove(this.pid);
		if (signal !== null || this.#isEnding) reaper.sweep(this.#name);
		if (this.#inputError !== undefined) throw this.#inputError.error;
		const status = this.#isOutOfTime ? "timeout" : statusOf(code, signal);
		return { code, signal, status, ...(isTooLarge ? { exceeded: "memory" } : {}) };
	}

	#after(milliseconds: number, then: () => void): void {
		this.#timers.push(callClock.schedule(milliseconds, then));
	}

	#send(signal: NodeJS.Signals): void {
		try {
			process.kill(-this.pid, signal);
		} catch (error) {
			const { code } = error as NodeJS.ErrnoException;
			// No process of the group is left.
			if (code === "ESRCH") return;
			if (code !== "EPERM") throw error;
			process.emitWarning(`this node is not permitted to send ${signal} to the program ${this.pid}`, "SkeinWarning");
		}
	}
}

function statusOf(code: number | null, signal: NodeJS.Signals | null): ProcessEnd["status"] {
	if (signal !== null) return "killed";
	return code === 0 ? "completed" : "failed";
}
