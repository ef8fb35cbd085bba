/**
 * Opens one connection to a NATS server. The connection never keeps the process alive, and it does not reconnect. Its
 * owner does that, because the client would drop what is published in the meantime, and its timers would keep the
 * process alive.
 */
import { readFileSync } from "node:fs";
import { isIP } from "node:net";
import { checkServerIdentity, type PeerCertificate, type TLSSocket } from "node:tls";
import {
	type Authenticator,
	type ConnectionOptions,
	credsAuthenticator,
	errors,
	type NatsConnection,
	NatsConnectionImpl,
	nkeyAuthenticator,
	setTransportFactory,
} from "@nats-io/transport-node";
import { NodeTransport, nodeResolveHost } from "@nats-io/transport-node/lib/node_transport.js";
import { decodeText, errorMessage, SkeinError } from "@skein/kernel";
import type { NatsAddress } from "@skein/transport";
import type { NatsOptions } from "./nats-options.js";
import { hostOf } from "./nats-options.js";

/** The client's own ping timer must never fire, because the connection's owner sends pings itself. */
const MAX_TIMER_MS = 2 ** 31 - 1;

export interface ServerOptions extends NatsOptions {
	readonly address: NatsAddress;
	/** Further servers of the cluster as `host:port`. An earlier connection has announced them. */
	readonly also: readonly string[];
	/** The one server to dial, as `host:port`. Its certificate may still be for any host of the address. */
	readonly only?: string | undefined;
	/** In milliseconds. */
	readonly timeout: number;
}

/** Rejects with the error of the client, or with SKEIN_CONFIG_LOAD if a file cannot be read. */
export async function connectServer(options: ServerOptions): Promise<NatsConnection> {
	// The `connect` function of the client does the same.
	setTransportFactory({ factory: () => new ClientTransport(), dnsResolveFn: nodeResolveHost });
	const connection = await NatsConnectionImpl.connect(toClientOptions(options));
	letProcessEnd(connection);
	return connection;
}

/** Whether the configuration contains anything that identifies the node to the server. */
export const hasLogin = ({ address, credentials, nkey, tls }: Omit<ServerOptions, "also" | "timeout">): boolean =>
	[address.user, address.token, credentials, nkey, tls?.cert].some((shown) => shown !== undefined);

function toClientOptions({ address, also, only, timeout, credentials, nkey, tls }: ServerOptions): ClientOptions {
	const authenticator: Authenticator[] = [];
	if (credentials !== undefined)
		authenticator.push(credsAuthenticator(Buffer.from(read("nats.credentials", credentials))));
	if (nkey !== undefined) authenticator.push(nkeyAuthenticator(seedIn(read("nats.nkey", nkey))));
	return {
		name: "skein",
		servers: only === undefined ? [...new Set([...address.servers, ...also])] : [only],
		hosts: address.servers.map(hostOf),
		timeout,
		reconnect: false,
		pingInterval: MAX_TIMER_MS,
		noAsyncTraces: true,
		...(address.user !== undefined && { user: address.user }),
		...(address.password !== undefined && { pass: address.password }),
		...(address.token !== undefined && { token: address.token }),
		...(authenticator.length > 0 && { authenticator }),
		...(tls !== undefined && { tls: toTls(tls) }),
	};
}

function toTls({
	ca,
	cert,
	key,
	handshakeFirst = false,
}: NonNullable<NatsOptions["tls"]>): NonNullable<ConnectionOptions["tls"]> {
	const text = (name: string, file: string) => read(`nats.tls.${name}`, file);
	return {
		handshakeFirst,
		...(ca !== undefined && { ca: text("ca", ca) }),
		...(cert !== undefined && { cert: text("cert", cert) }),
		...(key !== undefined && { key: text("key", key) }),
	};
}

/** The file may have a line break after the seed, or other text around it. */
function seedIn(text: string): Uint8Array {
	return Buffer.from(/\bSU[A-Z2-7]{56}\b/.exec(text)?.[0] ?? text.trim());
}

function read(option: string, file: string): string {
	try {
		return decodeText(readFileSync(file));
	} catch (cause) {
		throw new SkeinError("SKEIN_CONFIG_LOAD", `${option}: ${errorMessage(cause)}`, { cause });
	}
}

/**
 * The client has no option for this, so this function uses the client's private fields.
 * `packages/transport-nats/test/slow/process-life.test.ts` fails if they change.
 */
