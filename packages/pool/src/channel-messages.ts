/** The messages between a node and its thread other than calls: how a channel is opened, and the frames that define functions or carry JSON. */
import type { MessagePort } from "node:worker_threads";
import {
	type Attachment,
	type DistributedOptions,
	type Frame,
	FrameKind,
	type FunctionSource,
	findPayload,
	frameIn,
	HEADER_BYTES,
	type LogLine,
	type LogTarget,
	type SkeinError,
	writeHeader,
} from "@skein/kernel";
import type { CommandCopy } from "./command-copy.js";
import type { DisposalEnd } from "./disposal.js";
import type { LocalValues } from "./thread/local-values.js";

/** What a thread gets when its channel is opened. */
export interface ChannelOpening {
	readonly port: MessagePort;
	/** Under Bun, the id of the port that is used instead (`bun-port.ts`). */
	readonly bunPort?: number;
	/** The ring that the thread reads frames from. */
	readonly toThread: SharedArrayBuffer;
	/** The ring that the thread writes frames to. */
	readonly toHost: SharedArrayBuffer;
	/** Where nested calls wait that may stay in the thread. */
	readonly slots?: SharedArrayBuffer;
	/** The memory of a `CallerTable`. */
	readonly callers?: SharedArrayBuffer;
	/** One half of the ids of all tasks that the thread spawns. */
	readonly origin: number;
	/** The URL of the module that gives the thread the macro and TypeScript. */
	readonly loader: string;
	/** Whether every module needs the loader, or only a sliced one. */
	readonly loaderActive: boolean;
	/** The URLs of modules that need no loader, even as slices. */
	readonly built?: readonly string[] | undefined;
	/** The URLs of the program's own entry files, separated by spaces. Their top-level statements do not run in a thread. */
	readonly slicedEntry: string;
	/** The URLs of modules that the thread imports before its first function. They define what functions may use. */
	readonly extensions?: readonly string[];
	/** How much of each stream that the thread reads may be in flight. */
	readonly streams: import("@skein/kernel").StreamWindow;
	/** The name of the node, for `currentTask().node`. */
	readonly node: string;
	/** How many tasks may be in flight in the thread. Absent if any number may. */
	readonly tasks?: number | undefined;
	/** Absent if all calls of tasks go through the node. */
	readonly direct?: DirectOptions | undefined;
	/** The bytes of memory above which the thread asks to be replaced. Absent if it never does. */
	readonly maxMemory?: number | undefined;
	/** Absent if the node does not capture the output of tasks. */
	readonly logs?: "text" | "json" | undefined;
	/** Lines below this level are dropped. */
	readonly logLevel?: LogLine["level"] | undefined;
	/** @internal */
	readonly logTarget?: LogTarget | undefined;
	/** Options of functions from the configuration, by id. They apply to the calls that tasks make. */
	readonly functions: Readonly<Record<string, DistributedOptions>>;
	/** True for the main thread. It has loaded the functions already, and always uses their newest versions. */
	readonly isOwnThread?: boolean;
	readonly surroundings?: ProcessInfo;
	/** What commander has parsed on the main thread. Absent unless a function reads it. */
	readonly commands?: readonly CommandCopy[] | undefined;
	readonly barFlag?: BarFlag;
	/** A word for stdout and one for stderr, which all worker threads of the process share. */
	readonly outputLocks?: Int32Array;
	/** Absent if the node also runs the calls of others. */
	readonly program?: ProgramEnd | undefined;
	/** For a worker thread. */
	readonly disposal?: DisposalEnd;
	/** For the main thread: the values of `threadLocal` that the tasks of this channel get. */
	readonly localValues?: LocalValues;
}

/** How a thread runs the calls that bypass its node. */
export interface DirectOptions {
	/** That of the node, in milliseconds. */
	readonly stopGrace: number;
	/** That of the pool. It needs the node to know each call that may be stopped in another thread. */
	readonly replaceBlocked?: boolean | undefined;
	/** True in a simulation. Some calls then go through the node for no reason, so that it covers each change of path. */
	readonly mixesPaths?: boolean;
}

