/**
 * The memory over which an output array is mapped, for one call that writes or reads it. Its file is reused only after the garbage
 * collector has unmapped all such views, and V8 does not collect for shared memory by itself.
 *
 * V1  a full collection takes as long as the heap is large, and discards the optimized code of long loops. Most views die young,
 *     so a minor collection comes first. It frees a growable SharedArrayBuffer, but never the memory of WebAssembly.
 * V2  a full collection runs when the views that are still mapped reach the budget.
 */
import { findMachine, findSystemCalls, lazySystemCalls, platform } from "@skein/kernel";
import { collectAll, collectYoung } from "./collect-garbage.js";
import { type ReserveMemory, reserveWebAssembly } from "./map-memory.js";

/** Counted separately, because a thread often reads what it has written, and both views hold the same memory. */
type ViewUse = "read" | "written";

/** Bounds the number of small views. */
const MIN_VIEW_BYTES = 16 * 1024 * 1024;
/** With this flag, `msync` does nothing, and fails if the address is not mapped. */
const MS_ASYNC = 1;
/** V1 is tested only on Node.js. */
const IS_NODE = !platform.isBun && !platform.isDeno;

/** The views since the last full collection, by address. */
const views = new Map<number, { readonly use: ViewUse; readonly bytes: number }>();
let sinceCollection = { read: 0, written: 0 };
let budget: number | undefined;

/** How many bytes of unused views a thread may have mapped. */
export function viewBudget(): number {
	if (budget !== undefined) return budget;
	const { memory, cores } = findMachine();
	budget = Math.min(2 ** 30, memory / cores / 16);
	return budget;
}

export const reserveCallView =
	(use: ViewUse): ReserveMemory =>
	(byteLength) => {
		const bytes = Math.max(MIN_VIEW_BYTES, byteLength);
		collectBefore(use, bytes);
		const memory = IS_NODE ? reserveGrowable(byteLength) : reserveWebAssembly(byteLength);
		if (memory !== undefined) views.set(findSystemCalls()!.addressOf(memory), { use, bytes });
		return memory;
	};

function collectBefore(use: ViewUse, bytes: number): void {
	sinceCollection[use] += bytes;
	if (mappedBytes(use) + bytes >= viewBudget()) {
		views.clear();
		collectAll();
	} else if (IS_NODE && sinceCollection[use] >= viewBudget() / 2) collectYoung();
	else return;
	sinceCollection = { read: 0, written: 0 };
}

const findMsync = lazySystemCalls((system) => system.declare("int msync(intptr_t, size_t, int)"));

/**
 * Asks the kernel, because a weak reference would keep a view alive in a minor collection. If something else was mapped at a
 * view's address meanwhile, the full collection only comes earlier.
 */
function mappedBytes(wanted: ViewUse): number {
	let sum = 0;
	for (const [address, { use, bytes }] of views) {
		if (findMsync()!(address, 1, MS_ASYNC) !== 0) views.delete(address);
		else if (use === wanted) sum += bytes;
	}
	return sum;
}

function reserveGrowable(byteLength: number): SharedArrayBuffer | undefined {
	try {
		return new SharedArrayBuffer(byteLength, { maxByteLength: byteLength });
	} catch {
		// The process has too few addresses.
		return undefined;
	}
}
