import { realClock, SkeinError } from "@skein/kernel";
import { expect, it } from "vitest";
import { type Address, LateAddress } from "../src/call/address.js";
import { LateCall } from "../src/call/late-call.js";
import type { SpawnedCall } from "../src/call/spawned-call.js";

it("a call whose receiver loses it again and again before it begins is given up at the 20th time", async () => {
	const to = new LateAddress({
		isLeft: () => true,
		find: async (left) => left,
		isOver: () => false,
		findEnd: () => undefined,
	});
	to.settle({ node: "a", key: 0 });
	const call = { to: to.open, plan: {}, sequence: 1, retreat: () => undefined } as unknown as SpawnedCall;
	const late = new LateCall(call, to, realClock, (address) => {
		call.to = address as Address;
		return undefined;
	});
	const lost = new SkeinError("SKEIN_TASK_LOST", "the thread has ended");
	let sent = 1;
	while (sent < 100 && late.follows(lost, false)) {
		await to.passed();
		sent += 1;
	}
	expect(sent).toBe(20);
});

it("the error of an address that has ended is made once, for the first call that needs it", () => {
	const to = new LateAddress();
	to.settle({ node: "a", key: 0 });
	const made: Error[] = [];
	to.end(() => made[made.push(new Error("gone")) - 1]!);
	expect(to.open).toBeUndefined();
	expect(made).toEqual([]);
	const seen: unknown[] = [];
	to.use((address) => void seen.push(address));
	expect(made).toHaveLength(1);
	expect(seen[0]).toBe(made[0]);
	expect(to.address).toBe(made[0]);
});

it("a call that waits for an address gets the error of its end at once", () => {
	const to = new LateAddress();
	const seen: unknown[] = [];
	to.use((address) => void seen.push(address));
	const gone = new Error("gone");
	to.end(() => gone);
	expect(seen).toEqual([gone]);
});
