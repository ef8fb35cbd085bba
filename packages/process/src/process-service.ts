/**
 * The node's side. There is one long call for each program. When the caller aborts that call, or has ended, the program
 * ends.
 *
 * The service runs on the node's main loop, and only forwards bytes there.
 */

import { randomUUID } from "node:crypto";
import {
	currentAmounts,
	currentService,
	currentTask,
	distributed,
	type NodeService,
	serviceFunctions,
} from "@skein/runtime/seam";
import type { ProgramControl, ProgramEnd, ProgramEvent, ProgramInput, ProgramRequest } from "./process-run.js";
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
	async function* (request: ProgramRequest, input?: ProgramInput): AsyncGenerator<ProgramEvent, ProgramEnd> {
		const { node, gpus, signal } = currentTask();
		const { allow, cgroups, pipes, programs, reaper } = currentService<ProcessService>();
		// This is not the caller's id, because that may be any string.
		const name = randomUUID();
		const limits = new ProgramLimits(cgroups, name, currentAmounts());
		const start = { node, allow, gpus, mark: reaper.open(name), limits, pipes, hasInput: input !== undefined };
		const child = await startProgram(request, start).catch((error: unknown) => {
			limits.discard();
			throw error;
		});
		const program = new RunningProgram(child, { name, timeout: request.timeout }, { limits, reaper });
		programs.set(request.id, program);
		const letGo = (): void => {
			if (!program.isDetached) program.end();
		};
		signal.addEventListener("abort", letGo, { once: true });
		if (signal.aborted) letGo();
		if (input !== undefined) void program.feed(input);
		try {
			yield { node, pid: program.pid, limits: limits.inForce, closesOutputs: true };
			yield* program.output.read();
			return await program.ended;
		} finally {
			letGo();
			program.output.discard();
			await program.ended.catch(() => undefined);
			programs.delete(request.id);
		}
	},
);

/** Returns false if the program has ended. */
export const steerProgram = distributed(
	{ id: "skein/process/steer", ...origin },
	(id: string, control: ProgramControl): boolean => {
		const program = currentService<ProcessService>().programs.get(id);
		if (program === undefined) return false;
		if (control === "detach") program.isDetached = true;
		else if (control === "stdout" || control === "stderr") program.closeOutput(control);
		else return program.signal(control);
		return true;
	},
);
