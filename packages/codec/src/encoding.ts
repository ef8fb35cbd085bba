/**
 * One message being encoded: its writer, the current depth, the shapes defined so far, and what happens to a value that
 * cannot be sent.
 *
 * A *strict* encoding refuses such a value. A *lenient* one, for what a task threw, puts a note in its place.
 *
 * C1  An object that is reached twice without a cycle is sent twice. Keeping identity would cost a map entry for every
 *     object. Up to WATCHED_DEPTH nothing is remembered. A cycle soon gets deeper than that, and deeper containers are
 *     compared with their ancestors. If one is found, the message is encoded again as a graph (graph.ts).
 * C2  Each lap through a cycle writes its contents again, so a message of more than SMALL_BYTES also remembers the first
 *     container at each new depth. Only if one of these comes twice are ancestors compared from there on.
 */
import type { ByteWriter } from "./byte-writer.js";
import type { CodecLimits } from "./limits.js";
import { noteFor, Refusal, reasonAgainst } from "./refusal.js";
import { writeText } from "./text.js";

const WATCHED_DEPTH = 32;
const EARLY_DEPTH = 3;
/** A lenient encoding follows each path through a value with cycles, and there can be billions. After so many containers it stops. */
const MAX_VISITS_AFTER_CYCLE = 10_000;
const SMALL_BYTES = 16 * 1024;
const LARGE_BUFFER_BYTES = 1024 * 1024;

/** Numbers the containers of a graph. */
export interface Numbering {
	/** Returns false if it wrote a reference in the container's place. */
	enter(encoding: Encoding, container: object): boolean;
}

export interface EncodingOptions {
	readonly limits: CodecLimits;
	readonly lenient: boolean;
	/** True if it only finds out whether a value can be sent. It then refuses value kinds, whose `write` has effects. */
	readonly isTrial?: boolean;
	/** Encodes any value into this encoding. Containers use it for their members. */
	readonly encode: (encoding: Encoding, value: unknown) => void;
}

export class Encoding {
	readonly writer: ByteWriter;
	readonly limits: CodecLimits;
	readonly lenient: boolean;
	readonly encode: (encoding: Encoding, value: unknown) => void;
	depth = 0;
	/** Indexed by slot. Created when the first object is written. */
	shapes: (readonly string[] | undefined)[] | undefined = undefined;
	/** Up to this depth, `enter` does not look for cycles. */
	unwatched: number;
	start: number;
	/** The containers around the current one, from `unwatched` on. */
	ancestors: object[] | undefined = undefined;
	/** Up to this size, `enter` does not examine the message. */
	private uncheckedBytes: number;
	/** See C2. While this is set, `unwatched` is the next new depth. */
	private deepest: object[] | undefined = undefined;
	readonly isTrial: boolean;
	/** True if it refuses errors and instances of `sendable` classes, whose decoding depends on the receiver. */
	isPlainOnly = false;
	/** Set while a graph is written. */
	graph: Numbering | undefined = undefined;
	/** In a graph, the values of kinds whose parts are being written. */
	openKinds: Set<unknown> | undefined = undefined;
	/** False if a thrown value keeps its notes, and is not written a second time to carry what they stand for. */
	repairsLosses = true;
	/** True if simple non-enumerable fields of errors are also written as ordinary fields, which 0.3.0 reads (error-extras.ts, X4). */
	repeatsExtras = false;
	/** How often `noteLoss` was called. */
	losses = 0;
	/** Set once a lenient encoding has found a cycle. `seen` has the containers that came after the limit of visits. */
	afterCycle: { visits: number; readonly seen: Set<object> } | undefined = undefined;
	/** How many bytes the large non-enumerable fields of errors take so far. */
	hiddenBytes = 0;
	/** True once an object was written as a key of a Map or a member of a Set. */
	hasObjectKeys = false;

	constructor(writer: ByteWriter, options: EncodingOptions) {
		this.writer = writer;
		this.limits = options.limits;
		this.lenient = options.lenient;
		this.encode = options.encode;
		this.isTrial = options.isTrial === true;
		this.start = writer.position;
		this.uncheckedBytes = Math.min(SMALL_BYTES, options.limits.maxBytes);
		this.unwatched = options.lenient ? 0 : Math.min(WATCHED_DEPTH, options.limits.maxDepth);
	}

	/**
	 * Starts another message at the writer's position. This is cheaper than a new object, because most values leave
	 * nothing to clear.
	 */
	restart(): void {
		this.start = this.writer.position;
		this.depth = 0;
		this.shapes = undefined;
		this.ancestors = undefined;
		this.hiddenBytes = 0;
		this.hasObjectKeys = false;
	}

