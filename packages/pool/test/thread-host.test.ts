// Tests the host whose only channel is in the main thread.
import { expect, it, vi } from "vitest";
import { createOwnThread } from "../src/host/thread-host.js";

it("a main-thread channel that is still opening when its host closes is closed once it is open", async () => {
	const opening = Promise.withResolvers<() => void>();
	const owner = { createChannel: () => ({ ends: { port: new MessageChannel().port1 } }) };
	const host = createOwnThread({ openHere: () => opening.promise } as never, owner as never);
	await host.close();
	const close = vi.fn();
	opening.resolve(close);
	await new Promise(setImmediate);
	expect(close).toHaveBeenCalledOnce();
});
