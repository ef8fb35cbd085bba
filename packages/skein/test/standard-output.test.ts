import { once } from "node:events";
import { open } from "node:fs/promises";
import { Writable } from "node:stream";
import { createVirtualClock } from "@skein/testkit";
import { expect, it, vi } from "vitest";
import { completeWrites, exitIfUnread } from "../src/cli/standard-output.js";

it("an output reports that its file did not take all bytes", async () => {
	await using readOnly = await open(new URL(import.meta.url));
	const stream = Object.assign(new Writable({ write: (_chunk, _encoding, done) => done() }), { fd: readOnly.fd });
	completeWrites(stream);
	await expect(once(stream.end("text"), "finish")).rejects.toThrow("EBADF");
});

it.each([0, 1])("a finished command is forced to exit only by unread output (%i bytes)", (bytes) => {
	using exit = vi.spyOn(process, "exit").mockReturnValue(undefined as never);
	const [stream, clock] = [new Writable({ write() {} }), createVirtualClock()];
	stream.write(Buffer.alloc(bytes));
	exitIfUnread([stream], clock);
	clock.advance(1_000);
	expect(exit).toHaveBeenCalledTimes(bytes);
});