	/** Enters a container of `count` members. Returns false if a note or a reference was written in its place. */
	enter(container: object, count: number): boolean {
		if (count > this.limits.maxCollection) {
			return this.refuseSize(`a collection of ${count} members exceeds the limit of ${this.limits.maxCollection}`);
		}
		if (this.writer.position - this.start > this.uncheckedBytes) this.noteSize();
		if (this.depth >= this.unwatched && !this.watch(container)) return false;
		this.depth += 1;
		return true;
	}

	leave(): void {
		this.depth -= 1;
	}

	/** Discards what was written after `position`. The shapes defined there never reach a decoder. */
	rewind(position: number, depth: number): void {
		this.writer.position = position;
		this.depth = depth;
		this.shapes = undefined;
		if (depth === 0) this.hiddenBytes = 0;
	}

	/**
	 * Throws for a value that cannot be sent. In a lenient encoding it writes a note in the value's place and returns
	 * false instead.
	 */
	refuse(value: unknown): false {
		if (!this.lenient) throw new Refusal("SKEIN_CODEC_UNSENDABLE", reasonAgainst(value));
		return this.note(noteFor(value));
	}

	refuseSize(reason: string): false {
		if (!this.lenient) throw new Refusal("SKEIN_CODEC_LIMIT", reason);
		return this.note(`[${reason}]`);
	}

	/** Whether this is the part of a thrown value that 0.3.0 must be able to decode. */
	get isLegacy(): boolean {
		return this.lenient && this.graph === undefined;
	}

	/** Writes a note for something that only a graph can carry. */
	noteLoss(text: string): false {
		this.losses += 1;
		return this.note(text);
	}

	/** Sets the graph whose containers are being written. */
	useGraph(graph: Numbering | undefined): void {
		this.graph = graph;
		this.watchFrom(0);
	}

	/** Each lap through a cycle copies the buffers on it, so cycles are looked for earlier once a large one is found. */
	noteBuffer(bytes: number): void {
		if (bytes >= LARGE_BUFFER_BYTES && this.depth >= EARLY_DEPTH && this.depth < this.unwatched)
			this.watchFrom(this.depth);
	}

	writeByte(byte: number): void {
		const { writer } = this;
		writer.ensure(1);
		writer.bytes[writer.position++] = byte;
	}

	/** Throws if `bytes` more bytes would exceed the limit. */
	claim(bytes: number): void {
		if (this.writer.position - this.start + bytes > this.limits.maxBytes) throw this.tooLarge();
	}

	/** Like `claim`, for a long string. Each lap through a cycle would copy it, as it would a buffer. */
	claimText(length: number): void {
		this.claim(length);
		this.noteBuffer(length);
	}

	tooDeep(): Refusal {
		return new Refusal("SKEIN_CODEC_LIMIT", `nested deeper than ${this.limits.maxDepth}`, { cycle: "possible" });
	}

	private tooLarge(): Refusal {
		return new Refusal("SKEIN_CODEC_LIMIT", `the encoded value exceeds the limit of ${this.limits.maxBytes} bytes`, {
			cycle: "possible",
		});
	}

	private note(text: string): false {
		writeText(this.writer, text);
		return false;
	}

	private noteSize(): void {
		this.claim(0);
		this.uncheckedBytes = this.limits.maxBytes;
		const isWatching = this.depth >= this.unwatched;
		this.watchFrom(Math.min(this.depth, this.unwatched));
		if (!isWatching) this.deepest = [];
	}

	private watchFrom(depth: number): void {
		this.deepest = undefined;
		this.unwatched = depth;
		// The next message gets a new encoding, so that `restart` need not undo this.
		if (this.writer.encoder === this) this.writer.encoder = undefined;
	}

	private watch(container: object): boolean {
		if (this.depth >= this.limits.maxDepth) {
			if (!this.lenient) throw this.tooDeep();
			return this.note(`[${this.tooDeep().reason}]`);
		}
		if (this.graph !== undefined) return this.graph.enter(this, container);
		if (this.deepest !== undefined && this.depth < WATCHED_DEPTH && !this.deepest.includes(container)) {
			this.deepest.push(container);
			this.unwatched = this.depth + 1;
			return true;
		}
		if (this.deepest !== undefined) this.watchFrom(this.depth);
		const ancestors = this.ancestors ?? [];
		this.ancestors = ancestors;
		const above = this.depth - this.unwatched;
		for (let i = 0; i < above; i++) {
			if (ancestors[i] !== container) continue;
			if (!this.lenient) throw new Refusal("SKEIN_CODEC_UNSENDABLE", "a cycle", { cycle: "found" });
			this.afterCycle ??= { visits: 0, seen: new Set() };
			return this.noteLoss("[cycle]");
		}
		const { afterCycle } = this;
		if (afterCycle !== undefined && ++afterCycle.visits > MAX_VISITS_AFTER_CYCLE) {
			if (afterCycle.seen.has(container)) return this.noteLoss("[repeated]");
			afterCycle.seen.add(container);
		}
		ancestors[above] = container;
		return true;
	}
}
