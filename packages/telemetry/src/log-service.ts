/** Lets other nodes read what the tasks of this node log. */
import { type LogLine, onProcessEvent, SkeinError, type ThreadLogLine } from "@skein/kernel";
import type { LogSettings, Runtime } from "@skein/runtime";
import { currentService, currentTask, distributed, type NodeService, serviceFunctions } from "@skein/runtime/seam";
import type { LogFile } from "./log-file.js";
import { forwardThreadLogs, logEvents, logNodeMessages, openLines } from "./log-lines.js";

/** The maximum number of lines buffered for a slow reader. Further lines are dropped, because a task that logs must never wait. */
const MAX_BUFFERED_LINES = 10_000;

export class LogService implements NodeService {
	readonly name = "logs";
	readonly functions = serviceFunctions.logs;
	readonly runsOn = "main";
	readonly module = import.meta.url;
	readonly #format: "text" | "json" | undefined;
	readonly #settings: LogSettings;
	/** What has to be done when the node stops. */
	readonly #ends: (() => unknown)[] = [];
	kept: LogBuffer | undefined;

	/** @param format undefined if the node keeps no logs */
	constructor(format: "text" | "json" | undefined, settings: LogSettings = { level: "debug" }) {
		this.#format = format;
		this.#settings = settings;
	}

	async start(runtime: Runtime): Promise<void> {
		if (this.#format === undefined) return;
		const node = runtime.nodes()[0]!.name;
		const kept = new LogBuffer();
		this.kept = kept;
		const { level } = this.#settings;
		const opening = this.#openFile();
		const ofTasks = opening.then((file) => (sent: ThreadLogLine) => {
			file?.complete(sent);
			kept.add(sent.line);
		});
		this.#ends.push(forwardThreadLogs(node, ofTasks));
		const file = await opening;
		const log = await openLines(node, level, (line) => {
			file?.write(line);
			kept.add(line);
			if (this.#format === "json") process.stdout.write(`${line}\n`);
		});
		this.#ends.push(logNodeMessages(node, log, this.#format === "text"));
		void logEvents(runtime, log);
	}

	async #openFile(): Promise<LogFile | undefined> {
		if (this.#settings.file === undefined) return undefined;
		const { LogFile } = await import("./log-file.js");
		const file = new LogFile(this.#settings.file, this.#settings.rotate);
		// Without another listener, the signal ends the process, and it still has to.
		if (process.listenerCount("SIGHUP") > 0) this.#ends.unshift(onProcessEvent("SIGHUP", () => file.reopen()));
		this.#ends.unshift(() => file.close());
		return file;
	}

	async drain(): Promise<void> {}

	async close(): Promise<void> {
		for (const end of this.#ends.splice(0).toReversed()) await end();
	}
}

/**
 * Yields the lines that the node has retained. With `follow` it also yields new lines, and with `task` only the lines of
 * this task.
 */
export const readLogs = distributed(
	{ id: "$skein/logs", module: import.meta.url, service: "logs" },
	async function* (follow: boolean, task?: string): AsyncGenerator<string, void> {
		const { kept } = currentService<LogService>();
		const { node, signal } = currentTask();
		if (kept === undefined) {
			const message = `node ${node} does not retain logs; start it with logs: "text" or "json" in its configuration, or with SKEIN_LOGS`;
			throw new SkeinError("SKEIN_CONFIG_INVALID", message);
		}
		const matches = (line: string): boolean => task === undefined || (JSON.parse(line) as LogLine).taskId === task;
		const waiting = kept.lines.filter(matches);
		let wake = (): void => undefined;
		signal.addEventListener("abort", () => wake());
		const leave = kept.follow((line) => {
			if (waiting.length < MAX_BUFFERED_LINES && matches(line)) waiting.push(line);
			wake();
		});
		try {
			for (;;) {
				while (waiting.length > 0) yield waiting.shift()!;
				if (!follow || signal.aborted) return;
				await new Promise<void>((more) => {
					wake = more;
				});
			}
		} finally {
			leave();
		}
	},
);

const MAX_LINES = 1_000;

/** Retains the last lines of one node's log, and passes new lines to its followers. */
class LogBuffer {
	readonly #lines: string[] = [];
	readonly #followers = new Set<(line: string) => void>();

	/** The lines in order, with the oldest first. */
	get lines(): readonly string[] {
		return this.#lines;
	}

	/** @returns a function that stops it */
	follow(listener: (line: string) => void): () => void {
		this.#followers.add(listener);
		return () => this.#followers.delete(listener);
	}

	readonly add = (line: string): void => {
		this.#lines.push(line);
		if (this.#lines.length > MAX_LINES) this.#lines.shift();
		for (const listener of this.#followers) listener(line);
	};
}
