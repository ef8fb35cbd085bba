/**
 * These types describe a program on some node: what its caller has of it, and what the caller and the node send each
 * other.
 */
import type { Explanation } from "@skein/kernel";
import type { ProcessOutput } from "./process-output.js";

/**
 * A program that `spawnProcess` started. Awaiting it resolves with how the program ended, whatever its exit code. It
 * rejects if the program could not be started, or if its node is lost.
 */
export interface ProcessRun extends PromiseLike<ProcessEnd>, AsyncDisposable {
	/** The current status of the program. */
	readonly status: ProcessStatus;
	/** The name of the node. Known when the program has started. */
	readonly node: string | undefined;
	/** The process id on its node. Known when the program has started. */
	readonly pid: number | undefined;
	/** How its CPU and memory limits are enforced. Known when it has started. */
	readonly limits: ProcessLimits | undefined;
	/** Its standard output. Once you start reading, backpressure applies to the program. */
	readonly stdout: ProcessOutput;
	/** Its standard error. If you read both outputs, read them concurrently. */
	readonly stderr: ProcessOutput;
	/** Says why the program runs on its node, or why it waits. */
	explain(): Explanation;
	/**
	 * Sends a signal to all processes of the program. Default SIGTERM. A program that still waits for a node then never
	 * starts. After the program has ended, this does nothing.
	 */
	kill(signal?: NodeJS.Signals): void;
	/** Lets the program keep running after this process has ended. Resolves when its node has confirmed that. */
	detach(): Promise<void>;
	/** Sends SIGTERM, and SIGKILL a second later, and waits until the program has ended. */
	[Symbol.asyncDispose](): Promise<void>;
}

/**
 * The status of a program: `pending` (waiting for a node), `running`, `completed` (exit code 0), `failed` (another exit
 * code, or it never started), `killed` by a signal, or ended by its `timeout`.
 */
export type ProcessStatus = "pending" | "running" | "completed" | "failed" | "killed" | "timeout";

/**
 * How a program ended. Exactly one of `code` and `signal` is null, or both if the node could not report the end in
 * time.
 */
export interface ProcessEnd {
	/** The exit code, or null if a signal ended the program. */
	readonly code: number | null;
	/** The signal that ended the program, or null if it exited. */
	readonly signal: NodeJS.Signals | null;
	/** The final status. */
	readonly status: Exclude<ProcessStatus, "pending" | "running">;
	/** Set if the program, or a process that it started, was killed because it used more of this than it had asked for. */
	readonly exceeded?: "memory";
}

/** How a node enforces the CPU and memory that a program requested. */
export interface ProcessLimits {
	/** `none` means that its cores are reserved but not limited. Absent if it requested none. */
	readonly cpu?: "cgroup" | "none";
	/**
	 * `cgroup`: limits all of its processes together · `prlimit`: limits each process separately · `watch`: checks all
	 * of them together twice a second · `none`: its memory is only counted. It is absent if it asked for none.
	 */
	readonly memory?: "cgroup" | "prlimit" | "watch" | "none";
	/**
	 * The processes that end together with the program: `all` that it has started, or only those of its `group`, which
	 * daemons leave.
	 */
	readonly processes: "all" | "group";
}

/** The description of a program that a node receives. */
export interface ProgramRequest {
	/** Chosen by the caller, who later uses it to name the program. */
	readonly id: string;
	readonly program: string;
	readonly args: readonly string[];
	readonly env: Readonly<Record<string, string>>;
	readonly cwd?: string;
	/** Milliseconds. */
	readonly timeout?: number;
	readonly sandbox?: boolean;
}

export interface ProgramStart {
	readonly node: string;
	readonly pid: number;
	readonly limits: ProcessLimits;
	/** Whether the node can close an output. Nodes of 0.3 cannot. */
	readonly closesOutputs?: true;
}

export interface ProgramEnd extends ProcessEnd {
	/** Set if the node gave up waiting for its children. */
	readonly isOutputCut?: true;
}

/** The bytes that the program wrote, after the stream's file descriptor. */
export type ProgramOutput = readonly [stream: 1 | 2, bytes: Uint8Array];

/** First the start is reported, and then output. */
export type ProgramEvent = ProgramStart | ProgramOutput;

/** Standard input in pieces. */
export type ProgramInput = AsyncIterable<Uint8Array | string>;

/**
 * `"detach"` lets the program continue after its caller has ended. The name of an output closes it. A signal is sent to all
 * its processes.
 */
export type ProgramControl = "detach" | "stdout" | "stderr" | NodeJS.Signals;
