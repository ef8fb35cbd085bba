/** `skein cp` copies files between this machine, nodes, stores and web servers. */
import { createReadStream } from "node:fs";
import { constants } from "node:os";
import { resolve } from "node:path";
import { addAbortSignal } from "node:stream";
import { type CopyProgress, copyFiles, MAX_NAMED_FAILURES, writeFile } from "@skein/files";
import {
	type Duration,
	isSkeinError,
	keepAliveUntil,
	nextTurn,
	realClock,
	toFileAddress,
	wait,
	withSlashes,
} from "@skein/kernel";
import { JOIN_FLAGS } from "./ask-cluster.js";
import { createProgressLine } from "./copy-progress.js";
import { STORE_FLAGS, storeOptions, withFiles } from "./file-flags.js";
import { parseFlags, UsageError } from "./parse-flags.js";
import { statDescriptor } from "./standard-output.js";
import { onStopSignal } from "./stop-requested.js";
import { plainText, printError } from "./terminal.js";

const COPY_FLAGS = {
	...JOIN_FLAGS,
	recursive: { type: "boolean", help: "copy directories recursively; also -r" },
	timeout: { type: "string", help: "fail after this long without a response; default 30s" },
	...STORE_FLAGS,
} as const;

const COPY_USAGE =
	"usage: skein cp from … to [options]      each is a path or an address; from may be - for standard input";

export async function copyCommand(args: string[]): Promise<number> {
	const words = args.map((word) => (word === "-r" || word === "-R" ? "--recursive" : word));
	const { flags, positionals } = parseFlags(words, COPY_FLAGS, COPY_USAGE);
	const from = positionals.slice(0, -1);
	const to = positionals.at(-1);
	if (to === undefined || from.length === 0)
		throw new UsageError(`${to === undefined ? "missing source" : "missing destination"}\n${COPY_USAGE}`);
	if (positionals.includes("")) throw new UsageError("a path is empty; write . for the current directory");
	if (from[0] === "-" && statDescriptor(0).isDirectory())
		throw new UsageError("standard input is a directory; name it, and use --recursive");
	if (to === "-") throw new UsageError("to print a file, use `skein cat`");
	if (from.length > 1 && from.includes("-"))
		throw new UsageError(`standard input cannot be combined with other sources\n${COPY_USAGE}`);
	// After the first signal, the parts of unfinished files are removed. A second Ctrl-C ends the command at once.
	const stop = new AbortController();
	onStopSignal("SIGINT", (signal) => stop.abort(signal));
	// `timeout` and a closing terminal send these twice.
	for (const signal of ["SIGTERM", "SIGHUP"]) process.on(signal, () => stop.abort(signal));
	const options = { timeout: (flags.timeout ?? "30s") as Duration, signal: stop.signal };
	const line =
		process.stderr.isTTY && process.env.TERM !== "dumb" ? createProgressLine(process.stderr, realClock) : undefined;
	const onProgress = (progress: CopyProgress): void => line?.update(progress);
	const copy = (): Promise<void> =>
		from[0] === "-"
			? writeFile(addressOf(to), readInput(stop.signal, onProgress), options)
			: copyFiles(from.map(addressOf), addressOf(to), {
					...options,
					...storeOptions(flags),
					recursive: flags.recursive === true,
					onProgress,
				});
	try {
		await withFiles(flags, positionals.map(addressOf), copy).finally(() => line?.erase());
		return 0;
	} catch (error) {
		if (error === stop.signal.reason) return 128 + constants.signals[error as NodeJS.Signals];
		// The message of the error names only the first ones.
		const missing = isSkeinError(error) && Array.isArray(error.details.missing) ? error.details.missing : [];
		for (const { reason } of missing.slice(MAX_NAMED_FAILURES)) printError(`skein: not copied: ${plainText(reason)}`);
		throw error;
	}
}

/** A signal for a whole pipeline ends the input too, and may reach this process a little later. */
export const SIGNAL_DELAY_MS = 100;

async function* readInput(signal: AbortSignal, onProgress: (progress: CopyProgress) => void): AsyncGenerator<Buffer> {
	// For a block device, `process.stdin` is an empty stream.
	const input = statDescriptor(0).isBlockDevice() ? createReadStream("", { fd: 0 }) : process.stdin;
	let bytes = 0;
	for await (const chunk of addAbortSignal(signal, input)) {
		yield chunk;
		bytes += chunk.length;
		// The line would overwrite what the user types.
		if (!process.stdin.isTTY) onProgress({ files: 0, totalFiles: 1, bytes, totalBytes: 0 });
	}
	if (statDescriptor(0).isFile()) return;
	await keepAliveUntil(wait(realClock, SIGNAL_DELAY_MS));
	// Timers run before pending signals are handled.
	await new Promise<void>(nextTurn);
}

/** Anything that does not start like an address is a local path. A trailing slash says whether a directory or its content is meant. */
function addressOf(word: string): string {
	if (/^(?:file:|(?:s3|skein):\/|[a-z][a-z0-9+.-]+:\/\/)/i.test(word)) return word;
	const path = withSlashes(word);
	const end = /(?:^|\/)\.\.?\/*$/.test(path) ? "/." : path.endsWith("/") ? "/" : "";
	return toFileAddress(resolve(path)).replaceAll("%", "%25") + end;
}
