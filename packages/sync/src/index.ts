export { checkpoint } from "@skein/kernel";
export { type BroadcastReceiver, type BroadcastSender, broadcast } from "./channel/broadcast.js";
export { mpsc, type Receiver, type Sender, type SendPermit } from "./channel/mpsc.js";
export { type OneshotReceiver, type OneshotSender, oneshot } from "./channel/oneshot.js";
export { type WatchReceiver, type WatchSender, watch } from "./channel/watch.js";
export { Barrier, type BarrierResult, Notify, OnceCell } from "./lock/coordination.js";
export { Mutex, type MutexGuard, type ReadGuard, RwLock, type WriteGuard } from "./lock/locks.js";
export {
	type ClusterPermits,
	type HeldPermits,
	type LockOptions,
	Semaphore,
	type SemaphorePermit,
	useClusterPermits,
} from "./lock/semaphore.js";
export { CancellationToken } from "./task/cancellation-token.js";
export { JoinMap } from "./task/join-map.js";
export { JoinSet } from "./task/join-set.js";
export type { LocalTask, Work } from "./task/local-task.js";
export { join, noMatch, type Selected, type SelectOptions, select, tryJoin, yieldNow } from "./task/select.js";
export { type TaskScope, TaskTracker, taskScope } from "./task/task-scope.js";
export { advance, pause, resume } from "./time/time-source.js";
export {
	type Interval,
	interval,
	type MissedTickBehavior,
	now,
	sleep,
	sleepUntil,
	timeout,
	timeoutAt,
} from "./time/timers.js";
export type { Waiting } from "./wait-queue.js";
