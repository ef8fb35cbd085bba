import type { ResourceAmounts } from "@skein/kernel";
import { Ledger } from "@skein/node";
import * as fc from "fast-check";
import { describe, expect, it } from "vitest";

/** The most by which one held amount may be counted too low. */
const STEP = 2 ** -30;

const small = fc.oneof(
	fc.integer({ min: 0, max: 8 }),
	fc.integer({ min: 1, max: 300 }).map((parts) => 1 / parts),
	fc.integer({ min: 0, max: 80 }).map((tenths) => tenths / 10),
	fc.double({ min: 0, max: 8, noNaN: true }),
);
const bytes = fc.integer({ min: 0, max: 2 ** 42 });
const capacity = fc.record({ cpu: small, gpu: small, memory: bytes });
const amounts = fc.record({ cpu: small, gpu: small, memory: bytes, licence: small }, { requiredKeys: [] });
/** Take these amounts, or give back the n-th of those that are held. */
const step = fc.oneof(amounts, fc.nat());

const amountIn = (all: readonly ResourceAmounts[], name: string): number =>
	all.reduce((sum, one) => sum + (one[name] ?? 0), 0);

describe("the ledgers of a node", () => {
	it("never allocate more than the capacity, in any interleaving (B1)", () => {
		fc.assert(
			fc.property(capacity, fc.array(step, { maxLength: 60 }), (whole, steps) => {
				const ledger = new Ledger(whole);
				const held: ResourceAmounts[] = [];
				for (const what of steps) {
					if (typeof what !== "number") {
						if (ledger.take(what) === undefined) held.push(what);
					} else if (held.length > 0) ledger.give(held.splice(what % held.length, 1)[0]!);
					for (const name of ["cpu", "gpu", "memory", "licence"]) {
						const limit = (whole as ResourceAmounts)[name] ?? 0;
						const slack = held.length * STEP + limit * Number.EPSILON * 100;
						expect(amountIn(held, name)).toBeLessThanOrEqual(limit + slack);
					}
				}
			}),
			{ numRuns: 500 },
		);
	});

	it("allocate whatever fits in the free capacity", () => {
		fc.assert(
			fc.property(capacity, fc.array(amounts, { maxLength: 20 }), (whole, requests) => {
				const ledger = new Ledger(whole);
				const held: ResourceAmounts[] = [];
				for (const request of requests) {
					const room = (name: string): number => ((whole as ResourceAmounts)[name] ?? 0) - amountIn(held, name);
					const slack = (held.length + 1) * STEP;
					const fits = Object.entries(request).every(([name, amount]) => amount === 0 || amount < room(name) - slack);
					const lacking = ledger.take(request);
					if (fits) expect(lacking).toBeUndefined();
					if (lacking === undefined) held.push(request);
				}
			}),
			{ numRuns: 500 },
		);
	});

	it("are empty when everything was released, in whatever order", () => {
		const order = fc.array(fc.nat(), { minLength: 40, maxLength: 40 });
		fc.assert(
			fc.property(capacity, fc.array(amounts, { maxLength: 40 }), order, (whole, requests, picks) => {
				const ledger = new Ledger(whole);
				const held = requests.filter((request) => ledger.take(request) === undefined);
				for (const pick of picks.slice(0, held.length)) ledger.give(held.splice(pick % held.length, 1)[0]!);
				expect(ledger.free).toMatchObject(whole);
			}),
			{ numRuns: 500 },
		);
	});

	it("gain nothing from calls that come and go", () => {
		const ledger = new Ledger({ gpu: 1 });
		ledger.take({ gpu: 0.9 });
		const before = ledger.free;
		for (let call = 0; call < 100_000; call += 1) {
			ledger.take({ gpu: 1 / 128 });
			ledger.give({ gpu: 1 / 128 });
		}
		expect(ledger.free).toEqual(before);
	});

	it.each([3, 6, 7, 10, 49])("fit %d equal shares that add up to the whole, and no more", (parts) => {
		const ledger = new Ledger({ gpu: 1 });
		for (let part = 0; part < parts; part += 1) expect(ledger.take({ gpu: 1 / parts })).toBeUndefined();
		expect(ledger.take({ gpu: 1 / parts })).toMatch(/^gpu: need /);
	});

	it("run out, however little each call takes", () => {
		const capacity = 1e-6;
		const ledger = new Ledger({ cpu: capacity });
		let taken = 0;
		while (taken < 20_000 && ledger.take({ cpu: 1e-10 }) === undefined) taken += 1;
		expect(taken).toBeLessThanOrEqual(capacity / 1e-10);
	});

	it("allocate nothing when one resource is insufficient, and say which and how much", () => {
		const ledger = new Ledger({ cpu: 4, gpu: 1 });
		ledger.take({ cpu: 1 });
		expect(ledger.take({ cpu: 3, gpu: 2 })).toBe("gpu: need 2, have 1 of 1");
		expect(ledger.take({ cpu: 3.5 })).toBe("cpu: need 3.5, have 3 of 4");
		expect(ledger.free).toEqual({ cpu: 3, gpu: 1 });
	});

	it.each(["licence", "constructor", "toString"])("have none of a resource %s that the node does not name", (name) => {
		const ledger = new Ledger({ cpu: 4 });
		expect(ledger.take({ [name]: 1 })).toBe(`${name}: need 1, have 0 of 0`);
		expect(ledger.take({ [name]: 0 })).toBeUndefined();
	});

	it("never show more than the capacity, even when something is given back that was not taken", () => {
		const ledger = new Ledger({ cpu: 4 });
		ledger.give({ cpu: 1 });
		expect(ledger.free).toEqual({ cpu: 4 });
	});

	it("report the free amounts as an immutable snapshot", () => {
		const ledger = new Ledger({ cpu: 4 });
		const before = ledger.free;
		ledger.take({ cpu: 1 });
		expect(before).toEqual({ cpu: 4 });
		expect(ledger.free).toEqual({ cpu: 3 });
	});
});
