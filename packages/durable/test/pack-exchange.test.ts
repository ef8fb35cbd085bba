// Exchanges, outcomes and hints arrive in another thread as they were sent.
import * as fc from "fast-check";
import { expect, it } from "vitest";
import type { Exchange, Outcome, Request } from "../src/sql/exchange.js";
import { packExchange, packOutcome, unpackExchange, unpackOutcome } from "../src/sqlite/pack-exchange.js";
import { packHints, unpackHints } from "../src/sqlite/pack-hints.js";

const text = fc.string({ unit: fc.constantFrom("a", "b", " ", '"', "\n", "\0", "é", "😀", "\ud83d"), maxLength: 4 });
const number = fc.maxSafeNat();
const optional = <T>(value: fc.Arbitrary<T>): fc.Arbitrary<T | undefined> => fc.option(value, { nil: undefined });
/** Views into larger buffers, on both sides of the size up to which they are joined. */
const bytes = fc
	.tuple(fc.constantFrom(0, 1, 7, 256, 257), fc.nat())
	.map(([length, first]) => Uint8Array.from({ length: length + 2 }, (_, at) => first + at).subarray(1, -1));

const attempt = fc.record({ id: text, token: number, others: optional(fc.array(text)) });
const head = fc.record({ function: text, key: text, retries: number });
const run = fc.record({ id: text, head, args: bytes, delay: number, aliases: fc.array(text) });
const entry = fc.record({ group: text, name: fc.oneof(text, number), bytes, failed: optional(fc.boolean()) });
const requestOf = (operation: string, ...values: fc.Arbitrary<unknown>[]): fc.Arbitrary<Request> =>
	fc.record({ number, operation: fc.constant(operation), values: fc.tuple(...values) });
const request = fc.oneof(
	requestOf("add", run),
	requestOf("addEntries", attempt, fc.array(entry, { maxLength: 3 }), number),
	requestOf("complete", attempt, bytes, text),
	requestOf("fail", attempt, head, bytes),
);
const exchange: fc.Arbitrary<Exchange> = fc.record({
	owner: text,
	number,
	requests: fc.array(request),
	prunes: fc.boolean(),
});

const hints = fc.uniqueArray(text, { minLength: 1 }).chain((changed) =>
	fc.record({
		hasWork: fc.boolean(),
		changed: fc.constant(changed),
		results: fc.array(fc.tuple(fc.constantFrom(...changed), text, bytes)),
	}),
);
const error = fc.record({ code: fc.constant("SKEIN_DURABLE_UNKNOWN" as const), message: text });
const outcome: fc.Arbitrary<Outcome> = fc.record({
	replies: fc.array(fc.record({ number, value: optional(fc.oneof(text, number, bytes)), error: optional(error) })),
	claims: fc.array(
		fc.record({ id: text, token: number, isRanked: fc.boolean(), isNew: fc.boolean(), head: text, args: bytes }),
	),
	hints,
	hasWritten: fc.boolean(),
	hasExpired: fc.boolean(),
	needed: fc.array(text),
	next: optional(number),
});

it("an exchange arrives whole", () => {
	fc.assert(
		fc.property(exchange, (sent) => void expect(unpackExchange(structuredClone(packExchange(sent)))).toEqual(sent)),
	);
});

it("an outcome arrives whole, and each result stays with its run", () => {
	fc.assert(
		fc.property(outcome, (sent) => void expect(unpackOutcome(structuredClone(packOutcome(sent)))).toEqual(sent)),
	);
});

it("the hint that all runs may have changed arrives", () => {
	expect(unpackHints(packHints({ hasWork: true, changed: "all" }))).toEqual({
		hasWork: true,
		changed: "all",
		results: [],
	});
});

it("a large value travels without the rest of its buffer", () => {
	const values = [{ id: "a", token: 1 }, new Uint8Array(100_000).subarray(0, 1_000), "shop/sell"];
	const packed = packExchange({ owner: "", number: 1, requests: [{ number: 1, operation: "complete", values }] });
	const [, result] = unpackExchange(structuredClone(packed)).requests[0]!.values;
	expect((result as Uint8Array).buffer.byteLength).toBe(1_000);
});
