import type { RegisteredFunction } from "@skein/registry";
import { expect, test } from "vitest";
import { compilePlan } from "../src/call/call-plan.js";
import { RelayedPlans } from "../src/engine/relayed-plans.js";

const entry = { id: "f", options: {} } as RegisteredFunction;
const json = (timeout: number): Uint8Array => Buffer.from(JSON.stringify({ timeout }));

test("options that a task uses in turns are each compiled once, and found by their bytes", () => {
	const plans = new RelayedPlans(compilePlan);
	const [short, long] = [plans.get(entry, { timeout: 1 }), plans.get(entry, { timeout: 2 })];
	expect(plans.find(entry, json(1))).toBe(short);
	expect(plans.get(entry, { timeout: 2 })).toBe(long);
	expect(plans.find(entry, json(3))).toBeUndefined();
	expect(plans.find({ ...entry }, json(1))).toBeUndefined();
});

test("options that differ for each call do not pile up", () => {
	const plans = new RelayedPlans(compilePlan);
	for (let timeout = 1; timeout <= 100; timeout += 1) plans.get(entry, { timeout });
	expect(plans.find(entry, json(1))).toBeUndefined();
	expect(plans.find(entry, json(100))?.timeout).toBe(100);
});
