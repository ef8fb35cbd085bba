/** On Windows, `skein run --watch` preloads this into the program, so that its handler for SIGTERM runs before a restart. */
import { isMainThread } from "node:worker_threads";
import { receiveStop } from "./stop-signal.js";

if (isMainThread) receiveStop();
