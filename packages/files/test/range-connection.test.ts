// Tests the connections for large ranges with servers on the loopback address that write their responses byte for byte.
import { execFileSync } from "node:child_process";
import { randomBytes } from "node:crypto";
import { once } from "node:events";
import http from "node:http";
import { globalAgent } from "node:https";
import { type AddressInfo, createServer, type Socket } from "node:net";
import { createServer as createTlsServer } from "node:tls";
import { noTimeout } from "@skein/testkit";
import { expect, it, onTestFinished, vi } from "vitest";

const LENGTH = 2 * 2 ** 20;
const bytes = randomBytes(LENGTH + 100);

type Respond = (socket: Socket, range: { head: string; body: Buffer; count: number }) => void;

const plain: Respond = (socket, { head, body }) =>
	socket.write(Buffer.concat([Buffer.from(`${head}Content-Length: ${body.length}\r\n\r\n`), body]));

async function serve(respond: Respond, certificate?: string) {
	// An earlier test's server may have had the same port.
	vi.resetModules();
	const { followGlobalAgent, getRaw } = await import("../src/source/web-request.js");
	const { fileOnServer, WebSource } = await import("../src/source/web-source.js");
	const sockets: Socket[] = [];
	const starts: number[] = [];
	const accept = (socket: Socket): void => {
		sockets.push(socket.on("error", () => undefined));
		socket.on("data", (request) => {
			const [, from = 0, to = 0] = /bytes=(\d+)-(\d+)/.exec(String(request))!.map(Number);
			const head = `HTTP/1.1 206 Partial Content\r\nETag: x\r\nContent-Range: bytes ${from}-${to}/${bytes.length}\r\n`;
			respond(socket, { head, body: bytes.subarray(from, to + 1), count: starts.push(from) });
		});
	};
	const server = certificate ? createTlsServer({ key: certificate, cert: certificate }, accept) : createServer(accept);
	await once(server.listen(0, "127.0.0.1"), "listening");
	onTestFinished(() => {
		for (const socket of sockets) socket.destroy();
		server.close();
	});
	const url = `${certificate ? "https" : "http"}://127.0.0.1:${(server.address() as AddressInfo).port}/`;
	const source = new WebSource(fileOnServer(url), { maxBytes: 0 });
	return {
		followGlobalAgent,
		sockets,
		starts,
		get: (signal: AbortSignal) => getRaw(url, { headers: { range: `bytes=1-${LENGTH}` }, signal }),
		async expectRange(offset: number): Promise<void> {
			const read = await source.read("", { version: `x ${bytes.length}`, offset, length: LENGTH }, noTimeout);
			expect(bytes.subarray(offset, offset + LENGTH).equals(read)).toBe(true);
		},
	};
}

it("large ranges arrive in place, over one connection", async () => {
	const { expectRange, get, sockets } = await serve(plain);
	await expectRange(0);
	await expectRange(100);
	expect([(await get(noTimeout.signal)).memory?.length, sockets.length]).toEqual([LENGTH, 1]);
});

it("after a broken connection, only the rest is requested", async () => {
	const { expectRange, starts } = await serve((socket, range) => {
		if (range.count > 1) return plain(socket, range);
		socket.write(`${range.head}Content-Length: ${LENGTH}\r\n\r\n`);
		socket.end(range.body.subarray(0, 100_000));
	});
	await expectRange(7);
	expect(starts).toEqual([7, 100_007]);
});

it("a connection that the server will close is not used again", async () => {
	const { expectRange, sockets } = await serve((socket, range) =>
		plain(socket, { ...range, head: `${range.head}Connection: close\r\n` }),
	);
	await expectRange(0);
	await expectRange(1);
	expect(sockets).toHaveLength(2);
});

