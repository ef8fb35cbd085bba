/** `spawnProcess` starts a program on some node. */
import { randomUUID } from "node:crypto";
import { type Duration, type GpuRequest, nearestName, parseDuration, reserveInput, SkeinError } from "@skein/kernel";
import type { Placer } from "@skein/runtime";
import { addPlaceVerb, place } from "@skein/runtime/seam";
import type { ProcessRun, ProgramInput, ProgramRequest } from "./process-run.js";
import { runProgram } from "./process-service.js";
import { RemoteRun } from "./remote-run.js";

declare module "@skein/runtime/verbs" {
	interface PlaceVerbs {
		/** Like `spawnProcess` of `skein/process`, on a node that the placer's options allow. */
		spawnProcess(program: string, args?: readonly string[], options?: ProcessOptions): ProcessRun;
	}
}

addPlaceVerb("spawnProcess", (placer, program: string, args?: readonly string[], options?: ProcessOptions) =>
	spawnBy(placer, program, args, options),
);

/**
 * Starts a program on a node whose configuration allows it. The arguments do not pass through a shell. The program and
 * everything that it has started end together with this process, unless `detach()` was called.
 *
 * @example
 * const run = spawnProcess("python3", ["train.py"], { memory: "4Gi" });
 * for await (const chunk of run.stdout) process.stdout.write(chunk);
 * const { code, signal } = await run;
 * if (code !== 0) throw new Error(`train.py has ended with ${signal ?? code}`);
 * @throws SKEIN_PROCESS_OPTIONS, SKEIN_CONFIG_INVALID
 */
export const spawnProcess = (program: string, args?: readonly string[], options?: ProcessOptions): ProcessRun =>
	spawnBy(place(), program, args, options);

function spawnBy(
	where: Placer,
	program: string,
	args: readonly string[] = [],
	options: ProcessOptions = {},
): ProcessRun {
	const request = { ...requestOf(program, args, options), id: randomUUID() };
	const { cpu, memory, gpu } = options;
	const held = Object.entries({ cpu, memory, gpu }).filter(([, amount]) => amount !== undefined);
	const placer = held.length === 0 ? where : where.withResources(Object.fromEntries(held));
	const [stdin, release] = reserveInput(options.stdin);
	try {
		const call =
			stdin === undefined
				? placer.spawnStream(runProgram, request)
				: placer.spawnStream(runProgram, request, inPieces(stdin));
		const run = new RemoteRun(request, call, where);
		if (options.sigpipe === true) run.enableSigpipe();
		run.onSettled(release);
		return run;
	} catch (error) {
		release();
		throw error;
	}
}

const inPieces = (stdin: NonNullable<ProcessOptions["stdin"]>): ProgramInput =>
	typeof stdin === "string" || stdin instanceof Uint8Array ? alone(stdin) : stdin;

async function* alone(piece: string | Uint8Array): AsyncGenerator<string | Uint8Array> {
	yield piece;
}

/** The resources, environment and input of a program that `spawnProcess` starts. */
export interface ProcessOptions {
	/** How many cores are reserved for the program on its node. Default: none, and no limit. */
	readonly cpu?: number;
	/** How much memory is reserved for it, in bytes or as a string such as `"4Gi"`. Default: none, and no limit. */
	readonly memory?: number | string;
	/** The GPUs that are reserved for it, as with `place().onGpuNodes(…)`. Default: it sees none. */
	readonly gpu?: number | GpuRequest;
	/** The program is ended after this time. Default: never. */
	readonly timeout?: Duration;
	/**
	 * Environment variables, in addition to the node's `PATH`, `HOME`, `USER`, `LOGNAME`, `LANG`, `LC_ALL`, `TZ` and
	 * `TMPDIR`.
	 */
	readonly env?: Readonly<Record<string, string | undefined>>;
	/** A directory on its node. Default: the directory in which the node was started. */
	readonly cwd?: string;
	/**
	 * With true, the program can change only the files in `cwd` and cannot use the network. Its node needs bubblewrap.
	 * Default false.
	 */
	readonly sandbox?: boolean;
	/**
	 * With true, it gets SIGPIPE when the program or `writeFile` that consumes its output has ended, as in a shell.
	 * Default false: it runs to its end.
	 */
	readonly sigpipe?: boolean;
	/** Its standard input: a string, bytes, or a stream of either. Default: empty. */
	readonly stdin?: string | Uint8Array | AsyncIterable<Uint8Array | string>;
}

