/** The entry module of a worker thread. */
export { openWorkerChannel } from "./open-worker-channel.js";
