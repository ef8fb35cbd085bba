// Tests how a node tells a process on its machine that has ended from one that does not respond.
import { createServer, type Server } from "node:net";
import { realClock, SkeinError } from "@skein/kernel";
import { expect, it } from "vitest";
import { hasEnded, isVacant } from "../src/engine/has-ended.js";

const open = async (server: Server): Promise<string> => {
	await new Promise<void>((resolve) => void server.listen(0, "127.0.0.1", resolve));
	return `tcp://127.0.0.1:${(server.address() as { port: number }).port}`;
};

it("a process has ended when nobody listens at its address", async () => {
	const server = createServer((socket) => socket.on("error", () => undefined));
	const uri = await open(server);
	expect(await hasEnded(uri, realClock)).toBe(false);
	await new Promise((resolve) => void server.close(resolve));
	expect(await hasEnded(uri, realClock)).toBe(true);
	expect(await hasEnded("unix:///tmp/skein-nobody.sock", realClock)).toBe(true);
});

it("a process that takes a connection while it ends is asked again", async () => {
	const server = createServer((socket) => {
		server.close();
		socket.destroy();
	});
	expect(await hasEnded(await open(server), realClock)).toBe(true);
});

it("the refusal of an address other than loopback counts only if the link was broken off", async () => {
	const server = createServer();
	// This address leads to this machine, too.
	const uri = (await open(server)).replace("127.0.0.1", "0.0.0.0");
	await new Promise((resolve) => void server.close(resolve));
	expect([await hasEnded(uri, realClock, false), await hasEnded(uri, realClock, true)]).toEqual([false, true]);
});

it("nobody can know it of another machine that fell silent, of a server, and of addresses of later releases", async () => {
	for (const uri of ["tcp://node.example:7420", "nats://127.0.0.1:4222/a", "memory://a", "later://a"]) {
		expect(await hasEnded(uri, realClock)).toBe(false);
	}
});

it.each([
	["tcp://127.0.0.1:1", "ECONNREFUSED", true],
	["unix:///a.sock", "ENOENT", true],
	["tcp://127.0.0.1:1", "ETIMEDOUT", false],
	["tcp://10.0.0.1:1", "ECONNREFUSED", false],
])("a dial of %s that fails with %s proves that no node is there: %s", (uri, reason, expected) => {
	const error = new SkeinError("SKEIN_TRANSPORT_UNREACHABLE", "cannot reach it", { details: { reason } });
	expect(isVacant({ uri, error })).toBe(expected);
});
