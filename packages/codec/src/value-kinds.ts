/**
 * Kinds of values that capabilities add: instances of their classes that may occur in arguments and results, at any
 * depth, like plain data. The codec knows such a kind only by its tag.
 *
 * Each thread has one table, as for functions, because modules register kinds when they are imported.
 */
import { CLASS_KIND, globalSlot, SHARED_KIND } from "@skein/kernel";
import { isOfClass } from "./class-table.js";
import type { Decoding } from "./decoding.js";
import type { Encoding } from "./encoding.js";
import { GRAPH_KIND, readGraph, readGraphMessage, writeGraph } from "./graph.js";
import { CUSTOM_FORM, readInstance } from "./instances.js";
import { completeValue, LateValue, late, withoutLate } from "./late-values.js";
import { Refusal } from "./refusal.js";
import { GRAPH, VALUE_KIND } from "./tags.js";
import { readText, writeText } from "./text.js";

/** A custom serialization for a kind of value, for `defineValueKind`. */
export interface ValueKind<T = unknown> {
	/** Unique, and the same in every program: `"skein.actor"`. */
	readonly tag: string;
	/**
	 * Returns whether a value belongs to this kind. It is called only for class instances and functions, which could not
	 * be sent otherwise.
	 */
	is(value: unknown): boolean;
	/**
	 * Returns what is sent in place of the value. Undefined: its parts are. For the value itself, `copies` is then that of
	 * its own kind.
	 */
	replace?(value: T):
		| {
				/** The value that is sent instead. */
				readonly by: unknown;
		  }
		| undefined;
	/** Writes the parts from which `read` rebuilds the value. The parts may be any values that can be sent. */
	write(value: T, out: PartWriter): void;
	/**
	 * How many bytes of the data behind the value each node already has, by the node's name. Calls prefer such nodes.
	 * Called only for values that are arguments themselves, not for values inside arguments.
	 */
	copies?(value: T): Readonly<Record<string, number>>;
	/** Returns what the receiver gets. If it returns a promise, the function starts after the promise has resolved. */
	read(input: PartReader): unknown;
}

/** Collects the parts of a value in `ValueKind.write`. */
export interface PartWriter {
	/** Appends a part, which may be any sendable value. */
	add(part: unknown): void;
}

/** Provides the parts of a value in `ValueKind.read`. */
export interface PartReader {
	/** Returns the next part, or undefined after the last one. */
	next(): unknown;
}

interface Table {
	readonly kinds: Map<string, ValueKind>;
	/** Kinds whose modules are imported when their first value arrives. */
	readonly modules: Map<string, () => Promise<unknown>>;
}

const table: Table = globalSlot("skein.value-kinds", () => ({ kinds: new Map(), modules: new Map() }));

/** From now on this thread can send and receive values of the kind. A kind with the same tag is replaced. */
export function registerValueKind<T>(kind: ValueKind<T>): void {
	table.kinds.set(kind.tag, kind as ValueKind);
}

/**
 * `load` imports the module that registers the kind. It is called when a thread that has not imported the module gets
 * its first value of the kind.
 */
export function provideValueKind(tag: string, load: () => Promise<unknown>): void {
	table.modules.set(tag, load);
}

export function findValueKind(value: unknown): ValueKind | undefined {
	for (const kind of table.kinds.values()) if (kind.is(value)) return kind;
	return undefined;
}

/**
 * The checks of contracts use this. It is also true for a value of the kind that is still being read. A shared value
 * arrives as its contents, and a contract does not have their type, so every value fits there.
 */
export function isOfKind(value: unknown, tag: string): boolean {
	if (tag === SHARED_KIND) return true;
	if (value instanceof LateValue) return value.tag === tag;
	return tag.startsWith(CLASS_KIND) ? isOfClass(value, tag) : table.kinds.get(tag)?.is(value) === true;
}

/**
 * Binds what is done after an import to the task that runs now. The pool sets `to`, because reading a value may need calls,
 * which the task's node creates.
 */
export const boundReading: { to: <T>(read: () => T) => () => T } = { to: (read) => read };

/** Returns the placer of the runtime whose message is being decoded. Undefined if that is the current runtime. */
export let readingFor: (() => object) | undefined;

/** Decodes a message of a runtime that may not be the current one. */
export function readFor<T>(placer: typeof readingFor, decode: () => T): T {
	const outer = readingFor;
	readingFor = placer;
	try {
		return decode();
	} finally {
		readingFor = outer;
	}
}

/** Resolves when this thread has imported the module of a kind. Undefined while it imports none. */
export let kindLoading: Promise<void> | undefined;

/** How many values of kinds this thread has written. */
export let written = 0;

