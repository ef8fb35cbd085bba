/**
 * The result of one call whose caller has asked for it to stay where it is computed.
 *
 * K1  the node offers a large result while its task still runs, and the caller takes it over. So the memory always has
 *     an owner: if the caller ends, so do the task and its offer.
 * K2  a node that does not know `keep`, or learned of it too late, sends the value. This node then keeps it.
 * K3  a failed call is printed like any other if nobody needed its value and nobody has awaited it.
 */
import { ByteWriter, decodeValue, encodeValue, ValueNotReady } from "@skein/codec";
import { creditFrame, type Frame, findPayload, isSkeinError, KEPT_STREAM, TO_CALLEE } from "@skein/kernel";
import type { HandleOwner, OutgoingCall } from "../call/outgoing-call.js";
import type { CallInputs } from "./call-arguments.js";
import { Lineage, type LineageOptions } from "./lineage.js";
import { type KeptOffer, openObjectStore, type StoredObject } from "./object-store.js";
import { type KeptValue, type ResultOf, SharedValue, SMALL_VALUE_BYTES } from "./shared-value.js";

/** Each value in a frame has a length prefix. */
const LENGTH_BYTES = 4;
const ignore = (): void => undefined;

/** The frame with which the caller declines the offered result, and requests the value instead. */
export const declineFrame = (call: number): Frame =>
	creditFrame(TO_CALLEE.credit, call, KEPT_STREAM, { items: 1, bytes: 0 });

/**
 * What a task reports in a frame of KEPT_STREAM: where its result is, or the id of an object among its arguments that is lost.
 * Undefined if the frame cannot be read. The caller then requests the value itself.
 */
export function readKeptFrame(frame: Frame): KeptOffer | string | undefined {
	try {
		const { start, end } = findPayload(frame);
		return decodeValue(frame.bytes, start + LENGTH_BYTES, end) as KeptOffer | string;
	} catch (error) {
		if (isSkeinError(error)) return undefined;
		throw error;
	}
}

/** A call with a handle. */
interface AwaitedCall extends OutgoingCall {
	readonly id: string;
	awaited: boolean;
	promise: Promise<unknown> | undefined;
	ended(): Promise<void>;
}

export class KeptCall implements ResultOf {
	readonly shared: SharedValue;
	readonly #call: AwaitedCall;
	readonly #owner: HandleOwner;
	/** True if the call was awaited before it was kept. That waiter gets the value itself. */
	readonly #isAwaited: boolean;
	#taken: Promise<StoredObject> | undefined;
	/** True if the reply of the call was that the result stays. */
	#isTaken = false;
	readonly #again: () => LineageOptions["spawn"];
	#lineage: Lineage | undefined;

	/** @param again returns a function that spawns such a call with other arguments */
	constructor(call: AwaitedCall, owner: HandleOwner, again: () => LineageOptions["spawn"]) {
		this.#again = again;
		this.#call = call;
		this.#owner = owner;
		this.#isAwaited = call.awaited;
		this.shared = new SharedValue(this.#follow(), this);
		// What this class awaits is not what a user awaits.
		call.awaited = this.#isAwaited;
		if (call.state === "done") return;
		owner.keep(call);
		const frame = call.plan.idempotent ? owner.frameOf?.(call) : undefined;
		if (frame !== undefined) call.remember(frame);
	}

	get name(): string {
		return this.#call.entry.id;
	}

	wanted(): void {
		this.#call.awaited = true;
	}

	async stop(): Promise<void> {
		if (this.#call.state !== "done" && !this.#call.abortAsked) this.#owner.abort(this.#call);
		await this.#call.ended();
	}

	/** Called when the node says where the result is. */
	offered(offer: KeptOffer): void {
		this.drop();
		this.#taken = this.#take(offer);
		// The node then sends the value itself.
		this.#taken.catch(() => {
			const { isRunning, call } = this.#call;
			if (!isRunning) return;
			this.#owner.send(this.#call, declineFrame(call));
		});
	}

	/** Resolves with the value of the call, for code that awaited it before it was kept. */
	async taken(): Promise<unknown> {
		this.#isTaken = true;
		const object = await this.#taken!;
		return this.#isAwaited ? object.read() : undefined;
	}

	/** Called when the call has no result after all. */
	drop(): void {
		this.#taken?.then((object) => object.free()).catch(ignore);
		this.#taken = undefined;
	}

	/** Called when the call has succeeded. */
	onSucceeded({ args, values }: CallInputs): void {
		const { entry, plan, to } = this.#call;
		if (args === undefined || !plan.idempotent || plan.gang || to !== undefined) return;
		const resources = Object.keys(plan.amounts ?? {});
		this.#lineage = new Lineage({ entry, args, resources, spawn: this.#again() }, values);
	}

	async #take(offer: KeptOffer): Promise<StoredObject> {
		const by = this.#owner.placer?.();
		const store = await openObjectStore();
		return store.take({ ...offer, owner: this.#owner.node }, by);
	}

	async #follow(): Promise<KeptValue> {
		const value = await Promise.prototype.then.call(this.#call.promise!, (result: unknown) => ({ result }));
		if (this.#isTaken) return { object: await this.#taken!, recipe: this.#lineage };
		// An earlier attempt may have offered something.
		this.drop();
		return this.#keepHere((value as { readonly result: unknown }).result);
	}

	async #keepHere(value: unknown): Promise<KeptValue> {
		const byteLength = sizeOf(value);
		if (byteLength <= SMALL_VALUE_BYTES) return { object: undefined, value, byteLength };
		const of = `${this.name} (task ${this.#call.id})`;
		const object = await (await openObjectStore()).store(value, this.#owner.placer?.(), of);
		// It is not lost here, but it may be freed, and a result that was made from it may be lost.
		return { object, recipe: this.#lineage };
	}
}

function sizeOf(value: unknown): number {
	const writer = new ByteWriter(64);
	try {
		encodeValue(writer, value, "the result");
	} catch (error) {
		// A `File` cannot be changed, so it needs no copy.
		if (ValueNotReady.in(error) !== undefined) return 0;
		throw error;
	}
	return writer.position;
}
