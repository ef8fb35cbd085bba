/** Allocates the memory that the two ends of a channel share. */
import { allocateSlots } from "./call-slots.js";
import { allocateCallers } from "./caller-table.js";
import { allocateRing } from "./ring-memory.js";

export const allocateChannel = (): Record<"toThread" | "toHost" | "slots" | "callers", SharedArrayBuffer> => ({
	toThread: allocateRing(),
	toHost: allocateRing(),
	slots: allocateSlots(),
	callers: allocateCallers(),
});
