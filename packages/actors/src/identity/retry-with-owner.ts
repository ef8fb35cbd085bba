/** Repeats a request about a keyed actor while the owner of its id changes, as it does in each step of a rolling update. */
import { backoff, type Clock, isSkeinError, wait } from "@skein/kernel";
import type { NodeNames } from "./node-names.js";
import { isSuperseded } from "./owner-claims.js";

/** How often a request is attempted while the owner or the host is gone or sees other members than this node, and the maximum backoff. */
export const MAX_ATTEMPTS = 20;
export const MAX_DELAY_MS = 500;

/** Whether a request was lost with its link. Its node may still be there, or be about to count as gone. */
export const isLinkLoss = (error: unknown): boolean =>
	isSkeinError(error, "SKEIN_TASK_LOST") && isSkeinError(error.cause) && error.cause.code.startsWith("SKEIN_LINK_");

export interface OwnerView {
	readonly clock: Clock;
	readonly nodes: Pick<NodeNames, "self" | "isLeaving">;
	readonly ownerOf: (id: string) => string;
}

/** @param request must be idempotent. It is also repeated after a success, because a former owner responds without acting */
export async function retryWithOwner(
	id: string,
	{ clock, nodes, ownerOf }: OwnerView,
	request: () => Promise<void>,
): Promise<void> {
	for (let attempt = 1; attempt < MAX_ATTEMPTS; attempt += 1) {
		const owner = ownerOf(id);
		try {
			await request();
			if (ownerOf(id) === owner) return;
		} catch (error) {
			const isLeaving = owner !== nodes.self && nodes.isLeaving(owner);
			if (!isLeaving && !isSuperseded(error) && !isLinkLoss(error) && ownerOf(id) === owner) throw error;
		}
		await wait(clock, backoff(attempt, 1, MAX_DELAY_MS));
	}
	await request();
}
