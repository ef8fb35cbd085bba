// Tests that a migration whose result is only the value of a mutation is refused, and no other.
import { runInThisContext } from "node:vm";
import { expect, it, vi } from "vitest";
import { isAccidentalResult } from "../src/state/accidental-result.js";
import { decodeState, encodeState } from "../src/state/state-record.js";
import { migrateValue } from "../src/state/state-version.js";

function migrate(source: string): unknown {
	const stored = { bytes: encodeState({ count: 1, items: [] }), version: 1 };
	const options = { version: 2, migrate: runInThisContext(source) };
	return decodeState(migrateValue(stored, options, { subject: "Cart", node: "a" }));
}

it.for([
	"o=>o.tags=[]",
	"(old, from) => (old.tags ??= [])",
	"(old) => old['count'] += 1",
	"(old) => old.address = { city: 1, street: 2 }",
	"(old) => old.items.push(1, 2)",
	"(old) => old.count++",
	"(old) => delete old.count",
])("%s is refused", (source) => expect(() => migrate(source)).toThrow("put its body in braces"));

it.for([
	["(old) => old.count", 1],
	["(old) => old.count === 1", true],
	["(old) => old.count >= 1", true],
	["o=>(o.items=[2],o.items)", [2]],
	["(old) => { old.items.push(2); return old.items; }", [2]],
	["(old) => old.items = undefined", { count: 1 }],
] as const)("%s is accepted", ([source, value]) => expect(migrate(source)).toEqual(value));

it("reads the source of a callback once, and still judges each result", () => {
	const callback = runInThisContext("(items) => items.push(1)");
	const readSource = vi.spyOn(callback, "toString");
	expect([[1], 1, [2], 2].map((result) => isAccidentalResult(callback, [], result))).toEqual([
		false,
		true,
		false,
		true,
	]);
	expect(readSource).toHaveBeenCalledOnce();
});
