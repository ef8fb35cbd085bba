/** JetStream requests that other clients may make at the same time: a write that expects a revision, and the creation of a stream. */
import type { JetStreamClient } from "@nats-io/jetstream";
import type { NatsConnection } from "@nats-io/transport-node";
import { backoff, type Clock, realClock, type Timer, wait, warnOnce } from "@skein/kernel";

/** The server's error code when another record is the last one of its subject or key. */
const WRONG_REVISION = 10_071;

/** The code of a cluster, from version 2.11 on, while its servers have not yet agreed on an earlier write of the subject. */
const UNDECIDED = 10_164;
/** Their delays are about 4 s in total. */
const MAX_RETRIES = 11;
const delayOf = (retry: number): number => backoff(retry, 2, 2_048);

/** Makes a write that expects a revision. Undefined if another record was stored in the meantime. */
export async function unlessOtherWrote<T>(write: () => Promise<T>): Promise<T | undefined> {
	for (let retry = 0; ; retry += 1) {
		try {
			return await write();
		} catch (error) {
			if (hasCode(error, WRONG_REVISION)) return undefined;
			// The earlier write may still fail, or be the one that this write follows.
			if (!hasCode(error, UNDECIDED) || retry === MAX_RETRIES) throw error;
		}
		await wait(realClock, delayOf(retry));
	}
}

/** The server's error code if another stream has one of the subjects. */
const SUBJECTS_OVERLAP = 10_065;
/** The server's error code if the stream exists with other settings. */
const NAME_IN_USE = 10_058;
/** The server's error code if the account accepts only streams with a size limit. */
const SIZE_REQUIRED = 10_113;

/** A part of the configuration of a stream or bucket. */
type StreamSize = { readonly max_bytes?: number };

/**
 * Creates a stream or bucket that another client may be creating at the same time. If that race fails the first attempt,
 * a second one finds the stream by its name. If the subjects belong to a different stream, it fails too.
 * @param create must be idempotent
 */
export async function createShared<T>(
	connection: NatsConnection,
	create: (size: StreamSize) => Promise<T>,
	copies = 1,
): Promise<T> {
	const attempt = (size: StreamSize): Promise<T> => hedged(connection, () => create(size));
	const createWith = (size: StreamSize): Promise<T> =>
		attempt(size).catch((error: unknown) => (mayBeRace(error) ? attempt(size) : Promise.reject(error)));
	try {
		return await createWith({});
	} catch (error) {
		if (!hasCode(error, SIZE_REQUIRED)) throw error;
		return createWith({ max_bytes: await chooseSize(connection, copies) });
	}
}

/**
 * The server looks for the name first and for the subjects after that, so it reports an overlap with a stream that appeared in between.
 * The other client may have chosen other settings. A NATS 2.9 cluster may not find the stream that it was asked to create.
 */
const mayBeRace = (error: unknown): boolean =>
	hasCode(error, SUBJECTS_OVERLAP) ||
	hasCode(error, NAME_IN_USE) ||
	(error instanceof Error && error.name === "StreamNotFoundError");

const HEDGE_DELAY_MS = 250;

/**
 * A cluster ignores requests about a new stream or consumer until that has a leader. So there this repeats the request with backoff, and
 * settles as the first attempt that ends. Earlier attempts stay in flight, so a slow response still counts, and their timeout ends the wait.
 * @param request must be idempotent
 */
export function hedged<T>({ info }: NatsConnection, request: () => Promise<T>): Promise<T> {
	if (info?.cluster === undefined) return request();
	const { promise, resolve, reject } = Promise.withResolvers<T>();
	let timer: Timer;
	const send = (delay: number): void => {
		request().then(resolve, reject);
		timer = realClock.schedule(delay, () => send(2 * delay));
	};
	send(HEDGE_DELAY_MS);
	return promise.finally(() => timer.cancel());
}

/**
 * While a stream is being created, a cluster or NATS 2.9 already reports it, but ignores reads and refuses writes. This waits for
 * that to end. Other failures are left to the caller's own requests.
 * @param subject any of the stream. Nothing is stored there, but the replicas of a stream may have to agree on that
 * @param timeout after so many milliseconds, no further attempt starts
 */
