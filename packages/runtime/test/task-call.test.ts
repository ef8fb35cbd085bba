// Tests what the end of a program learns from the calls of a thread.
import type { RunningTask } from "@skein/pool/thread";
import { expect, it, vi } from "vitest";
import type { OutgoingCall } from "../src/call/outgoing-call.js";
import { type CallSettler, TaskCall } from "../src/thread/task-call.js";

it.each([
	["a tell of a spawned actor", { overrides: { oneWay: true } }, false, true],
	["a call of a keyed actor", {}, true, true],
	["a tell of a keyed actor", { overrides: { oneWay: true } }, true, false],
	["a call in the background", { background: true }, false, false],
])("whether a finished program waits for %s", (_, plan, isKeyed, holdsProgram) => {
	const heir = { isKeyed, onCall: vi.fn() };
	const call = { plan, entry: { id: "Log" } } as OutgoingCall;
	const record = new TaskCall(call, {} as CallSettler, { heir, direct: {} } as unknown as RunningTask);
	expect([record.holdsProgram, heir.onCall.mock.calls.length]).toEqual([holdsProgram, 1]);
});
