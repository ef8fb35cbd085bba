/**
 * Records which text of each of the program's files the loaders of this process have read. The record is a hash table in
 * shared memory that threads inherit, so it needs no messages.
 */
import { readFileSync } from "node:fs";
import { getEnvironmentData, setEnvironmentData } from "node:worker_threads";

const TABLE = "skein.loadedSources";
/** A slot has the hash of a path, and that of its text. A file that finds no slot is not recorded. */
const SLOT_COUNT = 16_384;
const MAX_PROBES = 64;
const EMPTY = 0n;
/** In place of the hash of a text, if the file was loaded in several versions. */
const MIXED = 1n;

/** Applies to this thread, and to those that it starts from now on. */
export function recordSources(): void {
	if (findTable() === undefined) setEnvironmentData(TABLE, new BigUint64Array(new SharedArrayBuffer(16 * SLOT_COUNT)));
}

/** Reads a file whose code is about to run. */
export function readSource(file: string): Buffer {
	const bytes = readFileSync(file);
	const slot = findSlot(file);
	if (slot === undefined) return bytes;
	const hash = hashOf(bytes);
	const earlier = Atomics.compareExchange(slot, 0, EMPTY, hash);
	if (earlier !== EMPTY && earlier !== hash) Atomics.store(slot, 0, MIXED);
	return bytes;
}

/** Whether each load of the file has read the text that it has now. Undefined if no load is recorded. */
export function isAsLoaded(file: string): boolean | undefined {
	const slot = findSlot(file);
	const hash = slot === undefined ? EMPTY : Atomics.load(slot, 0);
	return hash === EMPTY ? undefined : hash === hashOf(readFileSync(file));
}

const findTable = () => getEnvironmentData(TABLE) as BigUint64Array | undefined;

/** Finds or claims the slot of a file, and returns the part for the hash of its text. */
function findSlot(file: string): BigUint64Array | undefined {
	const table = findTable();
	if (table === undefined) return undefined;
	const key = hashOf(file);
	for (let probe = 0; probe < MAX_PROBES; probe += 1) {
		const at = 2 * Number((key + BigInt(probe)) % BigInt(SLOT_COUNT));
		const owner = Atomics.compareExchange(table, at, EMPTY, key);
		if (owner === EMPTY || owner === key) return table.subarray(at + 1, at + 2);
	}
	return undefined;
}

/** A thread that reads no such file need not load `node:crypto`. */
const hashOf = (data: string | Buffer): bigint =>
	process.getBuiltinModule("node:crypto").createHash("sha256").update(data).digest().readBigUInt64LE();
