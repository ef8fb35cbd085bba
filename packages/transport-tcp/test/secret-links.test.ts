import { scryptSync } from "node:crypto";
import { once } from "node:events";
import { type AddressInfo, connect, createServer, Socket } from "node:net";
import { connect as connectTls, type TLSSocket } from "node:tls";
import { FrameKind, HEADER_BYTES, type Link, realClock, writeHeader } from "@skein/kernel";
import { createVirtualClock } from "@skein/testkit";
import { createTrust } from "@skein/transport";
import { createTcpTransport } from "@skein/transport-tcp";
import { afterEach, beforeEach, describe, expect, it, onTestFinished, vi } from "vitest";
import { createSetup, failure } from "./support/nodes.js";

const SECRET = "marker of a secret over tcp";
const PSK = { ciphers: "TLS_AES_128_GCM_SHA256", minVersion: "TLSv1.3" } as const;

const refused: string[] = [];
const warnings: string[] = [];
const of = (secret: string, cluster = "skein") =>
	createTcpTransport({
		trust: createTrust({
			secret: { secret, cluster },
			observer: { onRefused: (error) => refused.push(error.message) },
		}),
	});
const near = createSetup("near");

let links: Link[];
let address: string;
let port: number;
let close: () => Promise<void>;
beforeEach(async () => {
	refused.length = warnings.length = 0;
	links = [];
	vi.spyOn(process, "emitWarning").mockImplementation((warning) => void warnings.push(String(warning)));
	const listener = await of(SECRET).listen("tcp://0.0.0.0:0", createSetup("far"), (link) => links.push(link));
	port = Number(/:(\d+)$/.exec(listener.address)![1]);
	address = `tcp://127.0.0.1:${port}`;
	close = () => listener.close();
});
afterEach(async () => {
	vi.restoreAllMocks();
	await close();
	for (const text of [...refused, ...warnings]) expect(text).not.toContain("marker");
});

