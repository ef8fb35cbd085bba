/** Keeps a socket open for reading when its peer has closed the connection before a write. */
import type { Socket } from "node:net";

type Done = (error?: Error | null) => void;

/** After these errors no write can succeed, and reading ends by itself. */
const PEER_HAS_CLOSED: ReadonlySet<string | undefined> = new Set(["EPIPE", "ECONNRESET"]);

/**
 * Node destroys a socket whose write has failed, with all that it has not read yet. That may be the peer's last message, which says
 * which calls have not run. So such a write and all later ones are dropped, and the socket reports its end when it has read the rest.
 */
export function readToEnd(socket: Socket): void {
	const { _write: write, _writev: writev } = socket;
	let isClosed = false;
	const unlessClosed =
		(done: Done): Done =>
		(error) => {
			isClosed ||= PEER_HAS_CLOSED.has((error as NodeJS.ErrnoException | undefined)?.code);
			done(isClosed ? undefined : error);
		};
	socket._write = (chunk, encoding, done) =>
		isClosed ? done() : write.call(socket, chunk, encoding, unlessClosed(done));
	if (writev) socket._writev = (chunks, done) => (isClosed ? done() : writev.call(socket, chunks, unlessClosed(done)));
}
