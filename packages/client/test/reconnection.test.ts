// The test plays the gateway, in simulated time.
import { afterEach, beforeEach, expect, it, onTestFinished, vi } from "vitest";
import { type ConnectOptions, connect } from "../src/index.js";
import type { GatewayMessage } from "../src/protocol.js";

let sockets: FakeSocket[];

class FakeSocket {
	readonly url: string;
	readonly sent: unknown[][] = [];
	readyState = 1;
	declare onopen: () => Promise<void>;
	declare onclose: () => void;
	declare onmessage: (event: { data: string }) => void;
	constructor(url: string) {
		this.url = url;
		sockets.push(this);
	}
	send(text: string): void {
		this.sent.push(JSON.parse(text));
	}
	close(): void {
		this.readyState = 3;
	}
	reply(...messages: GatewayMessage[]): void {
		for (const message of messages) this.onmessage({ data: JSON.stringify(message) });
	}
}

beforeEach(() => {
	sockets = [];
	vi.useFakeTimers().stubGlobal("WebSocket", FakeSocket);
});
afterEach(() => void vi.useRealTimers().unstubAllGlobals());

const WELCOME: GatewayMessage = ["welcome", 15_000, 1_000];
const REFUSED = { detail: "refused", status: 401, mayHaveRun: false };

function open(options?: ConnectOptions) {
	const client = connect("https://app.example/api/", options);
	onTestFinished(client.close);
	/** Resolves with the result or the error. */
	const call = (name: string) => client.call(name).catch((error: unknown) => error);
	return { client, call };
}

async function accept(): Promise<FakeSocket> {
	const socket = sockets.at(-1)!;
	await socket.onopen();
	socket.reply(WELCOME);
	return socket;
}

async function drop(): Promise<void> {
	sockets.at(-1)!.onclose();
	await vi.advanceTimersToNextTimerAsync();
}

const callsOn = ({ sent }: FakeSocket) => sent.filter(([kind]) => kind === "function").map(([, , name]) => name);

it("rejects a call in flight with 'may have run', and does not repeat it", async () => {
	const { call } = open();
	const lost = call("a");
	await accept();
	await drop();
	expect(await lost).toMatchObject({ mayHaveRun: true, message: expect.stringContaining("may have run") });
	void call("b");
	expect(callsOn(await accept())).toEqual(["b"]);
});

it("gives up on a call that one connection after another closes on", async () => {
	const settled = vi.fn();
	void open().call("a").then(settled);
	for (let attempt = 0; attempt < 5; attempt += 1) {
		expect(settled).not.toHaveBeenCalled();
		(await accept()).reply(["closing", 0]);
		await drop();
	}
	expect(settled.mock.calls).toMatchObject([[{ code: "SKEIN_GATEWAY_DISCONNECTED", mayHaveRun: false }]]);
});

it("gives up on calls and new subscriptions that get no connection", async () => {
	const { client, call } = open();
	const [waiting, events] = [call("a"), client.events("Room", "a")];
	await vi.advanceTimersByTimeAsync(60_000);
	expect(await waiting).toMatchObject({ code: "SKEIN_GATEWAY_DISCONNECTED", mayHaveRun: false });
	await expect(events.ready).rejects.toThrow("cannot connect to wss://app.example/api/socket");
	expect(vi.getTimerCount()).toBe(0);
});

it("resumes a subscription without events after many failed handshakes, with a fresh token", async () => {
	let tokens = 0;
	const [onGap, onStatus] = [vi.fn(), vi.fn()];
	const events = open({ token: () => `t${++tokens}`, onStatus }).client.events("Room", "a", { onGap });
	(await accept()).reply(["select", 1], ["events", "p0", 0, []]);
	const start = Date.now();
	for (let failed = 0; failed < 20; failed += 1) await drop();
	expect(Date.now() - start).toBeGreaterThan(30_000);
	const socket = await accept();
	expect(socket.url).toBe("wss://app.example/api/socket");
	expect(socket.sent).toEqual([
		["hello", 1, "t2", null, true],
		["listen", 1, "Room", "a", "p0"],
	]);
	sockets[0]!.reply(["events", "p1", 0, ["of the old socket"]]);
	socket.reply(["select", 1], ["events", "p3", 2, ["third"]]);
	expect([(await events.next()).value, events.dropped, onGap.mock.calls]).toEqual(["third", 2, [[2]]]);
	expect(onStatus.mock.calls.flat()).toEqual(["connecting", "open", "connecting", "open"]);
});

