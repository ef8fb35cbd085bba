/**
 * Limits how long the retry of a map item waits when its only possible node has just lost one of two links. After a crash
 * the other link breaks a moment later, and would use up a second attempt. Other calls do not wait, because later ones could overtake them.
 */
import { type Frame, findSection, readChunk, SectionTag } from "@skein/kernel";
import type { OutgoingCall } from "./outgoing-call.js";

/** A link may break again and again, so each call has a limit of its own. */
const MAX_DELAY_MS = 1_000;
/** The node may be healthy, so the delay must leave most of the call's time limits. */
const MAX_SHARE_OF_TIMEOUT = 0.1;

const limits = new WeakMap<OutgoingCall, { readonly attempt: number; readonly until: number }>();

/** Returns the milliseconds that this attempt may still wait. They count from the first time that this is asked. */
export function mapRetryDelay(call: OutgoingCall, { bytes, view, start }: Frame, now: number): number {
	const { attempt, deadline, plan } = call;
	const chunk = findSection(bytes, view, start, SectionTag.chunk);
	if (chunk === undefined || attempt + readChunk(chunk).attempts === 0) return 0;
	let limit = limits.get(call);
	if (limit?.attempt !== attempt) {
		const timeout = Math.min(
			(deadline || Number.POSITIVE_INFINITY) - now,
			plan.pendingTimeout || Number.POSITIVE_INFINITY,
		);
		limit = { attempt, until: now + Math.min(MAX_DELAY_MS, MAX_SHARE_OF_TIMEOUT * timeout) };
		limits.set(call, limit);
	}
	return limit.until - now;
}