it.each<[string, Respond]>([
	[
		"chunks",
		(socket, { head, body }) => {
			socket.write(`${head}Transfer-Encoding: chunked\r\n\r\n${body.length.toString(16)}\r\n`);
			socket.write(body);
			socket.write("\r\n0\r\n\r\n");
		},
	],
	["early hints", (socket, range) => plain(socket, { ...range, head: `HTTP/1.1 103 Hints\r\n\r\n${range.head}` })],
	[
		"the whole file",
		(socket, range) => plain(socket, { ...range, head: "HTTP/1.1 200 OK\r\nETag: x\r\n", body: bytes }),
	],
])("a server that sends %s is left to node:http after one request", async (_, respond) => {
	const { expectRange, starts } = await serve(respond);
	await expectRange(1);
	await expectRange(2);
	expect(starts).toEqual([1, 1, 2]);
});

it.each<[string, Respond, number]>([
	["asks for a delay", (socket) => socket.end("HTTP/1.1 429 Busy\r\nRetry-After: 3\r\n\r\n"), 3_000],
	["ends within the head", (socket, { head }) => socket.end(head), 0],
	["ends before the body", (socket, { head }) => socket.end(`${head}Content-Length: ${LENGTH}\r\n\r\n`), 0],
])("a server that %s causes a transient error", async (_, respond, retryIn) => {
	const { expectRange, starts } = await serve(respond);
	await expect(expectRange(0)).rejects.toMatchObject({ details: { retryIn } });
	expect(starts).toEqual([0]);
});

it("an abort fails the body and closes the connection", async () => {
	const { get, sockets } = await serve((socket, { head }) => socket.write(`${head}Content-Length: 9\r\n\r\nabc`));
	const stop = new AbortController();
	const response = await get(stop.signal);
	const closed = new Promise((resolve) => sockets[0]!.on("close", resolve));
	stop.abort(new Error("too late"));
	await expect(response.text()).rejects.toThrow("too late");
	await closed;
});

it("a replaced global agent gets the ranges of commands, and not those of programs", async () => {
	const { expectRange, followGlobalAgent } = await serve(plain);
	const original = http.globalAgent;
	onTestFinished(() => void Reflect.set(http, "globalAgent", original));
	http.globalAgent = new (class extends http.Agent {})();
	const connect = vi.fn(Reflect.get(original, "createConnection"));
	Reflect.set(http.globalAgent, "createConnection", connect);
	await expectRange(0);
	expect(connect).not.toHaveBeenCalled();
	followGlobalAgent();
	await expectRange(0);
	expect(connect).toHaveBeenCalledOnce();
});

/** Returns a key and its certificate as PEM. */
function selfSigned(name: string): string {
	const key = "-newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout -";
	const words = `req -x509 ${key} -subj /CN=${name} -addext subjectAltName=${name}`;
	return execFileSync("openssl", words.split(" "), { encoding: "utf8", stdio: "pipe" });
}

it("over TLS, ranges arrive in place and are resumed, but only from a server that is trusted", async () => {
	const [own, foreign] = [selfSigned("IP:127.0.0.1"), selfSigned("DNS:other.test")];
	const cutOnce: Respond = (socket, range) => {
		if (range.count > 1) return plain(socket, range);
		socket.write(`${range.head}Content-Length: ${LENGTH}\r\n\r\n`);
		socket.end(range.body.subarray(0, 100_000));
	};
	const { expectRange, followGlobalAgent, get, sockets, starts } = await serve(cutOnce, own);
	await expect(expectRange(0)).rejects.toThrow(/self.signed/);
	globalAgent.options.ca = [own, foreign];
	onTestFinished(() => void delete globalAgent.options.ca);
	await expect(expectRange(0)).rejects.toThrow(/self.signed/);
	followGlobalAgent();
	for (const offset of [7, 0, 100]) await expectRange(offset);
	expect(starts).toEqual([7, 100_007, 0, 100]);
	expect([(await get(noTimeout.signal)).memory?.length, sockets.length]).toEqual([LENGTH, 3]);
	const other = await serve(plain, foreign);
	other.followGlobalAgent();
	await expect(other.expectRange(0)).rejects.toThrow("does not match");
});
