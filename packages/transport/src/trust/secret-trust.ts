/**
 * TLS 1.3 with a pre-shared key. Only nodes with the secret of the cluster get a link, and nobody else can read or
 * change its bytes. Each link has its own keys. So if the secret becomes known later, recorded traffic stays confidential (forward secrecy).
 *
 * S1 A session counts only if its own handshake has asked for the key. A session that OpenSSL resumes by itself gets no
 *    link.
 * S2 While the secret changes, a node has several. It accepts all of them, and uses the first one for new links.
 * S3 A peer older than 0.3.0 says only that it has a secret, and not which. It is taken to have the last one.
 * S4 No message contains the secret or the key.
 */
import { createHmac } from "node:crypto";
import type { Server } from "node:net";
import type { ConnectionOptions, SecureContext, TLSSocket, TlsOptions } from "node:tls";
import { platform, SkeinError } from "@skein/kernel";
import { deriveKey } from "@skein/kernel/derive-key";
import type { TransportObserver } from "../transport-options.js";
import { Refusals } from "./refusals.js";
import { createTlsServer } from "./tls-server.js";
import {
	Distrust,
	loadTls,
	type OnTrusted,
	PROTOCOL,
	type SharedSecret,
	type Trust,
	type TrustChange,
	type TrustOffer,
} from "./trust.js";

/** All peers with the secret have this identity. The name that a client sends with the key proves nothing. */
export const SECRET_IDENTITY = "secret";

/** The name that a client sends for the key. It is not encrypted and proves nothing. */
const KEY_NAME = "skein";

interface Key {
	readonly key: Buffer;
	/** Identifies to a peer with several secrets which one this is. Guessing the secret from it is as hard as from the key. */
	readonly name: string;
}

/** The number of peers of which it is known what they accept. */
const MAX_REMEMBERED_PEERS = 10_000;

const WRONG_KEY = "ERR_SSL_BINDER_DOES_NOT_VERIFY";
/** Why a node that dialled was refused, in the log of the listener. */
const REFUSED: Readonly<Record<string, string>> = {
	[WRONG_KEY]: "it has a different secret, or a different cluster name",
	ERR_SSL_WRONG_VERSION_NUMBER: "it does not use TLS: it has no secret, or it is not a Skein node",
	ERR_SSL_HTTP_REQUEST: "it sent an HTTP request",
	ERR_SSL_UNSUPPORTED_PROTOCOL: "it does not support TLS 1.3",
	ERR_SSL_NO_SHARED_CIPHER: "it does not offer a pre-shared key: it may have certificates (`tls`) instead of a secret",
	ERR_SSL_NO_SUITABLE_SIGNATURE_ALGORITHM:
		"it does not offer a pre-shared key: it may have certificates (`tls`) instead of a secret",
};

const ANOTHER = "it has a different `secret`, or a different cluster name";
/** Why a dial failed, in the error of the node that dialled. */
const FAILED: Readonly<Record<string, string>> = {
	ECONNRESET: "it closed the connection. If only one side has a `secret`, give both the same one",
	ERR_SSL_WRONG_VERSION_NUMBER: "it does not use TLS, but this node has a `secret`. Give both the same one",
	ERR_SSL_SSLV3_ALERT_ILLEGAL_PARAMETER: ANOTHER,
	ERR_SSL_TLSV1_ALERT_DECRYPT_ERROR: ANOTHER,
	ERR_SSL_SSLV3_ALERT_HANDSHAKE_FAILURE: ANOTHER,
	// From OpenSSL 3.2 on. A Node.js that uses the system's library may have an older one.
	"ERR_SSL_SSL/TLS_ALERT_ILLEGAL_PARAMETER": ANOTHER,
	"ERR_SSL_SSL/TLS_ALERT_HANDSHAKE_FAILURE": ANOTHER,
};

let context: SecureContext | undefined;
/** This accepts no certificate, because only the key opens a link. It is created for the first link, since Bun refuses its ciphers. */
const getContext = (): SecureContext => (context ??= loadTls().createSecureContext({ ...PROTOCOL, ca: [] }));

export class SecretTrust implements Trust {
	#secret: SharedSecret;
	readonly #refusals: Refusals;
	#derived: Promise<readonly Key[]> | undefined;
	#keys: readonly Key[] = [];
	/** Which offer each peer has accepted, by address. */
	readonly #accepted = new Map<string, number>();

	constructor(secret: SharedSecret, observer?: TransportObserver) {
		this.#secret = secret;
		this.#refusals = new Refusals(observer);
	}

