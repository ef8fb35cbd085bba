export { failureFrame } from "@skein/codec";
export { threadsNeedTime } from "./disposal.js";
export { createPool, type PoolOptions, type WorkerPool } from "./host/create-pool.js";
export { createLatePool } from "./host/late-pool.js";
export { createLoopPool } from "./host/loop-pool.js";
export { copyParsedCommands } from "./host/parsed-commands.js";
export type { ProgramArgs, ThreadHostOptions } from "./host/thread-host.js";
export { confirmTell } from "./host/thread-tells.js";
export { programTree, signalPrograms } from "./program-tree.js";
