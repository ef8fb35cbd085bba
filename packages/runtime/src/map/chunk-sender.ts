/** Turns items of a map into a call: it packs those that can travel together, and chooses the plan. */
import { hasMarked, unmark, ValueNotReady, ValuePacker } from "@skein/codec";
import { type FunctionCodec, genericCodec } from "@skein/codec/typed";
import { type ChunkMessage, exploreWatch, NO_BYTES } from "@skein/kernel";
import type { RegisteredFunction } from "@skein/registry";
import type { CallPlan } from "../call/call-plan.js";
import { joinStacks } from "../call/join-stacks.js";
import type { PlanOverrides } from "../call/merge-options.js";
import { createHandle, type JoinHandle } from "../call/task-handle.js";
import type { Caller } from "../caller.js";
import { copyArguments } from "../kept/call-arguments.js";
import { findArgumentStreams } from "../stream/streamed-call.js";
import { asArguments, type CapturedVariables, decodeCaptured, encodeCaptured } from "./captured-variables.js";
import { ChunkCall } from "./chunk-call.js";
import type { ItemRange } from "./item-range.js";
import type { MapPacer } from "./map-pacer.js";
import { MAX_PACKED_BYTES } from "./pulled-items.js";

/** How often a lost item of an idempotent function is retried, if `retries` is not set. */
const DEFAULT_RETRIES = 2;
/** A task asks its node for the number of threads at most this often. */
const THREADS_INTERVAL_MS = 100;

/** What a map needs of its spawner. */
export interface MapHost {
	readonly caller: Caller;
	readonly entry: RegisteredFunction;
	readonly captured: readonly unknown[];
	/** The options of `place()`. */
	readonly overrides: PlanOverrides | undefined;
	/** Where the program started the map. */
	readonly site: { stack?: string };
	planWith(overrides: PlanOverrides | undefined): CallPlan;
	/** Undefined if neither the function, nor the configuration, nor `place()` sets `retries`. */
	statedRetries(): number | undefined;
	/** Makes an ordinary call. */
	spawn(overrides: PlanOverrides | undefined, args: unknown[]): JoinHandle<unknown>;
}

/** Items that can share a call. */
export interface PackedItems {
	readonly count: number;
	readonly first: unknown;
	/** The further items. */
	readonly packed: Uint8Array;
}

export interface SentChunk {
	readonly handle: JoinHandle<unknown>;
	/** Undefined for an ordinary call. */
	readonly call: ChunkCall | undefined;
	/** How often the items have been lost if the call is lost. Undefined if the dispatcher makes all their retries. */
	readonly losses: number | undefined;
}

export class ChunkSender {
	/** The response to a thread that asks for the captured variables. */
	readonly encodedVariables: Uint8Array;
	#captured: CapturedVariables;
	readonly #host: MapHost;
	readonly #pacer: MapPacer;
	readonly #omitsItem: boolean;
	readonly #overrides = new Map<number, PlanOverrides>();
	#decoded: readonly unknown[] | undefined;
	#entry: RegisteredFunction;
	#packer: ValuePacker | undefined;
	#isSupported = true;
	#queriedAt = Number.NEGATIVE_INFINITY;
	/** The encoded size of the arguments of the last call. */
	#argumentBytes = 0;

	/** @throws SKEIN_CODEC_UNSENDABLE, SKEIN_CODEC_LIMIT for a captured variable */
	constructor(host: MapHost, pacer: MapPacer) {
		const { entry, captured } = host;
		this.#host = host;
		this.#pacer = pacer;
		this.#captured = encodeCaptured(captured);
		this.encodedVariables = this.#captured.encoded;
		this.#entry = this.#measuredEntry();
		// TypeScript accepts a function without parameters here, but its contract would refuse an argument.
		const check = entry.codec.generated?.checkArguments;
		const skip = Number.POSITIVE_INFINITY;
		this.#omitsItem = check?.([...captured, undefined], skip)?.argument === 0 && check(captured, skip) === undefined;
	}

	/** False if each item needs a call of its own. A call has one timer, and is preempted as a whole. */
	get allowsChunks(): boolean {
		const { timeout, runTimeout, request } = this.#plan;
		return this.#isSupported && timeout === 0 && runTimeout === 0 && request.preemptible !== true;
	}

	get isIdempotent(): boolean {
		return this.#plan.idempotent;
	}