export async function untilListening(client: JetStreamClient, subject: string, timeout = 5_000): Promise<void> {
	const deadline = realClock.now() + timeout;
	const isListening = (): Promise<boolean> =>
		client.publish(subject, "", { expect: { streamName: "none" } }).then(
			() => true,
			(error: Error) => error.name !== "JetStreamNotEnabled",
		);
	for (let retry = 0; !(await isListening()) && realClock.now() + delayOf(retry) < deadline; retry += 1)
		await wait(realClock, delayOf(retry));
}

/** The server reserves the whole size of each stream, and Skein needs up to 16. */
const SHARES = 20;
/** For an account without a storage limit. */
const DEFAULT_STORAGE_BYTES = 1024 ** 3;
const ACCOUNT_TIMEOUT_MS = 5_000;

/** A limit below 1 means that there is none. */
type Account = { readonly limits: Record<"max_storage" | "storage_max_stream_bytes", number> };

async function chooseSize(connection: NatsConnection, copies: number): Promise<number> {
	const reply = await connection.request("$JS.API.INFO", "", { timeout: ACCOUNT_TIMEOUT_MS });
	const account = reply.json<Account & { readonly tiers?: Record<string, Account> }>();
	const { max_storage: total, storage_max_stream_bytes: each } = (account.tiers?.[`R${copies}`] ?? account).limits;
	const share = Math.floor((total > 0 ? total : DEFAULT_STORAGE_BYTES) / SHARES / copies);
	const size = each > 0 ? Math.min(each, share) : share;
	const what = `the NATS account requires a size limit for each stream, so new streams get ${size} bytes`;
	warnOnce(`${what}; change that with \`nats stream edit <name> --max-bytes <size>\``);
	return size;
}

const REPLICAS = 3;
/** The server's error code if it knows fewer peers than replicas are wanted. That can be for a moment, as after an election. */
const TOO_FEW_PEERS = 10_005;
/** The server's error code if its JetStream is not clustered. */
const NOT_CLUSTERED = 10_074;
/** The connections whose cluster lacked peers until the last retry. Their other streams do not wait again. */
const toSmallCluster = new WeakSet<NatsConnection>();

/** Calls `create` with three replicas if the server belongs to a cluster that can keep them, or else with one. */
export async function replicated<T>(
	connection: NatsConnection,
	create: (copies: number, size: StreamSize) => Promise<T>,
	clock: Clock = realClock,
): Promise<T> {
	const createWith = (copies: number): Promise<T> => createShared(connection, (size) => create(copies, size), copies);
	const { info } = connection;
	if (info?.cluster === undefined) return createWith(1);
	warnOfOld(info.version);
	for (let retry = 0; ; retry += 1) {
		try {
			return await createWith(REPLICAS);
		} catch (error) {
			if (hasCode(error, NOT_CLUSTERED)) return createWith(1);
			if (!hasCode(error, TOO_FEW_PEERS)) throw error;
		}
		if (retry === MAX_RETRIES || toSmallCluster.has(connection)) break;
		await wait(clock, delayOf(retry));
	}
	if (!toSmallCluster.has(connection)) warnOfOneReplica(info.cluster);
	toSmallCluster.add(connection);
	return createWith(1);
}

function warnOfOneReplica(cluster: string): void {
	const what = `the NATS cluster ${cluster} has fewer than three available servers, so new streams get one replica`;
	process.emitWarning(`${what}; raise that later with \`nats stream edit <name> --replicas 3\``, {
		type: "SkeinWarning",
	});
}

let hasWarned = false;

/** Such a cluster checks the revision of a write before it has applied the writes that came just before. */
function warnOfOld(version: string): void {
	if (hasWarned || !/^2\.\d\./.test(version)) return;
	hasWarned = true;
	const what = `a NATS ${version} cluster may accept two concurrent writes to one record; use 2.11 or later`;
	process.emitWarning(what, { type: "SkeinWarning" });
}

const hasCode = (error: unknown, code: number): boolean =>
	error instanceof Error && error.name === "JetStreamApiError" && "code" in error && error.code === code;
