/**
 * Acquires the split-brain lease from a NATS server, which decides the side of a network partition that survives. The lease is a record in
 * a key-value bucket, with a time to live.
 */
import { jetstream } from "@nats-io/jetstream";
import { type KV, Kvm } from "@nats-io/kv";
import type { NatsConnection } from "@nats-io/transport-node";
import { LEASE_TIMEOUT_SHARE, type LeaseClaim, type LeaseStore, takeLease } from "@skein/cluster";
import { realClock, waitAtMost } from "@skein/kernel";
import { parseAddress } from "@skein/transport";
import type { NatsOptions } from "@skein/transport-nats";
import { connectNats } from "../service/connect-nats.js";
import { createShared, unlessOtherWrote, untilListening } from "../service/jetstream-requests.js";

export interface SplitLeaseOptions {
	/** The address of the server, `nats://host:port`. */
	readonly address: string;
	readonly login: NatsOptions;
	/** Clusters with different names have different leases. */
	readonly clusterName: string;
	/** The failure detection time: within this many milliseconds, every node notices that others do not respond. */
	readonly detectionMs: number;
}

/** The time to live of a record, as a multiple of the detection time. By then, all sides have asked. */
const TTL_FACTOR = 3;

/**
 * Rejects if the server does not respond in time.
 * @param claim undefined to find out only whether the server responds
 */
export async function requestLease(options: SplitLeaseOptions, claim: LeaseClaim | undefined): Promise<boolean> {
	const { address, login, clusterName, detectionMs } = options;
	const timeout = LEASE_TIMEOUT_SHARE * detectionMs;
	// Some servers may be on the other side of the partition, and a claim has no time to dial one after the other.
	const servers = claim === undefined ? [undefined] : parseAddress(address, "nats").servers;
	const dials = servers.map((only) => connectNats({ address, login, only, timeout }));
	const connecting = Promise.any(dials).catch(({ errors }: AggregateError) => Promise.reject(errors[0]));
	const request = async (connection: NatsConnection): Promise<{ readonly isHeld: boolean }> => {
		const life = TTL_FACTOR * detectionMs;
		// All records of a bucket have the same time to live.
		const name = `skein-split-${life}`;
		const client = jetstream(connection, { timeout });
		// A cluster may report a new bucket before it serves direct reads of it.
		const reading = connection.info?.cluster === undefined ? {} : { allow_direct: false };
		const bucket = await createShared(connection, (size) =>
			new Kvm(client).create(name, { ttl: life, ...size, ...reading }),
		);
		if (claim === undefined) return { isHeld: false };
		await untilListening(client, `$KV.${name}.probe`, timeout);
		return { isHeld: await takeLease(storeIn(bucket, keyOf(clusterName)), claim) };
	};
	try {
		const outcome = await waitAtMost(realClock, claim === undefined ? undefined : timeout, connecting.then(request));
		if (outcome === false) throw new Error(`the server did not decide within ${timeout} ms`);
		return outcome.isHeld;
	} finally {
		// This also ends a claim that is late. A failure to connect is reported above.
		for (const dial of dials) dial.then((connection) => connection.close()).catch(() => undefined);
	}
}

/** A name may have characters that a key may not have. */
const keyOf = (name: string): string => Buffer.from(name).toString("base64url");

/** The version of the record. A node that does not know the version cannot tell who has the lease, and stops. */
const VERSION = 1;

const storeIn = (bucket: KV, key: string): LeaseStore => ({
	async read() {
		const found = await bucket.get(key);
		if (found === null) return undefined;
		const { version, members } = found.json<{ version: number; members: string[] }>();
		if (version !== VERSION)
			throw new Error(`the lease was written by another release of Skein, as version ${version}`);
		return { members, revision: found.revision };
	},
	async write(members, revision) {
		const record = JSON.stringify({ version: VERSION, members });
		const write = () => (revision === 0 ? bucket.create(key, record) : bucket.update(key, record, revision));
		return (await unlessOtherWrote(write)) !== undefined;
	},
});
