// Tests which peers are probed on loopback, and when a node needs a heartbeat thread on its NATS server.
import { type Member, startHeartbeat } from "@skein/cluster";
import type { Link } from "@skein/kernel";
import { createVirtualClock } from "@skein/testkit";
import { expect, it, onTestFinished } from "vitest";
import { Heartbeats } from "../src/engine/heartbeats.js";

const SERVER = "nats://127.0.0.1:4222";

/** A peer whose thread runs on this machine has announced its port. */
async function meet(address: string, at: string) {
	const listening = Promise.withResolvers<number>();
	onTestFinished(startHeartbeat({ host: "127.0.0.1", instance: "b" }, listening.resolve).close);
	const link = {} as Link;
	const peer = { instance: "b", address, beatPort: await listening.promise, connection: { link } } as Member;
	const clock = createVirtualClock();
	const servers: string[] = [];
	const heartbeats = new Heartbeats({
		config: { listen: undefined, discovery: { static: [], joinTimeout: 0 } },
		instance: "a",
		clock,
		announce: () => undefined,
		findPeer: () => peer,
		respondOnServer: (uri) => servers.push(uri),
	});
	heartbeats.onLink(link, peer, at);
	heartbeats.onPort(peer, at);
	const isHere = await heartbeats.isHere(peer);
	await clock.advance(60_000);
	await heartbeats.isHere(peer);
	return { isHere, servers };
}

it.each([`${SERVER}/b`, ""])("a peer at '%s' on this machine needs no thread on the server (W192)", async (address) => {
	expect(await meet(address, SERVER)).toEqual({ isHere: true, servers: [] });
});

it.each([
	["", "tcp://127.0.0.1:7420"],
	["unix:///tmp/b.sock", "unix:///tmp/a.sock"],
])("a peer at '%s' whose link was made at %s is not probed (W62)", async (address, at) => {
	expect(await meet(address, at)).toEqual({ isHere: undefined, servers: [] });
});
