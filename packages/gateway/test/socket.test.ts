// The WebSocket endpoint with real sockets, a virtual clock, and plain functions in place of actors.
import { on, once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import type { Duplex } from "node:stream";
import { connect } from "@skein/client";
import { SkeinError } from "@skein/kernel";
import { createVirtualClock } from "@skein/testkit";
import { expect, it, onTestFinished, vi } from "vitest";
import { WebSocket } from "ws";
import type { ActorListener, EventBatch } from "../src/backend.js";
import { CallLimits } from "../src/http/call-limits.js";
import { refuseUpgrade } from "../src/http/upgrades.js";
import type { Credentials, Session } from "../src/sessions.js";
import type { ConnectionOptions } from "../src/socket/socket-connection.js";
import { SocketServer } from "../src/socket/socket-server.js";
import { fakeFunction } from "./fake-function.js";

const DEFAULTS = { maxConnections: 9, maxMessage: 1_000, maxSubscriptions: 9, maxUnread: 1_000, messagesPerSecond: 0 };

/** Each actor has the generator `count`. Any other name is the type of the parameters of a method that calls `run`. */
async function serve(settings: Partial<ConnectionOptions["settings"]> = {}) {
	const listeners = new Set<ActorListener>();
	const run = vi.fn((args?: unknown): unknown => args);
	const generator = { pulled: 0, abort: vi.fn(), next: async () => ({ value: generator.pulled++ }) };
	const count = { ...fakeFunction([], "[]"), result: { kind: "stream" }, stream: () => generator };
	const listen = vi.fn((listener: ActorListener) => {
		listeners.add(listener);
		const ready = Promise.resolve().then(() => listener.onBatch({ events: [], missed: 0, position: "p0" }));
		return { ready, close: () => listeners.delete(listener) };
	});
	const authorize = vi.fn(async (token: unknown) => {
		await new Promise(setImmediate);
		if (token === "expired") throw new SkeinError("SKEIN_GATEWAY_ACCESS", "refused");
		return { listen, method: (name: string) => (name === "count" ? count : fakeFunction([], name, run)) };
	});
	const stored = async (status: string) => ({
		async *stream(offset: number) {
			yield { offset, value: 1n };
			return status;
		},
		state: async () => new Date(1),
	});
	const open = ({ token }: Credentials) => ({ actor: () => authorize(token), run: stored }) as unknown as Session;
	const clock = createVirtualClock();
	const limits = new CallLimits({ maxCalls: 100, callsPerSecond: 0 });
	const endpoint = new SocketServer({ sessions: { open }, limits, settings: { ...DEFAULTS, ...settings } }, clock);
	const sockets: Duplex[] = [];
	const server = createServer().on("upgrade", (request, socket, head) => {
		sockets.push(socket);
		try {
			endpoint.upgrade(request, socket, head);
		} catch (error) {
			refuseUpgrade(socket, error);
		}
	});
	await once(server.listen(0, "127.0.0.1"), "listening");
	const url = `ws://127.0.0.1:${(server.address() as AddressInfo).port}`;
	const token = vi.fn(() => "valid");
	const client = connect(url, { token });
	onTestFinished(() => {
		client.close();
		server.close();
		for (const socket of sockets) socket.destroy();
		vi.restoreAllMocks();
	});
	const broadcast = (...events: { value: unknown }[]): void => {
		for (const event of events) Object.assign(event, { position: "p" });
		const batch = { events, missed: 0, position: "p1" } as unknown as EventBatch;
		for (const listener of listeners) listener.onBatch(batch);
	};
	const room = client.actor("Room", "a");
	return {
		url,
		client,
		room,
		token,
		clock,
		endpoint,
		sockets,
		run,
		generator,
		authorize,
		listen,
		listeners,
		broadcast,
	};
}

/** Sends messages as they are written here. They are version 1 of the protocol, and must stay valid. */
async function dial(url: string, hello = '["hello",1,null,null]') {
	const socket = new WebSocket(url);
	onTestFinished(() => socket.terminate());
	await once(socket, "open");
	const messages = on(socket, "message");
	const read = async (): Promise<string> => {
		const text = String((await messages.next()).value![0]);
		return text.replace(/^[+.]/, "") + (text[0] === "+" ? await read() : "");
	};
	const ask = (message: string): Promise<string> => {
		socket.send(message);
		return read();
	};
	return { socket, read, ask, first: hello && (await ask(hello)) };
}

it("speaks version 1 of the protocol", async () => {
	const { first, ask, read } = await dial((await serve()).url);
	expect(first).toBe('["welcome",15000,1000]');
	expect(await ask('["method",1,"Room","a","[Date]",[{"$":"Date","v":"5"}]]')).toBe(
		'["result",1,[{"$":"Date","v":"5"}]]',
	);
	expect([await ask('["listen",2,"Room","a",null]'), await read()]).toEqual(['["select",2]', '["events","p0",0,[]]']);
});

it.each(['["hello",2]', '["hello",1,secret]', "null", '["listen",1,"Room","a",null]'])(
	"refuses %s as the first message",
	async (hello) => {
		const { first } = await dial((await serve()).url, hello);
		expect(first).toMatch(/^\["refused".*SKEIN_GATEWAY_PROTOCOL/);
		expect(first).not.toContain("secret");
	},
);

it("starts many calls once and in order, although their token has expired", async () => {
	const { room, run, token, authorize } = await serve();
	token.mockReturnValueOnce("expired");
	const numbers = Array.from({ length: 300 }, (_, at) => at);
	await Promise.all(numbers.map((at) => room["[number]"](at)));
	expect(run.mock.calls.flatMap(([args]) => args)).toEqual(numbers);
	expect(authorize.mock.calls.filter(([given]) => given === "valid")).toHaveLength(1);
});

it("checks rich arguments against their types", async () => {
	const { room } = await serve();
	const args = [new Date(1), new Map([[1n, new Set(["a"])]]), new Uint8Array([1]), { at: new Date(2) }];
	const type = "[string | Date, Map<bigint, Set<string>>, Float32Array | Uint8Array, unknown]";
	expect(await room[type](...args)).toStrictEqual(args);
	expect(await room["[{ a?: number }]"]({ a: undefined })).toStrictEqual([{ a: undefined }]);
	const wrong = { "[{ a?: number }]": new Date(), "[Set<string>]": new Set([1]), "[Date]": new Date(Number.NaN) };
	for (const [name, value] of Object.entries(wrong))
		await expect(room[name](value)).rejects.toMatchObject({ status: 422, mayHaveRun: false });
	await expect(room["[Date]"](new Date(Number.NaN))).rejects.toThrow("expected Date, got Invalid Date");
});

it("takes a number for a bigint only if it is a safe integer", async () => {
	const { room } = await serve();
	expect(await room["[bigint, number]"](2 ** 53 - 1, 2 ** 60)).toEqual([2n ** 53n - 1n, 2 ** 60]);
	const unsafe = { "[bigint]": 2 ** 60, "[BigInt64Array]": [2 ** 60], "[1152921504606847000n]": 2 ** 60 };
	for (const [name, value] of Object.entries(unsafe))
		await expect(room[name](value)).rejects.toMatchObject({ status: 422 });
});

it.each([
	["[[bigint] | [number]]", [1]],
	["[{ at: Date } | { at: string }]", { at: "2024-05-01" }],
	["[[Uint8Array] | [string]]", ["word"]],
	["[[Map<string, number>] | [{ a: number }]]", [{ a: 1 }]],
	["[Error]", Object.assign(new Error("failed"), { name: "RangeError", code: 0 })],
])("does not convert an argument that matches %s as it is", async (type, value) => {
	expect(await (await serve()).room[type](value)).toEqual([value]);
});

it("reports a thrown object that has no string form", async () => {
	const { room, run } = await serve();
	run.mockRejectedValueOnce(Object.create(null));
	await expect(room["[]"]()).rejects.toMatchObject({ status: 500 });
});

it("fails only the call that is too large, has a wrong key, or returns what cannot be sent", async () => {
	const { client, room, run, sockets } = await serve();
	await expect(room["[string]"]("€".repeat(400))).rejects.toMatchObject({ code: "SKEIN_GATEWAY_SIZE" });
	await expect(client.actor("Room", 7 as never)["[]"]()).rejects.toThrow('"key" must be a string');
	run.mockReturnValueOnce(new WeakMap());
	await expect(room["[]"]()).rejects.toMatchObject({ code: "SKEIN_CODEC_UNSENDABLE", mayHaveRun: true });
	await expect(room["[]"]().next()).rejects.toThrow("no stream");
	expect(sockets).toHaveLength(1);
});

it("pulls a generator as it is read, and frees its slot when the reader leaves", async () => {
	const { client, room, generator } = await serve({ maxSubscriptions: 1 });
	const numbers = room.count();
	await numbers.next();
	await expect(client.events("Room", "a").ready).rejects.toThrow("gateway.maxSubscriptions");
	expect(generator.pulled).toBe(64);
	for await (const value of numbers) if (value === 200) break;
	await client.events("Room", "a").ready;
	expect(generator.abort).toHaveBeenCalled();
});

it("keeps the last slot for a subscription that resumes, although a later one is authorized first", async () => {
	const { url, authorize } = await serve({ maxSubscriptions: 1 });
	authorize.mockReturnValueOnce(new Promise(() => undefined));
	const messages = ['["listen",1,"Room","a","p0"]', '["run-stream",2,"completed",0]'];
	expect(await Promise.race(messages.map((await dial(url)).ask))).toMatch(/^\["error",2,.*maxSubscriptions/);
});

it("serves the state and the stream of a run", async () => {
	const run = (await serve()).client.run("completed");
	const items = [await run.state()];
	for await (const item of run.stream({ from: 3 })) items.push(item);
	expect(items).toEqual([new Date(1), { offset: 3, value: 1n }]);
});

it.each(["failed", "cancelled"])("throws after the last item of a run with the status %s", async (status) => {
	const items = (await serve()).client.run(status).stream();
	await items.next();
	await expect(items.next()).rejects.toMatchObject({ code: "SKEIN_GATEWAY_RUN", retryable: false });
});

it("sends errors as values, and takes none for another type", async () => {
	const { room } = await serve();
	const error = Object.assign(new RangeError("too far"), { code: "FAR", secret: 1 });
	const [copy] = await room["[unknown]"](error);
	expect([copy.message, { ...copy }]).toEqual(["too far", { name: "RangeError", code: "FAR" }]);
	await expect(room["[{ name: string }]"](error)).rejects.toMatchObject({ status: 422 });
});

it("sends a DOMException as an error", async () => {
	const { client, broadcast } = await serve();
	const events = client.events("Room", "a");
	await events.ready;
	broadcast({ value: new DOMException("too late", "TimeoutError") }, { value: "next" });
	expect((await events.next()).value).toMatchObject({ name: "TimeoutError", message: "too late", code: 23 });
});

/** Fills the connection with subscriptions that await `authorize`. The function that it returns admits them. */
async function fillConnection(isCancelled: boolean) {
	const served = await serve({ maxSubscriptions: 250 });
	const decide = served.authorize.getMockImplementation()!;
	let admit!: () => void;
	const admitted = new Promise<void>((resolve) => {
		admit = resolve;
	});
	served.authorize.mockImplementation((token) => admitted.then(() => decide(token)));
	const dialed = await dial(served.url, '["hello",1,"expired",null,true]');
	for (let id = 1; id <= (isCancelled ? 250 : 200); id += 1) {
		dialed.socket.send(`["listen",${id},"Room","${id}",null]`);
		if (isCancelled) dialed.socket.send(`["cancel",${id}]`);
	}
	/** Resolves when the gateway has read all earlier messages. */
	const sync = async (): Promise<void> => {
		dialed.socket.ping();
		await once(dialed.socket, "pong");
	};
	return { ...served, ...dialed, admit, sync };
}

it("lets a call wait while cancelled subscriptions fill the connection, and keeps its credentials", async () => {
	const { socket, read, ask, sync, admit, authorize } = await fillConnection(true);
	socket.send('["method",300,"Room","a","[]",[]]');
	socket.send('["hello",1,"valid",null,true]');
	await sync();
	expect(authorize).toHaveBeenCalledTimes(200);
	admit();
	expect([await read(), await read()]).toEqual([
		expect.stringMatching(/^\["error",300,.*SKEIN_GATEWAY_ACCESS/),
		'["welcome",15000,1000]',
	]);
	expect(await ask('["method",301,"Room","a","[]",[]]')).toBe('["result",301,[]]');
	expect(authorize).toHaveBeenCalledTimes(202);
});

it("refuses a request beyond 200 that are not cancelled", async () => {
	const { ask } = await fillConnection(false);
	expect(await ask('["method",300,"Room","a","[]",[]]')).toMatch(/^\["error",300,.*"status":429/);
});

it("sends a large batch as several messages in small parts, and splits no character", async () => {
	const { url, client, broadcast } = await serve();
	const { socket, ask, read } = await dial(url);
	const events = client.events("Room", "a");
	await Promise.all([ask('["listen",1,"Room","a",null]'), read(), events.ready]);
	const values = ["€😀".repeat(30_000), "last"];
	broadcast(...values.map((value) => ({ value })));
	expect((await once(socket, "message"))[0].length).toBeLessThan(17_000);
	expect([(await events.next()).value, (await events.next()).value]).toEqual(values);
	await read();
	expect(await read()).toBe('["events","p1",0,["last"]]');
});

it("encodes an event once, and counts one that cannot be sent as dropped", async () => {
	const { client, broadcast } = await serve();
	const warn = vi.spyOn(process, "emitWarning").mockReturnValue();
	const both = [client.events("Room", "a"), client.events("Room", "a")];
	await Promise.all(both.map(({ ready }) => ready));
	const get = vi.fn(() => 5n);
	broadcast({ value: new WeakMap() }, Object.defineProperty({ value: 0 }, "value", { get }));
	for (const events of both) expect([(await events.next()).value, events.dropped]).toEqual([5n, 1]);
	expect(get).toHaveBeenCalledOnce();
	expect(warn).toHaveBeenCalledWith(expect.stringContaining("WeakMap"), "SkeinWarning");
});

it("drops a client that does not read its events, and serves the others", async () => {
	const { url, client, broadcast, sockets, listeners } = await serve();
	await (await dial(url)).ask('["listen",1,"Room","a",null]');
	const events = client.events("Room", "a");
	await events.ready;
	// A corked socket writes nothing, like one whose buffers are full.
	sockets[0]!.cork();
	for (const isDropped of [false, true]) {
		broadcast({ value: "x".repeat(2_000) });
		await events.next();
		expect(sockets[0]!.destroyed).toBe(isDropped);
	}
	await client.run("r").state();
	expect(listeners.size).toBe(1);
});

it("holds back results and replays for a congested client, and does not drop it", async () => {
	const { url, run, sockets, listen } = await serve();
	const { socket, ask, read } = await dial(url);
	await ask('["method",1,"Room","a","[]",[]]');
	run.mockReturnValue("x".repeat(100_000));
	sockets[0]!.cork();
	for (const message of [
		'["method",2,"Room","a","[]",[]]',
		'["method",3,"Room","a","[]",[]]',
		'["listen",4,"Room","a","p"]',
	]) {
		socket.send(message);
		await once(sockets[0]!, "data");
		await new Promise(setImmediate);
	}
	expect([sockets[0]!.destroyed, listen.mock.calls]).toEqual([false, []]);
	sockets[0]!.uncork();
	const starts = [await read(), await read(), await read()].map((text) => text.slice(0, 11));
	expect(starts.sort()).toEqual(['["result",2', '["result",3', '["select",4']);
});

it("leaves a backlog out of the network's buffers, so that a result can overtake it", async () => {
	const { url, sockets, broadcast } = await serve();
	const { socket, ask, read } = await dial(url);
	await Promise.all([ask('["listen",1,"Room","a",null]'), read()]);
	socket.pause();
	broadcast(...Array.from({ length: 5 }, () => ({ value: "x".repeat(70_000) })));
	socket.send('["run-state",2,"completed"]');
	await once(sockets[0]!, "data");
	socket.resume();
	const messages = Array.from({ length: 6 }, () => "");
	for (const at of messages.keys()) messages[at] = JSON.parse(await read())[0];
	expect(messages.slice(3)).toEqual(["events", "events", "events"]);
});

it("sends a quiet subscription and a stream before the backlog of a busy one, and loses nothing", async () => {
	const { url, sockets, listeners, broadcast } = await serve({ maxUnread: 4_000_000 });
	const { socket, ask, read } = await dial(url);
	await Promise.all([ask('["listen",1,"Room","busy",null]'), read()]);
	await Promise.all([ask('["listen",2,"Room","quiet",null]'), read()]);
	const [, quiet] = listeners;
	listeners.delete(quiet!);
	sockets[0]!.cork();
	const values = Array.from({ length: 10 }, (_, at) => `${at}`.repeat(70_000));
	broadcast(...values.map((value) => ({ value })));
	quiet!.onBatch({ events: [], missed: 0, position: "quiet" });
	socket.send('["method",3,"Room","busy","count",[]]');
	await once(sockets[0]!, "data");
	await new Promise(setImmediate);
	sockets[0]!.uncork();
	const received: unknown[] = [];
	const others: string[] = [];
	while (received.length < values.length) {
		const text = await read();
		if (text.length > 1_000) received.push(...JSON.parse(text)[3]);
		else if (received.length <= 3) others.push(text);
	}
	expect(others).toEqual(expect.arrayContaining(['["events","quiet",0,[]]', '["item",3,63]']));
	expect(received).toEqual(values);
});

it.each([true, false])(
	"pauses a subscription that is far behind, or drops a client that has no other: %s",
	async (hasOther) => {
		const { url, sockets, listen, listeners, broadcast } = await serve({ maxUnread: 100_000, maxSubscriptions: 2 });
		const { socket, ask } = await dial(url);
		await ask('["listen",1,"Room","busy",null]');
		sockets[0]!.cork();
		broadcast({ value: "x".repeat(70_000) });
		socket.send(hasOther ? '["listen",2,"Room","chat","chat"]' : '["pong"]');
		await once(sockets[0]!, "data");
		for (let events = 0; events < 10; events += 1) {
			await new Promise(setImmediate);
			broadcast({ value: "x".repeat(30_000) });
		}
		expect(sockets[0]!.destroyed).toBe(!hasOther);
		if (!hasOther) return;
		sockets[0]!.uncork();
		await expect.poll(() => listeners.size).toBe(2);
		expect(listen.mock.calls.map(([{ after }]) => after)).toEqual([undefined, "chat", "p1"]);
	},
);

it.each([
	['["run-stream",2,"completed",0]', false],
	['["run-state",2,"completed"]', true],
])("drops a live client for a result that waits a minute, but not for a stream: %s", async (message, isDropped) => {
	const { url, sockets, broadcast, clock } = await serve();
	const { socket, ask } = await dial(url);
	await ask('["listen",1,"Room","a",null]');
	sockets[0]!.cork();
	broadcast({ value: "x".repeat(70_000) });
	for (const sent of [message, ...Array(3).fill('["pong"]')]) {
		socket.send(sent);
		await once(sockets[0]!, "data");
		await new Promise(setImmediate);
		clock.advance(15_000);
	}
	expect(sockets[0]!.destroyed).toBe(isDropped);
});

it("drops clients that send no hello, or do not respond to heartbeats", async () => {
	const { url, clock, sockets } = await serve();
	const [, silent, alive] = [await dial(url, ""), await dial(url), await dial(url)];
	silent.socket.pause();
	for (const isSilentDropped of [false, false, true]) {
		clock.advance(15_000);
		expect(sockets.map(({ destroyed }) => destroyed)).toEqual([true, isSilentDropped, false]);
		expect(await alive.read()).toBe('["ping"]');
		alive.socket.send('["pong"]');
		await once(sockets[2]!, "data");
	}
});

it.each([
	["valid", '["result",2,[]]'],
	["expired", '["closing",1]'],
])("keeps a connection for over a minute only if a request was allowed: %s token", async (token, last) => {
	const { url, clock, sockets } = await serve();
	const { socket, ask, read } = await dial(url, `["hello",1,"${token}",null]`);
	await ask('["method",1,"Room","a","[]",[]]');
	for (let heartbeats = 0; heartbeats < 4; heartbeats += 1) {
		socket.send('["pong"]');
		await once(sockets[0]!, "data");
		clock.advance(15_000);
		await read();
	}
	expect(await ask('["method",2,"Room","a","[]",[]]')).toBe(last);
});

it("keeps a page whose script is blocked, while its browser responds to ping frames", async () => {
	const { url, clock, sockets } = await serve();
	const { socket, read, ask } = await dial(url);
	const pinged = vi.fn();
	socket.on("ping", pinged);
	const ponged = once(sockets[0]!, "data");
	clock.advance(30_000);
	await Promise.all([read(), read()]);
	expect(pinged).toHaveBeenCalled();
	await ponged;
	clock.advance(15_000);
	await read();
	expect(await ask('["method",1,"Room","a","[]",[]]')).toBe('["result",1,[]]');
});

it.each([
	[2_000, '["result",1,[]]'],
	[1, '["closing",0]'],
])("waits for a first call only while it makes progress: %i bytes for each heartbeat", async (bytes, last) => {
	const { url, clock, sockets } = await serve({ maxMessage: 10_000 });
	const { socket, ask, read } = await dial(url);
	for (let heartbeats = 0; heartbeats < 4; heartbeats += 1) {
		socket.send(" ".repeat(bytes), { fin: false });
		await once(sockets[0]!, "data");
		clock.advance(15_000);
		await read();
	}
	expect(await ask('["method",1,"Room","a","[]",[]]')).toBe(last);
});

it("keeps the numeric code of a method's error", async () => {
	const { room, run } = await serve();
	run.mockRejectedValueOnce(Object.assign(new Error("duplicate"), { code: 11_000 }));
	await expect(room["[]"]()).rejects.toMatchObject({ code: 11_000 });
});

it("repeats a refusal until a client that renews its token has done so, so that no later call overtakes", async () => {
	const { url, authorize } = await serve();
	const call = (id: number): string => `["method",${id},"Room","a","[]",[]]`;
	const refuseOnce = () => authorize.mockRejectedValueOnce(new SkeinError("SKEIN_GATEWAY_ACCESS", "refused"));
	const hello = '["hello",1,"valid",null,true]';
	const renewing = await dial(url, hello);
	refuseOnce();
	expect(await renewing.ask(call(1))).toMatch(/^\["error",1,.*ACCESS/);
	expect(await renewing.ask(call(2))).toMatch(/^\["error",2,.*ACCESS/);
	await renewing.ask(hello);
	expect(await renewing.ask(call(3))).toBe('["result",3,[]]');
	const fixed = await dial(url);
	refuseOnce();
	expect(await fixed.ask(call(1))).toMatch(/^\["error",1,.*ACCESS/);
	expect(await fixed.ask(call(2))).toBe('["result",2,[]]');
});

it("closes a connection after many refusals", async () => {
	const { ask } = await dial((await serve({ maxSubscriptions: 125 })).url, '["hello",1,"expired",null]');
	const listen = (id: number) => ask(`["listen",${id},"Room","a",null]`);
	for (const _ of [1, 2]) await Promise.all(Array.from({ length: 125 }, (_, id) => listen(id)));
	expect(await listen(0)).toBe('["closing",251]');
});

it("stops reading from a client that exceeds its rate, and loses nothing", async () => {
	const { room, clock, sockets } = await serve({ messagesPerSecond: 1 });
	await room["[]"]();
	expect(sockets[0]!.isPaused()).toBe(true);
	const delayed = room["[number]"](1);
	clock.advance(1_000);
	expect(await delayed).toEqual([1]);
});

it("refuses connections and messages beyond their limits", async () => {
	const { url } = await serve({ maxConnections: 1 });
	vi.spyOn(process, "emitWarning").mockReturnValue();
	const { socket } = await dial(url);
	await expect(dial(url)).rejects.toThrow("503");
	socket.send("x".repeat(1_001));
	expect((await once(socket, "close"))[0]).toBe(1009);
});

it("finishes accepted calls at a shutdown, and starts no others", async () => {
	const { url, endpoint, run, sockets, clock } = await serve();
	const { socket, read } = await dial(url);
	socket.send('["method",1,"Room","a","[]",[]]');
	const finish = await new Promise<(value: string) => void>((started) =>
		run.mockImplementation(() => new Promise(started)),
	);
	const closed = Promise.all([once(socket, "close"), endpoint.drain()]);
	socket.send('["method",2,"Room","a","[]",[]]');
	await once(sockets[0]!, "data");
	finish("done");
	expect([await read(), await read(), (await closed)[0][0]]).toEqual(['["closing",1]', '["result",1,"done"]', 1001]);
	expect([run.mock.calls.length, clock.pending]).toEqual([1, 0]);
});

it("waits at a shutdown for a client that reads a large result slowly", async () => {
	const { url, endpoint, run, sockets, clock } = await serve();
	const { socket, read } = await dial(url);
	run.mockReturnValue("a".repeat(2 ** 24));
	socket.pause();
	socket.send('["method",1,"Room","a","[]",[]]');
	await expect.poll(() => sockets[0]!.writableNeedDrain).toBe(true);
	const closed = Promise.all([once(socket, "close"), endpoint.drain()]);
	clock.advance(10_000);
	socket.resume();
	expect((await closed)[0][0]).toBe(1001);
	expect((await read()).length).toBeGreaterThan(2 ** 24);
});
