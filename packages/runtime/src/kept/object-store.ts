/** What the runtime needs of the capability that keeps values in the memory of nodes. It is loaded with the first one. */
import type { ValueOfKind } from "@skein/kernel";
import type { StandIn } from "../place/stand-in.js";

/** Where a node keeps the result of a call until the caller takes it over. */
export interface KeptOffer {
	readonly id: string;
	/** The node's own name. */
	readonly node: string;
	/** Names the call in errors. */
	readonly of: string;
	/** The name of the caller's node. Nodes that cannot reach the other one get the value from there. */
	readonly owner?: string | undefined;
}

/** A caller's response to a task that cannot read a kept result among its arguments. */
export type LostArgumentResponse =
	/** `wait`: it is being computed again, so the task asks again later · `fail`: the task fails with the error of reading it. */
	readonly ["wait" | "fail"] | readonly ["value", value: unknown] | readonly ["error", error: unknown];

/** A value in the memory of nodes. It can be sent, and its receiver gets the value. */
export interface StoredObject {
	readonly address: { readonly id: string; readonly node: string; readonly of?: string };
	readonly byteLength: number;
	/** True if it was freed, or was lost with its node. */
	readonly isGone: boolean;
	/** How many bytes each node has, by the node's name. It is replaced by a new object with each change. */
	readonly copies: Readonly<Record<string, number>>;
	/** Returns the value, or a promise of it. */
	read(): unknown;
	free(): Promise<void>;
}

/** Names the task that offers a value. */
type OfferingTask = Readonly<Record<"id" | "node" | "function", string>>;

export interface ObjectStore {
	/** Offers a value of the current task, and resolves with the offer's id when a new owner has taken it over. */
	offer(task: OfferingTask, value: unknown, announce: (offer: KeptOffer) => void): Promise<string>;
	/** Takes over a result that a node offers. `by` is the placer that makes the calls for that. */
	take(offer: KeptOffer, by: object | undefined): Promise<StoredObject>;
	/** Keeps a result on this node. `of` names its call. */
	store(value: unknown, by: object | undefined, of: string): Promise<StoredObject>;
}

/** A thread that caches objects by id sets this. The simulator calls it, because clusters with the same seed draw the same ids. */
export const objectCache: { clear?: () => void } = {};

let load: (() => Promise<ObjectStore>) | undefined;

export function provideObjectStore(given: () => Promise<ObjectStore>): void {
	load = given;
}

export async function openObjectStore(): Promise<ObjectStore> {
	if (load === undefined) throw new Error("no object store is registered: call provideObjectStore() first");
	return load();
}

/**
 * A reference to a value in the memory of a node, from `share()` or `handle.keep()`. Pass it as an argument where the
 * function declares a `T`, even before it is ready. Each node fetches the value once, and the function gets the value
 * itself.
 */
export interface Shared<T> extends ValueOfKind<"skein.object">, StandIn<T>, AsyncDisposable {
	/** The memory that the value takes on each node, in bytes. 0 until the value is ready. */
	readonly byteLength: number;
	/**
	 * Fetches the value. Others may use the same memory of a value that was shared, so do not write to it.
	 * @throws the error of the call, if the value is its result; SKEIN_OBJECT_GONE
	 */
	value(): Promise<T>;
	/**
	 * Frees the value on all nodes, which also happens when this reference is garbage collected. Running functions keep
	 * the value until they finish, and later reads fail with SKEIN_OBJECT_GONE. If the value is the result of an
	 * unfinished call, that call is aborted. Idempotent.
	 */
	free(): Promise<void>;
}