/** Returns false if the value belongs to no kind, or cannot be sent yet and a note is enough. */
export function writeKind(encoding: Encoding, value: unknown): boolean {
	if (table.kinds.size === 0 || encoding.isTrial) return false;
	const kind = findValueKind(value);
	if (kind === undefined) return false;
	const parts: unknown[] = [];
	try {
		const other = kind.replace?.(value);
		if (other !== undefined) {
			encoding.encode(encoding, other.by);
			written += 1;
			return true;
		}
		kind.write(value, { add: (part) => void parts.push(part) });
	} catch (error) {
		if (encoding.lenient) return false;
		throw error;
	}
	writeParts(encoding, value, { tag: kind.tag, parts });
	written += 1;
	return true;
}

export function writeKindTag(encoding: Encoding, tag: string): void {
	encoding.writeByte(VALUE_KIND);
	writeText(encoding.writer, tag);
}

export function writeParts(
	encoding: Encoding,
	value: unknown,
	{ tag, parts }: { readonly tag: string; readonly parts: readonly unknown[] },
): void {
	writeKindTag(encoding, tag);
	if (encoding.graph === undefined) {
		encoding.encode(encoding, parts);
		return;
	}
	encoding.openKinds ??= new Set();
	if (encoding.openKinds.has(value)) {
		throw new Refusal(
			"SKEIN_CODEC_UNSENDABLE",
			"a cycle cannot pass through an instance that has its own write and read",
		);
	}
	encoding.openKinds.add(value);
	try {
		writeGraph(encoding, parts);
	} finally {
		encoding.openKinds.delete(value);
	}
}

/** Returns what stands for a value of a kind. Undefined if the value is to be read as usual. */
export type ReadKindAs = (tag: string, parts: readonly unknown[]) => unknown;

/** Set while a message is decoded that is not for its receiver. */
let readAs: ReadKindAs | undefined;

/** A placeholder for a value of a kind, in a message that is decoded only for display. */
class UnreadValue {
	readonly #tag: string;

	constructor(tag: string) {
		this.#tag = tag;
	}

	[Symbol.for("nodejs.util.inspect.custom")](): string {
		return `[${this.#tag}]`;
	}
}

/** Decodes a message for display. Values of kinds are only named, because reading one may open or fetch something. */
export const decodeForDisplay = <T>(decode: () => T): T => readKindsAs((tag) => new UnreadValue(tag), decode);

/** Decodes a message with substitutes for values of kinds. */
export function readKindsAs<T>(read: ReadKindAs, decode: () => T): T {
	readAs = read;
	try {
		return decode();
	} finally {
		readAs = undefined;
	}
}

export function readKind(decoding: Decoding, decode: (decoding: Decoding) => unknown): unknown {
	const tag = readText(decoding);
	const lateBefore = late?.values.length ?? 0;
	const isGraph = decoding.references !== undefined && decoding.bytes[decoding.position] === GRAPH;
	if (isGraph) decoding.take(1);
	const parts = isGraph ? readGraph(decoding, decode) : decode(decoding);
	if (!Array.isArray(parts)) return decoding.fail(`a value of kind ${tag} without parts`);
	if (tag === GRAPH_KIND) return readGraphMessage(decoding, decode);
	// A `read` function must not see placeholders.
	const values = late?.values.slice(lateBefore) ?? [];
	if (tag.startsWith(CLASS_KIND)) {
		const isShown = readAs !== undefined;
		if (parts[1] !== CUSTOM_FORM || values.length === 0) return readInstance(decoding, { tag, parts }, isShown);
		const complete = completeValue(parts, { values, check: undefined });
		return LateValue.unless(
			tag,
			complete.then(() => readInstance(decoding, { tag, parts }, isShown)),
		);
	}
	const other = readAs?.(tag, parts);
	if (other !== undefined) return other;
	const kind = table.kinds.get(tag);
	if (kind !== undefined && values.length === 0) return LateValue.unless(tag, read(kind, parts));
	const loading = kind === undefined ? loadKind(decoding, tag) : undefined;
	const placer = readingFor;
	const readNow = boundReading.to(() => {
		const registered = table.kinds.get(tag);
		if (registered === undefined) throw new Error(`the module of value kind ${tag} does not register it`);
		return readFor(placer, () => read(registered, parts));
	});
	const complete = values.length === 0 ? undefined : completeValue(parts, { values, check: undefined });
	return LateValue.unless(tag, Promise.all([loading, complete]).then(readNow));
}

function loadKind(decoding: Decoding, tag: string): Promise<unknown> {
	const load = table.modules.get(tag);
	if (load === undefined) return decoding.fail(`unknown value kind ${tag}; import the module that defines it`);
	const loading = load();
	const settled = loading.then(noMore, noMore);
	kindLoading = settled;
	function noMore(): void {
		if (kindLoading === settled) kindLoading = undefined;
	}
	return loading;
}

function read(kind: ValueKind, parts: readonly unknown[]): unknown {
	let at = 0;
	return withoutLate(() => kind.read({ next: () => parts[at++] }));
}
