/**
 * A file that a module opens with "w" at its top level, after the program has done the same. The thread opens it for appending.
 *
 * R1  what the import writes is left out, because the program has written it.
 * R2  a write at a position goes to that position, which a descriptor that appends would ignore.
 * R3  the top level may have started a pipe into a stream. Its data is written in place as long as it equals the file's.
 *     That is a guess and gets a warning, unless the source is a file.
 * R4  a write to a stream by work that an import has not awaited is left out, with a warning, if the file has all of its data.
 * R5  everything else is appended. That includes what a timer's callback writes after the import.
 */
import { executionAsyncResource } from "node:async_hooks";
import { closeSync, openSync, ReadStream, readSync, type WriteStream, writeSync } from "node:fs";
import type { FileHandle } from "node:fs/promises";
import { wrap } from "./pending-writes.js";

/** `unawaited` code belongs to a recent import, and `background` is all other code outside of tasks. */
export type Writer = "import" | "unawaited" | "background" | "task";

export interface ReopenedFile {
	readonly path: string;
	/** Whose code is running. */
	writer(): Writer;
	onSkip(): void;
	onAppend(): void;
}

const WRITES = ["write", "writev", "writeFile", "appendFile"];

const descriptors = new Map<unknown, ReopenedFile>();

/** Returns its argument. */
export function adoptDescriptor<T extends number | FileHandle>(opened: T, file: ReopenedFile): T {
	if (typeof opened === "number") {
		descriptors.set(opened, file);
		return opened;
	}
	for (const name of WRITES) {
		wrap(opened, name, async (call, args) => {
			const bytesWritten = divert(file, name, args);
			if (bytesWritten === undefined) return call(args);
			return name.endsWith("File") ? undefined : { bytesWritten, [name === "write" ? "buffer" : "buffers"]: args[0] };
		});
	}
	return opened;
}

/** Called before modules are loaded, because they keep the functions that they find. */
export function watchDescriptors(): void {
	const fs = process.getBuiltinModule("node:fs");
	for (const name of WRITES) {
		const divertCall = (args: unknown[], end?: number): number | undefined => {
			const file = descriptors.get(args[0]);
			return file && divert(file, name, args.slice(1, end));
		};
		wrap(fs, `${name}Sync`, (call, args) => divertCall(args) ?? call(args));
		wrap(fs, name, (call, args) => {
			const callback = args.at(-1);
			const written = typeof callback === "function" ? divertCall(args, -1) : undefined;
			return written === undefined ? call(args) : process.nextTick(callback as () => void, null, written, args[1]);
		});
	}
	for (const name of ["close", "closeSync"]) {
		wrap(fs, name, (call, args) => {
			descriptors.delete(args[0]);
			return call(args);
		});
	}
}

/** Returns the number of bytes, or undefined if the write is to be appended. */
export function divert(file: ReopenedFile, name: string, args: unknown[]): number | undefined {
	const { bytes, position } = readWrite(name, args);
	if (bytes === undefined) return undefined;
	if (file.writer() === "import") return bytes.length;
	if (typeof position !== "number" || position < 0) return void (bytes.length > 0 && file.onAppend());
	return withFile(file, (fd) => writeSync(fd, bytes, 0, bytes.length, position));
}

/** Reads the arguments of all forms of `write`, without the descriptor and the callback. */
function readWrite(name: string, [data, ...rest]: unknown[]): { bytes: Buffer | undefined; position?: unknown } {
	if (name.endsWith("File")) return { bytes: toBytes(data) };
	if (Array.isArray(data)) return { bytes: Buffer.concat(data.map((one) => toBytes(one)!)), position: rest[0] };
	if (typeof data === "string") return { bytes: toBytes(data, rest[1]), position: rest[0] };
	const given = (typeof rest[0] === "object" && rest[0]) || { offset: rest[0], length: rest[1], position: rest[2] };
	const { offset, length, position } = given as { offset?: number; length?: number; position?: unknown };
	return {
		bytes: toBytes(data)
			?.subarray(offset ?? 0)
			.subarray(0, length ?? undefined),
		position,
	};
}

export function adoptStream(stream: WriteStream & { flags?: unknown; start?: number }, file: ReopenedFile): void {
	// The constructor has yet to assign `start`.
	Object.defineProperty(stream, "flags", { get: () => (stream.start === undefined ? "a" : "r+") });
	/** Where a stream that had emptied the file would write next. Undefined after the first append. */
	let position: number | undefined = 0;
	/** The streams that an import has piped into this one. */
	const sources = new Set<unknown>();
	wrap(stream, "emit", (call, args) => {
		if (args[0] === "unpipe") sources.delete(args[1]);
		else if (args[0] === "pipe" && /^(?:import|unawaited)$/.test(file.writer())) sources.add(args[1]);
		return call(args);
	});
	const isRepeated = (bytes: Buffer, at: number): boolean => {
		const writer = file.writer();
		if (writer === "import") return true;
		if (writer === "task" || isInTimer()) return false;
		if (sources.size > 0) return writeIfEqual(file, bytes, at, sources);
		if (writer === "background" || !readAt(file, at, bytes.length).equals(bytes)) return false;
		file.onSkip();
		return true;
	};
	for (const name of ["write", "end"]) {
		wrap(stream, name, (call, args) => {
			const bytes = toBytes(args[0], args[1]);
			if (bytes === undefined || bytes.length === 0 || stream.start !== undefined) return call(args);
			if (position !== undefined && isRepeated(bytes, position)) {
				position += bytes.length;
				return call(["", ...args.slice(1)]);
			}
			position = undefined;
			file.onAppend();
			return call(args);
		});
	}
}

/** Of the resources whose callbacks Node.js runs, only a `Timeout` has this method. */
const isInTimer = (): boolean => "refresh" in executionAsyncResource();

function writeIfEqual(file: ReopenedFile, bytes: Buffer, position: number, sources: ReadonlySet<unknown>): boolean {
	const found = readAt(file, position, bytes.length);
	if (!found.equals(bytes.subarray(0, found.length))) return false;
	const isCopy = [...sources].every((source) => source instanceof ReadStream);
	if (found.length === bytes.length) {
		if (!isCopy) file.onSkip();
		return true;
	}
	// The program's own pipe may not have got this far. It will write the same bytes there if both copy a file.
	if (!isCopy) file.onAppend();
	withFile(file, (fd) => {
		for (let at = found.length; at < bytes.length;) at += writeSync(fd, bytes, at, bytes.length - at, position + at);
	});
	return true;
}

function readAt(file: ReopenedFile, position: number, length: number): Buffer {
	const bytes = Buffer.alloc(length);
	return withFile(file, (fd) => bytes.subarray(0, readSync(fd, bytes, 0, length, position)));
}

function withFile<T>({ path }: ReopenedFile, use: (fd: number) => T): T {
	const fd = openSync(path, "r+");
	try {
		return use(fd);
	} finally {
		closeSync(fd);
	}
}

export function toBytes(data: unknown, encoding?: unknown): Buffer | undefined {
	if (ArrayBuffer.isView(data)) return Buffer.from(data.buffer, data.byteOffset, data.byteLength);
	if (typeof data !== "string") return undefined;
	return Buffer.from(data, typeof encoding === "string" ? (encoding as BufferEncoding) : undefined);
}
