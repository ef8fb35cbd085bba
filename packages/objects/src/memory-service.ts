/**
 * Memory that a node holds for others. It is in a separate thread, so that copying it delays neither the main loop nor
 * tasks.
 */
import { nextTurn, SkeinError, untilAborted } from "@skein/kernel";
import { currentTask, distributed, type NodeService, serviceFunctions } from "@skein/runtime/seam";
import { checkBounds, copyToMove } from "./byte-parts.js";

/** How many bytes are overwritten in one turn of the event loop. This takes some milliseconds. */
const WIPE_CHUNK_BYTES = 16 * 1024 * 1024;

export class MemoryService implements NodeService {
	readonly name = "memory";
	readonly functions = serviceFunctions.memory;
	readonly runsOn = "thread";
	readonly module = import.meta.url;

	start(): void {}

	/** Nobody has to wait here, because the memory ends with the node. */
	async drain(): Promise<void> {}

	async close(): Promise<void> {}
}

/** The memory of this thread. The names cannot be guessed. */
export const held = new Map<string, Uint8Array>();

const origin = { module: import.meta.url, service: "memory" };

/** The memory exists as long as this call runs. It reports the name of the node. */
export const holdMemory = distributed(
	{ id: "skein/memory/hold", ...origin },
	async (id: string, size: number): Promise<void> => {
		const task = currentTask();
		const bytes = allocateBytes(size, task.node);
		held.set(id, bytes);
		task.report(task.node);
		await untilAborted(task.signal);
		held.delete(id);
		await wipe(bytes);
	},
);

export const readMemory = distributed(
	{ id: "skein/memory/read", ...origin },
	(id: string, offset: number, length: number): Uint8Array => {
		const bytes = find(id);
		checkBounds(bytes.length, offset, length);
		return copyToMove(bytes, offset, offset + length);
	},
);

export const writeMemory = distributed(
	{ id: "skein/memory/write", ...origin },
	(id: string, offset: number, written: Uint8Array): void => {
		const bytes = find(id);
		checkBounds(bytes.length, offset, written.length);
		bytes.set(written, offset);
	},
);

function find(id: string): Uint8Array {
	const bytes = held.get(id);
	if (bytes !== undefined) return bytes;
	throw new SkeinError("SKEIN_MEMORY_GONE", `node ${currentTask().node} does not hold this memory: it was freed`);
}

/** @throws SKEIN_MEMORY_FULL */
function allocateBytes(size: number, node: string): Uint8Array {
	try {
		return new Uint8Array(size);
	} catch (cause) {
		throw new SkeinError(
			"SKEIN_MEMORY_FULL",
			`node ${node} cannot allocate ${size} bytes at once: ${(cause as Error).message}; allocate several parts`,
			{ cause },
		);
	}
}

/** Overwrites the memory, so that whoever gets these pages next finds nothing. */
async function wipe(bytes: Uint8Array): Promise<void> {
	for (let at = 0; at < bytes.length; at += WIPE_CHUNK_BYTES) {
		bytes.fill(0, at, at + WIPE_CHUNK_BYTES);
		await new Promise<void>((resolve) => nextTurn(resolve));
	}
}
