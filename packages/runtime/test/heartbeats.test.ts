// Tests which peers are probed on loopback, and when a node needs a heartbeat thread on its NATS server.
import { once } from "node:events";
import { type AddressInfo, createServer } from "node:net";
import { type Member, startHeartbeat } from "@skein/cluster";
import { type Clock, keepAliveUntil, type Link, realClock } from "@skein/kernel";
import { createVirtualClock } from "@skein/testkit";
import { expect, it, onTestFinished } from "vitest";
import { Heartbeats } from "../src/engine/heartbeats.js";

const SERVER = "nats://127.0.0.1:4222";

const createHeartbeats = (peer: Member, clock: Clock, respondOnServer: (uri: string) => void): Heartbeats =>
	new Heartbeats({
		config: { listen: undefined, discovery: { static: [], joinTimeout: 0 } },
		instance: "a",
		clock,
		announce: () => undefined,
		findPeer: () => peer,
		respondOnServer,
	});

/** A peer whose thread runs on this machine has announced its port. */
async function meet(address: string, at: string) {
	const listening = Promise.withResolvers<number>();
	onTestFinished(startHeartbeat({ host: "127.0.0.1", instance: "b" }, listening.resolve).close);
	const link = {} as Link;
	const peer = { instance: "b", address, beatPort: await listening.promise, connection: { link } } as Member;
	const clock = createVirtualClock();
	const servers: string[] = [];
	const heartbeats = createHeartbeats(peer, clock, (uri) => servers.push(uri));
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

it.each([
	["stays open is on another machine", true, false],
	["ends soon after may have crashed before the probe", false, undefined],
])("a peer whose port refuses the probe, and whose link %s (W62)", async (_, staysOpen, isHere) => {
	const connection: { link: Link | undefined } = { link: {} as Link };
	// Nothing listens at this port of the loopback address, because the test has just closed it.
	const server = createServer().listen(0, "127.0.0.1");
	await once(server, "listening");
	const beatPort = (server.address() as AddressInfo).port;
	await server[Symbol.asyncDispose]();
	const peer = { instance: "b", address: "tcp://127.0.0.1:7421", beatPort, connection } as Member;
	const heartbeats = createHeartbeats(peer, realClock, () => undefined);
	heartbeats.onPort(peer, "tcp://127.0.0.1:7420");
	if (!staysOpen) connection.link = undefined;
	expect(await keepAliveUntil(heartbeats.isHere(peer))).toBe(isHere);
});
