/**
 * The arrays that a task gets from `currentTask().output`. A capability lends the memory of large ones. Whichever memory it
 * has, writes after the end of its task change only the array itself.
 */
import { SkeinError } from "@skein/kernel";
import type { OutputType } from "./task-roles.js";

/** The memory of one array. */
export interface OutputMemory {
	readonly buffer: ArrayBufferLike;
	readonly byteOffset: number;
	/** Called once, when the task has ended. The array must keep its contents, because the reply may not be encoded yet. */
	release(): void;
}

/** Lent memory is held until the task ends, so a task that asks in a loop gets ordinary arrays after this many. */
const MAX_LENT = 4;

/** The memory is zero-filled. With `tenant` it may instead have the contents of an array that was lent with the same one. */
let lend: (byteLength: number, tenant?: string) => OutputMemory | undefined = () => undefined;

/** Where `given` returns undefined, the array gets ordinary memory. */
export function provideOutputMemory(given: typeof lend): void {
	lend = given;
}

/**
 * @param lent the memory that the task holds. Undefined if it must get an ordinary array.
 * @throws SKEIN_CONFIG_INVALID
 */
export function createOutput<T>(
	Type: OutputType<T>,
	length: number,
	lent: OutputMemory[] | undefined,
	tenant?: string,
): T {
	if (typeof Type !== "function" || !(Type.BYTES_PER_ELEMENT > 0))
		throw invalid("Type must be a typed array class, such as Float64Array");
	if (!Number.isSafeInteger(length) || length < 0)
		throw invalid(`length must be an integer of at least 0, but is ${String(length)}`);
	const byteLength = length * Type.BYTES_PER_ELEMENT;
	const memory = lent !== undefined && lent.length < MAX_LENT ? lend(byteLength, tenant) : undefined;
	if (memory === undefined) return new Type(new ArrayBuffer(byteLength), 0, length);
	lent!.push(memory);
	return new Type(memory.buffer as ArrayBuffer, memory.byteOffset, length);
}

const invalid = (what: string): SkeinError =>
	new SkeinError("SKEIN_CONFIG_INVALID", `currentTask().output(Type, length): ${what}`);
