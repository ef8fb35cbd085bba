/** A batch travels to a neighbour without the large values that the neighbour has already. */
import { createHash } from "node:crypto";
import { ByteWriter, decodeValue, encodeValue, graphCount, kindsWritten } from "@skein/codec";
import { type Clock, SkeinError, type Timer } from "@skein/kernel";
import type { Batch, Piece } from "./batch.js";

interface SentPiece {
	readonly number: number;
	readonly data: unknown;
	readonly large?: readonly (readonly [key: string | undefined, name: string])[];
}

export interface SentBatch {
	readonly pieces: readonly SentPiece[];
	readonly energy: number;
	readonly replicas: number;
	/** The large values that the neighbour did not have, by their names. */
	readonly values?: ReadonlyMap<string, Uint8Array>;
}

/** @param findKnown returns which of these names the neighbour has, or undefined if it is of a release without names */
export async function packBatch(
	{ pieces, ...batch }: Batch,
	findKnown: (names: readonly string[]) => Promise<readonly string[] | undefined>,
): Promise<SentBatch> {
	const values = new Map<string, Uint8Array>();
	const sent = pieces.map(({ number, data }): SentPiece => {
		const { rest, large } = (data as PieceData).parts;
		for (const { name, bytes } of large) values.set(name, bytes);
		return large.length === 0
			? { number, data: rest }
			: { number, data: rest, large: large.map(({ key, name }) => [key, name]) };
	});
	if (values.size === 0) return { ...batch, pieces: sent };
	const known = await findKnown([...values.keys()]);
	if (known === undefined) {
		return { ...batch, pieces: pieces.map(({ number, data }) => ({ number, data: (data as PieceData).value })) };
	}
	for (const name of known) values.delete(name);
	return { ...batch, pieces: sent, values };
}

/** @throws SKEIN_TASK_LOST if a value is not here any more; then the pieces are given again */
export function unpackBatch({ pieces, values = new Map(), ...batch }: SentBatch, known: KnownData): Batch {
	for (const [name, bytes] of values) {
		// Otherwise somebody who may start jobs could change the data of others' jobs.
		if (nameOf(bytes) !== name)
			throw new SkeinError(
				"SKEIN_MESH_INVALID",
				"a value of a mesh job does not match its hash; it was damaged, or the sender gave a wrong hash",
			);
		known.keep(name, bytes, batch.energy);
	}
	const find = (name: string): Uint8Array => {
		const bytes = known.find(name) ?? values.get(name);
		if (bytes === undefined) throw new SkeinError("SKEIN_TASK_LOST", "a value of the job was evicted in the meantime");
		return bytes;
	};
	const unpack = ({ number, data, large = [] }: SentPiece): Piece => {
		return {
			number,
			data: new PieceData(
				data,
				large.map(([key, name]) => ({ key, name, bytes: find(name) })),
			),
		};
	};
	return { ...batch, pieces: pieces.map(unpack) };
}

/** A value of at least this size gets a name. */
const LARGE_VALUE_BYTES = 4 * 1024;
/** In an object or array with more members than this, they are not inspected one by one. */
const MAX_MEMBERS = 16;

interface LargeValue {
	/** The member of the object or array. It is undefined if the piece itself is the value. */
	readonly key: string | undefined;
	readonly name: string;
	readonly bytes: Uint8Array;
}

/**
 * The large values in the data of a piece travel as bytes with a name, which is the hash of these bytes. So a node that has
 * them gets only the name, and nodes that pass a piece on do not decode them.
 */
export class PieceData {
	/** The piece without its large values. */
	#rest: unknown;
	/** Undefined as long as nobody has looked for them. */
	#large: readonly LargeValue[] | undefined;

	constructor(rest: unknown, large?: readonly LargeValue[]) {
		this.#rest = rest;
		this.#large = large;
	}

