import { expect, it } from "vitest";
import { fetchToSend } from "../src/kept/fetch-inside.js";
import type { StoredObject } from "../src/kept/object-store.js";
import { SharedValue } from "../src/kept/shared-value.js";

/** The check of `number[] | Shared<T>` as 0.2.0 generated it: every array is taken for the first option. */
const check = (value: unknown): string | undefined =>
	Array.isArray(value) && value.some((item) => typeof item !== "number") ? "expected number" : undefined;

function sharedWith(contents: unknown): SharedValue {
	const object: StoredObject = {
		address: { id: "1", node: "a" },
		byteLength: 1,
		isGone: false,
		copies: {},
		read: () => contents,
		free: async () => undefined,
	};
	return new SharedValue({ object });
}

it("a result has the contents of a shared value if its contract takes them", async () => {
	expect(await fetchToSend(sharedWith([1]), check)).toEqual([1]);
});

it("a result has the address if a contract of 0.2.0 takes only that", async () => {
	const shared = sharedWith(["a text"]);
	expect(await fetchToSend(shared, check)).toBe(shared.object);
});

it("a result that fits in neither form has the contents, so that its sender refuses it", async () => {
	expect(await fetchToSend([sharedWith("a text")], check)).toEqual(["a text"]);
});
