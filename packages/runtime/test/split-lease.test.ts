// The lease of `lease-majority`, on a real NATS server.
import { jetstream } from "@nats-io/jetstream";
import { Kvm } from "@nats-io/kv";
import { connect } from "@nats-io/transport-node";
import { addLateStream, type NatsServer, startNatsServer } from "@skein/testkit";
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
