/**
 * Forwards this thread's output to the node's main thread, each line with its task. It also appends them to the log file. Lines that a logger
 * such as pino writes here as JSON keep their fields.
 *
 * L1  A task's output is printed at once by its own thread. So it appears even if the node is killed, or its main thread is busy.
 * L2  An error has its class, message and stack in the field `err`, as pino writes it.
 * L3  A Node.js warning is logged as a warning, with its type and code, and not as an error.
 */
/// <reference lib="es2026.json" />
import { format, types } from "node:util";
import { BroadcastChannel } from "node:worker_threads";
import {
	isBelow,
	LOG_CHANNEL,
	LogAppender,
	type LogLevel,
	type LogLine,
	type LogTarget,
	type ThreadLogLine,
} from "@skein/kernel";
import { currentTaskStore } from "./running-task.js";

const { isNativeError } = types;
const LEVELS = { debug: "debug", log: "info", info: "info", warn: "warn", error: "error" } as const;

/** How many causes are followed. An error may be its own cause. */
const MAX_CAUSES = 5;

type ThreadLogSettings = Partial<LogTarget> & { readonly level?: LogLevel | undefined };

/**
 * @param form `json`: the output gets the same lines; `text`: it gets what is written otherwise
 * @param log lines below its level are not forwarded, and with `json` not written either
 */
export function forwardLogs(node: string, form: "text" | "json", log: ThreadLogSettings = {}): void {
	const { level: minLevel = "debug" } = log;
	const send = openLogChannel(node, log);
	/** True while output is written that was already forwarded. */
	let isForwarded = false;
	/** Returns false if the line is not printed. */
	const forward = (logged: LoggedLine, print: (line: string) => void): boolean => {
		const isLeftOut = isBelow(logged.level, minLevel);
		if (isLeftOut && form === "json") return false;
		const described = describeLine(node, logged);
		if (!isLeftOut) send(JSON.stringify(inLogOrder(described)));
		isForwarded = true;
		try {
			print(form === "json" ? JSON.stringify(described) : "");
			return true;
		} finally {
			isForwarded = false;
		}
	};
	const printed = followWarnings();
	for (const [method, level] of Object.entries(LEVELS) as [keyof typeof LEVELS, LogLevel][]) {
		const print = console[method].bind(console);
		console[method] = (...data: unknown[]): void => {
			// The caller who asked for the task's logs gets them as they were written.
			if (currentTaskStore.getStore()?.write("stdout", "") === true) {
				print(...data);
				return;
			}
			const output = process[level === "warn" || level === "error" ? "stderr" : "stdout"];
			forward(printed() ?? { level, message: format(...data), ...errorIn(data) }, (line) => {
				if (form === "text") print(...data);
				else output.write(`${line}\n`);
			});
		};
	}
	const { stdout } = process;
	const write = stdout.write.bind(stdout) as (...args: unknown[]) => boolean;
	stdout.write = ((...args: unknown[]): boolean => {
		const logged = isForwarded ? undefined : readLoggerLine(args[0]);
		if (logged === undefined) return write(...args);
		let hasCapacity = true;
		const isPrinted = forward(logged, (line) => {
			hasCapacity = form === "text" ? write(...args) : write(`${line}\n`, ...args.slice(1));
		});
		const written = args.at(-1);
		if (!isPrinted && typeof written === "function") process.nextTick(written);
		return hasCapacity;
	}) as typeof stdout.write;
}

/** Returns a function that appends a line to the file if it can, and sends it to the main thread. */
function openLogChannel(node: string, { file, rotate }: ThreadLogSettings): (line: string) => void {
	const channel = new BroadcastChannel(LOG_CHANNEL);
	channel.unref();
	const post = (message: ThreadLogLine): void => channel.postMessage(message);
	if (file === undefined) return (line) => post({ node, line, written: 0 });
	const appender = new LogAppender({ file, rotate });
	const backlog = new Int32Array(new SharedArrayBuffer(4));
	return (line) => {
		const bytes = Buffer.from(`${line}\n`);
		const written = Atomics.load(backlog, 0) === 0 ? appender.append(bytes) : 0;
		if (written === bytes.length) return post({ node, line, written });
		Atomics.add(backlog, 0, 1);
		post({ node, line, written, backlog });
	};
}

