/** Does the work that a message asks for, and responds with one message. */
import { parentPort } from "node:worker_threads";
import { burn } from "./burn.js";

parentPort!.on("message", ([slot, iterations]: [number, number]) => parentPort!.postMessage([slot, burn(iterations)]));
