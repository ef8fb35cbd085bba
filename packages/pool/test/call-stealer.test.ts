import { bareFrame, FrameKind, frameCall, realClock } from "@skein/kernel";
import { expect, it } from "vitest";
import { CallStealer } from "../src/host/call-stealer.js";
import type { WorkerChannel } from "../src/host/worker-channel.js";
import { allocateSlots, CallSlots, SLOT_WORD } from "../src/ring/call-slots.js";

it("takes no call that would overtake one which its thread is sending", () => {
	const slots = new CallSlots(allocateSlots());
	const queued = [0, 1, 2].map((call) => slots.put(bareFrame(FrameKind.call, call), 0));
	const channel = { hasNestedWork: true, setNestedWork: () => undefined } as unknown as WorkerChannel;
	const taken: number[] = [];
	const stealer = new CallStealer({
		owner: {
			onUpcall(_, { view, start }) {
				taken.push(frameCall(view, start));
				slots.claim(queued[1]!);
			},
		},
		clock: realClock,
		queued: { channels: [channel], hasBacklog: false },
		isBusy: () => false,
	});
	stealer.queues.set(channel, slots);
	slots.words[SLOT_WORD.wanted] = 1;
	stealer.check();
	slots.words[SLOT_WORD.sending] = 1;
	stealer.check();
	expect(taken).toEqual([0]);
	slots.words[SLOT_WORD.sending] = 0;
	stealer.check();
	expect(taken).toEqual([0, 2]);
});
