/**
 * Acquires the split-brain lease from a NATS server, which decides the side of a network partition that survives. The lease is a record in
 * a key-value bucket, with a time to live.
 */
import { jetstream } from "@nats-io/jetstream";
import { type KV, Kvm } from "@nats-io/kv";
import { TimeoutError } from "@nats-io/transport-node";
import { type LeaseClaim, type LeaseStore, takeLease } from "@skein/cluster";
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
/** The request timeout, as a share of the detection time. */
const TIMEOUT_SHARE = 0.2;

/**
 * Rejects if the server does not respond.
 * @param claim undefined to find out only whether the server responds
 */
export async function requestLease(options: SplitLeaseOptions, claim: LeaseClaim | undefined): Promise<boolean> {
	const { address, login, clusterName, detectionMs } = options;
	const timeout = TIMEOUT_SHARE * detectionMs;
	const connection = await connectNats({ address, login, timeout });
	try {
		const life = TTL_FACTOR * detectionMs;
		// All records of a bucket have the same time to live.
		const name = `skein-split-${life}`;
		const client = jetstream(connection, { timeout });
		// A cluster may report a new bucket before it serves direct reads of it.
		const reading = connection.info?.cluster === undefined ? {} : { allow_direct: false };
		const open = (): Promise<KV> =>
			createShared(connection, (size) => new Kvm(client).create(name, { ttl: life, ...size, ...reading }));
		if (claim === undefined) {
			// A cluster may ignore the lookup of a bucket that another node is creating. A claim has no time for a second attempt.
			await open().catch((error: unknown) => (error instanceof TimeoutError ? open() : Promise.reject(error)));
			return false;
		}
		const bucket = await open();
		await untilListening(client, `$KV.${name}.probe`, timeout);
		return await takeLease(storeIn(bucket, keyOf(clusterName)), claim);
	} finally {
		await connection.close();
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
