/**
 * The node's side. There is one long call for each program. When the caller aborts that call, or has ended, the program
 * ends.
 *
 * The service runs on the node's main loop, and only forwards bytes there.
 */

import type { ChildProcess } from "node:child_process";
import { randomUUID } from "node:crypto";
import type { Readable } from "node:stream";
import { nextTurn, realClock } from "@skein/kernel";
import {
	currentAmounts,
	currentService,
	currentTask,
	distributed,
	type NodeService,
	serviceFunctions,
} from "@skein/runtime/seam";
import type { ProcessEnd, ProgramInput, ProgramNews, ProgramOrder, ProgramOutput, ProgramWord } from "./process-run.js";
import { type Cgroups, ownCgroups } from "./program-cgroup.js";
import { ProgramLimits } from "./program-limits.js";
import { Reaper } from "./reaper.js";
import { RunningProgram } from "./running-program.js";
import { startProgram } from "./start-program.js";
import { StdioPipes } from "./stdio-pipes.js";

export class ProcessService implements NodeService {
	readonly name = "process";
	readonly functions = serviceFunctions.process;
	readonly runsOn = "main";
	readonly module = import.meta.url;
	/** The programs that the node may start for callers. */
	readonly allow: readonly string[];
	/** The programs by the ids that their callers have chosen. */
	readonly programs = new Map<string, RunningProgram>();
	readonly reaper = new Reaper();
	readonly pipes = new StdioPipes();
	/** Where the node may create control groups. */
	readonly cgroups: Cgroups = ownCgroups();

	constructor(allow: readonly string[]) {
		this.allow = allow;
	}

	start(): void {}

	async drain(): Promise<void> {
		await Promise.allSettled([...this.programs.values()].map(({ ended }) => ended));
	}

	async close(): Promise<void> {
		await this.pipes.close();
		for (const program of this.programs.values()) program.end();
		await this.drain();
		await this.reaper.close();
	}
}

const origin = { module: import.meta.url, service: "process" };

export const runProgram = distributed(
	{ id: "skein/process/run", ...origin },
	async function* (order: ProgramOrder, input?: ProgramInput): AsyncGenerator<ProgramNews, ProcessEnd> {
		const { node, gpus, signal } = currentTask();
		const { allow, cgroups, pipes, programs, reaper } = currentService<ProcessService>();
		// This is not the caller's id, because that may be any text.
		const name = randomUUID();
		const limits = new ProgramLimits(cgroups, name, currentAmounts());
		const start = { node, allow, gpus, mark: reaper.open(name), limits, pipes, hasInput: input !== undefined };
		const child = await startProgram(order, start).catch((error: unknown) => {
			limits.discard();
			throw error;
		});
		const program = new RunningProgram(child, { name, timeout: order.timeout }, { limits, reaper });
		programs.set(order.id, program);
		const letGo = (): void => {
			if (!program.isDetached) program.end();
		};
		signal.addEventListener("abort", letGo, { once: true });
		if (signal.aborted) letGo();
		if (input !== undefined) void program.feed(input);
		try {
			yield { node, pid: program.pid, limits: limits.inForce, closesOutputs: true };
			yield* readOutputs(child);
			return await program.ended;
		} finally {
			letGo();
			// Nobody reads the output of a detached program any more.
			for (const output of [child.stdout!, child.stderr!])
				output.removeAllListeners("readable").on("data", () => undefined);
			await program.ended.catch(() => undefined);
			programs.delete(order.id);
		}
	},
);

/** Returns false if the program has ended. */
export const steerProgram = distributed(
	{ id: "skein/process/steer", ...origin },
	(id: string, word: ProgramWord): boolean => {
		const program = currentService<ProcessService>().programs.get(id);
		if (program === undefined) return false;
		if (word === "detach") program.isDetached = true;
		else if (word === "stdout" || word === "stderr") program.closeOutput(word);
		else return program.signal(word);
		return true;
	},
);

/**
 * In milliseconds. If a program has ended and nothing arrives for this long, its output is complete, even if another
 * process still has the pipe open.
 */
const SILENCE = 250;

/**
 * The output of a program as one sequence, in the order in which it is written. It is read only as fast as the caller
 * takes it. Meanwhile the program waits, as with any pipe.
 */
export async function* readOutputs(child: ChildProcess): AsyncGenerator<ProgramOutput, void> {
	const sources: [1 | 2, Readable][] = [
		[1, child.stdout!],
		[2, child.stderr!],
	];
	let wake = (_isSilent: boolean): void => undefined;
	const news = (): void => wake(false);
	for (const [, source] of sources) source.on("readable", news).on("close", news);
	child.on("exit", news);
	for (;;) {
		// This comes first, because output that arrives during the following check must count, too.
		const woken = new Promise<boolean>((resolve) => {
			wake = resolve;
		});
		let hadOutput = false;
		for (const [stream, source] of sources) {
			const bytes = source.read() as Buffer | null;
			if (bytes === null) continue;
			hadOutput = true;
			yield [stream, bytes];
		}
		if (hadOutput) continue;
		if (sources.every(([, { destroyed }]) => destroyed)) return;
		const hasEnded = child.exitCode !== null || child.signalCode !== null;
		const resolve = wake;
		// After the event loop was blocked, the timer runs before the pipes are polled.
		const timer = hasEnded ? realClock.schedule(SILENCE, () => nextTurn(() => resolve(true))) : undefined;
		const isSilent = await woken;
		timer?.cancel();
		if (isSilent) break;
	}
	for (const [, source] of sources) source.destroy();
}
