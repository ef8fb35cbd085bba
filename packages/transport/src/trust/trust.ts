/** Encrypts the two ends of a stream, and finds out who the peer is. */
import type { Server } from "node:net";
import type { ConnectionOptions, TLSSocket, TlsOptions } from "node:tls";
import { isSkeinError } from "@skein/kernel";

/** Most programs encrypt nothing, and an import of `node:tls` would add about 20 ms to their start. */
export const loadTls = (): typeof import("node:tls") => process.getBuiltinModule("node:tls");

export interface Trust {
	/** Resolves when the other methods may be called. Rejects with SKEIN_CONFIG_LOAD. */
	ready(): Promise<void>;
	/** Returns the encrypted socket of the side that dials. It is ready with its event "secureConnect". */
	connect(options: ConnectionOptions): TLSSocket;
	/** Takes over what may change while links exist: the secret, and which certificates are revoked. */
	renew(options: TrustChange): Promise<void>;
	/**
	 * When the certificate of this node ends, in milliseconds since 1970. The result is undefined before it was read.
	 */
	ends?(): number | undefined;
	/** The ways to prove to this peer who the node is, the best one first. If absent, there is one way: `connect`. */
	offers?(uri: string): readonly TrustOffer[];
	/**
	 * Creates a server that passes on the sockets of trusted peers with their identity. It reports other peers itself.
	 */
	createServer(options: TlsOptions, onSocket: OnTrusted): Server;
	/**
	 * Returns the identity of the peer that was dialled.
	 * @throws Distrust
	 */
	identify(socket: TLSSocket, host: string | undefined): string;
	/**
	 * Explains why a dialled socket was not encrypted. The result is undefined if the system error is clear
	 * enough.
	 */
	explain(error: NodeJS.ErrnoException): string | undefined;
}

export interface SharedSecret {
	/**
	 * At least 16 characters. Spaces and line breaks around it do not count, because files with secrets often end with
	 * a line break.
	 */
	readonly secret: string;
	/** Further secrets that are accepted. The last one is that of peers which cannot say which secret they have. */
	readonly others?: readonly string[];
	/** The name of the cluster. Clusters with different names do not link, even if they have the same secret. */
	readonly cluster: string;
}

export interface TrustChange {
	readonly secret?: SharedSecret | undefined;
	readonly tls?: { readonly revoked?: readonly string[] | undefined } | undefined;
}

export interface TrustOffer {
	readonly offer: Pick<Trust, "connect" | "identify" | "explain">;
	/** This must be called when the peer has accepted it, so that the next link to that address begins with it. */
	accepted(): void;
}

export type OnTrusted = (socket: TLSSocket, identity: string) => void;

/**
 * The reason why an encrypted peer gets no link. The message is about the peer, and `messageForPeer` is the text that the peer
 * gets.
 */
export class Distrust extends Error {
	readonly messageForPeer: string;

	constructor(message: string, messageForPeer: string) {
		super(message);
		this.messageForPeer = messageForPeer;
	}
}

/** All encrypted links use only TLS 1.3, with the two cipher suites for which processors have instructions. */
export const PROTOCOL = {
	ciphers: "TLS_AES_128_GCM_SHA256:TLS_AES_256_GCM_SHA384",
	minVersion: "TLSv1.3",
	maxVersion: "TLSv1.3",
	/** With the default of Node 26, a handshake costs twice as much. */
	ecdhCurve: "X25519:P-256",
} as const;

/**
 * Connects with each key that a node has, until the peer accepts one. While the secret of a cluster changes, nodes have several.
 * Rejects with the first error if the peer accepts none of them.
 * @param uri identifies the peer, whose choice is remembered
 */
export async function tryOffers<T>(
	trust: Trust | undefined,
	uri: string,
	connect: (offer: TrustOffer["offer"] | undefined) => Promise<T>,
): Promise<T> {
	if (trust?.offers === undefined) return connect(trust);
	let refusal: unknown;
	for (const { offer, accepted } of trust.offers(uri)) {
		try {
			const connected = await connect(offer);
			accepted();
			return connected;
		} catch (error) {
			refusal ??= error;
			if (!isSkeinError(error) || error.details.refusal !== "refused") throw error;
		}
	}
	throw refusal;
}
