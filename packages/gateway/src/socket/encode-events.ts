/** Encodes a batch of events once, however many clients listen: they all get the same batch. */
import { type GatewayMessage, toWire } from "@skein/client/protocol";
import { errorMessage } from "@skein/kernel";
import type { EventBatch } from "../backend.js";

const encodedBatches = new WeakMap<EventBatch, Buffer>();
const warnedClasses = new Set<string>();

/** An event that cannot be sent counts as missed, with one warning for each class. */
export function encodeEvents(batch: EventBatch, actor: string): Buffer {
	const known = encodedBatches.get(batch);
	if (known !== undefined) return known;
	const values: unknown[] = [];
	for (const event of batch.events) {
		try {
			values.push(toWire(event.value));
		} catch (error) {
			if (!warnedClasses.has(actor))
				process.emitWarning(`clients miss an event of ${actor}: ${errorMessage(error)}`, "SkeinWarning");
			warnedClasses.add(actor);
		}
	}
	const missed = batch.missed + batch.events.length - values.length;
	const encoded = Buffer.from(JSON.stringify(["events", batch.position, missed, values] satisfies GatewayMessage));
	encodedBatches.set(batch, encoded);
	return encoded;
}
