/** Says which calls of a thread are tells. The thread and its node must agree on that, because both count their confirmations. */
import type { OutgoingCall } from "./outgoing-call.js";

/** The id of the function that serves a ring between two threads. Its call is one-way, too. */
export const RING_ID = "$skein/threads/ring";

export const isTell = ({ plan, entry }: OutgoingCall): boolean =>
	plan.overrides?.oneWay === true && entry.id !== RING_ID;
