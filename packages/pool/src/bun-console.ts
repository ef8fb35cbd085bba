/**
 * Under Bun, the first use of `process.stdout` makes a pipe non-blocking, and the native console then drops what does not fit.
 * Skein uses that stream, so it gives the console back its blocking writes.
 */
import { fstatSync, writeSync } from "node:fs";

const RETRY_MS = 2;
let isDone = !("Bun" in globalThis);

/** Does nothing under Node.js. Methods that the program has replaced stay. */
export function keepBunConsoleBlocking(): void {
	if (isDone) return;
	isDone = true;
	if (![fstatSync(1), fstatSync(2)].some((stats) => stats.isFIFO() || stats.isSocket())) return;
	const sink = (fd: number) => ({ write: (text: string) => writeAll(fd, text) }) as unknown as NodeJS.WritableStream;
	const blocking = new console.Console({ stdout: sink(1), stderr: sink(2), ignoreErrors: false });
	for (const [name, method] of Object.entries(blocking))
		if (String(Reflect.get(console, name)).includes("[native code]")) Reflect.set(console, name, method);
}

function writeAll(fd: number, text: string): void {
	for (let rest = Buffer.from(text); rest.length > 0; ) {
		try {
			rest = rest.subarray(writeSync(fd, rest));
		} catch (error) {
			const { code } = error as NodeJS.ErrnoException;
			// Every console ignores that its reader has gone.
			if (code === "EPIPE") return;
			if (code !== "EAGAIN") throw error;
			Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, RETRY_MS);
		}
	}
}
