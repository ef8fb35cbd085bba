// Tests the deadline of a call that waits while earlier messages are refused.
import { FrameKind, type UpcallOrigin } from "@skein/kernel";
import { findFunctionById, registerFunction } from "@skein/registry";
import { createVirtualClock } from "@skein/testkit";
import { expect, it } from "vitest";
import { type AddressFinder, LateAddress } from "../src/call/address.js";
import { compilePlan } from "../src/call/call-plan.js";
import { LateCall } from "../src/call/late-call.js";
import type { PlanOverrides } from "../src/call/merge-options.js";
import type { HandleOwner } from "../src/call/outgoing-call.js";
import { PendingCalls } from "../src/call/pending-calls.js";
import { RelayCall } from "../src/call/relay-call.js";
import { SpawnedCall } from "../src/call/spawned-call.js";

registerFunction(() => undefined, { id: "progress/any" });
const entry = findFunctionById("progress/any")!;
const relay = { origin: { origin: 1 } as UpcallOrigin, originCall: 0, onOver: () => undefined };

it.each(["its thread", "its node"])(
	"in %s, the timeout of a call restarts when an earlier tell is refused",
	(where) => {
		const clock = createVirtualClock();
		const expired: number[] = [];
		const pending = new PendingCalls(clock, ({ sequence }) => void expired.push(sequence));
		const to = new LateAddress({ isLeft: () => true, find: () => new Promise(() => {}) } as unknown as AddressFinder);
		to.settle({ node: "a", key: 0 });
		const send = (sequence: number, options: PlanOverrides) => {
			const plan = compilePlan(entry, options);
			const call =
				where === "its node"
					? new RelayCall(entry, plan, relay)
					: new SpawnedCall(entry, plan, {} as HandleOwner, undefined);
			pending.add(Object.assign(call, { sequence, to: to.open }));
			return call;
		};
		send(1, { timeout: 1_000 });
		const tell = send(2, { oneWay: true });
		send(3, { timeout: 1_000, countsWaiting: true });
		send(4, { timeout: 1_000 });
		clock.advance(900);
		if (tell instanceof RelayCall) pending.tells.onReply(tell, FrameKind.threw);
		else new LateCall(tell, to, clock, () => undefined).follows(new Error("gone"), true);
		clock.advance(999);
		const early = [...expired];
		clock.advance(1);
		pending.close();
		expect({ early, expired }).toEqual({ early: [1, 3], expired: [1, 3, 4] });
	},
);
