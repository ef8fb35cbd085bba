/** Tests a chunk that has to ask its caller for the captured variables of its map. */
import { ByteWriter, encodeValue } from "@skein/codec";
import { CAPTURE_KEY_BYTES, ChunkEvent, type Clock, chunkFrame, FrameKind } from "@skein/kernel";
import { expect, it } from "vitest";
import { withCaptured } from "../src/thread/captured-values.js";
import { discardsPartialResult } from "../src/thread/partial-result.js";
import { RunningTask } from "../src/thread/running-task.js";
import type { TaskHost } from "../src/thread/task-host.js";

it("a shutdown does not discard the result of an item that has never read its signal", async () => {
	const clock = { now: () => 0, schedule: () => ({ cancel: () => undefined }) } as unknown as Clock;
	const identity = { call: 1, function: "app/item", origin: 0, sequence: 0, attempt: 0, remaining: 0, since: 0 };
	const task = new RunningTask({ clock } as TaskHost<RunningTask>, identity);
	task.isForRun = true;
	const asker = { task, entry: { id: "app/item" }, send: () => undefined };
	const result = withCaptured(asker, Buffer.alloc(CAPTURE_KEY_BYTES), (captured) => captured.join(["item"]));
	const writer = new ByteWriter();
	encodeValue(writer, [["variable"], []], "the captured variables");
	const bytes = writer.bytes.subarray(0, writer.position);
	task.answered?.(chunkFrame(FrameKind.itemsDown, task.call, { event: ChunkEvent.captured, number: 0, bytes }));
	expect(await result).toEqual(["variable", "item"]);
	task.hurry();
	expect(task.isSignalTaken === true && discardsPartialResult(task)).toBe(false);
});
