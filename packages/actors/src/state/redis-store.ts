/** Stores states in a Redis or Valkey server, with the client `redis`. Each state is a hash with its revision and its bytes. */
import {
	type Clock,
	realClock,
	SkeinError,
	type StateStore,
	scheduleResponseTimeout,
	withoutLogin,
} from "@skein/kernel";
import {
	CONNECT_TIMEOUT_MS,
	KEEP_ALIVE_DELAY_MS,
	loadClient,
	RESPONSE_TIMEOUT_MS,
	unreachable,
} from "@skein/kernel/database-client";
import { markAsFull, markAsOutage } from "./error-marks.js";

/** The subset of `redis` that is used. */
interface Client {
	readonly isReady: boolean;
	readonly isOpen: boolean;
	connect(): Promise<unknown>;
	on(event: "error", listener: () => void): void;
	unref(): void;
	destroy(): void;
	close(): Promise<void>;
	sendCommand(args: readonly (string | Uint8Array)[], options: object): Promise<unknown>;
}
interface Redis {
	createClient(options: object): Client;
}

const SOCKET = {
	connectTimeout: CONNECT_TIMEOUT_MS,
	keepAlive: true,
	keepAliveInitialDelay: KEEP_ALIVE_DELAY_MS,
	reconnectStrategy: false,
};
/**
 * With this, strings that the server sends (type `$`, 36) arrive as bytes. It is passed with each command, because
 * `sendCommand` of redis 5 ignores `withTypeMapping`. The `timeout` of redis 6 would count the time in which this thread is blocked.
 */
const COMMAND_OPTIONS = { typeMapping: { 36: Buffer }, timeout: undefined };
const keyOf = (name: string): string => `skein:state:${name}`;

/**
 * The server runs a script atomically. The revision is the time in microseconds, because a state that was deleted and created again must get a
 * new one, and nothing remains of a deleted one.
 */
const COMPARE_AND_SET_SCRIPT = `
local now = redis.call('HGET', KEYS[1], 'revision') or '0'
if now ~= ARGV[1] then return false end
if #ARGV == 1 then
	redis.call('DEL', KEYS[1])
	return '0'
end
local time = redis.call('TIME')
local next = string.format('%.0f', math.max(tonumber(now) + 1, time[1] * 1000000 + time[2]))
redis.call('HSET', KEYS[1], 'revision', next, 'bytes', ARGV[2])
return next`;

const outdatedClient = (address: string): SkeinError =>
	new SkeinError(
		"SKEIN_CONFIG_INVALID",
		`the actor store at ${withoutLogin(address)} needs version 5 or 6 of the package redis, but an older one is installed: \`npm install redis@6\``,
		{ details: { key: "actors.store" } },
	);

/**
 * After a failover the former primary keeps its connections open and refuses their commands, while the address leads to the new
 * one. A refused command has changed nothing. Before Redis 7, the code comes after the position in the script.
 */
const isFromReplica = (error: unknown): boolean =>
	error instanceof Error && /\b(?:READONLY|MASTERDOWN) /.test(error.message);

/** The errors of the server begin with a code. All others come from the connection. */
const OUTAGE = /^(?:LOADING |BUSY |(?![A-Z]{3,} ))|\b(?:MISCONF|NOREPLICAS) /;

function markTemporary(error: unknown): unknown {
	if (!(error instanceof Error)) return error;
	if (/\bOOM /.test(error.message)) return markAsFull(error);
	return isFromReplica(error) || OUTAGE.test(error.message) ? markAsOutage(error) : error;
}

/** A cluster with one shard never redirects, and works like a single server. */
const isFromCluster = (error: unknown): boolean =>
	error instanceof Error && /^(?:MOVED|ASK|CLUSTERDOWN) /.test(error.message);

const unsupportedCluster = (address: string, cause: unknown): SkeinError =>
	new SkeinError(
		"SKEIN_CONFIG_INVALID",
		`the actor store at ${withoutLogin(address)} is a Redis Cluster, which is not supported; use a server without cluster mode, or a proxy that hides the shards`,
		{ cause, details: { key: "actors.store" } },
	);

/**
 * States have no expiry, so only the `allkeys-` policies evict them, and only if memory is limited.
 * @param memory the response to `INFO memory`
 */
