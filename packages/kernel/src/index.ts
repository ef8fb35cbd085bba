export { LogAppender, type LogTarget, rotateLog, type ThreadLogLine } from "./append-log.js";
export { backoff, reconnectBackoff, withJitter } from "./backoff.js";
export { BoundedMap } from "./bounded-map.js";
export { callClock, followCallTime, skipCallTime, skippedCallTime } from "./call-clock.js";
export { findCompileCache, useCompileCache } from "./compile-cache.js";
export type { CallClaim } from "./contract/call-claim.js";
export { findClaimProblem, MAX_CLAIMED } from "./contract/call-claim.js";
export type { Clock, Random, Timer } from "./contract/clock.js";
export type {
	CallGroup,
	ClusterView,
	GpuDevice,
	NodeDescription,
	NodeState,
	NodeView,
	Standing,
} from "./contract/cluster-view.js";
export {
	CUT_OFF,
	countThreads,
	isClusterNode,
	isCordoned,
	SIDE,
	SINCE,
	UNSCHEDULABLE,
} from "./contract/cluster-view.js";
export type {
	ControlMessage,
	Hello,
	MemberStatus,
	MemberUpdate,
	NodeChange,
	NodeRequest,
	NodeUpdate,
	OfferedFunction,
} from "./contract/control.js";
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
} from "./contract/file-source.js";
export type {
	Explanation,
	Placement,
	PlacementRequest,
	PreemptionPlan,
	Rejection,
	Scheduler,
} from "./contract/placement.js";
export type {
	Abortable,
	FunctionSource,
	Pool,
	PoolCall,
	PoolCallChannel,
	PoolCallPhase,
	PoolOwner,
	PoolStats,
	ThreadState,
	UpcallOrigin,
} from "./contract/pool.js";
export type { StateStore, StateStoreKind, StateWrite, StoredState } from "./contract/state-store.js";
export type {
	Discovery,
	Link,
	LinkEnd,
	LinkHandlers,
	LinkLimits,
	LinkSetup,
	Listener,
	ListenOptions,
	PeerLiveness,
	Transport,
} from "./contract/transport.js";
export { withoutLogin } from "./contract/transport.js";
export {
	findKeyProblem,
	findNameProblem,
	findTextProblem,
	MAX_EXPLANATION,
	MAX_FUNCTIONS,
	MAX_MEMBERS,
	MAX_NAME,
} from "./contract/wire-text.js";
export { decoderOf, decodeText, guessingDecoder, isUtf8, textEncodingOf, UTF8_SEQUENCE } from "./decode-text.js";
export { DescriptorSlots } from "./descriptor-slots.js";
export { type ErrorCode, errorCodes } from "./error-codes.js";
export { FailingRunners } from "./failing-runners.js";
export { findExecutable } from "./find-executable.js";
export { findMachine, hasCpuQuota } from "./find-machine.js";
export {
	type CallAddress,
	encodeAddress,
	encodeFence,
	type Fence,
	findAddress,
	findFence,
	findPreferredThread,
	isSuspension,
} from "./frame/address-sections.js";
export {
	CAPTURE_KEY_BYTES,
	CHUNK_STREAM,
	ChunkEvent,
	type ChunkMessage,
	type ChunkSection,
	chunkFrame,
	encodeChunk,
	isMandatoryChunk,
	NO_BYTES,
	readChunk,
	readChunkFrame,
} from "./frame/chunks.js";
export {
	encodeClaim,
	readClaim,
	readDevices,
	writeDevices,
	writePreempts,
	writeReservation,
} from "./frame/claim-sections.js";
export {
	type Attachment,
	bareFrame,
	copyBytes,
	copySmall,
	eachFrame,
	type Frame,
	frameIn,
	keepFrame,
	LARGE_FRAME_BYTES,
} from "./frame/frame.js";
export {
	AbortMode,
	CancelCause,
	callTakesContents,
	FrameKind,
	formatTaskId,
	frameAttempt,
	frameCall,
	frameKind,
	frameLength,
	frameNumber,
	frameOrigin,
	frameRemaining,
	frameSections,
	frameSequence,
	frameTarget,
	frameTyped,
	HEADER_BYTES,
	KEPT,
	LostCause,
	NO_CALL,
	nextFrameNumber,
	payloadStart,
	SUSPENDED,
	setCallTyped,
	setFrameAttempt,
	setFrameCall,
	setFrameGeneric,
	setFrameLength,
	setFrameNumber,
	setFrameOrigin,
	setFrameRemaining,
	setFrameSections,
	setFrameTarget,
	setFrameTyped,
	TaskEvent,
	writeHeader,
} from "./frame/frame-header.js";
export {
	encodeRunTimeout,
	encodeSection,
	findRunTimeout,
	findSection,
	ReservedSection,
	SectionTag,
} from "./frame/section.js";
export {
	creditFrame,
	defaultStreamWindow,
	encodeStreams,
	endFrame,
	findStreams,
	isReportOrLog,
	isStreamKind,
	KEPT_STREAM,
	LOG_STREAM,
	MAX_ARGUMENT_STREAMS,
	REPORT_BYTES,
	REPORT_STREAM,
	RESULT_STREAM,
	type StreamArgument,
	type StreamForm,
	type StreamKinds,
	type StreamSection,
	type StreamWindow,
	TO_CALLEE,
	TO_CALLER,
	TYPED_VALUE,
} from "./frame/streams.js";
export { findPayload, splitTail } from "./frame/tail.js";
export { fullDiskHint } from "./full-disk.js";
export { findGlobalFlag, globalSlot, setGlobalFlag } from "./global-slots.js";
export { hashText, mixHash } from "./hash-text.js";
export { InFlight } from "./in-flight.js";
export { isDueToCordon } from "./is-due-to-cordon.js";
export { lazyImport, lazyImports } from "./lazy-import.js";
export { LinkedQueue, type QueueNode } from "./linked-queue.js";
export {
	allowThreadOutput,
	createSharedController,
	emitWarningNow,
	isExitOnly,
	listenForAbort,
	markExitOnly,
	onProcessEvent,
} from "./listeners.js";
export { isBelow, LOG_CHANNEL, LOG_LEVELS, type LogLevel, type LogLine } from "./log-line.js";
export { mainScript } from "./main-script.js";
export { descriptorPath, openSharedFile } from "./open-shared-file.js";
export { beginSoon, type Database, inOneCommit, openSqlite, openSqliteInMemory } from "./open-sqlite.js";
export { checkOptions, checkOptionValues } from "./option/check-options.js";
export type { DistributedOptions, Duration } from "./option/distributed-options.js";
export { nearestFileHint, nearestName } from "./option/nearest-name.js";
export { bothMeanings, parseBytes, parseDuration, parseQuantity } from "./option/parse-amounts.js";
export type {
	CallAffinity,
	CallAffinityTerm,
	CallSelector,
	GpuRequest,
	GroupStrategy,
	Labels,
	NodeRequirement,
	NodeSelection,
	NodeSelectorTerm,
	PreferredTerm,
	ResourceAmounts,
	ResourceRequest,
	Strategy,
	Taint,
	TaintEffect,
	Toleration,
	TopologySpread,
} from "./option/placement.js";
export { formatRequirement } from "./option/placement.js";
export { unknownOptionCheck } from "./option/unknown-options.js";
export {
	addressWithSlashes,
	findFileNameProblem,
	findPathOfUrl,
	findPathProblem,
	foldCase,
	fromUrlPath,
	isInside,
	pathKey,
	resolveModulePath,
	socketEndpoint,
	storePath,
	toFileAddress,
	toUrlPath,
	withSlashes,
} from "./paths.js";
export { Float16, isAlive, platform, readProc, readProcessStat } from "./platform.js";
export { onComputation, type PoolJobs, watchPoolJobs } from "./pool-jobs.js";
export { KeepAlive, keepAliveUntil, MAX_TIMER_MS, realClock, realDate, realRandom } from "./real-world.js";
export { announceConsumer, consumersStarted, RESERVE, type ReservedInput, reserveInput } from "./reserve-input.js";
export { mayBeOpen, retryWhileOpen, retryWhileOpenSync } from "./retry-while-open.js";
export { SchemeTable } from "./scheme-table.js";
export { createLoopProbe, describeThreadRefusal, startHeartbeatThread, startServiceThread } from "./service-thread.js";
export { networkOf } from "./shared-file-systems.js";
export {
	errorMessage,
	isSkeinError,
	JoinError,
	SkeinError,
	withoutStack,
} from "./skein-error.js";
export { drawOrigin, MAX_SLOTS, SLOT_MASK, SlotTable } from "./slot-table.js";
export { splitLines } from "./split-lines.js";
export { receiveRequests, startSqliteThread } from "./sqlite-exit.js";
export { guardLog, warnOfLostLog } from "./sqlite-log.js";
export { SYNC_FLAG, syncDirectory, syncFile } from "./sync-to-disk.js";
export { findSystemCalls, lazySystemCalls, MADV_COLLAPSE, MADV_HUGEPAGE } from "./system-calls.js";
export {
	type ExactTime,
	epochMillisecondsOf,
	inspectValue,
	isTemporalName,
	type TemporalName,
	temporalClass,
	temporalNameOf,
	temporalNames,
} from "./temporal.js";
export { createInspectorGate, endThreads, threadExits, waitForZero } from "./thread-exits.js";
export { TimerHeap } from "./timer-heap.js";
export { afterMicrotasks, atTurnEnd, nextTurn } from "./turns.js";
export { isObject, isRecord, isThenable } from "./type-guards.js";
export type { ValueOfKind, valueKind } from "./values-sent.js";
export { CLASS_KIND, platformForms, SHARED_KIND, sendableAdvice } from "./values-sent.js";
export { SKEIN_VERSION } from "./version.js";
export { scheduleResponseTimeout, untilAborted, wait, waitAtMost } from "./waiting.js";
export { warnOnce } from "./warn-once.js";
export {
	type CallSpan,
	type CallTracer,
	callTracing,
	checkpoint,
	checkpointWatch,
	exploreWatch,
	type WatchedCall,
	type WatchedMessage,
	type WatchedPermit,
	waitWatch,
} from "./watches.js";
export { findYoungGeneration } from "./young-generation.js";
