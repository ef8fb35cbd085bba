// Tests that the groups of a task keep different keys apart, also if their hashes are equal.
import { expect, it } from "vitest";
import { Groups, hashOf } from "../src/task/groups.js";

function count(keys: readonly unknown[], groups = new Groups()): Map<unknown, unknown> {
	for (const key of keys) {
		const group = groups.find(key) ?? groups.add(key, 0);
		group.value = (group.value as number) + 1;
	}
	const entries = groups.drain();
	return new Map(entries.flatMap((key, at) => (at % 2 === 0 ? [[key, entries[at + 1]]] : [])));
}

it("keeps strings with the same hash apart from each other, and from that number", () => {
	const [one, other] = ["k6hyv", "kd2ye"];
	const hash = hashOf(one);
	expect(hashOf(other)).toBe(hash);
	expect([...count([one, other, hash, other, one, other])]).toEqual([
		[one, 2],
		[other, 3],
		[hash, 1],
	]);
});

it("counts long and empty strings, and those that look like the identity of another key", () => {
	const keys = ["x".repeat(1_000), "", "\0null", null];
	expect(count([...keys, ...keys])).toEqual(new Map(keys.map((key) => [key, 2])));
});

it("starts empty after it was drained", () => {
	const groups = new Groups();
	count(["a", 1], groups);
	expect([...count(["a", 1], groups).values()]).toEqual([1, 1]);
});
