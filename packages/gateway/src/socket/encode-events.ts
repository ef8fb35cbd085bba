/** Encodes a batch of events once, however many clients listen: they all get the same batch. */
import { toWire } from "@skein/client/protocol";
import { errorMessage } from "@skein/kernel";
import type { EventBatch } from "../backend.js";

/** A client that loses its connection during a long replay keeps the messages that it has. */
const TARGET_MESSAGE_LENGTH = 65_536;

const encodedBatches = new WeakMap<EventBatch, readonly Buffer[]>();
const warnedClasses = new Set<string>();

/** An event that cannot be sent counts as missed, with one warning for each class. */
export function encodeEvents(batch: EventBatch, actor: string): readonly Buffer[] {
	const known = encodedBatches.get(batch);
	if (known !== undefined) return known;
	const encoded: Buffer[] = [];
	let open = { values: "", missed: batch.missed };
	const end = (position: string): void => {
		encoded.push(Buffer.from(`["events",${JSON.stringify(position)},${open.missed},[${open.values}]]`));
		open = { values: "", missed: 0 };
	};
	for (const event of batch.events) {
		try {
			open.values += `${open.values && ","}${JSON.stringify(toWire(event.value))}`;
			if (open.values.length >= TARGET_MESSAGE_LENGTH && event !== batch.events.at(-1)) end(event.position);
		} catch (error) {
			open.missed += 1;
			if (!warnedClasses.has(actor))
				process.emitWarning(`clients miss an event of ${actor}: ${errorMessage(error)}`, "SkeinWarning");
			warnedClasses.add(actor);
		}
	}
	end(batch.position);
	encodedBatches.set(batch, encoded);
	return encoded;
}
