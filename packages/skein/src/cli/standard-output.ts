/** Corrects how Node.js treats a standard output that is on a full disk, or that nobody reads. */
import { fstatSync, writeFileSync } from "node:fs";
import type { Writable } from "node:stream";
import { type Clock, realClock } from "@skein/kernel";

const UNREAD_TIMEOUT_MS = 1_000;

/** Node.js ignores a partial write to a file. After this call the stream writes the rest, or reports the error. */
export function completeWrites(stream: Writable & { readonly fd: number }): void {
	if (process.platform === "win32" || !fstatSync(stream.fd).isFile()) return;
	stream._write = (chunk: Buffer, _encoding, done) => {
		try {
			writeFileSync(stream.fd, chunk);
		} catch (error) {
			return done(error as Error);
		}
		done();
	};
}

/** Call it when the command's work is done. A pending write to a full pipe would keep the process alive. */
export function exitIfUnread(streams: readonly Writable[], clock: Clock = realClock): void {
	clock.schedule(UNREAD_TIMEOUT_MS, () => {
		if (streams.some(({ writableLength }) => writableLength > 0)) process.exit();
	});
}
