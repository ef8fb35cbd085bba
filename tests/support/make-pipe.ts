/** A FIFO, with which a test holds a task in a system call for exactly as long as it wants. */
import { execFileSync } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { type FileHandle, open } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";

export interface Pipe extends AsyncDisposable {
	readonly path: string;
	/** Resolves when a task has opened the pipe for reading. */
	opened(): Promise<void>;
	/** Ends the read of that task. */
	release(): Promise<void>;
}

export function makePipe(): Pipe {
	const directory = mkdtempSync(join(tmpdir(), "skein-pipe-"));
	const path = join(directory, "pipe");
	execFileSync("mkfifo", [path]);
	let writer: FileHandle | undefined;
	return {
		path,
		async opened() {
			writer = await open(path, "w");
		},
		release: async () => writer?.close(),
		async [Symbol.asyncDispose]() {
			await writer?.close();
			rmSync(directory, { recursive: true });
		},
	};
}
