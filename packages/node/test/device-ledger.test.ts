import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { DeviceLedger } from "../src/ledger.js";

const ledgerOf = (...whole: number[]): DeviceLedger =>
	new DeviceLedger(
		whole.map((_, position) => 10 + position),
		whole,
	);

describe("the ledger of a node's devices", () => {
	it("never overcommits a device, nor shares one that was allocated whole (G1)", () => {
		const amount = fc.oneof(
			fc.integer({ min: 1, max: 3 }),
			fc.integer({ min: 2, max: 7 }).map((parts) => 1 / parts),
		);
		const named = fc.option(fc.subarray([10, 11, 12, 13], { minLength: 1 }), { nil: undefined });
		const step = fc.oneof(fc.record({ amount, named }), fc.nat());
		fc.assert(
			fc.property(fc.array(step, { maxLength: 60 }), (steps) => {
				const devices = ledgerOf(1, 1, 1, 1);
				const held: { amount: number; gpus: readonly number[] }[] = [];
				for (const one of steps) {
					if (typeof one !== "number") {
						const gpus = devices.take(one.amount, one.named);
						if (typeof gpus === "string") continue;
						if (one.named !== undefined) expect(gpus).toEqual(one.named);
						expect(gpus).toHaveLength(Math.ceil(one.amount));
						held.push({ amount: one.amount, gpus });
					} else if (held.length > 0) {
						const [back] = held.splice(one % held.length, 1);
						devices.give(back!.amount, back!.gpus);
					}
					for (const [position, free] of devices.free.entries()) {
						const on = held.filter(({ gpus }) => gpus.includes(10 + position)).map((call) => Math.min(1, call.amount));
						const sum = on.reduce((a, b) => a + b, 0);
						expect(sum).toBeLessThanOrEqual(1 + on.length * 2 ** -30);
						expect(free).toBeCloseTo(1 - sum, 6);
						if (on.includes(1)) expect(on).toEqual([1]);
					}
				}
				for (const { amount: one, gpus } of held) devices.give(one, gpus);
				expect(devices.free).toEqual([1, 1, 1, 1]);
			}),
			{ numRuns: 400 },
		);
	});

	it("gives the devices that are named, or none and says which is unavailable (G2)", () => {
		const devices = ledgerOf(1, 1);
		expect(devices.take(1, [11])).toEqual([11]);
		expect(devices.take(1, [11])).toBe("gpu: device 11 has 0 left, not 1");
		expect(devices.take(0.5, [11])).toBe("gpu: device 11 has 0 left, not 0.5");
		expect(devices.take(1, [12])).toBe("gpu: there is no device 12");
		expect(devices.take(1, [10, 11])).toBe("gpu: 2 devices are listed, not 1");
		expect(devices.take(2, [10, 11])).toBe("gpu: device 11 has 0 left, not 1");
		expect(devices.take(1.5, undefined)).toBe(
			"gpu: 1.5 is neither a fraction of a device nor a whole number of devices",
		);
		expect(devices.free).toEqual([1, 0]);
	});

	it("chooses for a share the fullest device that has it left, and whole ones for whole ones", () => {
		const devices = ledgerOf(1, 1, 1);
		devices.take(0.5, [11]);
		devices.take(0.25, [12]);
		expect(devices.take(0.5, undefined)).toEqual([11]);
		expect(devices.take(0.5, undefined)).toEqual([12]);
		expect(devices.take(1, undefined)).toEqual([10]);
		expect(devices.take(0.5, undefined)).toBe("gpu: need 1 with that fraction free, have 0");
		expect(devices.take(1, undefined)).toBe("gpu: need 1 whole, have 0");
	});

	it("fits equal shares that add up to one device, and no more", () => {
		const devices = ledgerOf(1);
		for (let part = 0; part < 7; part += 1) expect(devices.take(1 / 7, [10])).toEqual([10]);
		expect(devices.take(1 / 7, [10])).toMatch(/^gpu: device 10 has /);
	});
});