function letProcessEnd(connection: NatsConnection): void {
	const { protocol } = connection as unknown as {
		readonly protocol?: {
			readonly transport?: { readonly socket?: { unref(): void } };
			readonly heartbeats?: { readonly timer?: { unref(): void } };
		};
	};
	protocol?.transport?.socket?.unref();
	protocol?.heartbeats?.timer?.unref();
}

interface ClientOptions extends ConnectionOptions {
	/** The hosts that the user configured. */
	readonly hosts: readonly string[];
}

type Server = Parameters<NodeTransport["connect"]>[0];

/**
 * The NATS client's socket to a server. It corrects two faults of the client.
 *
 * C1  a connection attempt that fails leaves no socket open, even if the server accepts it and then sends nothing.
 * C2  the certificate must fit the host that was dialled, which may be an IP address, or a host that the user
 *     configured. The second is needed because the servers of a cluster announce each other by address only.
 */
class ClientTransport extends NodeTransport {
	#host = "";

	override connect(server: Server, options: ConnectionOptions): Promise<void> {
		this.#host = server.hostname;
		return super.connect(server, options);
	}

	/** Some servers say nothing before TLS. The socket must be known from the beginning, so that C1 holds for it. */
	override async tlsFirst(server: Server): Promise<TLSSocket> {
		this.socket = await this.dial(server);
		return this.startTLS();
	}

	override startTLS(): Promise<TLSSocket> {
		const { hosts, tls } = this.options as ClientOptions;
		const names = [this.#host, ...hosts];
		const name = names.find((host) => isIP(host) === 0) ?? "";
		const check = (_: string, certificate: PeerCertificate): Error | undefined => {
			const problems = names.map((host) => checkServerIdentity(host, certificate));
			return problems.includes(undefined) ? undefined : problems[0];
		};
		this.tlsName = name;
		this.options = {
			...this.options,
			tls: { ...tls, checkServerIdentity: check } as NonNullable<ConnectionOptions["tls"]>,
		};
		return super.startTLS();
	}

	override async close(error?: Error): Promise<void> {
		await super.close(error);
		if (!this.connected) this.discard();
	}
}

/**
 * Creates Skein's errors for a server that cannot be used.
 * @param shown the servers, without credentials
 */
export function createServerError(shown: string, cause: Error): SkeinError {
	const details = { uri: shown };
	if (cause instanceof errors.AuthorizationError || cause instanceof errors.UserAuthenticationExpiredError) {
		const message =
			`the NATS server at ${shown} rejected this node: ${cause.message}; give it nats://user:password@host:port, ` +
			"or nats.credentials, nats.nkey or nats.tls in the configuration";
		return new SkeinError("SKEIN_TRANSPORT_DENIED", message, { cause, details });
	}
	return new SkeinError("SKEIN_TRANSPORT_UNREACHABLE", `cannot reach ${shown}: ${describe(cause)}`, { cause, details });
}

export function createDeniedError(shown: string, cause: Error): SkeinError {
	const message = `the NATS server at ${shown} denies this node access to a subject that it needs: ${cause.message}`;
	return new SkeinError("SKEIN_TRANSPORT_DENIED", message, { cause, details: { uri: shown } });
}

export const createAwayError = (shown: string, last: Error | undefined): SkeinError =>
	new SkeinError(
		"SKEIN_TRANSPORT_UNREACHABLE",
		`the connection to the NATS server at ${shown} is down${last === undefined ? "" : `: ${last.message}`}`,
		{ cause: last, details: { uri: shown } },
	);

const REASONS: Readonly<Record<string, string>> = {
	ECONNREFUSED: "no NATS server is listening there",
	ENOTFOUND: "the host name could not be resolved",
	EHOSTUNREACH: "there is no route to the host",
	ENETUNREACH: "the network is unreachable",
	ETIMEDOUT: "the host is not responding",
};

function describe(cause: Error): string {
	const inner = cause.cause instanceof Error ? cause.cause : cause;
	const known = REASONS[(inner as NodeJS.ErrnoException).code ?? ""];
	if (known !== undefined) return known;
	if (cause instanceof errors.TimeoutError) {
		return "the server is not responding; if it expects TLS first, set nats.tls.handshakeFirst";
	}
	if (/unexpected response|JSON/.test(inner.message)) return "the server at that address is not a NATS server";
	// The client has no better words for a socket that is closed before the handshake.
	return /^$|undefined error/.test(inner.message) ? "the connection was lost" : inner.message;
}
