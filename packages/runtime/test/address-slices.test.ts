import { expect, it } from "vitest";
import { LateAddress } from "../src/call/address.js";

it("a burst that was refused is sent again in order, over several turns", async () => {
	const address = new LateAddress();
	const sent: number[] = [];
	for (let call = 0; call < 20_000; call += 1) address.useAgain(call, () => void sent.push(call));
	address.settle({ node: "a" });
	await Promise.resolve();
	expect(sent.length).toBeLessThan(20_000);
	address.use(() => void sent.push(20_000));
	await address.passed();
	expect([sent.length, sent.every((call, at) => call === at)]).toEqual([20_001, true]);
});
