/**
 * Exchanges and their outcomes as they pass between a process and its store thread. Cloning objects and typed arrays is slower
 * than cloning a flat list of strings and numbers, so what each run needs is sent in that form.
 */
import type { NewEntry } from "../journal/stored-journal.js";
import type { NewRun } from "../run-store.js";
import type { Attempt } from "../sql/attempt-writes.js";
import { type Answer, type Claim, type Exchange, exact, type Outcome, type Request } from "../sql/exchange.js";

type Flat = readonly unknown[];
export type FlatExchange = Omit<Exchange, "requests"> & { readonly requests: Flat };
export type FlatOutcome = Omit<Outcome, "answers" | "claims" | "news"> & {
	readonly answers: Flat;
	readonly claims: Flat;
	/** JSON, as it is stored. */
	readonly news: string;
};

/** Up to this size, bytes are sent as a string. An array this small has no buffer of its own. */
const SMALL_BYTES = 64;
/** The forms of a request. */
const [ANY, ADD, COMPLETE, ENTRY] = [0, 1, 2, 3];

export function flattenExchange(exchange: Exchange): FlatExchange {
	const flat: unknown[] = [];
	for (const { number, operation, values } of exchange.requests) {
		if (operation === "add") {
			const run = values[0] as NewRun;
			flat.push(number, ADD, JSON.stringify({ ...run, args: 0 }), flattenBytes(run.args));
		} else if (operation === "complete") {
			const { id, token, others } = values[0] as Attempt;
			flat.push(number, COMPLETE, id, token, others, flattenBytes(values[1] as Uint8Array), values[2]);
		} else if (operation === "addEntries" && (values[1] as Flat).length === 1) {
			const [{ id, token }, [entry], last] = values as [Attempt, [NewEntry], number];
			flat.push(number, ENTRY, id, token, JSON.stringify({ ...entry, bytes: 0 }), flattenBytes(entry.bytes), last);
		} else flat.push(number, ANY, operation, values);
	}
	return { ...exchange, requests: flat };
}

export function restoreExchange(exchange: FlatExchange): Exchange {
	const requests = readAll(exchange.requests, (next): Request => {
		const [number, form] = [next<number>(), next<number>()];
		if (form === ANY) return { number, operation: next(), values: next() };
		if (form === ADD) return { number, operation: "add", values: [withBytes(next(), "args", next())] };
		const attempt: Attempt = { id: next(), token: next(), others: form === COMPLETE ? next() : undefined };
		if (form === COMPLETE) return { number, operation: "complete", values: [attempt, restoreBytes(next()), next()] };
		return { number, operation: "addEntries", values: [attempt, [withBytes(next(), "bytes", next())], next()] };
	});
	return { ...exchange, requests };
}

export function flattenOutcome(outcome: Outcome, news: string): FlatOutcome {
	const [answers, claims]: [unknown[], unknown[]] = [[], []];
	for (const { number, value, error } of outcome.answers) answers.push(number, value, error);
	for (const { id, token, isRanked, isNew, head, args } of outcome.claims)
		claims.push(id, token, isRanked, isNew, head, flattenBytes(args));
	return { ...outcome, answers, claims, news };
}

export const restoreOutcome = (outcome: FlatOutcome): Outcome => ({
	...outcome,
	answers: readAll(outcome.answers, (next): Answer => ({ number: next(), value: next(), error: next() })),
	claims: readAll(outcome.claims, readClaim),
	news: JSON.parse(outcome.news) as Outcome["news"],
});

type Next = <T>() => T;

function readClaim(next: Next): Claim {
	return { id: next(), token: next(), isRanked: next(), isNew: next(), head: next(), args: restoreBytes(next()) };
}

function readAll<T>(flat: Flat, read: (next: Next) => T): T[] {
	const all: T[] = [];
	let at = 0;
	const next: Next = () => flat[at++] as never;
	while (at < flat.length) all.push(read(next));
	return all;
}

function withBytes(json: string, field: string, bytes: string | Uint8Array): unknown {
	const object = JSON.parse(json) as Record<string, unknown>;
	object[field] = restoreBytes(bytes);
	return object;
}

function flattenBytes(bytes: Uint8Array): string | Uint8Array {
	if (bytes.length > SMALL_BYTES) return exact(bytes);
	let text = "";
	for (const byte of bytes) text += String.fromCharCode(byte);
	return text;
}

const restoreBytes = (flat: string | Uint8Array): Uint8Array =>
	typeof flat === "string" ? Buffer.from(flat, "latin1") : flat;