	async ready(): Promise<void> {
		if (platform.isBun) {
			const message = "a `secret` needs TLS with pre-shared keys, which Bun lacks; run this program with Node.js";
			throw new SkeinError("SKEIN_CONFIG_INVALID", message, { details: { key: "secret" } });
		}
		const { secret, others = [], cluster } = this.#secret;
		this.#derived ??= Promise.all(
			[secret, ...others].map(async (one) => {
				const key = await deriveKey(one, `skein:${cluster}`);
				return {
					key,
					name: `${KEY_NAME}:${createHmac("sha256", key).update("name").digest("base64url").slice(0, 16)}`,
				};
			}),
		);
		this.#keys = await this.#derived;
	}

	/** Links that exist continue. */
	async renew({ secret }: TrustChange): Promise<void> {
		if (secret === undefined) return;
		this.#secret = secret;
		this.#derived = undefined;
		this.#accepted.clear();
		await this.ready();
	}

	connect(options: ConnectionOptions): TLSSocket {
		return this.#connect(options, this.#keys[0]!.key, KEY_NAME);
	}

	/** A node with one secret does not name it at first, because then peers of every release understand it. */
	offers(uri: string): readonly TrustOffer[] {
		const named = this.#keys;
		const unnamed = this.#keys.map(({ key }) => ({ key, name: KEY_NAME })).reverse();
		const all = (named.length === 1 ? [...unnamed, ...named] : [...named, ...unnamed]).map(({ key, name }, at) => ({
			offer: {
				connect: (options: ConnectionOptions) => this.#connect(options, key, name),
				identify: (socket: TLSSocket) => this.identify(socket),
				explain: (error: NodeJS.ErrnoException) => this.explain(error),
			},
			accepted: () => this.#remember(uri, at),
		}));
		const known = this.#accepted.get(uri);
		return known === undefined ? all : [all[known]!, ...all.filter((_, at) => at !== known)];
	}

	#remember(uri: string, at: number): void {
		if (this.#accepted.size >= MAX_REMEMBERED_PEERS) this.#accepted.clear();
		this.#accepted.set(uri, at);
	}

	#connect(options: ConnectionOptions, key: Buffer, name: string): TLSSocket {
		return loadTls().connect({
			...options,
			...PROTOCOL,
			secureContext: getContext(),
			pskCallback: () => ({ psk: key, identity: name }),
			checkServerIdentity: () =>
				new Error("the peer presented a certificate instead of proving that it has the secret"),
			// `identify` refuses the peer instead, so that the peer gets the reason.
			rejectUnauthorized: false,
		});
	}

	createServer(options: TlsOptions, onSocket: OnTrusted): Server {
		const proved = new WeakSet<TLSSocket>();
		/** The peers that claim to have a different secret. */
		const others = new WeakSet<TLSSocket>();
		const server = createTlsServer(
			{
				...options,
				pskCallback: (socket, name) => {
					const known = name === KEY_NAME ? this.#keys.at(-1) : this.#keys.find((key) => key.name === name);
					if (known === undefined && name.startsWith(KEY_NAME)) others.add(socket);
					if (known === undefined) return null;
					proved.add(socket);
					return known.key;
				},
			},
			(socket) => {
				if (proved.has(socket)) onSocket(socket, SECRET_IDENTITY);
				else socket.destroy();
			},
		);
		// Peers that only hang up are not reported, because programs that look for open ports do so all the time.
		server.on("tlsClientError", ({ code = "" }: NodeJS.ErrnoException, socket: TLSSocket) => {
			// Each peer tries with the name of its secret and without. Only one of the two is reported.
			const hasNamed = others.has(socket);
			const areSeveral = this.#keys.length > 1;
			if (hasNamed ? !areSeveral : areSeveral && code === WRONG_KEY) return;
			const reason = REFUSED[hasNamed ? WRONG_KEY : code];
			if (reason !== undefined) this.#refusals.report(reason, socket.remoteAddress);
		});
		return server;
	}

	identify(socket: TLSSocket): string {
		if (socket.authorized) return SECRET_IDENTITY;
		const message = "it has certificates (`tls`), but this node has a `secret`. Configure both nodes the same way";
		throw new Distrust(
			message,
			"it has a `secret`, but this node has certificates (`tls`). Configure both nodes the same way",
		);
	}

	explain({ code = "" }: NodeJS.ErrnoException): string | undefined {
		return FAILED[code];
	}
}
