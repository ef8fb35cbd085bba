/**
 * Records on a call, and in its frame, what was chosen besides the node: its devices, and whether it may preempt other calls. Used only
 * for calls whose plan reserves anything.
 */
import type { ResourceHold } from "@skein/cluster";
import {
	type CallClaim,
	type Frame,
	LARGE_FRAME_BYTES,
	type PlacementRequest,
	type ResourceAmounts,
	writeDevices,
	writePreempts,
	writeReservation,
} from "@skein/kernel";
import type { OutgoingCall } from "./outgoing-call.js";

/** @param gpus empty if the node chooses */
export function recordChoice(
	call: OutgoingCall,
	frame: Frame,
	gpus: readonly number[],
	{ preempts = false, reservation = 0 }: ChoiceNotes = {},
): void {
	const { booking, claim } = call.plan;
	if (claim?.priority !== undefined) writePreempts(frame, preempts);
	if (claim?.reservation !== undefined) writeReservation(frame, reservation);
	call.ownExtras().booking = gpus.length === 0 ? booking : withDevices(booking, gpus);
	if (reservation !== 0) call.ownExtras().booking = { ...call.extras.booking, reservation };
	if (gpus.length > 0) writeDevices(frame, gpus);
}

export interface ChoiceNotes {
	/** True if the call fits nowhere at present, so it may preempt other calls. */
	readonly preempts?: boolean;
	/** The id of the reservation for its resources. Default 0, which means that there is none. */
	readonly reservation?: number;
}

/** Whether a call on this node may have to be retried on another one. Its frame is then retained. */
export function mayComeAgain({ plan, attempt, extras }: OutgoingCall, frame: Frame): boolean {
	// This node may refuse a call that was moved here, which then returns.
	if (extras.move !== undefined) return true;
	if (plan.idempotent || plan.retries > attempt - extras.evictions) return true;
	// A call that waits for a thread may have to leave. A large one stays, because retaining its frame would cost a copy.
	return plan.amounts !== undefined && frame.attachments === undefined && frame.end - frame.start <= LARGE_FRAME_BYTES;
}

/** The claim of a call on this node, if its plan has one. A call on another node has it in its frame. */
export function claimOfCall({ plan, extras }: OutgoingCall, preempts: boolean, again: boolean): CallClaim {
	const claim = plan.claim!;
	const { gpus, reservation } = extras.booking ?? {};
	if (gpus === undefined && reservation === undefined && !preempts && again) return claim;
	return {
		...claim,
		...(reservation === undefined ? {} : { reservation }),
		...(gpus === undefined ? {} : { gpus }),
		...(preempts ? { preempts } : {}),
		...(again ? {} : { stays: true }),
	};
}

/** For calls that may be stopped, the booking says which devices each of them holds. */
function withDevices(booking: ResourceHold | undefined, gpus: readonly number[]): ResourceHold {
	const { amounts, group } = booking ?? {};
	return { amounts, gpus, group: group?.preemptible === true ? { ...group, gpus } : group };
}

/** The claim for the reservation of a gang member. */
export const claimToReserve = (amounts: ResourceAmounts = {}, gpus: readonly number[] = []): CallClaim => ({
	amounts,
	...(gpus.length === 0 ? {} : { gpus }),
});

/** Adds these nodes to those that the request excludes. */
export const excluding = (request: PlacementRequest, nodes: readonly string[]): PlacementRequest => ({
	...request,
	exclude: request.exclude === undefined ? nodes : [...request.exclude, ...nodes],
});
