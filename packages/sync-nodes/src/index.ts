/**
 * Sends ends of channels as arguments. For each end, a pipe is opened on this node before the call is made, and the
 * function gets an end that is connected to it.
 */
import { randomUUID } from "node:crypto";
import { KeepAlive, SkeinError } from "@skein/kernel";
import { type AddressedSpawns, callAt, type WaitingCall } from "@skein/runtime/seam";
import type { EndKind, TransferredEnd } from "@skein/sync/ends";
import { firstOf, giveFrom, takeInto } from "./connect.js";
import type { Side } from "./end-service.js";
import { EndService, holdPipe } from "./end-service.js";
import { createEnd, type Flows, flowsOf } from "./ends.js";
import type { Sink } from "./flow.js";

export { acquirePermits } from "./acquire-permits.js";
export { LockService } from "./lock-service.js";
export { EndService };

/** What the function's thread needs to make its end. */
export type EndParts = readonly [
	kind: EndKind,
	start: unknown,
	node: string,
	takes: string | undefined,
	gives: string | undefined,
];

/**
 * Opens the pipes for ends that were given away, which belong to one call.
 * @throws SKEIN_CODEC_UNSENDABLE if there are none, because the arguments have an end where nobody finds it
 */
export async function openEnds(
	given: readonly TransferredEnd[],
	call: WaitingCall<AddressedSpawns>,
): Promise<readonly EndParts[]> {
	if (given.length === 0) {
		const message =
			"the end of a channel is inside an error or a class with its own write and read; pass it as an argument of its own";
		throw new SkeinError("SKEIN_CODEC_UNSENDABLE", message);
	}
	const alive = new KeepAlive();
	alive.hold();
	try {
		return await Promise.all(given.map((end) => openEnd(end, call)));
	} finally {
		alive.close();
	}
}

/** Ends that no function will get. */
export function closeEnds(given: readonly TransferredEnd[]): void {
	for (const { source, sink } of given.map(flowsOf)) {
		source?.close();
		sink?.end();
	}
}

async function openEnd(given: TransferredEnd, call: WaitingCall<AddressedSpawns>): Promise<EndParts> {
	const flows = flowsOf(given);
	const source = flows.source;
	const sink = flows.sink && keepAliveFor(flows.sink);
	try {
		const takes = source && (await openPipe("taker", call));
		const gives = sink && (await openPipe("giver", call));
		await connect({ source, sink }, call.here, { givesTo: takes?.id, takesFrom: gives?.id });
		return [given.kind, given.start, (takes ?? gives)!.node, takes?.id, gives?.id];
	} catch (error) {
		source?.close();
		sink?.end();
		throw error;
	}
}

/** The process stays until the last value has arrived, which may be after the end of the call. */
function keepAliveFor(sink: Sink): Sink {
	const alive = new KeepAlive();
	alive.hold();
	return {
		...sink,
		end(error) {
			sink.end(error);
			alive.close();
		},
	};
}

/** The pipe ends with the call. */
async function openPipe(given: Side, { here, over }: WaitingCall<AddressedSpawns>) {
	const id = randomUUID();
	const held = here.spawnFn(holdPipe, id, given);
	held.then(undefined, () => undefined);
	void over.then(() => held.abort());
	return { id, node: (await firstOf(held, held.progress)) as string };
}

interface Pipes {
	readonly givesTo: string | undefined;
	readonly takesFrom: string | undefined;
}

async function connect({ source, sink }: Flows, to: AddressedSpawns, { givesTo, takesFrom }: Pipes): Promise<void> {
	if (source !== undefined) await giveFrom(source, to, givesTo!);
	if (sink !== undefined) await takeInto(sink, to, takesFrom!);
}

/** Creates the function's end. The function starts when it is connected. */
export async function readEnd([kind, start, node, takes, gives]: EndParts): Promise<unknown> {
	const { end, ...flows } = createEnd(kind, start);
	await connect(flows, callAt({ node }, { background: true }), { givesTo: gives, takesFrom: takes });
	return end;
}