describe("a listener with a secret", () => {
	it("may be reached from other machines, and accepts peers with the same secret", async () => {
		const link = await of(` ${SECRET}\n`).dial(address, near);
		expect([link.peer.node.name, warnings]).toEqual(["far", []]);
		await link.close();
	});

	it("gets what is written at once, and not with what comes later", async () => {
		const atOnce = vi.spyOn(Socket.prototype, "setNoDelay");
		const link = await of(SECRET).dial(address, near);
		expect(atOnce).toHaveBeenCalledWith(true);
		await link.close();
	});

	it.each([
		["a different secret", of("marker of a secret over udp")],
		["the same secret in a cluster of another name", of(SECRET, "test")],
	])("refuses a peer with %s, and both sides are notified", async (_, transport) => {
		const error = await failure(transport.dial(address, near));
		expect(error.code).toBe("SKEIN_TRANSPORT_UNREACHABLE");
		expect(error.message).toMatch(/it has a different `secret`, or a different cluster name$/);
		await failure(transport.dial(address, near));
		expect(refused).toHaveLength(2);
		expect(warnings).toEqual([
			"a peer at 127.0.0.1 was refused: it has a different secret, or a different cluster name",
		]);
		expect(links).toEqual([]);
	});

	it("refuses a node without one, which learns what it may lack", async () => {
		const error = await failure(createTcpTransport().dial(address, near));
		expect(error.message).toMatch(/may require the `secret` of its cluster/);
		expect(warnings).toEqual([
			"a peer at 127.0.0.1 was refused: it does not use TLS: it has no secret, or it is not a Skein node",
		]);
	});

	/** Returns how a stranger's handshake ended, and what the stranger could read. */
	async function ended(socket: Socket): Promise<string> {
		let read = 0;
		socket.on("data", (bytes: Buffer) => {
			read += bytes.length;
		});
		socket.on("error", () => undefined);
		await new Promise((resolve) => socket.once("close", resolve));
		return `${(socket as TLSSocket).authorized === true ? "secure" : "refused"}, ${read} bytes read`;
	}

	it("refuses TLS without the key, TLS 1.2, and a request of a browser", async () => {
		const common = { port, host: "127.0.0.1", rejectUnauthorized: false };
		const psk = Buffer.alloc(32, 1);
		expect(await ended(connectTls(common))).toBe("refused, 0 bytes read");
		expect(await ended(connectTls({ ...common, maxVersion: "TLSv1.2" }))).toBe("refused, 0 bytes read");
		const guess = { ...common, ...PSK, pskCallback: () => ({ psk, identity: "skein" }) };
		expect(await ended(connectTls(guess))).toBe("refused, 0 bytes read");
		const other = { ...guess, pskCallback: () => ({ psk, identity: "root" }) };
		expect(await ended(connectTls(other))).toBe("refused, 0 bytes read");
		const plain = connect(port, "127.0.0.1");
		plain.write("GET / HTTP/1.1\r\n\r\n");
		expect(await ended(plain)).toBe("refused, 0 bytes read");
		expect(links).toEqual([]);
	});

	it("reads nothing over an earlier session, for which nobody needs the key", async () => {
		const psk = scryptSync(SECRET, "skein:skein", 32, { N: 2 ** 15, r: 8, p: 1, maxmem: 64 * 2 ** 20 });
		const common = { port, host: "127.0.0.1", rejectUnauthorized: false, ...PSK };
		const first = connectTls({ ...common, pskCallback: () => ({ psk, identity: "skein" }) });
		const session = await new Promise<Buffer>((resolve) => first.once("session", resolve));
		first.destroy();
		const again = connectTls({ ...common, session });
		const isResumed = new Promise((resolve) => again.once("secureConnect", () => resolve(again.isSessionReused())));
		expect(await ended(again)).toMatch(/, 0 bytes read$/);
		expect([await isResumed, links]).toEqual([true, []]);
	});

	/** Somebody on the way, who sees what a node says to the listener, and may write there, too. */
	async function listenBetween(onBytes: (bytes: Buffer, onward: Socket) => void) {
		const proxy = createServer((socket) => {
			const onward = connect(port, "127.0.0.1");
			socket.on("data", (bytes: Buffer) => {
				onBytes(bytes, onward);
				onward.write(bytes);
			});
			onward.pipe(socket);
			socket.on("end", () => onward.end());
			for (const end of [socket, onward]) end.on("error", () => undefined);
		});
		await new Promise<void>((resolve) => proxy.listen(0, "127.0.0.1", resolve));
		return { between: `tcp://127.0.0.1:${(proxy.address() as AddressInfo).port}`, proxy };
	}

	it("ends a link on which a frame is sent again, and does not read the frame twice", async () => {
		let repeat = (): void => undefined;
		const { between, proxy } = await listenBetween((bytes, onward) => {
			repeat = () => void onward.write(bytes);
		});
		const link = await of(SECRET).dial(between, near);
		await expect.poll(() => links.length).toBe(1);
		const arrived = vi.fn();
		links[0]!.attach({ onFrames: () => arrived(), onControl() {}, onAllSent() {} });
		const frame = new Uint8Array(HEADER_BYTES);
		writeHeader(new DataView(frame.buffer), 0, { kind: FrameKind.call, call: 1 }, 0);
		link.send(frame, 0, frame.length);
		await expect.poll(() => arrived.mock.calls.length).toBe(1);
		repeat();
		expect((await links[0]!.closed).error).toBeDefined();
		expect(arrived).toHaveBeenCalledOnce();
		await link.closed;
		proxy.close();
	});

	it("runs nothing of a replayed session", async () => {
		const recorded: Buffer[] = [];
		const { between, proxy } = await listenBetween((bytes) => recorded.push(bytes));
		const link = await of(SECRET).dial(between, near);
		await link.close();
		proxy.close();
		const sent = Buffer.concat(recorded);
		expect([links.length, sent.includes("near")]).toEqual([1, false]);
		const again = connect(port, "127.0.0.1");
		again.write(sent);
		await ended(again);
		expect(links.length).toBe(1);
	});
});

it("a node with a secret makes no link to a listener that does not encrypt", async () => {
	const plain = await createTcpTransport().listen("tcp://127.0.0.1:0", createSetup("far"), () => undefined);
	expect((await failure(of(SECRET).dial(plain.address, near))).message).toMatch(
		/it closed the connection\. If only one side has a `secret`, give both the same one$/,
	);
	await plain.close();
});

describe("a slow TLS handshake (W33)", () => {
	async function connectSlowly() {
		const trust = createTrust({ secret: { secret: SECRET, cluster: "skein" } })!;
		await trust.ready();
		const clock = createVirtualClock();
		vi.spyOn(realClock, "schedule").mockImplementation((ms, callback) => clock.schedule(ms, callback));
		const server = trust.createServer({ handshakeTimeout: 1, allowHalfOpen: true }, () => {});
		await once(server.listen(0, "127.0.0.1"), "listening");
		const client = connect((server.address() as AddressInfo).port, "127.0.0.1");
		const [, accepted] = (await once(server, "tlsClientError")) as [Error, TLSSocket];
		onTestFinished(() => {
			for (const socket of [client, accepted]) socket.destroy();
			server.close();
		});
		return { trust, server, client, accepted, clock };
	}

	it("is closed when its time is up", async () => {
		const { accepted, clock } = await connectSlowly();
		clock.advance(25_000);
		expect(accepted.destroyed).toBe(true);
	});

	it("keeps its connection if it ends in time", async () => {
		const { trust, server, client, accepted, clock } = await connectSlowly();
		clock.advance(24_000);
		trust.connect({ socket: client }).on("error", () => {});
		await once(server, "secureConnection");
		clock.advance(60_000);
		expect(accepted.destroyed).toBe(false);
	});
});
