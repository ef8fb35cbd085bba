/** Creates a directory for the sockets of one contestant. It is removed when it is closed. */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

export interface SocketDirectory {
	/** Returns a path in the directory that is short enough for a socket. */
	path(name: string): string;
	close(): void;
}

export function createSocketDirectory(): SocketDirectory {
	const directory = mkdtempSync(join(tmpdir(), "skein-bench-"));
	return { path: (name) => join(directory, name), close: () => rmSync(directory, { recursive: true, force: true }) };
}
