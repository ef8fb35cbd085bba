/** What listeners get: batches of events, and the positions from which they can resume. */
import { decodeState } from "../state/state-record.js";
import { type LogSlice, lastOf } from "./event-log.js";

export interface EventBatch {
	readonly events: readonly ActorEvent[];
	/** How many events were missed before these. A gap of unknown size counts as 1. */
	readonly missed: number;
	/** The position after this batch. */
	readonly position: string;
}

export interface Position {
	readonly series: string;
	readonly number: number;
}

export const formatPosition = ({ series, number }: Position): string => `${series}.${number}`;

/** Returns undefined for a string that is not a position. */
export function parsePosition(position: string): Position | undefined {
	const [, series, number] = /^([0-9a-z]{1,12}-[0-9a-f]{12})\.(\d{1,15})$/.exec(position) ?? [];
	return series === undefined ? undefined : { series, number: Number(number) };
}

export class ActorEvent implements Position {
	readonly series: string;
	readonly number: number;
	readonly bytes: Uint8Array;
	#value: unknown;

	constructor(series: string, number: number, bytes: Uint8Array) {
		this.series = series;
		this.number = number;
		this.bytes = bytes;
	}

	get position(): string {
		return formatPosition(this);
	}

	/** @throws if this process cannot decode the event */
	get value(): unknown {
		this.#value ??= decodeState(this.bytes);
		return this.#value;
	}
}

/**
 * Returns at least one batch, with the events whose numbers are above `seen`. Each gap starts another batch.
 * @param missed events of other series
 */
export function batchesAfter(slice: LogSlice, seen: number, missed: number): EventBatch[] {
	const { series, first, entries } = slice;
	const batches: EventBatch[] = [];
	let open = { events: [] as ActorEvent[], missed: missed + Math.max(0, first - 1 - seen) };
	for (let at = Math.max(0, seen + 1 - first); at < entries.length; at += 1) {
		const bytes = entries[at];
		if (bytes !== undefined) open.events.push(new ActorEvent(series, first + at, bytes));
		else if (open.events.length === 0) open.missed += 1;
		else {
			batches.push({ ...open, position: open.events.at(-1)!.position });
			open = { events: [], missed: 1 };
		}
	}
	batches.push({ ...open, position: formatPosition({ series, number: Math.max(seen, lastOf(slice)) }) });
	return batches;
}
