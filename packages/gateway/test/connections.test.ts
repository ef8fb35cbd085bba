// Tests clients that read late or leave early, with a function whose calls the test ends.
import { execFileSync } from "node:child_process";
import { subscribe, unsubscribe } from "node:diagnostics_channel";
import { once } from "node:events";
import { constants, mkdtempSync, openSync, rmSync } from "node:fs";
import { stat } from "node:fs/promises";
import { createServer, type IncomingMessage, request, type ServerResponse } from "node:http";
import { type AddressInfo, connect, Socket } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { PassThrough } from "node:stream";
import { text } from "node:stream/consumers";
import { setImmediate } from "node:timers/promises";
import { nextTurn } from "@skein/kernel";
import { resolveConfig } from "@skein/runtime/config";
import { createVirtualClock } from "@skein/testkit";
import { expect, it, onTestFinished, vi } from "vitest";
import type { Client } from "../src/clients.js";
import { CallLimits } from "../src/http/call-limits.js";
import { EventStreams } from "../src/http/event-streams.js";
import { handleMcp } from "../src/http/handle-mcp.js";
import { sendProblem } from "../src/http/problems.js";
import { serveHttp } from "../src/http/serve-http.js";
import { McpServer } from "../src/mcp/mcp-server.js";
import { closeAgentOutput, openAgentOutput, serveAgent } from "../src/mcp/serve-agent.js";
import { toolsOf } from "../src/mcp/tools.js";
import type { Sessions } from "../src/sessions.js";
import { fakeFunction } from "./fake-function.js";

/** Only calls of actors need them. */
const sessions = {} as Sessions;

function fakeClient() {
	const calls: { end(result: string): void; abort(): void }[] = [];
	const fn = fakeFunction([], "[]", () => {
		const abort = vi.fn();
		return Object.assign(new Promise((end) => calls.push({ end, abort })), { abort });
	});
	return {
		calls,
		client: { functions: { all: async () => [fn] }, actors: { all: async () => [] } } as unknown as Client,
	};
}

const callOf = (id: number): string => `${JSON.stringify({ id, method: "tools/call", params: { name: "app_f" } })}\n`;

async function listen(client: Client) {
	const limits = new CallLimits({ maxCalls: 10, callsPerSecond: 0 });
	const options = {
		client: "",
		server: new McpServer(client),
		sessions,
		limits,
		settings: { maxBody: 100, maxMessage: 100, timeout: 600_000 },
		headers: {},
		streams: new EventStreams({ maxConnections: 10, maxSubscriptions: 10 }),
	};
	const server = createServer((incoming, response) => {
		handleMcp(incoming, response, options).catch((error) => sendProblem(error, incoming, response, {}));
	});
	onTestFinished(() => void server.close());
	await once(server.listen(0, "127.0.0.1"), "listening");
	return { server, address: { host: "127.0.0.1", port: (server.address() as AddressInfo).port } };
}

it("output waits for a full pipe (A1), but not once the gateway has stopped", async () => {
	using warn = vi.spyOn(process, "emitWarning").mockReturnValue();
	const folder = mkdtempSync(join(tmpdir(), "skein-agent-"));
	onTestFinished(() => rmSync(folder, { recursive: true }));
	execFileSync("mkfifo", [join(folder, "pipe")]);
	const open = (mode: number): number => openSync(join(folder, "pipe"), mode | constants.O_NONBLOCK);
	const agent = new Socket({ fd: open(constants.O_RDONLY), writable: false });
	const [output, clock] = [openAgentOutput(open(constants.O_WRONLY)), createVirtualClock()];
	const written = new Promise((done) => output.write("a".repeat(2 ** 21), done));
	// The agent is busy with other I/O before it reads.
	for (let count = 0; count < 100; count += 1) await stat(folder);
	const read = text(agent);
	expect(await written).toBeFalsy();
	output.write("b".repeat(2 ** 21));
	const closed = closeAgentOutput(output, clock);
	clock.advance(1_000);
	await closed;
	expect((await read).lastIndexOf("a")).toBe(2 ** 21 - 1);
	expect(warn).toHaveBeenCalledOnce();
});

it("responds for 8 s after the input has closed, and aborts the rest (A2)", async () => {
	const { client, calls } = fakeClient();
	const [input, output, clock] = [new PassThrough(), new PassThrough(), createVirtualClock()];
	const served = serveAgent({ client, sessions }, { input: input.end(callOf(1) + callOf(2)), output }, clock);
	await setImmediate();
	clock.advance(7_999);
	calls[0]!.end("in time");
	expect(String(await once(output, "data"))).toContain("in time");
	expect(calls[1]!.abort).not.toHaveBeenCalled();
	clock.advance(1);
	expect(await served).toBe("aborted");
	expect(calls[1]!.abort).toHaveBeenCalled();
});

it("a closed connection does not cancel the call of an agent of 2025", async () => {
	const { client, calls } = fakeClient();
	const { server, address } = await listen(client);
	const sent = request({ ...address, method: "POST" }).end(callOf(1));
	const [, response] = (await once(server, "request")) as [IncomingMessage, ServerResponse];
	await expect.poll(() => calls).toHaveLength(1);
	await Promise.all([once(sent.destroy(), "error"), once(response, "close")]);
	expect(calls[0]!.abort).not.toHaveBeenCalled();
	calls[0]!.end("");
});

