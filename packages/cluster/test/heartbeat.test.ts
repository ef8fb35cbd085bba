import { createServer, type Server } from "node:net";
import { probeHeartbeat, startHeartbeat } from "@skein/cluster";
import { type PeerLiveness, realClock } from "@skein/kernel";
import { createVirtualClock, limitThreads } from "@skein/testkit";
import { afterEach, describe, expect, it, vi } from "vitest";

const HOST = "127.0.0.1";
const ends: (() => void)[] = [];
afterEach(() => {
	for (const end of ends.splice(0)) end();
});

const beating = (instance: string): Promise<number> =>
	new Promise((resolve) => {
		const beat = startHeartbeat({ host: HOST, instance }, resolve);
		ends.push(() => beat.close());
	});

/** Another program on the port. It sends `words` to whoever connects, and leaves the connection open. */
function saying(words: string): Promise<number> {
	return new Promise((resolve) => {
		const server: Server = createServer((socket) => {
			socket.on("error", () => undefined);
			ends.push(() => socket.destroy());
			socket.write(words);
		}).listen({ host: HOST, port: 0 }, () => resolve((server.address() as { port: number }).port));
		ends.push(() => server.close());
	});
}

const ask = (port: number, instance = "i"): Promise<PeerLiveness> =>
	probeHeartbeat({ host: HOST, port, instance, clock: realClock });

describe("the heartbeat thread of a node", () => {
	it("reports a running main loop to many concurrent probes", async () => {
		const port = await beating("i");
		expect(await Promise.all(Array.from({ length: 50 }, () => ask(port)))).toEqual(new Array(50).fill("turns"));
	});

	it("gets its response through to a node that was blocked after it asked", async () => {
		const clock = createVirtualClock();
		const response = probeHeartbeat({ host: HOST, port: await beating("i"), instance: "i", clock });
		// After a block, the timer that is due fires before any socket is read.
		clock.step(Number.POSITIVE_INFINITY);
		expect(await response).toBeOneOf(["turns", "busy"]);
	});

	it("does not respond for another instance of the node (W68)", async () => {
		const port = await beating("earlier");
		expect(await ask(port, "later")).toBe(undefined);
	});

	it("is reported as gone when it was closed", async () => {
		const port = await beating("i");
		ends.pop()!();
		let refused = false;
		while (!refused) refused = (await ask(port)) === "gone";
	});
});

describe("a responder that is not a heartbeat thread", () => {
	it("is not trusted, whatever it sends, and costs no more than the response timeout (W68)", async () => {
		for (const words of [
			"",
			"x".repeat(10_000),
			"SKB1 i turns",
			"SKB1 i busy",
			"SKB1 j busy\n",
			"HTTP/1.1 400\r\n\r\n",
		]) {
			const port = await saying(words);
			const clock = createVirtualClock();
			const answer = probeHeartbeat({ host: HOST, port, instance: "i", clock });
			clock.advance(1_000);
			expect(await answer).toBe(undefined);
		}
	});

	it("need not be there", async () => {
		const port = await saying("");
		for (const end of ends.splice(0)) end();
		expect(await ask(port)).toBe("gone");
	});
});

it("a node whose heartbeat thread cannot start warns and continues", () => {
	using _limit = limitThreads(0);
	using warn = vi.spyOn(process, "emitWarning").mockReturnValue();
	startHeartbeat({ host: HOST, instance: "one" }, () => undefined).close();
	expect(warn.mock.calls).toEqual([[expect.stringMatching(/no heartbeat thread.*no more threads/), expect.anything()]]);
});