	get retries(): number {
		return this.isIdempotent ? (this.#host.statedRetries() ?? DEFAULT_RETRIES) : 0;
	}

	/** From now on it makes only calls that every release understands. */
	sendSingly(): void {
		this.#isSupported = false;
	}

	/** Packs as many of the first items as can share a call, at least one. The result is valid until the next use. */
	pack({ from, items: given, copies }: ItemRange): PackedItems {
		if (copies?.count === given.length && !this.#omitsItem) return copies;
		const items = copies?.values(from, given.length) ?? given;
		if (items.length === 1) return { count: 1, first: items[0], packed: NO_BYTES };
		this.#packer ??= new ValuePacker(MAX_PACKED_BYTES);
		const packer = this.#packer;
		packer.clear();
		// Only plain data is certain not to fail the others, and to be there if it has to be sent again.
		const isPlain = this.#omitsItem || packer.add(items[0]);
		packer.clear();
		for (let at = 1; isPlain && at < items.length && packer.add(this.#omitsItem ? undefined : items[at]);) at += 1;
		return { count: 1 + packer.count, first: items[0], packed: packer.bytes() };
	}

	/** @throws what `spawnFn` throws for the first item, before anything is sent */
	send(chunk: PackedItems, range: ItemRange, onMessage: (message: ChunkMessage) => void): SentChunk {
		const { count, first, packed: items } = chunk;
		const { attempts, copies, mayHaveRun = false } = range;
		const { caller, site } = this.#host;
		if (!this.#isSupported && this.#captured.part.length > 0) {
			this.#captured = asArguments(this.#allVariables());
			this.#entry = this.#measuredEntry();
		}
		const retries = Math.max(0, this.retries - range.losses);
		// A copy that may be sent again must keep its buffers. A node of 0.3.0 refuses captured variables.
		if (copies !== undefined && (retries > 0 || this.#captured.part.length > 0)) unmark(first);
		// The map makes the last retry itself, so that it can isolate the item.
		const keepsRetry = count === 1 && retries > 0 && (copies !== undefined || !hasMarked(first));
		const losses = count > 1 ? 1 : keepsRetry ? this.retries : undefined;
		const overrides = this.#overridesFor(count > 1 ? undefined : retries - Number(keepsRetry));
		const { budget } = this.#pacer;
		const asksThreads = caller.threads === undefined && this.#isQueryDue();
		const section = { attempts, budget, omitsItem: this.#omitsItem, asksThreads, captured: this.#captured.part, items };
		const plan = this.#host.planWith(overrides);
		const call = new ChunkCall({ entry: this.#entry, plan, section, caller, site, mayHaveRun, onMessage });
		const handle = createHandle<unknown>(caller, call);
		const item = this.#omitsItem ? [] : [first];
		const args = [...this.#captured.args, ...item];
		try {
			caller.start(call, args);
			this.#pacer.sentBytes((this.#argumentBytes + items.length) / count);
		} catch (error) {
			if (findArgumentStreams(item) !== undefined) {
				const streamed = this.#host.spawn(this.#overridesFor(retries), [...this.#allVariables(), first]);
				return { handle: streamed, call: undefined, losses: undefined };
			}
			if (ValueNotReady.in(error) === undefined) {
				unmark(item);
				throw joinStacks(error, site, this.#entry.id);
			}
			caller.begin!(call as never, copyArguments(args));
		}
		exploreWatch.spawned?.(call);
		return { handle, call, losses };
	}

	get #plan(): CallPlan {
		return this.#host.planWith(this.#host.overrides);
	}

	#allVariables(): readonly unknown[] {
		this.#decoded ??= decodeCaptured(this.#captured);
		return this.#decoded;
	}

	#isQueryDue(): boolean {
		const now = this.#host.caller.clock.now();
		if (now < this.#queriedAt + THREADS_INTERVAL_MS) return false;
		this.#queriedAt = now;
		return true;
	}

	/**
	 * The dispatcher retries a single item. It must not repeat several, because some of them may have been handed back.
	 * @param retries undefined for several items
	 */
	#overridesFor(retries: number | undefined): PlanOverrides | undefined {
		const { overrides } = this.#host;
		if (!this.isIdempotent) return overrides;
		const key = retries ?? -1;
		let own = this.#overrides.get(key);
		if (own === undefined) {
			own = { ...overrides, retries: retries ?? 0, idempotent: retries !== undefined };
			this.#overrides.set(key, own);
		}
		return own;
	}

	/** The function with a codec that notes sizes. Arguments without all captured variables do not fit the contract. */
	#measuredEntry(): RegisteredFunction {
		const { entry } = this.#host;
		const encoder = this.#captured.part.length === 0 ? entry.codec : genericCodec;
		const codec: FunctionCodec = {
			...entry.codec,
			encodeArguments: (writer, args) => {
				const { position } = writer;
				const isTyped = encoder.encodeArguments(writer, args);
				this.#argumentBytes = writer.position - position + sizeOf(writer.attachments);
				return isTyped;
			},
			decodeResult: (range, isTyped) => {
				this.#pacer.receivedBytes(range.end - range.start + sizeOf(range.attachments));
				return entry.codec.decodeResult(range, isTyped);
			},
		};
		return { ...entry, codec };
	}
}

/** Shared memory is not copied, so it does not count. */
const sizeOf = (buffers: readonly { readonly byteLength: number }[] = []): number =>
	buffers.reduce((sum, buffer) => sum + (buffer instanceof SharedArrayBuffer ? 0 : (buffer.byteLength ?? 0)), 0);
