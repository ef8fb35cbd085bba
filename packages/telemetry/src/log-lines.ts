/** The lines of a node's log. Pino writes those of the node itself. Threads format theirs, because loading pino would slow their start. */
import { BroadcastChannel, receiveMessageOnPort } from "node:worker_threads";
import {
	isClusterNode,
	LOG_CHANNEL,
	type LogLevel,
	onProcessEvent,
	platform,
	realClock,
	type ThreadLogLine,
} from "@skein/kernel";
import type { Runtime } from "@skein/runtime";
import { subscribeToNodeLog } from "@skein/runtime/seam";

/** Lines below the level of the log are left out. */
export type WriteLog = (level: LogLevel, message: string, fields?: object) => void;

/** @param write gets each line as JSON, without a line feed */
export async function openLines(node: string, level: LogLevel, write: (line: string) => void): Promise<WriteLog> {
	const { default: pino } = await import("pino");
	const logger = pino(
		{
			level,
			base: null,
			messageKey: "message",
			timestamp: false,
			// `skein node` takes lines that begin with a level for those of another logger, and would log them once more.
			formatters: { level: (label) => ({ node, level: label }) },
		},
		{ write: (line) => write(line.trimEnd()) },
	);
	return (at, message, fields) => logger[at]({ time: new Date().toISOString(), ...fields }, message);
}

/** Threads that still log must not keep the process from exiting. */
const EXIT_TIMEOUT_MS = 5_000;

/**
 * Forwards the log lines of the node's threads. Several nodes of one process share the channel.
 * @param opened lines that come earlier wait for it
 * @returns a function that stops it, after all lines that were sent until then
 */
export function forwardThreadLogs(node: string, opened: Promise<(line: ThreadLogLine) => void>): () => Promise<void> {
	const channel = new BroadcastChannel(LOG_CHANNEL);
	channel.unref();
	let add: Awaited<typeof opened> | undefined;
	const early: ThreadLogLine[] = [];
	const forward = (line: ThreadLogLine): void => {
		if (line.node !== node) return;
		if (add === undefined) early.push(line);
		else add(line);
	};
	const drain = (timeoutMs = Number.POSITIVE_INFINITY): void => {
		// Deno cannot read a channel ahead of the event loop.
		if (platform.isDeno) return;
		const next = (): ThreadLogLine | undefined => receiveMessageOnPort(channel as never)?.message;
		const deadline = realClock.now() + timeoutMs;
		for (let line = next(); line !== undefined && realClock.now() < deadline; line = next()) forward(line);
	};
	// The caller reports a failure to open.
	const ready = Promise.allSettled([
		opened.then((open) => {
			add = open;
			for (const line of early.splice(0)) forward(line);
		}),
	]);
	channel.onmessage = (event) => forward((event as { data: ThreadLogLine }).data);
	// This runs before the exit listener of the log file, which is opened later.
	const removeExitListener = onProcessEvent("exit", () => drain(EXIT_TIMEOUT_MS));
	return async () => {
		await ready;
		drain();
		removeExitListener();
		channel.close();
	};
}

const EVENT_LINES: Readonly<Record<string, readonly [level: LogLevel, what: string]>> = {
	joined: ["info", "joined"],
	changed: ["info", "changed"],
	left: ["info", "left"],
	suspected: ["warn", "is not responding"],
	lost: ["warn", "was lost"],
	replaced: ["warn", "replaced an actor"],
	moved: ["info", "took over an actor"],
	refused: ["warn", "has no link to this one"],
};

/**
 * Writes what happens to other nodes into the logs of a node.
 * Programs that only make calls are left out: each command would be in the logs. Ends with the runtime.
 */
export async function logEvents(runtime: Pick<Runtime, "events" | "nodes">, log: WriteLog): Promise<void> {
	const known = new Set([runtime.nodes()[0]!.name]);
	for await (const { kind, node, reason } of runtime.events()) {
		if (kind === "met") continue;
		const view = runtime.nodes().find(({ name }) => name === node);
		if (view !== undefined && isClusterNode(view)) known.add(node);
		if (!known.has(node) && kind !== "refused") continue;
		if (kind === "left" || kind === "lost") known.delete(node);
		const [level, what] = EVENT_LINES[kind]!;
		log(level, `node ${node} ${what}${reason === undefined ? "" : `: ${reason}`}`);
	}
}

/**
 * Forwards the node's own messages.
 * @param withWarnings whether Skein's warnings are a part of it. With `logs: "json"`, `skein node` has them in its log already, as
 * all that its main thread prints
 * @returns a function that stops it
 */
export function logNodeMessages(node: string, log: WriteLog, withWarnings: boolean): () => void {
	const forget = subscribeToNodeLog(node, ({ level, message }) => log(level, message));
	const warn = ({ name, message, code }: Error & { code?: string }): void => {
		if (name === "SkeinWarning") log("warn", message, code === undefined ? {} : { code });
	};
	const stopWarnings = withWarnings ? onProcessEvent("warning", warn) : undefined;
	return () => {
		forget();
		stopWarnings?.();
	};
}