/** The order of the fields in the lines that pino writes for the node itself. */
const inLogOrder = ({ node, level, message, ...fields }: LogLine): LogLine => ({ node, level, ...fields, message });

function errorIn(data: readonly unknown[]): { err?: object } {
	const error = data.find(isNativeError);
	return error === undefined ? {} : { err: describeError(error) };
}

/**
 * Node prints its warnings with `console.error`, unless it was configured not to. That stays so.
 * @returns a function that says which warning is being printed
 */
function followWarnings(): () => LoggedLine | undefined {
	let warning: LoggedLine | undefined;
	const print = process.listeners("warning").find(({ name }) => name === "onWarning");
	if (print !== undefined) {
		process.off("warning", print);
		process.prependListener("warning", (given: Error & { code?: string; detail?: string }) => {
			const { name: type, message, code, detail } = given;
			warning = { level: "warn", message, ...{ type, code, detail } };
			try {
				print.call(process, given);
			} finally {
				warning = undefined;
			}
		});
	}
	return () => warning;
}

export function describeLine(node: string, { level, message, ...fields }: LoggedLine): LogLine {
	const task = currentTaskStore.getStore();
	const traceId = task?.trace && Buffer.from(task.trace).toString("latin1", 3, 35);
	const line: LogLine = {
		time: new Date().toISOString(),
		level,
		node,
		message,
		...(task === undefined ? {} : { function: task.function, taskId: task.id }),
		...(traceId === undefined ? {} : { traceId }),
	};
	// The logger's fields come after these, and never replace them.
	const shadowed = Object.entries(fields).filter(
		([name, value]) => Object.hasOwn(line, name) && line[name as keyof LogLine] !== value,
	);
	return {
		...line,
		...fields,
		...Object.fromEntries(shadowed.map(([name, value]) => [`fields.${name}`, value])),
		...line,
	};
}

/** Returns the fields that pino writes for an error. Further ones are left out: those of a failed request may hold a password. */
function describeError(error: Error): { type: string; message: string; stack: string; code?: unknown } {
	const { code } = error as { code?: unknown };
	const errors = [error];
	for (let { cause } = error; cause instanceof Error && errors.length <= MAX_CAUSES; { cause } = cause)
		errors.push(cause);
	return {
		type: error.constructor?.name ?? error.name,
		message: errors.map(({ message }) => message).join(": "),
		stack: errors.map(({ stack }) => stack).join("\ncaused by: "),
		...(typeof code === "string" || typeof code === "number" ? { code } : {}),
	};
}

/** The message, with the logger's other fields. */
export type LoggedLine = Pick<LogLine, "level" | "message">;

/**
 * Reads a line of JSON as pino and loggers like it write it: `{"level":30,"time":1766500000000,"msg":"…"}`.
 * @returns undefined for anything else
 */
export function readLoggerLine(text: unknown): LoggedLine | undefined {
	if (typeof text !== "string" || !text.startsWith('{"level":') || text.indexOf("\n") !== text.length - 1)
		return undefined;
	try {
		const { level, time: _, msg, message, ...fields } = parseExactly(text);
		if (msg === undefined && typeof message === "string") return { level: levelOf(level), message, ...fields };
		const shadowed = message === undefined || message === msg ? {} : { "fields.message": message };
		return {
			level: levelOf(level),
			message: JSON.isRawJSON(msg) ? msg.rawJSON : String(msg ?? ""),
			...fields,
			...shadowed,
		};
	} catch {
		return undefined; // It only looks like JSON.
	}
}

/** Integers that a double would round become raw JSON, so they are written with all their digits. */
function parseExactly(json: string): Record<string, unknown> {
	if (!/\d{16}/.test(json)) return JSON.parse(json);
	return JSON.parse(json, (_, value: unknown, { source = "" }) =>
		/^-?\d{16,}$/.test(source) ? JSON.rawJSON(source) : value,
	);
}

/** Pino's numbers, or their names. */
function levelOf(level: unknown): LogLine["level"] {
	if (level === "warn" || level === 40) return "warn";
	if (level === "error" || level === "fatal" || Number(level) >= 50) return "error";
	return level === "debug" || level === "trace" || Number(level) <= 20 ? "debug" : "info";
}
