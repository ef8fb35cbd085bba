// Tests who may use actors and runs over HTTP and MCP, their server-sent events, and the gateway in a program's server.
import { once } from "node:events";
import { ServerResponse } from "node:http";
import { type AddressInfo, connect } from "node:net";
import { buffer, json, text } from "node:stream/consumers";
import { connect as connectClient } from "@skein/client";
import { realClock, SkeinError } from "@skein/kernel";
import { createVirtualClock } from "@skein/testkit";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { createIdentify, isLoopback } from "../src/authorize.js";
import { bearer, fakeGateway, ROOM } from "./fake-gateway.js";

const EVENTS = `${ROOM}/lobby/events`;
const byToken = { authorize: ({ token }: { token: string | undefined }) => token };

describe("access", () => {
	it("calls only named methods, and only with valid arguments", async () => {
		const { ask, say, call } = await fakeGateway({ actors: { "app/Room": ["say", "untyped"] }, maxMessage: 20 });
		for (const name of ["clear", "constructor", "__proto__"])
			expect((await ask(`${ROOM}/lobby/${name}`, {}, '["hi"]')).status).toBe(404);
		expect((await ask("/api/actors/app/Other/lobby/events")).status).toBe(404);
		expect((await ask(`${ROOM}/lobby/untyped`, {}, "[]")).body.code).toBe("SKEIN_GATEWAY_TYPES");
		expect((await ask(`${ROOM}/lobby/say`)).status).toBe(405);
		expect((await say({}, "lobby", "[true]")).body).toMatchObject({ status: 422, pointer: "#/0" });
		expect((await say({}, "lobby", `["${"a".repeat(20)}"]`)).body.detail).toContain("gateway.maxMessage");
		expect((await say({}, "100%")).status).toBe(400);
		expect(call).not.toHaveBeenCalled();
		expect((await say({}, encodeURIComponent("a/ü %41"))).body).toEqual({ key: "a/ü %41", args: ["hi"] });
	});

	it("asks authorize for each request, before the actor (S2)", async () => {
		const authorize = vi.fn(({ token }, { key }) => token === key && { name: token });
		const { say, ask, call, listeners } = await fakeGateway({ authorize, runs: "app/sell" });
		expect((await say(bearer("ann"), "ann")).body.identity).toEqual({ name: "ann" });
		expect((await say(bearer("tom"), "ann")).status).toBe(401);
		expect((await ask(`${EVENTS}?token=lobby`)).status).toBe(401);
		expect([call.mock.calls.length, listeners.size]).toEqual([1, 0]);
		expect((await ask("/api/runs/sell/state", bearer("ann"))).status).toBe(401);
		expect((await ask("/api/runs/other/state", bearer("17"))).status).toBe(404);
		expect((await ask("/api/runs/sell/state", bearer("17"))).body).toBe("packed");
		expect(authorize.mock.lastCall![1]).toEqual({ actor: "app/sell", key: "17", run: "sell" });
	});

	it("asks authorize for each key of a WebSocket, and again when it reconnects (S2)", async () => {
		const allowed = new Set(["ann"]);
		const { server, port, call, listeners } = await fakeGateway({ authorize: (_, { key }) => allowed.has(key) });
		const client = connectClient(`http://127.0.0.1:${port}/api`);
		onTestFinished(client.close);
		const events = client.events("app/Room", "ann");
		const [, socket] = await once(server, "upgrade");
		await events.ready;
		await expect(client.actor("app/Room", "tom").say("hi")).rejects.toMatchObject({ status: 401 });
		await expect(client.events("app/Room", "tom").ready).rejects.toMatchObject({ status: 401 });
		expect([call.mock.calls.length, listeners.size]).toEqual([0, 1]);
		allowed.clear();
		socket.destroy();
		await expect(events[Symbol.asyncIterator]().next()).rejects.toMatchObject({ status: 401 });
		expect(listeners.size).toBe(0);
	});

	it("keeps a token out of the response and the warning if authorize throws", async () => {
		using warn = vi.spyOn(process, "emitWarning").mockReturnValue();
		const { say } = await fakeGateway({ authorize: ({ token }) => JSON.parse(token!) });
		const responses = [await say(bearer("hunter2")), await say(bearer("hunter3"))];
		expect(responses).toMatchObject([{ status: 401 }, { status: 401 }]);
		expect(warn.mock.calls).toEqual([[expect.stringMatching(/SyntaxError at .*actor-routes/), "SkeinWarning"]]);
		expect(JSON.stringify([responses, warn.mock.calls])).not.toContain("hunter");
	});

	it("gives up on an authorize that hangs", async () => {
		const clock = createVirtualClock();
		const identify = createIdentify(() => new Promise(() => undefined), 1_000, clock);
		const identity = identify({ token: "", headers: {} }, { actor: "", key: "" });
		clock.advance(1_000);
		await expect(identity).rejects.toMatchObject({ code: "SKEIN_GATEWAY_AUTHORIZE", retryable: true });
	});

	it("makes an outage of the store retryable, and hides the driver's message", async () => {
		const { say, call } = await fakeGateway();
		call.mockRejectedValueOnce(Object.assign(new Error("connect ECONNREFUSED"), { isActorStoreOutage: true }));
		const body = { retryable: true, detail: "the actor store is not responding; try again later" };
		expect(await say()).toMatchObject({ status: 503, body });
	});

	it("makes a full disk of the store and the stop of a keyed actor retryable, and keeps their codes", async () => {
		const { say, call } = await fakeGateway();
		const full = (): Error => Object.assign(new Error("no space left on device"), { code: "ENOSPC" });
		const gone = (details = {}): Error => new SkeinError("SKEIN_ACTOR_GONE", "it stopped", { details });
		const cases = [
			[Object.assign(full(), { isActorStoreFull: true }), 503, { code: "ENOSPC", retryable: true }],
			[gone({ reactivates: true }), 503, { code: "SKEIN_ACTOR_GONE", retryable: true }],
			[full(), 500, { code: "ENOSPC" }],
			[gone(), 500, { retryable: false }],
		] as const;
		for (const [error, status, body] of cases) {
			call.mockRejectedValueOnce(error);
			expect(await say()).toMatchObject({ status, body: { ...body, status } });
		}
	});

	it("aborts a method after gateway.timeout, and frees its slot", async () => {
		const { say, call } = await fakeGateway({ timeout: 1, maxCalls: 1 });
		const abort = vi.fn();
		call.mockReturnValueOnce(Object.assign(new Promise<never>(() => undefined), { abort }));
		expect([(await say()).status, (await say()).status, abort.mock.calls.length]).toEqual([504, 200, 1]);
	});

	it("serves functions without keys only on loopback, whatever authorize says", async () => {
		const { ask, say } = await fakeGateway(byToken);
		const far = { ...bearer("ann"), "x-forwarded-for": "192.0.2.1" };
		expect([(await ask("/api/call/app/f", far, "")).status, (await say(far)).status]).toEqual([403, 200]);
	});

	it("lets the keys decide without authorize (S1)", async () => {
		const [writer, shop] = ["the-key-of-the-writer", "the-key-of-the-shop"];
		const keys = { writer: { secret: writer, call: "app/Room#say" }, shop: { secret: shop, call: "app/sell" } };
		const { say, ask } = await fakeGateway({ keys, runs: "*" });
		expect([(await say()).status, (await say(bearer(shop))).status]).toEqual([401, 404]);
		expect((await say(bearer(writer))).body.identity).toBe("writer");
		for (const path of [EVENTS, "/api/runs/sell/state"]) expect((await ask(path, bearer(writer))).status).toBe(404);
		expect(JSON.stringify(await ask("/api/openapi.json", bearer(shop)))).not.toContain("Room");
	});

	it("serves only loopback with neither (S1), and no foreign origin (H1)", async () => {
		const { say, ask } = await fakeGateway({ origins: ["https://app.example"], runs: "*" });
		for (const headers of [
			{ "x-forwarded-for": "127.0.0.1, 192.0.2.1" },
			{ forwarded: 'for="[2001:db8::1]:80"' },
			{ host: "app.example" },
			{ origin: "https://other.example" },
			{ origin: "null" },
		])
			expect([(await say(headers)).status, (await ask("/api/runs/sell/state", headers)).status]).toEqual([403, 403]);
		expect((await say({ "x-forwarded-for": "::1", origin: "https://app.example" })).status).toBe(200);
		for (const remoteAddress of ["192.0.2.1", "::1:5", undefined])
			expect(isLoopback({ socket: { remoteAddress } as never, headers: { host: "localhost" } })).toBe(false);
		const upgrade = { connection: "upgrade", upgrade: "websocket", origin: "https://other.example" };
		expect((await ask("/api/socket", upgrade)).status).toBe(403);
	});

	it.each([byToken, { authorize: () => true }])(
		"scopes idempotency keys to actor and client (%#)",
		async (settings) => {
			const { say, call } = await fakeGateway(settings);
			for (const [token, key] of ["a1", "a1", "a2", "b1"])
				await say({ ...bearer(token!), "idempotency-key": "k" }, key);
			expect(call).toHaveBeenCalledTimes(3);
		},
	);

	it("lists methods in OpenAPI and MCP, where authorize decides too", async () => {
		const { ask } = await fakeGateway(byToken);
		const { paths, servers } = (await ask("/api/openapi.json")).body;
		expect(Object.keys(paths)).toEqual(["/actors/app/Room/{key}/say", "/actors/app/Room/{key}/events"]);
		expect(servers).toEqual([{ url: "/api" }]);
		const params = { name: "app_Room_say", arguments: { actorKey: "lobby", key: "hi" } };
		const mcp = async (method: string, headers = {}) =>
			(await ask("/api/mcp", headers, JSON.stringify({ id: 1, method, params }))).body.result;
		expect((await mcp("tools/list")).tools).toMatchObject([{ inputSchema: { required: ["actorKey", "key"] } }]);
		expect((await mcp("tools/call")).isError).toBe(true);
		const [result] = (await mcp("tools/call", bearer("ann"))).content;
		expect(JSON.parse(result.text)).toEqual({ key: "lobby", args: ["hi"], identity: "ann" });
	});
});