/** What a worker thread cannot find out about its process by itself. */
export interface ProcessInfo {
	/** `performance.timeOrigin` of the main thread. Under Bun, each thread has its own. */
	readonly startedAt?: number;
	/** Undefined if the output is not a terminal. */
	readonly stdout: TerminalSize | undefined;
	readonly stderr: TerminalSize | undefined;
	/** Under `node --eval`, `process.argv[1]` is not a file but the first argument, if there is one. */
	readonly firstArgument?: readonly string[];
	/**
	 * The program's environment, if Node.js would give the thread another. A thread reads `--env-file` again, and it does not get
	 * an object that the program has assigned to `process.env`.
	 */
	readonly variables?: ReadonlyMap<string, string>;
}

/** Where a thread reads whether progress bars are on the terminal. */
export interface BarFlag {
	readonly word: Int32Array;
	/** A descriptor, in the nodes of `skein run`. */
	readonly file: number | undefined;
}

/** How tasks reach the input and the exit code of their program. */
export interface ProgramEnd {
	/**
	 * Receives true to request the next chunk of stdin, and false to cancel the request. Responds with the chunk, or null at the end. `{
	 * isRaw }` sets the mode of a terminal.
	 */
	readonly input: MessagePort;
	/**
	 * Two 32-bit words for all threads of the program: the new code, and how often the program has reset its own. For a node it
	 * is the descriptor of a file, to which both append lines of JSON.
	 */
	readonly exitCode: SharedArrayBuffer | number;
}

export interface TerminalSize {
	readonly columns: number;
	readonly rows: number;
}

/** The message with which the thread asks its host for a replacement. */
export const LEAVES = "skein: leaves";

/** The part that belongs to the thread's own channel. */
export type ChannelEnds = Pick<
	ChannelOpening,
	"port" | "bunPort" | "toThread" | "toHost" | "slots" | "callers" | "origin"
>;

/** Opens the thread's end of a channel in the main thread, and resolves with the function that closes it. */
export type OpenHere = (opening: ChannelOpening) => Promise<() => void>;

/** The node asks whether a thread can take more than `limit` tasks of the function with the index `target`. */
export interface MemoryRequest {
	readonly target: number;
	readonly limit: number;
}

/** `limit` is the new limit. */
export interface MemoryResponse extends MemoryRequest {
	readonly holdsMuch: boolean;
}

/** The node asks a thread to load the function at the index `preload`. With -1, it only asks for the reply. */
export interface PreloadRequest {
	readonly preload: number;
}

export interface PreloadReply extends PreloadRequest {
	/** Absent if the function is ready. */
	readonly failure?: { readonly code: SkeinError["code"]; readonly message: string };
}

/** The frame that gives a function an index. Later CALL frames in the same direction of a channel use that index. */
export interface Definition extends FunctionSource {
	readonly index: number;
}

export const encodeDefinition = (definition: Definition): Frame => encodeJsonFrame(FrameKind.define, definition);

export const decodeDefinition = (frame: Frame): Definition => decodeJsonFrame(frame) as Definition;

/** Frames of a channel whose payload is JSON, for infrequent messages. */
export function encodeJsonFrame(kind: FrameKind, content: unknown, attachments?: Attachment[]): Frame {
	const payload = Buffer.from(JSON.stringify(content));
	const frame = frameIn(new Uint8Array(HEADER_BYTES + payload.length), attachments);
	writeHeader(frame.view, 0, { kind }, payload.length);
	frame.bytes.set(payload, HEADER_BYTES);
	return frame;
}

export function decodeJsonFrame(frame: Frame): unknown {
	const { bytes, start, end } = findPayload(frame);
	return JSON.parse(Buffer.from(bytes.buffer, bytes.byteOffset + start, end - start).toString());
}
