import { once } from "node:events";
import { type AddressInfo, createServer as createTcpServer } from "node:net";
import { connect, createServer, type TLSSocket } from "node:tls";
import { deriveKey } from "@skein/kernel/derive-key";
import { connectSocket, createTrust, listenServer, type Trust, tryOffers } from "@skein/transport";
import { afterEach, expect, it, onTestFinished, vi } from "vitest";

const [NEW, OLD, OTHER] = ["the-new-secret-of-all", "the-old-secret-of-all", "a-secret-of-others"] as const;
const trustOf = (secret: string, ...others: string[]): Trust =>
	createTrust({ secret: { secret, others, cluster: "skein" } })!;
const keyOf = (secret: string): Promise<Buffer> => deriveKey(secret, "skein:skein");

afterEach(() => void vi.restoreAllMocks());

async function listen(trust: Trust): Promise<number> {
	await trust.ready();
	const listening = { port: 0, host: "127.0.0.1" };
	const server = await listenServer({ listen: listening, isFull: () => false, trust, onStream: () => undefined });
	onTestFinished(() => void server.close());
	return (server.address() as AddressInfo).port;
}

/** Listens like a node older than 0.3.0, which knows one secret, and one name for it. */
async function listenAsBefore(secret: string): Promise<number> {
	const psk = await keyOf(secret);
	const pskCallback = (_: TLSSocket, name: string) => (name === "skein" ? psk : null);
	const server = createServer({ minVersion: "TLSv1.3", pskCallback }).listen(0, "127.0.0.1");
	server.on("tlsClientError", () => undefined);
	await once(server, "listening");
	onTestFinished(() => void server.close());
	return (server.address() as AddressInfo).port;
}

async function dial(trust: Trust, port: number): Promise<string> {
	await trust.ready();
	const uri = `tcp://127.0.0.1:${port}`;
	const { signal } = new AbortController();
	const options = { host: "127.0.0.1", port };
	try {
		const stream = await tryOffers(trust, uri, (offer) => connectSocket({ uri, signal, trust: offer, options }));
		stream.destroy();
		return "linked";
	} catch (error) {
		return (error as Error).message;
	}
}

it("nodes link during each step of a change of the secret, and no others do", async () => {
	const warned = vi.spyOn(process, "emitWarning").mockReturnValue();
	const steps = { before: [OLD], first: [OLD, NEW], second: [NEW, OLD], after: [NEW] } as const;
	const ports = Object.fromEntries(
		await Promise.all(
			Object.entries(steps).map(async ([name, [one, ...more]]) => [name, await listen(trustOf(one, ...more))]),
		),
	);
	const pairs = [
		"before first",
		"first first",
		"first second",
		"second second",
		"second after",
		"after after",
		"before second",
	];
	for (const pair of pairs) {
		const [one, other] = pair.split(" ") as (keyof typeof steps)[];
		for (const [from, to] of [
			[one, other],
			[other, one],
		]) {
			const [first, ...more] = steps[from!];
			expect([from, to, await dial(trustOf(first, ...more), ports[to!])]).toEqual([from, to, "linked"]);
		}
	}
	expect(warned).not.toHaveBeenCalled();
	for (const name of Object.keys(steps))
		expect(await dial(trustOf(OTHER), ports[name])).toMatch(/a different `secret`/);
	expect(await dial(trustOf(OLD), ports.after!)).toMatch(/a different `secret`/);
});

it("a node with two secrets links to a node older than 0.3.0 that has either", async () => {
	for (const secret of [NEW, OLD]) {
		const port = await listenAsBefore(secret);
		const trust = trustOf(NEW, OLD);
		expect(await dial(trust, port)).toBe("linked");
		// It remembers what that node accepts.
		const tried = vi.spyOn(trust, "offers");
		expect(await dial(trust, port)).toBe("linked");
		expect(tried).toHaveBeenCalledOnce();
	}
});

it("a node older than 0.3.0 is taken to have the last secret", async () => {
	const port = await listen(trustOf(NEW, OLD));
	const psk = await keyOf(OLD);
	const socket = connect({
		port,
		host: "127.0.0.1",
		minVersion: "TLSv1.3",
		pskCallback: () => ({ psk, identity: "skein" }),
		checkServerIdentity: () => undefined,
	});
	await once(socket, "secureConnect");
	expect(socket.authorized).toBe(true);
	socket.destroy();
});

// The alert depends on the listener's OpenSSL: for a wrong key, 3.0 sends illegal_parameter, and 3.5 decrypt_error.
it.each([
	["handshake_failure", 40],
	["illegal_parameter", 47],
	["decrypt_error", 51],
])("the TLS alert %s is explained as a different secret, and the next secret is tried", async (_, alert) => {
	let attempts = 0;
	const server = createTcpServer((socket) => {
		attempts += 1;
		// A record of the type alert, with two bytes: the level fatal, and the description.
		socket.once("data", () => socket.end(Uint8Array.of(21, 3, 3, 0, 2, 2, alert)));
	}).listen(0, "127.0.0.1");
	await once(server, "listening");
	onTestFinished(() => void server.close());
	const message = await dial(trustOf(NEW, OLD), (server.address() as AddressInfo).port);
	expect(message).toMatch(/it has a different `secret`, or a different cluster name$/);
	// Each secret is offered with its name and without.
	expect(attempts).toBe(4);
});
