/**
 * What a worker thread needs of this package, and what tasks can read about themselves. The part that hosts threads is
 * left out, because each imported module costs every starting thread half a millisecond.
 */

export type { BarFlag, ChannelOpening } from "./channel-messages.js";
export { decodeDefinition, decodeJsonFrame, encodeDefinition, encodeJsonFrame } from "./channel-messages.js";
export { currentTask, despiteAbort, findCurrentTask } from "./current-task.js";
export { BusyFlag } from "./ring/busy-flag.js";
export { remainingUntil, SLOT_WORD } from "./ring/call-slots.js";
export { PeerCalls } from "./ring/peer-calls.js";
export { type Acknowledgement, PeerReader, PeerWriter } from "./ring/peer-ring.js";
export { ReplyRingReader, ReplyRingWriter } from "./ring/reply-ring.js";
export { isRingClosed, openRing, type RingMemory } from "./ring/ring-memory.js";
export { TellCounter } from "./ring/tell-counter.js";
export { REPORT_WINDOW } from "./stream/lossy-sender.js";
export { StreamInbox } from "./stream/stream-inbox.js";
export { StreamSender, sharedInResults } from "./stream/stream-sender.js";
export type { LogEntry } from "./stream/task-logs.js";
export { formOf, isAsyncIterable, TaskStreams } from "./stream/task-streams.js";
export { adoptProcessInfo } from "./thread/adopt-process-info.js";
export { type CallContext, contextSection, mayHaveContext, takeContext, useContext } from "./thread/call-context.js";
export type { ChannelServer, NestedCalls, SpawnPort } from "./thread/channel-roles.js";
export { serveChannel } from "./thread/channel-server.js";
export type { Delivery, DirectInbox } from "./thread/direct-inbox.js";
export type { DirectRequest, DirectTasks } from "./thread/direct-tasks.js";
export { forwardLogs } from "./thread/forward-logs.js";
export { LocalValues, threadValues } from "./thread/local-values.js";
export { findLoopActivity, type IdleCondition, watchLoop, whenLoopIsIdle } from "./thread/loop-activity.js";
export { outliveErrors } from "./thread/outlive-errors.js";
export { outliveOutput, printAtOnce } from "./thread/print-at-once.js";
export { provideResultKeeper, type ResultKeeper } from "./thread/reply-writer.js";
export { currentTaskStore, type RunningTask } from "./thread/running-task.js";
export { type OutputMemory, provideOutputMemory } from "./thread/task-outputs.js";
export type { CurrentTask, TaskOwner } from "./thread/task-roles.js";
export { type TaskWaits, waitsOf } from "./thread/task-waits.js";
export type { PlainCall } from "./thread/tasks-options.js";
export { simulatedValues, type ThreadLocal, threadLocal } from "./thread/thread-local.js";
