import { expect, it } from "vitest";
import { BoundedMap } from "../src/bounded-map.js";

it("a full map evicts its oldest key for a new key, and none for a key that it has", () => {
	const map = new BoundedMap<string, number>(2).set("a", 1).set("b", 2).set("a", 3);
	expect(Object.fromEntries(map)).toEqual({ a: 3, b: 2 });
	map.set("c", 4);
	expect(Object.fromEntries(map)).toEqual({ b: 2, c: 4 });
});

it("evicts in order through many evictions, deletions and a clear", () => {
	const map = new BoundedMap<number, true>(3);
	for (let key = 0; key < 100; key += 1) map.set(key, true);
	expect([...map.keys()]).toEqual([97, 98, 99]);
	map.delete(97);
	map.set(97, true).set(100, true);
	expect([...map.keys()]).toEqual([99, 97, 100]);
	map.clear();
	for (const key of [1, 2, 3, 4]) map.set(key, true);
	expect([...map.keys()]).toEqual([2, 3, 4]);
});
