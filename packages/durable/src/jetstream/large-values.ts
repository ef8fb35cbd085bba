/**
 * Arguments and results that are too large for a record. They are stored separately, and the record has their name
 * instead.
 */
import { randomUUID } from "node:crypto";
import { SkeinError } from "@skein/kernel";
import type { StoredRecord } from "../stored-record.js";
import type { RunQueue } from "./run-queue.js";
import type { ValueKind } from "./streams.js";

interface Named {
	/** Set if the value is stored outside the record. */
	readonly value?: string;
}

export const largeValues = {
	/**
	 * Stores the value if it is large. The record that is returned is not too large.
	 * @throws SKEIN_DURABLE_FULL
	 */
	async put<Head extends object>(
		queue: RunQueue,
		kind: ValueKind,
		{ head, body }: StoredRecord<Head>,
	): Promise<StoredRecord<Head & Named>> {
		// A record grows later, by the errors of its attempts for example.
		if (body.length < queue.largestRecord / 2) return { head, body };
		const value = randomUUID();
		await queue.putValue(kind, value, body);
		return { head: { ...head, value }, body: new Uint8Array() };
	},

	/** @throws SKEIN_DURABLE_UNKNOWN if the value is no longer there */
	async get(queue: RunQueue, kind: ValueKind, { head, body }: StoredRecord<Named>): Promise<Uint8Array> {
		if (head.value === undefined) return body;
		const found = await queue.getValue(kind, head.value);
		if (found !== null) return found;
		throw new SkeinError("SKEIN_DURABLE_UNKNOWN", `the ${kind} of the run are no longer stored`);
	},

	async remove(queue: RunQueue, { value }: Named): Promise<void> {
		if (value !== undefined) await queue.removeValue("arguments", value);
	},
};