describe("limits", () => {
	it.each([{ user: "ann" }, true])("do not start again with another token of the identity %o", async (identity) => {
		using _ = vi.spyOn(realClock, "now").mockReturnValue(0);
		const { say } = await fakeGateway({ authorize: () => identity, callsPerSecond: 1 });
		expect([(await say(bearer("one"))).status, (await say(bearer("two"))).status]).toEqual([200, 429]);
	});

	it("leave a part of maxCalls to other clients", async () => {
		const { say, call } = await fakeGateway({ ...byToken, maxCalls: 5 });
		const finishers: ((value: never) => void)[] = [];
		const slow = [1, 2, 3, 4].map(() => {
			call.mockReturnValueOnce(new Promise((resolve) => finishers.push(resolve)));
			return say(bearer("ann"));
		});
		await expect.poll(() => call.mock.calls.length).toBe(4);
		expect([(await say(bearer("ann"))).status, (await say(bearer("tom"))).status]).toEqual([429, 200]);
		for (const finish of finishers) finish(0 as never);
		await Promise.all(slow);
		expect((await say(bearer("ann"))).status).toBe(200);
	});
});

describe("events", () => {
	it("have ids, report gaps, and end when the gateway closes", async () => {
		using _ = vi.spyOn(process, "emitWarning").mockReturnValue();
		const { open, listeners, gateway, say } = await fakeGateway();
		const received = text(await open(EVENTS, { "last-event-id": "p0" }));
		const [listener] = listeners;
		expect(listener!.after).toBe("p0");
		const cycle: unknown[] = [];
		cycle.push(cycle);
		const events = [["a\n\nb", 1n], cycle].map((value, at) => ({ position: `p${at + 3}`, value }));
		listener!.onBatch({ events, missed: 2, position: "p4" });
		await gateway.close();
		expect((await received).trim().split("\n\n")).toEqual([
			"id: p0\nevent: position\ndata: null",
			"event: dropped\ndata: 2",
			'id: p3\ndata: ["a\\n\\nb","1"]',
			"id: p4\nevent: dropped\ndata: 1",
		]);
		expect([listeners.size, (await say()).status]).toEqual([0, 503]);
	});

	it("count as subscriptions of their client until it leaves, and not as calls", async () => {
		const { open, listeners } = await fakeGateway({ ...byToken, maxSubscriptions: 1, maxConnections: 2, maxCalls: 1 });
		const responses = [];
		for (const token of "aabc") responses.push(await open(EVENTS, bearer(token)));
		expect(responses.map(({ statusCode }) => statusCode)).toEqual([200, 429, 200, 503]);
		responses[0]!.destroy();
		await expect.poll(() => listeners.size).toBe(1);
		expect((await open(EVENTS, bearer("a"))).statusCode).toBe(200);
	});

	it("let an EventSource reconnect again after an outage, but not after a refusal", async () => {
		const { open, gateway } = await fakeGateway(byToken);
		const headers = { accept: "text/event-stream", "last-event-id": "p0" };
		expect((await open(EVENTS, headers)).statusCode).toBe(401);
		await gateway.close();
		const response = await open(EVENTS, headers);
		expect([response.statusCode, (await open(EVENTS)).statusCode]).toEqual([200, 503]);
		expect(await text(response)).toMatch(/^event: error\n.*SKEIN_GATEWAY_CLOSED/);
	});

	it("are not subscribed for a pipelined request before its turn", async () => {
		const { server, listeners, gateway } = await fakeGateway();
		const socket = connect((server.address() as AddressInfo).port, "127.0.0.1");
		socket.write(`GET ${EVENTS} HTTP/1.1\r\nhost: localhost\r\n\r\n`.repeat(3));
		await once(socket, "data");
		expect(listeners.size).toBe(1);
		await gateway.close();
		socket.destroy();
	});

	it("drop a client that does not read", async () => {
		const { open, listeners } = await fakeGateway();
		await open(EVENTS);
		const batch = { events: [{ position: "p1", value: "a".repeat(2 ** 20) }], missed: 0, position: "p1" };
		for (let count = 0; count < 64; count += 1) for (const one of listeners) one.onBatch(batch);
		await expect.poll(() => listeners.size).toBe(0);
	});

	it("retain nothing of clients that leave during authorize", async () => {
		const authorize = async (): Promise<boolean> => {
			await leave?.();
			return true;
		};
		let leave: (() => unknown) | undefined;
		const { open, say, server, listeners } = await fakeGateway({ authorize, maxCalls: 1 });
		for (const send of [() => open(EVENTS), say]) {
			server.prependOnceListener("request", ({ socket }) => {
				leave = () => once(socket.destroy(), "close");
			});
			await expect(send()).rejects.toThrow();
		}
		leave = undefined;
		expect([(await say()).status, listeners.size]).toEqual([200, 0]);
	});
});

