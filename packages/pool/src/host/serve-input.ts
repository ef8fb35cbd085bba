/** Passes the stdin of the process to a worker thread, one chunk for each request. Without a request nothing is read. */
import { MessageChannel, type MessagePort } from "node:worker_threads";

/** Returns the thread's port. See `ProgramEnd` for its messages. */
export function serveInput(): MessagePort {
	const { port1: port, port2 } = new MessageChannel();
	let isReading = false;
	const stop = (): void => {
		if (!isReading) return;
		isReading = false;
		const { stdin } = process;
		stdin.off("data", onData).off("end", onEnd).off("error", respond);
		// A flowing stdin keeps the process alive, and drops data that nobody reads.
		if (stdin.listenerCount("data") === 0) stdin.pause();
	};
	const respond = (message: Uint8Array | Error | null): void => {
		stop();
		port.postMessage(message);
	};
	// A small buffer is a view of a pool, which would be copied whole.
	const onData = (chunk: Buffer | string): void => respond(new Uint8Array(Buffer.from(chunk)));
	const onEnd = (): void => respond(null);
	let isRaw = false;
	const setRawMode = (wanted: boolean): void => {
		if (isRaw !== wanted) process.stdin.setRawMode(wanted);
		isRaw = wanted;
	};
	port.on("close", () => {
		stop();
		setRawMode(false);
	});
	port.on("message", (request: boolean | { readonly isRaw: boolean }) => {
		if (typeof request === "object") setRawMode(request.isRaw);
		else if (!request) stop();
		else if (!process.stdin.readable) onEnd();
		else if (!isReading) {
			isReading = true;
			process.stdin.on("data", onData).on("end", onEnd).on("error", respond).resume();
		}
	});
	port.unref();
	return port2;
}