it("responds to heartbeats, and leaves a connection that is silent", async () => {
	const lost = open().call("a");
	const socket = await accept();
	await vi.advanceTimersByTimeAsync(30_000);
	socket.reply(["ping"]);
	await vi.advanceTimersByTimeAsync(30_000);
	expect([socket.sent.at(-1), socket.readyState]).toEqual([["pong"], 1]);
	await vi.advanceTimersByTimeAsync(5_000);
	expect(await lost).toMatchObject({ mayHaveRun: true });
});

it("stays connected, and says so, while the parts of a long message arrive slowly", async () => {
	const result = open().call("a");
	const socket = await accept();
	for (const data of ['+["result",1,"', "+.", "++", '.["]']) {
		await vi.advanceTimersByTimeAsync(20_000);
		socket.onmessage({ data });
		expect(socket.sent.pop()).toEqual(["pong"]);
	}
	expect(await result).toBe(".+[");
});

it("sends the calls that a closing gateway has ignored to the next one, in order", async () => {
	const { call } = open();
	const [first] = [call("a"), call("b")];
	(await accept()).reply(["closing", 1], ["result", 1, "done"]);
	void call("c");
	await drop();
	expect([await first, callsOn(await accept())]).toEqual(["done", ["b", "c"]]);
});

it("uses the next gateway while a closing one finishes a slow call, and keeps the order for its actor", async () => {
	const { client, call } = open();
	const room = client.actor("Room", "a");
	const [slow, events] = [room.slow(), client.events("Room", "a")];
	const old = await accept();
	old.reply(["select", 2], ["events", "p0", 0, []], ["closing", 2], ["events", "p1", 0, ["one"]]);
	const [next, other] = [room.next(), call("other")];
	await vi.advanceTimersByTimeAsync(100);
	const fresh = await accept();
	await vi.advanceTimersByTimeAsync(20_000);
	expect(fresh.sent.slice(1)).toEqual([
		["listen", 1, "Room", "a", "p1"],
		["function", 2, "other", []],
	]);
	old.reply(["events", "p2", 0, ["two"]], ["result", 1, "slow"]);
	old.onclose();
	fresh.reply(["select", 1], ["events", "p3", 0, ["two", "three"]], ["result", 2, "other"], ["result", 3, "next"]);
	expect([await slow, await next, await other, sockets.length]).toEqual(["slow", "next", "other", 2]);
	for (const value of ["one", "two", "three"]) expect((await events.next()).value).toBe(value);
});

it("retries refused calls once with a fresh token, in order", async () => {
	let tokens = 0;
	const { call } = open({ token: () => `t${++tokens}` });
	const [first] = [call("a"), call("b")];
	const socket = await accept();
	socket.reply(["error", 1, REFUSED]);
	void call("c");
	await vi.advanceTimersByTimeAsync(0);
	socket.reply(["error", 2, REFUSED], WELCOME, ["error", 3, REFUSED]);
	expect(await first).toMatchObject({ status: 401 });
	expect([tokens, callsOn(socket)]).toEqual([2, ["a", "b", "a", "b", "c"]]);
});

it.each([
	["waits for its welcome during a slow transfer", "t", ["slow", "again"]],
	[
		"gives up on a token function that hangs",
		new Promise(() => undefined),
		[{ mayHaveRun: true }, { mayHaveRun: false }],
	],
])("a renewal of the token %s", async (_, fresh, outcomes) => {
	const { call } = open({ token: vi.fn().mockReturnValueOnce("old").mockReturnValue(fresh) });
	const calls = Promise.all([call("a"), call("b")]);
	const socket = await accept();
	socket.reply(["error", 2, REFUSED]);
	for (const data of ['+["result",', "+1,", '+"slow"', ".]"]) {
		await vi.advanceTimersByTimeAsync(10_000);
		socket.onmessage({ data });
	}
	socket.reply(WELCOME, ["result", 3, "again"]);
	expect(await calls).toMatchObject(outcomes);
});