describe("in the program's server", () => {
	it("leaves other paths to the program, and ignores offers of HTTP/2", async () => {
		const { ask, say } = await fakeGateway();
		const offer = { connection: "upgrade", upgrade: "h2c" };
		for (const path of ["/api/", "/api/actors/7", "/api/runs/7", "/apix/mcp", "/mcp"])
			expect((await ask(path, offer)).body).toBe("of the program");
		expect((await say(offer)).body.args).toEqual(["hi"]);
	});

	it.each([json, text, buffer])("reads a body that middleware has parsed, and rounds nothing (%#)", async (parse) => {
		const { say } = await fakeGateway({}, async (request) => Object.assign(request, { body: await parse(request) }));
		expect((await say({}, "lobby", '["ü"]')).body.args).toEqual(["ü"]);
		const { body } = await say({}, "lobby", "[9007199254740993]");
		expect(body).toMatchObject(parse === json ? { status: 400 } : { args: ["9007199254740993"] });
	});

	it("keeps functions that rely on middleware from WebSockets", async () => {
		const { port } = await fakeGateway({}, undefined, { onlyHttp: true });
		const client = connectClient(`http://127.0.0.1:${port}/api`);
		onTestFinished(client.close);
		await expect(client.call("app/f")).rejects.toMatchObject({ status: 403 });
	});

	it("shares the upgrades with another gateway", async () => {
		const { server, port, say } = await fakeGateway();
		server.on("upgrade", (await fakeGateway({}, undefined, { prefix: "/other" })).gateway.upgrade);
		expect((await say({ connection: "upgrade", upgrade: "h2c" })).status).toBe(200);
		const client = connectClient(`http://127.0.0.1:${port}/api`);
		onTestFinished(client.close);
		expect(await client.actor("app/Room", "a").say("hi")).toMatchObject({ args: ["hi"] });
	});

	it("takes offers of HTTP/2 for its routes before another WebSocket server", async () => {
		const { server, gateway, say } = await fakeGateway();
		server.removeAllListeners("upgrade").on("upgrade", (...args) => gateway.upgrade(...args) || args[1].destroy());
		expect((await say({ connection: "upgrade", upgrade: "h2c" })).body.args).toEqual(["hi"]);
	});

	it.each([{}, { "transfer-encoding": "chunked" }])(
		"reads the body of an upgrade that a plugin routes (%j)",
		async (more) => {
			const { server, gateway, say } = await fakeGateway();
			server.on("upgrade", (request) => {
				const response = new ServerResponse(request);
				response.assignSocket(request.socket);
				gateway.handle(
					request,
					response.on("finish", () => request.socket.destroySoon()),
				);
			});
			expect((await say({ connection: "upgrade", upgrade: "h2c", ...more })).body.args).toEqual(["hi"]);
		},
	);

	it("refuses a body of which middleware has read a part", async () => {
		const { say } = await fakeGateway({}, (request) => once(request, "readable").then(() => request.read(1)));
		expect((await say({}, "lobby", ' ["hi"]')).body.detail).toContain("only 6 of");
	});

	it("refuses a body that middleware has consumed", async () => {
		const { say } = await fakeGateway({}, text);
		expect((await say()).body.detail).toContain("before its body parser");
	});
});