it.each([
	[`content-length: ${2 ** 24}\r\n\r\n`, ""],
	["transfer-encoding: chunked\r\n\r\n1000000\r\n", "\r\n0\r\n\r\n"],
])("a client that sends its whole body before it reads gets 413 (%#)", async (before, after) => {
	const socket = connect((await listen(fakeClient().client)).address).pause();
	socket.write(`POST / HTTP/1.1\r\nhost: localhost\r\n${before}${" ".repeat(2 ** 24)}${after}`);
	await once(socket, "drain");
	expect(await text(socket)).toMatch(/^HTTP\/1.1 413 .*SKEIN_GATEWAY_SIZE/s);
});

it("the rest of a rejected body times out only if none of it has arrived while the thread was busy", async () => {
	const { server, address } = await listen(fakeClient().client);
	const client = connect(address);
	onTestFinished(() => void client.destroy());
	client.write("POST / HTTP/1.1\r\nhost: localhost\r\ncontent-length: 1000\r\n\r\n");
	const [[accepted]] = await Promise.all([once(server, "connection"), once(client, "data")]);
	// Like a timer, this runs before the event loop reads the body.
	await setImmediate();
	client.write(" ");
	accepted.emit("timeout");
	await new Promise<void>(nextTurn);
	expect(accepted.destroyed).toBe(false);
	accepted.emit("timeout");
	await once(client, "close");
});

it("lists arguments without `$`, and accepts both names", () => {
	const tool = toolsOf([fakeFunction(["a$", "a_", "$"], "[number, number, number]")]).get("app_f")!;
	expect(tool.description.inputSchema).toMatchObject({ required: ["a__2", "a_", "_"] });
	expect(tool.toArguments({ a__2: 1, a_: 2, $: 3 })).toEqual([1, 2, 3]);
});

it("rejects a rest argument that is not an array", () => {
	const tool = toolsOf([fakeFunction(["names"], "[...Array<string>]")]).get("app_f")!;
	expect(() => tool.toArguments({ names: "ann" })).toThrow('"names" must be an array');
});

it("responds with the digits of a long id", async () => {
	const [input, output] = [new PassThrough().end('{"id":9007199254740993,"method":"ping"}'), new PassThrough()];
	await serveAgent({ ...fakeClient(), sessions }, { input, output });
	expect(await text(output.end())).toContain('"id":9007199254740993,');
});

it("reports responses that could not be written", async () => {
	using _ = vi.spyOn(process, "emitWarning").mockReturnValue();
	const output = new PassThrough();
	await once(output.destroy(new Error("ENOSPC")), "error");
	expect(await closeAgentOutput(output)).toBe(false);
});

it("a server that closes finishes a large response", async () => {
	const { client, calls } = fakeClient();
	const { server, address } = await listen(client);
	const sent = request({ ...address, method: "POST" }).end(callOf(1));
	await expect.poll(() => calls).toHaveLength(1);
	calls[0]!.end("a".repeat(2 ** 24));
	const [response] = await once(sent, "response");
	server.close();
	expect((await text(response)).length).toBeGreaterThan(2 ** 24);
});

it("skips a byte order mark, and refuses a call that is not UTF-8", async () => {
	const [input, output] = [new PassThrough(), new PassThrough()];
	input.end(`\xef\xbb\xbf${callOf(1).replace("}}", ',"arguments":{"x":"M\xfcller"}}}')}`, "latin1");
	await serveAgent({ ...fakeClient(), sessions }, { input, output });
	expect(JSON.parse(output.read())).toMatchObject({ id: 1, error: { message: expect.stringContaining("UTF-8") } });
});

it("a keep-alive connection times out only if no request has arrived while the thread was busy", async () => {
	const settings = resolveConfig({ gateway: {} }, "test").gateway!;
	const clients = { ofRequest: () => fakeClient().client };
	const at = { name: "--http", written: "", host: "127.0.0.1", port: 0, isOwn: true };
	const gateway = await serveHttp({ settings, clients, backend: {} } as never, at);
	let accepted: Socket | undefined;
	const onSocket = (message: unknown): void => {
		accepted = (message as { socket: Socket }).socket;
	};
	subscribe("net.server.socket", onSocket);
	const client = connect(Number(new URL(gateway.origin).port), at.host);
	onTestFinished(() => {
		unsubscribe("net.server.socket", onSocket);
		client.destroy();
		return gateway.close(0);
	});
	const ask = async (): Promise<string> => {
		client.write("GET /missing HTTP/1.1\r\nhost: localhost\r\n\r\n");
		return String(await once(client, "data"));
	};
	await ask();
	// Like a timer, this runs before the event loop reads the request.
	await setImmediate();
	const response = ask();
	accepted!.emit("timeout");
	expect(await response).toMatch(/^HTTP\/1.1 404/);
	accepted!.emit("timeout");
	await once(client, "close");
});