const isText = (value: unknown): value is string => typeof value === "string" && !value.includes("\0");
const isStdin = (value: unknown): boolean =>
	typeof value === "string" ||
	value instanceof Uint8Array ||
	(typeof value === "object" && value !== null && Symbol.asyncIterator in value);

/** The allowed form of each option. `cpu`, `memory`, `gpu` and `timeout` are checked by the code that reads them. */
const FORMS: Readonly<Record<keyof ProcessOptions, readonly [fits: (value: unknown) => boolean, wants: string]>> = {
	cpu: [() => true, ""],
	memory: [() => true, ""],
	gpu: [() => true, ""],
	timeout: [() => true, ""],
	env: [(value) => typeof value === "object" && value !== null, "an object of strings"],
	cwd: [isText, "the path of a directory"],
	sandbox: [(value) => typeof value === "boolean", "true or false"],
	sigpipe: [(value) => typeof value === "boolean", "true or false"],
	stdin: [isStdin, "a string, bytes or an async iterable of either, such as a stream"],
};

/** @throws SKEIN_PROCESS_OPTIONS, SKEIN_CONFIG_INVALID */
function requestOf(program: string, args: readonly string[], options: ProcessOptions): Omit<ProgramRequest, "id"> {
	if (!isText(program) || program === "") throw wrong("the program", "a name or a path", program);
	if (!Array.isArray(args)) throw wrong(`${program}: the arguments`, "an array of strings", args);
	const at = args.findIndex((arg) => !isText(arg));
	if (at >= 0) throw wrong(`${program}: argument ${at}`, "a string without NUL", args[at]);
	for (const [name, value] of Object.entries(options)) {
		const form = Object.hasOwn(FORMS, name) ? FORMS[name as keyof ProcessOptions] : undefined;
		if (form === undefined) throw unknown(program, name);
		if (value !== undefined && !form[0](value)) throw wrong(`${program}: ${name}`, form[1], value);
	}
	const { cwd, timeout, sandbox } = options;
	return {
		program,
		args,
		env: environmentOf(program, options.env),
		...(cwd === undefined ? {} : { cwd }),
		...(sandbox === undefined ? {} : { sandbox }),
		...(timeout === undefined ? {} : { timeout: parseDuration(timeout, `${program}: timeout`) }),
	};
}

function environmentOf(program: string, given: ProcessOptions["env"] = {}): Record<string, string> {
	const env: Record<string, string> = {};
	for (const [name, value] of Object.entries(given)) {
		if (value === undefined) continue;
		if (!isText(value)) throw wrong(`${program}: env.${name}`, "a string without NUL", value);
		env[name] = value;
	}
	return env;
}

function wrong(what: string, wants: string, value: unknown): SkeinError {
	const got = typeof value === "string" ? JSON.stringify(value) : `a value of type ${typeof value}`;
	return new SkeinError("SKEIN_PROCESS_OPTIONS", `spawnProcess: ${what} must be ${wants}, not ${got}`);
}

function unknown(program: string, name: string): SkeinError {
	const nearest = nearestName(name, Object.keys(FORMS));
	const hint =
		nearest === undefined ? `; the options are ${Object.keys(FORMS).join(", ")}` : `; did you mean "${nearest}"?`;
	return new SkeinError("SKEIN_PROCESS_OPTIONS", `spawnProcess: ${program}: unknown option "${name}"${hint}`);
}
