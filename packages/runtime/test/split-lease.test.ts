// The lease of `lease-majority`, on a real NATS server.
import { jetstream } from "@nats-io/jetstream";
import { Kvm } from "@nats-io/kv";
import { connect, NatsConnectionImpl, TimeoutError } from "@nats-io/transport-node";
import { addLateStream, freePort, type NatsServer, startNatsServer } from "@skein/testkit";
import { afterEach, beforeEach, expect, it, onTestFinished, vi } from "vitest";
import { requestLease } from "../src/engine/request-lease.js";
import { splitLease } from "../src/engine/watch-split.js";
import { connectNats } from "../src/service/connect-nats.js";

/** Long enough for a busy machine: a tenth of it is the response timeout. */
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
const request = (address: string, claim?: typeof one): Promise<boolean> =>
	requestLease({ address, login: {}, clusterName: "prod", detectionMs: PAUSE }, claim);

async function requestFromLateBucket(address: string): Promise<boolean> {
	const connection = await connect({ servers: address });
	onTestFinished(() => connection.close());
	using _ = await addLateStream(connection, `KV_${BUCKET}`, [`$KV.${BUCKET}.>`]);
	return await request(address, one);
}

it("is acquired from a bucket that another node is still creating", async () => {
	expect(await requestFromLateBucket(server.uri)).toBe(true);
});

/** Starts a leaf node. Like each server of a cluster, it reports the name of a cluster, but it needs no election. */
async function startLeafNode(): Promise<string> {
	const address = `127.0.0.1:${await freePort()}`;
	const hub = await startNatsServer({ configuration: `leafnodes { listen: "${address}" }` });
	onTestFinished(() => hub.stop());
	const remotes = `remotes: [ { url: "nats://${address}" } ]`;
	const leaf = await startNatsServer({ configuration: `server_name: leaf\nleafnodes { ${remotes} }` });
	onTestFinished(() => leaf.stop());
	return leaf.uri;
}

/** Makes the next requests whose subject starts with `prefix` time out, as in a cluster that is creating the bucket. */
function ignoreRequests(prefix: string, count: number): void {
	const { request: send } = NatsConnectionImpl.prototype;
	let left = count;
	vi.spyOn(NatsConnectionImpl.prototype, "request").mockImplementation(function (this: NatsConnectionImpl, ...args) {
		if (left === 0 || !args[0].startsWith(prefix)) return send.apply(this, args);
		left -= 1;
		return Promise.reject(new TimeoutError());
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

it("the check at a node's start looks up the bucket once more after a timeout, but a claim has no time for that", async () => {
	ignoreRequests("$JS.API.STREAM.INFO.", 4);
	await expect(request(server.uri, one)).rejects.toThrow(TimeoutError);
	await expect(request(server.uri)).rejects.toThrow(TimeoutError);
	expect(await request(server.uri)).toBe(false);
});
