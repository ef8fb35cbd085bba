/**
 * Connects a capability to a NATS server, with the same login as nodes. The connection never keeps the process alive,
 * and does not reconnect. It closes if it goes silent.
 */
import type { NatsConnection } from "@nats-io/transport-node";
import { backoff, type Clock, realClock, wait } from "@skein/kernel";
import type { NatsConnectOptions } from "./open-nats.js";

/** Rejects with SKEIN_TRANSPORT_UNREACHABLE, _DENIED, or SKEIN_CONFIG_LOAD for a file that cannot be read. */
export async function connectNats(options: NatsConnectOptions): Promise<NatsConnection> {
	// This is loaded only when it is needed. Threads and most programs import this module, but never need a client for
	// NATS.
	const { openNats } = await import("./open-nats.js");
	return openNats(options);
}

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
			if (!isFromJetStream(error)) throw error;
			if (error.code === WRONG_REVISION) return undefined;
			// The earlier write may still fail, or be the one that this write follows.
			if (error.code !== UNDECIDED || retry === MAX_RETRIES) throw error;
		}
		await wait(realClock, delayOf(retry));
	}
}

/** The server's error code if another stream has one of the subjects. */
const SUBJECTS_OVERLAP = 10_065;

/**
 * Creates a stream or bucket that another client may be creating at the same time. The server looks for the name first
 * and for the subjects after that, so it reports an overlap with a stream that appeared in between. A second attempt
 * finds that stream by its name. If the subjects belong to a different stream, it fails too.
 */
export async function createShared<T>(create: () => Promise<T>): Promise<T> {
	try {
		return await create();
	} catch (error) {
		if (isFromJetStream(error) && error.code === SUBJECTS_OVERLAP) return create();
		throw error;
	}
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
	create: (copies: number) => Promise<T>,
	clock: Clock = realClock,
): Promise<T> {
	const createWith = (copies: number): Promise<T> => createShared(() => create(copies));
	const { info } = connection;
	if (info?.cluster === undefined) return createWith(1);
	warnOfOld(info.version);
	for (let retry = 0; ; retry += 1) {
		try {
			return await createWith(REPLICAS);
		} catch (error) {
			const code = isFromJetStream(error) ? error.code : undefined;
			if (code === NOT_CLUSTERED) return createWith(1);
			if (code !== TOO_FEW_PEERS) throw error;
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

const isFromJetStream = (error: unknown): error is Error & { readonly code: unknown } =>
	error instanceof Error && error.name === "JetStreamApiError" && "code" in error;
