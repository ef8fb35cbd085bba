import { expect, it } from "vitest";
import { LateAddress } from "../src/call/address.js";

it("a million calls that wait for an address are all made, in order", () => {
	const address = new LateAddress();
	let next = 0;
	for (let i = 0; i < 1_000_000; i += 1)
		address.use(() => {
			if (i === next) next += 1;
			return undefined;
		});
	address.settle({ node: "a" });
	expect(next).toBe(1_000_000);
});