describe("a reader of a run whose id another run has taken", () => {
	it("cannot resume server-sent events", async () => {
		const { open, ask, stored } = await fakeGateway({ runs: "app/sell" });
		const resume = ["/api/runs/sell/stream", { "last-event-id": "2@7" }] as const;
		expect(await text(await open(...resume))).toBe(
			':\n\nid: 3\ndata: 7\n\nid: 3@7\nevent: position\ndata: null\n\nevent: end\ndata: {"status":"completed"}\n\n',
		);
		stored.generation = 8;
		expect(await ask(...resume)).toMatchObject({ status: 404, body: { code: "SKEIN_DURABLE_UNKNOWN" } });
	});

	it("fails when its WebSocket reconnects", async () => {
		const { server, port, stored } = await fakeGateway({ runs: "app/sell" });
		stored.isOpen = true;
		const client = connectClient(`http://127.0.0.1:${port}/api`);
		onTestFinished(() => client.close());
		const items = client.run("sell").stream();
		const [, socket] = await once(server, "upgrade");
		expect((await items.next()).value).toEqual({ offset: 0, value: 7 });
		stored.generation = 8;
		socket.destroy();
		await expect(items.next()).rejects.toMatchObject({ code: "SKEIN_DURABLE_UNKNOWN" });
	});
});
