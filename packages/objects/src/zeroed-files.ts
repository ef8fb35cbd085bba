/**
 * Memory files that are filled with zeros. Clearing a used file takes about as long as computing a simple result, so a thread
 * that takes one has the next ones cleared in the background.
 */
import { writev, writevSync } from "node:fs";
import { realClock, type Timer } from "@skein/kernel";
import { DATA_OFFSET, OpenMemoryFile, SPARE_TIMEOUT_MS } from "./memory-file.js";

/** How many files are cleared before they are needed. */
const MAX_PREPARED_FILES = 3;
const ZERO_BYTES = 256 * 1024;

const ready = new Map<OpenMemoryFile, Timer>();
let clearing = 0;
let zeros: Uint8Array | undefined;

/** Undefined if this system has no such files. @throws the system error if there is no memory for it */
export function takeZeroedFile(byteLength: number): OpenMemoryFile | undefined {
	const cleared = takeReady(byteLength);
	const used = cleared === undefined ? OpenMemoryFile.reuse(byteLength) : undefined;
	clearAhead(byteLength);
	if (used === undefined) return cleared ?? OpenMemoryFile.createNew(byteLength);
	for (let done = 0; done < byteLength;)
		done += writevSync(used.place.file, zerosOf(byteLength - done), DATA_OFFSET + done);
	return used;
}

function takeReady(byteLength: number): OpenMemoryFile | undefined {
	const [file] = ready.keys();
	if (file === undefined) return undefined;
	ready.get(file)!.cancel();
	ready.delete(file);
	return file.resized(byteLength);
}

function clearAhead(byteLength: number): void {
	while (ready.size + clearing < MAX_PREPARED_FILES) {
		const file = OpenMemoryFile.reuse(byteLength);
		if (file === undefined) return;
		const drop = (): void => {
			ready.delete(file);
			file.close();
		};
		clearing += 1;
		writev(file.place.file, zerosOf(byteLength), DATA_OFFSET, (error, written) => {
			clearing -= 1;
			// Nobody waits for this file, so after a failure the next task just takes another.
			if (error !== null || written !== byteLength) drop();
			else ready.set(file, realClock.schedule(SPARE_TIMEOUT_MS, drop));
		});
	}
}

function zerosOf(byteLength: number): Uint8Array[] {
	zeros ??= new Uint8Array(ZERO_BYTES);
	const whole = new Array<Uint8Array>(Math.floor(byteLength / ZERO_BYTES)).fill(zeros);
	return [...whole, zeros.subarray(0, byteLength % ZERO_BYTES)];
}
