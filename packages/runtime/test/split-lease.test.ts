// The lease of `lease-majority`, on a real NATS server.
import { jetstream } from "@nats-io/jetstream";
import { Kvm } from "@nats-io/kv";
import { connect, NatsConnectionImpl } from "@nats-io/transport-node";
import { realClock } from "@skein/kernel";
import {
	addLateStream,
	createVirtualClock,
	type NatsServer,
	startNatsLeafNode,
	startNatsServer,
	startProxy,
} from "@skein/testkit";
import { afterEach, beforeEach, expect, it, onTestFinished, vi } from "vitest";
import { requestLease } from "../src/engine/request-lease.js";
import { splitLease } from "../src/engine/watch-split.js";
import { connectNats } from "../src/service/connect-nats.js";

/** Long enough for a busy machine: two fifths of it are the timeout of a claim. */
const PAUSE = 60_000;
const BUCKET = `skein-split-${3 * PAUSE}`;

let server: NatsServer;
beforeEach(async ({ skip }) => {
	server = await startNatsServer();
	if (server.missing !== undefined) skip(server.missing);
});
afterEach(async () => {
	vi.restoreAllMocks();
	await server.stop();
});

const leaseOf = (clusterName: string) =>
	splitLease({ address: server.uri, login: {}, clusterName, detectionMs: PAUSE });
const [one, other] = [
	{ own: "a", here: ["a", "b"], lost: ["c"] },
	{ own: "c", here: ["c"], lost: ["a", "b"] },
];

it("goes to one side of a network partition, and each cluster has its own", async () => {
	const takeLease = leaseOf("prod, in Ünna");
	const answers = await Promise.all([takeLease(one), takeLease(other)]);
	expect(answers.toSorted()).toEqual([false, true]);
	expect(await Promise.all([takeLease(one), takeLease(other)])).toEqual(answers);
	expect(await leaseOf("test")(other)).toBe(true);
});

it("is not held, with a warning, when the server cannot be asked or speaks of another version", async () => {
	const warn = vi.spyOn(process, "emitWarning").mockImplementation(() => undefined);
	const takeLease = leaseOf("prod");
	expect(await takeLease(one)).toBe(true);
	const connection = await connectNats({ address: server.uri, login: {}, timeout: PAUSE });
	const bucket = await new Kvm(jetstream(connection)).open(BUCKET);
	await bucket.put(Buffer.from("prod").toString("base64url"), JSON.stringify({ version: 2 }));
	await connection.close();
	expect(await takeLease(one)).toBe(false);
	expect(String(warn.mock.lastCall?.[0])).toContain("as version 2");
	await server.stop();
	expect(await takeLease(one)).toBe(false);
	expect(String(warn.mock.lastCall?.[0])).toContain("cluster.split.lease");
});

/** Unlike `leaseOf`, this makes no other request, and rejects if it fails. */
const request = (address: string, claim?: typeof one, detectionMs = PAUSE): Promise<boolean> =>
	requestLease({ address, login: {}, clusterName: "prod", detectionMs }, claim);

async function requestFromLateBucket(address: string): Promise<boolean> {
	const connection = await connect({ servers: address });
	onTestFinished(() => connection.close());
	using _ = await addLateStream(connection, `KV_${BUCKET}`, [`$KV.${BUCKET}.>`]);
	return await request(address, one);
}

it("is acquired from a bucket that another node is still creating", async () => {
	expect(await requestFromLateBucket(server.uri)).toBe(true);
});

async function startLeafNode(): Promise<string> {
	const leaf = await startNatsLeafNode();
	onTestFinished(() => leaf.stop());
	return leaf.uri;
}

/** Sends the next requests whose subject starts with `prefix` to a subscriber that never responds, like a cluster that is creating the bucket. */
function ignoreRequests(prefix: string, count: number): void {
	const { request: send } = NatsConnectionImpl.prototype;
	let left = count;
	vi.spyOn(NatsConnectionImpl.prototype, "request").mockImplementation(function (this: NatsConnectionImpl, ...args) {
		if (left === 0 || !args[0].startsWith(prefix)) return send.apply(this, args);
		left -= 1;
		this.subscribe("ignored");
		return send.call(this, "ignored", args[1], args[2]);
	});
}

it("is acquired from a bucket that another node is still creating on a leaf node", async () => {
	expect(await requestFromLateBucket(await startLeafNode())).toBe(true);
});

it("is acquired from a cluster that does not serve direct reads of the bucket yet", async () => {
	const address = await startLeafNode();
	ignoreRequests("$JS.API.DIRECT.GET.", Number.POSITIVE_INFINITY);
	expect(await request(address, one)).toBe(true);
});

it("goes to one side although a cluster ignores the first lookups of the bucket", async () => {
	const address = await startLeafNode();
	ignoreRequests("$JS.API.STREAM.INFO.", 4);
	const answers = await Promise.all([request(address, one), request(address, other)]);
	expect(answers.toSorted()).toEqual([false, true]);
});

it("a claim has one deadline for all of its requests, and then closes its connection", async () => {
	const proxy = await startProxy(server.uri, onTestFinished);
	const held = proxy.hold(".probe");
	await expect(request(proxy.uri, one, 7_500)).rejects.toThrow("did not decide within 3000 ms");
	const { near } = await held;
	await expect.poll(() => near.closed, { timeout: 5_000 }).toBe(true);
});

it("is acquired although the main thread is blocked for 3 s of the default 10 s", async () => {
	const clock = createVirtualClock();
	vi.spyOn(realClock, "schedule").mockImplementation((...args) => clock.schedule(...args));
	const { request: send } = NatsConnectionImpl.prototype;
	vi.spyOn(NatsConnectionImpl.prototype, "request").mockImplementation(function (this: NatsConnectionImpl, ...args) {
		if (args[0].endsWith(".probe")) clock.advance(3_000);
		return send.apply(this, args);
	});
	expect(await request(server.uri, one, 10_000)).toBe(true);
});

it("a claim dials all listed servers at once, and closes each connection", async () => {
	const proxies = await Promise.all([1, 2, 3].map(() => startProxy(server.uri, onTestFinished)));
	const address = `nats://${proxies.map(({ uri }) => new URL(uri).host).join(",")}`;
	const handshakes = Promise.all(proxies.slice(1).map((proxy) => proxy.hold("CONNECT")));
	expect(await request(address, one)).toBe(true);
	// The other handshakes are still in flight. The response to their ping completes them.
	await expect.poll(() => proxies.map(({ connections }) => connections.length)).toEqual([1, 1, 1]);
	for (const { near } of await handshakes) near.write("PONG\r\n");
	const areClosed = () => proxies.map(({ connections }) => connections[0]!.near.closed);
	await expect.poll(areClosed, { timeout: 5_000 }).toEqual([true, true, true]);
});

it("is acquired in time although one of the listed servers is silent", async () => {
	const silent = await startNatsServer();
	onTestFinished(() => silent.stop());
	silent.freeze(true);
	// The client alone would dial the servers in a random order.
	const claims = Array.from({ length: 12 }, () => request(`${silent.uri},127.0.0.1:${server.port}`, one, 15_000));
	expect(await Promise.all(claims)).toEqual(claims.map(() => true));
});
