/** Writes the log of a node into a file, with pino's writer, and rotates the file when it reaches its maximum size. */
import { basename, dirname } from "node:path";
import type { LogSettings } from "@skein/runtime";

export interface LogFile {
	/** @param line without a line feed */
	write(line: string): void;
	/** Opens the file again, because another program has moved it away. */
	reopen(): void;
	close(): void;
}

/** @param settings with a `file` */
export async function openLogFile({ file = "", rotate }: Omit<LogSettings, "level">): Promise<LogFile> {
	const plain = rotate === undefined ? await openPlain(file) : undefined;
	const stream: Destination = plain ?? (await openRotating(file, rotate!));
	let hasWarned = false;
	stream.on("error", ({ message }: Error) => {
		// The disk may be full. The node goes on, and its next lines are tried again.
		if (!hasWarned) process.emitWarning(`cannot write the log file ${file}: ${message}`, { type: "SkeinWarning" });
		hasWarned = true;
	});
	return {
		write: (line) => void stream.write(`${line}\n`),
		reopen: () => plain?.reopen(),
		close: () => void stream.end(),
	};
}

interface Destination {
	write(text: string): unknown;
	on(event: "error", listener: (error: Error) => void): unknown;
	end(): unknown;
}

async function openPlain(file: string): Promise<Destination & { reopen(): void }> {
	const { default: pino } = await import("pino");
	return pino.destination({ dest: file, mkdir: true, sync: false });
}

async function openRotating(file: string, { size, keep }: NonNullable<LogSettings["rotate"]>): Promise<Destination> {
	const { createStream } = await import("rotating-file-stream");
	const kilobytes = Math.max(1, Math.round(size / 1024));
	// The earlier files have the names that `logrotate` gives: `skein.log.1` is the latest of them.
	return createStream(basename(file), { path: dirname(file), size: `${kilobytes}K`, rotate: keep });
}
