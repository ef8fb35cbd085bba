/** The contracts for parts of Skein that others write. The project's own parts use the same ones: docs/CAPABILITIES.md. */
import type { FileSourceKind, IdleTimer, StateStoreKind } from "@skein/kernel";
import {
	addPlaceVerb,
	addScore,
	fileSources,
	type LazyService,
	noteDefinition,
	type Placer,
	provideService,
	registerValueKind,
	stateStores,
	type ValueKind,
} from "@skein/runtime/seam";
import type { NodeScore } from "@skein/scheduler";
import { type TransportKind, transportKinds } from "@skein/transport";

export type {
	DraftPart,
	FileDraft,
	FileSource,
	FileSourceKind,
	FileState,
	FileWriting,
	FolderEntry,
	IdleTimer,
	ReadOrder,
	StateStore,
	StateStoreKind,
	StateWrite,
	StoredState,
} from "@skein/kernel";
export {
	type CallAddress,
	callAt,
	currentAmounts,
	currentCaller,
	currentService,
	inBackground,
	type LazyService,
	type NodeService,
	type PartReader,
	type PartWriter,
	type ServiceSettings,
	type ValueKind,
	ValueNotReady,
	type ValueOfKind,
} from "@skein/runtime/seam";
export type { PlaceVerbs } from "@skein/runtime/verbs";
export type { NodeScore } from "@skein/scheduler";
export type { TransportKind } from "@skein/transport";

/**
 * An earlier name of `IdleTimer`.
 * @deprecated Use `IdleTimer`, which is the same type.
 */
export type Patience = IdleTimer;

/**
 * Registers a value kind, so that instances of a class can be arguments and results. Each thread must import the module
 * that calls this. For plain data classes, `sendable` is simpler.
 */
export function defineValueKind<T>(kind: ValueKind<T>): void {
	noteDefinition();
	registerValueKind(kind);
}

/** Registers a service on every node that starts from now on: functions that run on the node's main thread. */
export function defineService(service: LazyService): void {
	noteDefinition();
	provideService(service);
}

/** A method that `defineVerb` adds to `place()`. */
export interface PlaceVerb {
	/** The name of the method. */
	readonly name: string;
	/** Implements the method. It gets the placer, with all options chosen so far, and the method's arguments. */
	readonly run: (placer: Placer, ...args: never[]) => unknown;
}

/** Adds a method to `place()`. Declare its type by augmenting the interface `PlaceVerbs`. */
export function defineVerb({ name, run }: PlaceVerb): void {
	noteDefinition();
	addPlaceVerb(name as never, run);
}

/**
 * Adds a store for the states of actors. `actors: { store: "redis://host" }` then uses the one with the scheme `redis`.
 * @throws SKEIN_CONFIG_INVALID
 */
export function defineStateStore(kind: StateStoreKind): void {
	noteDefinition();
	stateStores.define(kind);
}

/**
 * Adds a score with which the scheduler ranks the nodes that fit a call. Runtimes that start from now on use it. It is
 * ignored if its best node has no free thread.
 *
 * @throws SKEIN_SCHEDULER_INVALID
 */
export function defineScore(score: NodeScore): void {
	noteDefinition();
	addScore(score);
}

/**
 * Registers a file source for a URL scheme. `openFile("ftp://host/file")`, and everything else that takes a file's
 * address, then uses the source with the scheme `ftp`. Names in an address may be percent-encoded.
 *
 * @throws SKEIN_CONFIG_INVALID
 */
export function defineSource(kind: FileSourceKind): void {
	noteDefinition();
	fileSources.define(kind);
}

/**
 * Registers a transport for a URL scheme, such as `proxy` for `transport: "proxy://host:7420"`. The transport provides
 * connected sockets, and Skein adds encryption, the handshake and failure detection.
 *
 * @throws SKEIN_CONFIG_INVALID
 */
export function defineTransport(kind: TransportKind): void {
	noteDefinition();
	transportKinds.define(kind);
}
