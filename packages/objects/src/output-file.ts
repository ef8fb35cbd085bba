/**
 * The memory of a large array from `currentTask().output`: a memory file that the task writes through a mapping, and that
 * becomes its kept result. Every thread loads this module at its start, so it imports little.
 *
 * U1  the file is zero-filled, so neither the task nor a reader sees what an earlier call has left there. With `zeroed: false`
 *     it may keep what another such array of the same tenant has left.
 * U2  the task's mapping becomes copy-on-write before a reader can have the file, and at the latest when the task ends.
 * U3  the file is not reused while an array of the task or of a reader can be reached (F1).
 * U4  these arrays are in SharedArrayBuffers. V8 runs a full collection for every 64 MB of new ArrayBuffers, which takes longer
 *     than a loop over them. Detaching one would also slow down all typed arrays of the thread.
 */
import { closeSync, openSync } from "node:fs";
import { sendByCopy } from "@skein/codec";
import type { OutputMemory } from "@skein/runtime/seam";
import { reserveCallView, viewBudget } from "./call-views.js";
import { collectEventually } from "./collect-garbage.js";
import { mapForWriting, type WritableView } from "./map-memory.js";
import { DATA_OFFSET, MAX_SPARE_FILES, type MemoryFile, MIN_FILE_BYTES, OpenMemoryFile } from "./memory-file.js";
import type { Packing } from "./pack-value.js";
import { takeZeroedFile } from "./zeroed-files.js";

/** A multiple of the page size of every system. */
const PAGE_BYTES = 65_536;
/** Where the array starts in the object. The encoded value must fit before it. */
const ARRAY_START = PAGE_BYTES;
/** The memory of WebAssembly has at most 4 GiB, including the padding of a mapping. */
const MAX_BYTES = 4_000 * 1024 * 1024;
const MAX_SPARE_OUTPUTS = 32;

/** Undefined if the array is small, or if this system cannot map it. */
export function lendOutputFile(byteLength: number, tenant?: string): OutputMemory | undefined {
	if (byteLength <= MIN_FILE_BYTES || byteLength > MAX_BYTES) return undefined;
	const mapped = Math.ceil(byteLength / PAGE_BYTES) * PAGE_BYTES;
	let file: OpenMemoryFile | undefined;
	let writer: number | undefined;
	try {
		if (tenant !== undefined) file = OpenMemoryFile.reuse(ARRAY_START + mapped, tenant);
		file ??= takeZeroedFile(ARRAY_START + mapped);
		if (file === undefined) return undefined;
		// A lease does not notice mappings of its own descriptor (U3).
		writer = openSync(`/proc/self/fd/${file.place.file}`, "r+");
		const view = mapForWriting(writer, DATA_OFFSET + ARRAY_START, mapped, reserveCallView("written"));
		if (view !== undefined) return new OutputFile(file, writer, view, tenant);
	} catch {
		// The process has reached a limit for files, which ordinary memory does not have.
	}
	if (writer !== undefined) closeSync(writer);
	file?.close();
	return undefined;
}

/**
 * Stores the result of a task around its largest output array, which is not copied. The file stays open until the task has
 * ended. Undefined if the result has to be copied.
 */
export function storeAroundOutput(packing: Packing, lent: readonly OutputMemory[]): MemoryFile | undefined {
	const files = new Map<unknown, OutputFile>(
		lent.filter((one) => one instanceof OutputFile).map((one) => [one.buffer, one]),
	);
	const [largest] = packing.buffers.filter(({ buffer }) => files.has(buffer)).sort((a, b) => b.length - a.length);
	return largest && files.get(largest.buffer)!.store(packing, largest);
}

class OutputFile implements OutputMemory {
	readonly buffer: SharedArrayBuffer;
	readonly byteOffset: number;
	readonly #file: OpenMemoryFile;
	readonly #writer: number;
	readonly #view: WritableView;
	readonly #tenant: string | undefined;
	#isPrivate = false;

	constructor(file: OpenMemoryFile, writer: number, view: WritableView, tenant: string | undefined) {
		this.buffer = view.memory;
		this.byteOffset = view.start;
		this.#file = file;
		this.#writer = writer;
		this.#view = view;
		this.#tenant = tenant;
		sendByCopy(view.memory);
	}

	store(packing: Packing, array: Uint8Array): MemoryFile | undefined {
		const { place } = this.#file;
		const start = ARRAY_START + array.byteOffset - this.byteOffset;
		const isInFile = start >= ARRAY_START && start + array.length <= place.byteLength;
		// A small part of the array must not occupy the memory of all of it.
		if (!isInFile || 2 * array.length < place.byteLength || packing.encodedLength > ARRAY_START) return undefined;
		this.#isPrivate = this.#view.makePrivate();
		if (!this.#isPrivate) return undefined;
		this.#file.markAsOutput();
		const around = packing.around({ array, start, end: place.byteLength });
		around.store((bytes, at) => this.#file.write(bytes, at));
		return { ...place, byteLength: around.byteLength };
	}

	release(): void {
		// If this fails, the file has no reader, and U3 still holds.
		if (!this.#isPrivate) this.#view.makePrivate();
		closeSync(this.#writer);
		// A file becomes free only with the next collection, so the cache must span two of them.
		const wanted = (2 * viewBudget()) / this.buffer.byteLength;
		this.#file.rest(Math.max(MAX_SPARE_FILES, Math.min(MAX_SPARE_OUTPUTS, wanted)), this.#tenant);
		collectEventually(this.buffer.byteLength);
	}
}
