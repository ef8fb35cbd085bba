/**
 * One program on its node, from its start to its end.
 *
 * R1  the processes that it started end with it: all processes of its group. If it was killed or ended from here, also
 *     those that have left the group.
 * R2  a program that is asked to end has one second to do so.
 * R3  if its input breaks off, the program is ended, because it would otherwise take the incomplete input for all of
 *     it.
 * R4  if it exits by itself, its children, such as `tee`, first get five seconds to finish.
 */
import type { ChildProcess } from "node:child_process";
import { once } from "node:events";
import { callClock, keepAliveUntil, realClock, type Timer, wait } from "@skein/kernel";
import { watchGroup, watchRealTimeSignal } from "./inspect-process.js";
import { OutputReader } from "./output-reader.js";
import type { ProcessEnd, ProgramEnd, ProgramInput } from "./process-run.js";
import type { ProgramLimits } from "./program-limits.js";
import type { Reaper } from "./reaper.js";
import { signalOf, signalProgram } from "./signal-program.js";

/** In milliseconds (R2). */
const GRACE_PERIOD_MS = 1_000;
/** The time of R4 is counted in polls, so that a blocked event loop does not use it up. */
const [POLL_INTERVAL_MS, MAX_POLLS] = [250, 20];
const GROUP_POLL_MS = 10;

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
	readonly ended: Promise<ProgramEnd>;
	readonly output: OutputReader;
	/** It is true if the program continues after its caller has ended. */
	isDetached = false;
	readonly #child: ChildProcess;
	readonly #name: string;
	readonly #keepers: Keepers;
	readonly #timers: Timer[] = [];
	#isOutOfTime = false;
	#isEnding = false;
	#isSignalled = false;
	#hasExited = false;
	#isOver = false;
	#inputError: { readonly error: unknown } | undefined;

	constructor(child: ChildProcess, { name, timeout }: ProgramNote, keepers: Keepers) {
		this.#child = child;
		this.#name = name;
		this.#keepers = keepers;
		this.pid = child.pid!;
		this.output = new OutputReader(child.stdout!, child.stderr!);
		keepers.limits.hold(this.pid, () => this.#send("SIGKILL"));
		keepers.reaper.add(this.pid, keepers.limits.paths);
		const realTimeCode = watchRealTimeSignal(child);
		this.ended = once(child, "exit").then(([code]) => {
			const signal = signalOf(child);
			return this.#finish(signal === null ? code || realTimeCode() : null, signal);
		});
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
			if (this.#hasExited || this.#isEnding) return;
			this.#inputError = { error };
			this.end();
		}
	}

	/** Sends a signal to all its processes. Returns false if the program has ended. */
	signal(signal: NodeJS.Signals): boolean {
		if (this.#isOver) return false;
		this.#isSignalled = true;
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

	async #finish(code: number | null, signal: NodeJS.Signals | null): Promise<ProgramEnd> {
		this.#hasExited = true;
		const status = this.#isOutOfTime ? "timeout" : statusOf(code, signal);
		const wasStopped = this.#isEnding || (signal !== null && this.#isSignalled);
		const isOutputCut = !wasStopped && !(await this.#waitForChildren());
		this.#isOver = true;
		for (const timer of this.#timers) timer.cancel();
		this.#send("SIGKILL");
		const { limits, reaper } = this.#keepers;
		const isTooLarge = limits.end();
		reaper.remove(this.pid);
		if (signal !== null || wasStopped) reaper.sweep(this.#name);
		if (wasStopped || isOutputCut) await this.output.drain(POLL_INTERVAL_MS);
		this.output.close();
		if (this.#inputError !== undefined) throw this.#inputError.error;
		return { code, signal, status, ...(isTooLarge && { exceeded: "memory" }), ...(isOutputCut && { isOutputCut }) };
	}

	/** Resolves with false if they did not finish in time (R4). A daemon outside the group counts only while it writes. */
	async #waitForChildren(): Promise<boolean> {
		const isGroupRunning = watchGroup(this.pid);
		for (let polls = 0; polls < MAX_POLLS; polls += 1) {
			const state = await this.output.drain(POLL_INTERVAL_MS);
			if (this.#isEnding) break;
			// Children that write elsewhere give no sign of their end.
			for (let ms = 0; state === "closed" && ms < POLL_INTERVAL_MS && isGroupRunning(); ms += GROUP_POLL_MS)
				await keepAliveUntil(wait(realClock, GROUP_POLL_MS));
			if (state !== "active" && !isGroupRunning()) return true;
		}
		return false;
	}

	#after(milliseconds: number, then: () => void): void {
		this.#timers.push(callClock.schedule(milliseconds, then));
	}

	#send(signal: NodeJS.Signals): void {
		signalProgram(this.#child, signal);
	}
}

function statusOf(code: number | null, signal: NodeJS.Signals | null): ProcessEnd["status"] {
	if (signal !== null) return "killed";
	return code === 0 ? "completed" : "failed";
}
