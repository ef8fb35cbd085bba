import { expect, it } from "vitest";
import { BoundedMap } from "../src/bounded-map.js";

it("a full map evicts its oldest key for a new key, and none for a key that it has", () => {
	const map = new BoundedMap<string, number>(2).set("a", 1).set("b", 2).set("a", 3);
	expect(Object.fromEntries(map)).toEqual({ a: 3, b: 2 });
	map.set("c", 4);
	expect(Object.fromEntries(map)).toEqual({ b: 2, c: 4 });
});
