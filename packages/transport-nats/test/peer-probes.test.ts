import type { Msg } from "@nats-io/transport-node";
import type { Clock } from "@skein/kernel";
import { createVirtualClock } from "@skein/testkit";
import { expect, it } from "vitest";
import { heartbeatProbe, sendProbe } from "../src/peer-probes.js";
import type { ServerSession } from "../src/server-session.js";

function startProbe(clock: Clock) {
	let receive = (_: Msg): void => undefined;
	const subscribe: ServerSession["subscribe"] = (_subject, onMessage) => {
		receive = onMessage;
		return () => undefined;
	};
	const session = { subscribe, publish() {} } as unknown as ServerSession;
	const response = sendProbe({ session, clock, subject: "reply" }, heartbeatProbe("beat"));
	return { response, respond: (text: string) => receive({ data: Buffer.from(text) } as unknown as Msg) };
}

it("a probe gets the response that arrived while this thread was blocked (W192)", async () => {
	const clock = createVirtualClock();
	const { response, respond } = startProbe(clock);
	// After a block, the timer that is due fires before any socket is read.
	clock.step(Number.POSITIVE_INFINITY);
	respond("busy");
	expect(await response).toBe("busy");
	expect(clock.pending).toBe(0);
});

it("a probe without a response ends after a second", async () => {
	const clock = createVirtualClock();
	const { response } = startProbe(clock);
	clock.advance(1_000);
	expect(await response).toBe(undefined);
});