	/** The piece as the program created it. */
	get value(): unknown {
		if (this.#large === undefined || this.#large.length === 0) return this.#rest;
		const values = new Map(this.#large.map(({ key, bytes }) => [key, decodeValue(bytes, 0, bytes.length)]));
		return values.has(undefined) ? values.get(undefined) : withMembers(this.#rest as object, values);
	}

	/** The piece in the form in which it travels. */
	get parts(): { readonly rest: unknown; readonly large: readonly LargeValue[] } {
		if (this.#large === undefined) {
			this.#large = findLarge(this.#rest);
			const isWhole = this.#large[0]?.key === undefined;
			const gone = new Map(this.#large.map(({ key }) => [key, undefined]));
			if (this.#large.length > 0) this.#rest = isWhole ? undefined : withMembers(this.#rest as object, gone);
		}
		return { rest: this.#rest, large: this.#large };
	}
}

const nameOf = (bytes: Uint8Array): string => createHash("sha256").update(bytes).digest("base64url");

function findLarge(value: unknown): readonly LargeValue[] {
	const members = hasFewMembers(value) ? Object.entries(value) : [[undefined, value] as const];
	const graphs = graphCount;
	const large = members.flatMap(([key, member]) => {
		const bytes = encodeLarge(member);
		return bytes === undefined ? [] : { key, name: nameOf(bytes), bytes };
	});
	// A cycle may lead from one member to the others, so they stay together.
	return graphCount === graphs ? large : [];
}

function hasFewMembers(value: unknown): value is object {
	if (typeof value !== "object" || value === null) return false;
	if (!Array.isArray(value) && Object.getPrototypeOf(value) !== Object.prototype) return false;
	const { length } = Object.keys(value);
	// An array with holes or named members, such as a match, cannot be rebuilt from a list of its members.
	return length <= MAX_MEMBERS && (!Array.isArray(value) || length === value.length);
}

/** The result is undefined if the value is small, or refers to something that only the codec of a call may pass on. */
function encodeLarge(value: unknown): Uint8Array | undefined {
	if (typeof value === "string" ? value.length < LARGE_VALUE_BYTES : typeof value !== "object" || value === null)
		return undefined;
	const writer = new ByteWriter();
	const before = kindsWritten;
	encodeValue(writer, value, "piece");
	const isLarge = writer.position >= LARGE_VALUE_BYTES && kindsWritten === before;
	return isLarge ? new Uint8Array(writer.bytes.subarray(0, writer.position)) : undefined;
}

/** A copy with other values for some members. Their order stays the same. */
function withMembers(value: object, members: ReadonlyMap<string | undefined, unknown>): unknown {
	const entries = Object.entries(value).map(([key, old]) => [key, members.has(key) ? members.get(key) : old] as const);
	return Array.isArray(value) ? entries.map(([, member]) => member) : Object.fromEntries(entries);
}

const MAX_CACHE_BYTES = 64 * 1024 * 1024;
/** A value is cached for this long, and as long again for each step that its pieces could still go. */
const RETENTION_MS = 30_000;
const MAX_STEPS = 9;

interface CachedValue {
	readonly bytes: Uint8Array;
	readonly retentionMs: number;
	until: number;
}

/**
 * A node keeps the large values of pieces that were there, by their names. Neighbours need not send them again, for example in the
 * next round of a job. The values together have a limited size. Each one is dropped when nobody has needed it for some
 * time, and sooner if it arrived with little energy, because then it is far from the program that uses it.
 */
export class KnownData {
	readonly #clock: Clock;
	readonly #maxSize: number;
	readonly #values = new Map<string, CachedValue>();
	#size = 0;
	#timer: Timer | undefined;

	constructor(clock: Clock, maxBytes = MAX_CACHE_BYTES) {
		this.#clock = clock;
		this.#maxSize = maxBytes;
	}

	/** How many bytes the values have together. */
	get size(): number {
		return this.#size;
	}

	/** @param energy how many more times the piece with this value may be passed on */
	keep(name: string, bytes: Uint8Array, energy: number): void {
		if (this.find(name) !== undefined || bytes.length > this.#maxSize) return;
		// What arrives may be a part of a larger message, which would stay in memory with it.
		const own = bytes.byteLength === bytes.buffer.byteLength ? bytes : new Uint8Array(bytes);
		const retentionMs = RETENTION_MS * (1 + Math.min(energy, MAX_STEPS));
		this.#values.set(name, { bytes: own, retentionMs, until: this.#clock.now() + retentionMs });
		this.#size += bytes.length;
		if (this.#size > this.#maxSize) this.#evict();
		this.#timer ??= this.#clock.schedule(RETENTION_MS, () => this.#dropOld());
	}

	has(name: string): boolean {
		return this.#values.has(name);
	}

	/** The value also stays longer, because it is needed. */
	find(name: string): Uint8Array | undefined {
		const cached = this.#values.get(name);
		if (cached !== undefined) cached.until = this.#clock.now() + cached.retentionMs;
		return cached?.bytes;
	}

	clear(): void {
		this.#timer?.cancel();
		this.#values.clear();
		this.#size = 0;
	}

	/** Drops the values whose time ends first. A part of the capacity stays free, so that this is seldom needed. */
	#evict(): void {
		const byEnd = [...this.#values].sort(([, one], [, other]) => one.until - other.until);
		for (const [name] of byEnd) {
			if (this.#size <= 0.75 * this.#maxSize) return;
			this.#drop(name);
		}
	}

	#dropOld(): void {
		const now = this.#clock.now();
		for (const [name, { until }] of this.#values) if (until <= now) this.#drop(name);
		this.#timer = this.#values.size === 0 ? undefined : this.#clock.schedule(RETENTION_MS, () => this.#dropOld());
	}

	#drop(name: string): void {
		this.#size -= this.#values.get(name)!.bytes.length;
		this.#values.delete(name);
	}
}
