/** What `@skein/sync-nodes` needs to bring the ends of channels to other threads. */
export { type EndKind, giveEnd, type TransferredEnd } from "./channel/give-end.js";
export { mpsc, type Receiver, type Sender } from "./channel/mpsc.js";
export { type OneshotReceiver, type OneshotSender, oneshot } from "./channel/oneshot.js";
export type { Queue } from "./channel/queue.js";
export { type WatchReceiver, type WatchSender, watch } from "./channel/watch.js";
export { CancellationToken } from "./task/cancellation-token.js";
