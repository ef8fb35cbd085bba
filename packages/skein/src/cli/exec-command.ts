/** `skein exec -- python3 train.py` runs a program on some node, as if it ran in this terminal. */
import { once } from "node:events";
import { constants } from "node:os";
import type { Writable } from "node:stream";
import { isSkeinError, realClock } from "@skein/kernel";
import type { ProcessEnd, ProcessOutput, ProcessRun } from "@skein/process";
import { describeError } from "../internal/error-entry.js";
import "@skein/process";
import type { Placer } from "@skein/runtime";
import { askCluster, JOIN_FLAGS } from "./ask-cluster.js";
import { type FlagValues, listOf, pairs, parseFlags, UsageError } from "./parse-flags.js";
import { printError } from "./terminal.js";

const FLAGS = {
	gpu: { type: "string", help: "number of GPUs to reserve, or a fraction of one" },
	memory: { type: "string", help: 'memory to reserve, such as "4Gi"' },
	cpu: { type: "string", help: "CPU cores to reserve" },
	node: { type: "string", help: "node to run on; default: any node with capacity" },
	label: { type: "string", multiple: true, help: "key=value label that the node must have; repeatable" },
	cwd: { type: "string", help: "working directory on the node; default: the current path" },
	env: { type: "string", multiple: true, help: "key=value environment variable for the program; repeatable" },
	sandbox: { type: "boolean", help: "allow writes only in the working directory, and no network access" },
	timeout: { type: "string", help: 'stop the program after this time, such as "90s" or "2h"' },
	...JOIN_FLAGS,
} as const;

const USAGE = "usage: skein exec [options] -- program [arguments]";

/** The exit codes that shells use: not allowed, not found, timed out. */
const EXIT_DENIED = 126;
const EXIT_NOT_STARTED = 127;
const EXIT_TIMED_OUT = 124;

/** After this time, a user at a terminal is informed why nothing happens. */
const EXPLAIN_AFTER_MS = 1_000;

export async function execCommand(args: string[]): Promise<number> {
	const split = args.indexOf("--");
	const { flags, positionals } = parseFlags(split < 0 ? args : args.slice(0, split), FLAGS, USAGE);
	const [program, ...rest] = split < 0 ? [] : args.slice(split + 1);
	if (positionals.length > 0) throw new UsageError(`put the program after --, not before it\n${USAGE}`);
	if (program === undefined) throw new UsageError(`missing program\n${USAGE}`);
	return askCluster(flags, async ({ runtime, nodes, silence }) => {
		if (nodes.length === 0) throw new UsageError(silence);
		const run = placerOf(runtime.place(), flags).spawnProcess(program, rest, {
			cwd: (flags.cwd as string | undefined) ?? process.cwd(),
			env: pairs(listOf(flags.env), "env"),
			stdin: process.stdin,
			sandbox: flags.sandbox === true,
			...(flags.timeout === undefined ? {} : { timeout: flags.timeout as string }),
		});
		try {
			return await follow(run);
		} finally {
			// Nobody reads standard input any more, and it would keep this process alive.
			process.stdin.destroy();
		}
	});
}

function placerOf(placer: Placer, flags: FlagValues): Placer {
	const { node, cpu, memory, gpu } = flags as Record<string, string | undefined>;
	const number = (text: string): number | string =>
		text.trim() === "" || Number.isNaN(Number(text)) ? text : Number(text);
	const held = Object.entries({ cpu, memory, gpu }).flatMap(([name, text]) =>
		text === undefined ? [] : [[name, number(text)] as const],
	);
	const labels = pairs(listOf(flags.label), "label");
	const placed = node === undefined ? placer : placer.onNode(node);
	const chosen = Object.keys(labels).length === 0 ? placed : placed.withNodeSelector(labels);
	return held.length === 0 ? chosen : chosen.withResources(Object.fromEntries(held));
}

/** @returns the exit code of this command */
async function follow(run: ProcessRun): Promise<number> {
	realClock.schedule(EXPLAIN_AFTER_MS, () => {
		if (run.status === "pending" && process.stderr.isTTY)
			printError(`skein: waiting for a node: ${run.explain().summary}`);
	});
	// `copy` handles the errors of the output, by ending the program.
	process.stdout.removeAllListeners("error");
	for (const signal of ["SIGINT", "SIGTERM", "SIGHUP"] as const) process.on(signal, () => run.kill(signal));
	try {
		await Promise.all([copy(run.stdout, process.stdout), copy(run.stderr, process.stderr)]);
		return codeOf(await run);
	} catch (error) {
		const known = isSkeinError(error, "SKEIN_PROCESS_DENIED") || isSkeinError(error, "SKEIN_PROCESS_START");
		if (known) printError(describeError(error));
		else if ((error as NodeJS.ErrnoException).code !== "EPIPE") throw error;
		// The reader of the output has left, as in `… | head`.
		await run[Symbol.asyncDispose]();
		if (!known) return 128 + constants.signals.SIGPIPE;
		return error.code === "SKEIN_PROCESS_DENIED" ? EXIT_DENIED : EXIT_NOT_STARTED;
	}
}

/** Copies the output as fast as it is read. @throws the error that prevents writing */
async function copy(output: ProcessOutput, to: Writable): Promise<void> {
	const copying = async (): Promise<void> => {
		for await (const piece of output) if (!to.write(piece)) await once(to, "drain");
	};
	await Promise.race([copying(), new Promise<never>((_resolve, reject) => to.on("error", reject))]);
}

function codeOf({ code, signal, status }: ProcessEnd): number {
	if (status === "timeout") return EXIT_TIMED_OUT;
	return code ?? 128 + constants.signals[signal!];
}
