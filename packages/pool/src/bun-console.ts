/**
 * Under Bun, the first use of `process.stdout` makes a pipe non-blocking, and the native console then drops what does not fit.
 * `Bun.write` hangs, and child processes fail to write. Even `node:assert`, which piscina loads, uses such a stream.
 * So Skein gives the console back its blocking writes, and on Linux the pipe, too.
 */
import { constants, fstatSync, writeSync } from "node:fs";
import { platform, readProc } from "@skein/kernel";

const F_GETFL = 3;
const F_SETFL = 4;
const RETRY_MS = 2;
let isDone = !platform.isBun;

/** Does nothing under Node.js. Methods that the program has replaced stay. */
export function keepBunConsoleBlocking(): void {
	if (isDone) return;
	isDone = true;
	if (![fstatSync(1), fstatSync(2)].some((stats) => stats.isFIFO() || stats.isSocket())) return;
	makeBlocking();
	const sink = (fd: number) => ({ write: (text: string) => writeAll(fd, text) }) as unknown as NodeJS.WritableStream;
	const { Console } = process.getBuiltinModule("node:console");
	const blocking = new Console({ stdout: sink(1), stderr: sink(2), ignoreErrors: false });
	for (const [name, method] of Object.entries(blocking))
		if (String(Reflect.get(console, name)).includes("[native code]")) Reflect.set(console, name, method);
}

interface Ffi {
	dlopen(file: string, symbols: object): { symbols: { fcntl(fd: number, command: number, value: number): number } };
}

function makeBlocking(): void {
	const libc = /\/\S+\/(?:libc[.-]|ld-musl)\S+$/m.exec(readProc("self/maps") ?? "")?.[0];
	if (libc === undefined) return;
	const { dlopen } = process.getBuiltinModule("bun:ffi") as Ffi;
	const { fcntl } = dlopen(libc, { fcntl: { args: ["int", "int", "int"], returns: "int" } }).symbols;
	// Only the first use of a stream sets the flag, so that comes first.
	for (const { fd } of [process.stdout, process.stderr])
		fcntl(fd, F_SETFL, fcntl(fd, F_GETFL, 0) & ~constants.O_NONBLOCK);
}

function writeAll(fd: number, text: string): void {
	for (let rest = Buffer.from(text); rest.length > 0;) {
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
