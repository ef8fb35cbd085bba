// Who gets the lease that decides which side of a network partition continues.
import { type LeaseStore, takeLease } from "@skein/cluster";
import { describe, expect, it } from "vitest";

/** A record that responds in turns, so that several sides ask at once. */
function createStore(): LeaseStore & { expire(): void } {
	let record: { members: readonly string[]; revision: number } | undefined;
	let revision = 0;
	return {
		read: async () => record,
		async write(members, before) {
			if (before !== (record?.revision ?? 0)) return false;
			revision += 1;
			record = { members, revision };
			return true;
		},
		expire() {
			record = undefined;
		},
	};
}

const claim = (own: string | undefined, here: string, lost: string) => ({ own, here: [...here], lost: [...lost] });

describe("of a network partition", () => {
	it("one side gets the lease, whichever of its nodes asks (E1)", async () => {
		const store = createStore();
		const asked = [claim("a", "ab", "cde"), claim("c", "cde", "ab"), claim("b", "ab", "cde"), claim("d", "cde", "ab")];
		expect(await Promise.all(asked.map((one) => takeLease(store, one)))).toEqual([true, false, true, false]);
	});

	it("a program continues with the nodes that it reaches", async () => {
		const store = createStore();
		expect(await takeLease(store, claim("a", "ab", "cde"))).toBe(true);
		expect(await takeLease(store, claim(undefined, "ab", "cde"))).toBe(true);
		expect(await takeLease(store, claim(undefined, "cde", "ab"))).toBe(false);
		expect(await takeLease(store, claim(undefined, "", "abcde"))).toBe(false);
	});

	it("the surviving side is partitioned again: one part of it gets a new lease (E2)", async () => {
		const store = createStore();
		expect(await takeLease(store, claim("a", "abc", "de"))).toBe(true);
		const again = [claim("c", "c", "ab"), claim("a", "ab", "c"), claim("b", "ab", "c")];
		expect(await Promise.all(again.map((one) => takeLease(store, one)))).toEqual([true, false, false]);
		expect(await takeLease(store, claim("d", "de", "abc"))).toBe(false);
	});

	it("an expired record decides nothing", async () => {
		const store = createStore();
		expect(await takeLease(store, claim("a", "ab", "c"))).toBe(true);
		store.expire();
		expect(await takeLease(store, claim("c", "c", "ab"))).toBe(true);
	});
});