function warnOfEviction(address: string, memory: string): void {
	const policy = /^maxmemory_policy:(allkeys-\w+)/m.exec(memory)?.[1];
	if (policy === undefined || /^maxmemory:0\s/m.test(memory)) return;
	process.emitWarning(
		`the actor store at ${withoutLogin(address)} has the maxmemory-policy ${policy}, so Redis evicts saved states when its memory is full; set the policy to noeviction, or use another server`,
		{ type: "SkeinWarning" },
	);
}

/** The store connects again when the connection has ended or gone silent, or its server has become a replica. */
export async function openRedisStore(address: string, clock: Clock = realClock): Promise<StateStore> {
	const { createClient } = await loadClient<Redis>("redis", address);
	const withinTimeout = (client: Client, response: Promise<unknown>): Promise<unknown> =>
		new Promise((resolve, reject) => {
			const timer = scheduleResponseTimeout(clock, RESPONSE_TIMEOUT_MS, () => {
				reject(unreachable(address, new Error(`no response within ${RESPONSE_TIMEOUT_MS / 1000} s`)));
				if (client.isOpen) client.destroy();
			});
			void response.then(resolve, reject).then(() => timer.cancel());
		});
	const connect = async (): Promise<Client> => {
		// By default, redis 6 sends HELLO, which older servers and some proxies do not know.
		const client = createClient({ url: address, RESP: 2, disableOfflineQueue: true, socket: SOCKET });
		// redis 4 would save states, and return them as strings that cannot be decoded.
		if (typeof client.destroy !== "function") throw outdatedClient(address);
		// Pending commands get the error.
		client.on("error", () => undefined);
		const connected = client.connect().catch((error: unknown) => {
			throw unreachable(address, error);
		});
		await withinTimeout(client, connected);
		client.unref();
		return client;
	};
	let opened = connect();
	await opened;
	const attempt = async (args: readonly (string | Uint8Array)[], isRetry = false): Promise<unknown> => {
		const before = opened;
		const isReady = await before.then(
			(client) => client.isReady,
			() => false,
		);
		if (!isReady && opened === before) opened = connect();
		const used = opened;
		const client = await used;
		try {
			return await withinTimeout(client, client.sendCommand(args, COMMAND_OPTIONS));
		} catch (error) {
			if (isFromCluster(error)) throw unsupportedCluster(address, error);
			if (isRetry || !isFromReplica(error)) throw markTemporary(error);
			if (opened === used) {
				opened = connect();
				// The other commands in flight still get their responses, or their errors.
				client.close().catch(() => undefined);
			}
			return attempt(args, true);
		}
	};
	const inFlight = new Set<Promise<unknown>>();
	const send = (args: readonly (string | Uint8Array)[]): Promise<unknown> => {
		const response = attempt(args).finally(() => inFlight.delete(response));
		inFlight.add(response);
		return response;
	};
	// An ACL may forbid `INFO`, which the store does not need. Any other fault shows in the next command.
	warnOfEviction(address, String(await send(["INFO", "memory"]).catch(() => "")));
	const change = async (name: string, ...values: readonly (string | Uint8Array)[]): Promise<number | undefined> => {
		const revision = await send(["EVAL", COMPARE_AND_SET_SCRIPT, "1", keyOf(name), ...values]);
		return revision === null ? undefined : Number(String(revision));
	};
	return {
		async load(name) {
			const [revision, bytes] = (await send(["HMGET", keyOf(name), "revision", "bytes"])) as (Buffer | null)[];
			return revision && bytes ? { bytes, revision: Number(String(revision)) } : undefined;
		},
		save: (name, { buffer, byteOffset, length }, revision) =>
			change(name, String(revision), Buffer.from(buffer, byteOffset, length)),
		delete: async (name, revision) => (await change(name, String(revision))) !== undefined,
		async *names() {
			let cursor = "0";
			do {
				const [next, keys] = (await send(["SCAN", cursor, "MATCH", keyOf("*"), "COUNT", "1000"])) as [Buffer, Buffer[]];
				yield* keys.map((key) => String(key).slice(keyOf("").length));
				cursor = String(next);
			} while (cursor !== "0");
		},
		async close() {
			// The client's own `close` never resolves if a response does not come. These requests have a timeout.
			await Promise.allSettled(inFlight);
			const client = await opened.catch(() => undefined);
			if (client?.isOpen) client.destroy();
		},
	};
}
