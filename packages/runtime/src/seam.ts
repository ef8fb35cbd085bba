/** What capabilities need from the runtime, besides the public exports of this package: docs/CAPABILITIES.md. */
export {
	encodeTexts,
	type PartReader,
	type PartWriter,
	provideValueKind,
	registerValueKind,
	transfer,
	type ValueKind,
	ValueNotReady,
	type WaitingCall,
} from "@skein/codec";
export type { CallAddress, ValueOfKind } from "@skein/kernel";
export {
	type CurrentTask,
	currentTask,
	despiteAbort,
	findCurrentTask,
	findLoopActivity,
	type IdleCondition,
	type OutputMemory,
	provideOutputMemory,
	provideResultKeeper,
	type RunningTask,
	type TaskOwner,
	whenLoopIsIdle,
} from "@skein/pool/thread";
export { distributed } from "@skein/registry";
export {
	DEFAULT_ACTOR_STORE,
	fileSources,
	serviceFunctions,
	stateStores,
	warnOfNewStore,
	warnOfStoreInTest,
} from "@skein/settings";
export { type AddressFinder, LateAddress, type Receiver, type ThreadIdentity } from "./call/address.js";
export { DurationTally, isInternalFunction } from "./call/call-statistics.js";
export { onProcessEnd } from "./call/process-end.js";
export { warnOfTellsAtExit } from "./call/program-tells.js";
export { noteDefinition } from "./config/extensions.js";
export { awaitInGrace, endGraceOn } from "./engine/drain-within.js";
export { fetchInside } from "./kept/fetch-inside.js";
export type { Shared } from "./kept/object-store.js";
export {
	type KeptOffer,
	type LostArgumentResponse,
	type ObjectStore,
	objectCache,
	openObjectStore,
	provideObjectStore,
	type StoredObject,
} from "./kept/object-store.js";
export { SharedValue, SMALL_VALUE_BYTES } from "./kept/shared-value.js";
export { callerOf } from "./map/caller-of.js";
export { unwrapClosure } from "./map/check-map.js";
export { type MapTracker, trackMap } from "./map/map-progress.js";
export {
	addedScores,
	addPlaceVerb,
	addScore,
	explainPlaceVerb,
	inBackground,
	spawnFenced,
} from "./place/for-capabilities.js";
export {
	type AddressedSpawns,
	findSpawns,
	optionsOfPlacer,
	type Placer,
	type PlacerOptions,
	type ReturnsValue,
	type Spawnable,
	type Streamed,
	withOptions,
} from "./place/placer.js";
export type { ArgumentsOf, Received, StandIn } from "./place/stand-in.js";
export { type MountMetrics, openMounts } from "./runtime-metrics.js";
export { callAt, callHere } from "./service/call-at.js";
export { connectNats } from "./service/connect-nats.js";
export {
	currentAmounts,
	currentCaller,
	currentService,
	currentThreads,
	separateKeys,
} from "./service/current-service.js";
export { hedged, replicated, unlessOtherWrote, untilListening } from "./service/jetstream-requests.js";
export type { LazyService, NodeStop, ServiceSettings } from "./service/node-service.js";
export { openTrust } from "./service/open-trust.js";
export { type NodeLogLine, subscribeToNodeLog, writeNodeLog } from "./service/own-log.js";
export { PartitionGuard } from "./service/partition-guard.js";
export { provideService } from "./service/provided-services.js";
export type { NodeService } from "./service/service.js";
export { place, spawnBlocking } from "./spawn.js";
export { inTrace, openTracing } from "./trace/open-tracing.js";