it("renews a token each time that it expires during an outage", async () => {
	open({ token: () => "t" })
		.client.run("r")
		.stream();
	const socket = await accept();
	socket.reply(["stream", 1], ["error", 1, REFUSED], WELCOME, ["error", 2, { detail: "down", status: 503 }]);
	await vi.advanceTimersToNextTimerAsync();
	socket.reply(["error", 3, REFUSED], WELCOME);
	expect(socket.sent.at(-1)).toEqual(["run-stream", 4, "r", 0, null]);
});

it("does not retry a method that has thrown a 401 itself", async () => {
	const thrown = open({ token: () => "t" }).call("a");
	(await accept()).reply(["error", 1, { ...REFUSED, mayHaveRun: true }]);
	expect(await thrown).toMatchObject({ status: 401 });
});

it.each([{ retryable: true }, { status: 504 }])(
	"continues a run's stream after %o, but not after a refusal",
	async (problem) => {
		const items = open().client.run("r").stream({ from: 4 });
		const socket = await accept();
		socket.reply(["stream", 1, 7], ["item", 1, { offset: 4 }], ["error", 1, { detail: "lost", ...problem }]);
		await vi.advanceTimersToNextTimerAsync();
		expect(socket.sent.at(-1)).toEqual(["run-stream", 2, "r", 5, 7]);
		socket.reply(["error", 2, REFUSED]);
		expect((await items.next()).value).toEqual({ offset: 4 });
		await expect(items.next()).rejects.toThrow("refused");
	},
);

it("gives the generation of a run, with which a new stream continues only in that run", async () => {
	const run = open().client.run("r");
	const items = run.stream();
	const socket = await accept();
	socket.reply(["stream", 1, 7], ["item", 1, { offset: 0 }]);
	await items.next();
	run.stream({ from: 1, generation: items.generation });
	expect(socket.sent.at(-1)).toEqual(["run-stream", 2, "r", 1, 7]);
});

it("drops and counts the oldest unread events, after the reader has had its turn", async () => {
	const events = open().client.events("Room", "a", { buffer: 2 });
	(await accept()).reply(["select", 1], ["events", "p", 0, [0, 1, 2, 3]]);
	expect((await events.next()).value).toBe(0);
	await vi.advanceTimersToNextTimerAsync();
	expect([(await events.next()).value, events.dropped]).toEqual([2, 1]);
});

it("stays closed after an abort during the backoff", async () => {
	const leaving = new AbortController();
	const { client, call } = open({ signal: leaving.signal });
	const events = client.events("Room", "a");
	(await accept()).onclose();
	leaving.abort();
	expect(await events.next()).toMatchObject({ done: true });
	expect(await call("a")).toMatchObject({ name: "AbortError", mayHaveRun: false, retryable: false });
	expect([sockets.length, vi.getTimerCount()]).toEqual([1, 0]);
});

it("fails only the request whose key or offset is a bigint", async () => {
	const { client, call } = open();
	const key = 7n as never;
	const early = client.actor("Room", key).say();
	early.catch(() => undefined);
	void call("a");
	const socket = await accept();
	expect(callsOn(socket)).toEqual(["a"]);
	for (const wrong of [early, client.events("Room", key).ready, client.run("r").stream({ from: key }).next()])
		await expect(wrong).rejects.toMatchObject({ code: "SKEIN_GATEWAY_BODY", mayHaveRun: false });
	void call("b");
	expect([callsOn(socket), socket.readyState]).toEqual([["a", "b"], 1]);
});

it("calls nothing when an actor is awaited or printed", async () => {
	const room = await open().client.actor("Room", "a");
	expect([JSON.stringify(room), `${room}`, sockets]).toEqual(["{}", "[object Object]", []]);
});
