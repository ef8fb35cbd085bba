/**
 * Mutual TLS 1.3. Each side shows a certificate from the authority of the cluster, and the name in it identifies the
 * peer.
 *
 * T1 If the certificate of a peer is not accepted, the peer gets the reason, and nothing that it sends is read.
 * T2 Changed files are used for new links. Existing links continue, unless the certificate of the peer is revoked.
 *    Of a changed list of revoked certificates, all counts that is understood, and the rest is reported.
 * T3 A resumed session gets no link, because nobody has checked its certificate since.
 */
import { X509Certificate } from "node:crypto";
import type { Server } from "node:net";
import type { ConnectionOptions, TLSSocket, TlsOptions, Server as TlsServer } from "node:tls";
import { type Clock, realClock, SkeinError } from "@skein/kernel";
import type { TransportObserver } from "../transport-options.js";
import { CertificateFiles, type CertificateOptions } from "./certificate-files.js";
import { certificateName, fitsHost } from "./certificate-marks.js";
import { Refusals, turnAway } from "./refusals.js";
import { createTlsServer } from "./tls-server.js";
import { Distrust, loadTls, type OnTrusted, PROTOCOL, type Trust, type TrustChange } from "./trust.js";

/** The milliseconds between two checks of the files, while there are links or listeners. */
const POLL_INTERVAL_MS = 1_000;

/** What is wrong with a certificate. Messages put "its certificate" or "your certificate" before this text. */
const FAULTS: Readonly<Record<string, string>> = {
	CERT_HAS_EXPIRED: "has expired: issue a new one",
	CERT_NOT_YET_VALID: "is not valid yet: the clocks of the two machines may differ",
	DEPTH_ZERO_SELF_SIGNED_CERT: "is self-signed, not signed by the cluster's CA (`tls.ca`)",
	SELF_SIGNED_CERT_IN_CHAIN: "is not signed by the cluster's CA (`tls.ca`)",
	UNABLE_TO_GET_ISSUER_CERT_LOCALLY: "is not signed by the cluster's CA (`tls.ca`)",
	UNABLE_TO_GET_ISSUER_CERT: "is not signed by the cluster's CA (`tls.ca`)",
	UNABLE_TO_VERIFY_LEAF_SIGNATURE: "is not signed by the cluster's CA (`tls.ca`)",
	CERT_SIGNATURE_FAILURE: "is not signed by the cluster's CA (`tls.ca`)",
	INVALID_PURPOSE: "has the wrong key usage: a node's certificate must allow both server and client authentication",
};

/** Why a node that dialled was refused, in the log of the listener. */
const REFUSED: Readonly<Record<string, string>> = {
	ERR_SSL_WRONG_VERSION_NUMBER: "it does not use TLS: it has no certificate (`tls`), or it is not a Skein node",
	ERR_SSL_HTTP_REQUEST: "it sent an HTTP request",
	ERR_SSL_UNSUPPORTED_PROTOCOL: "it does not support TLS 1.3",
};

const SECRETIVE = "it has no certificate: it may have a `secret` instead. Configure both nodes the same way";
/** Why a dial failed, in the error of the node that dialled. */
const FAILED: Readonly<Record<string, string>> = {
	ECONNRESET:
		"it closed the connection. If only one side has certificates (`tls`), give both certificates from the same CA",
	ERR_SSL_WRONG_VERSION_NUMBER:
		"it does not use TLS, but this node has certificates. Give both certificates from the same CA",
	ERR_SSL_SSLV3_ALERT_HANDSHAKE_FAILURE: SECRETIVE,
	// From OpenSSL 3.2 on. A Node.js that uses the system's library may have an older one.
	"ERR_SSL_SSL/TLS_ALERT_HANDSHAKE_FAILURE": SECRETIVE,
};

export interface CertificateTrustOptions extends CertificateOptions {
	readonly observer?: TransportObserver | undefined;
	/** Default: the clock of the machine. */
	readonly clock?: Clock | undefined;
}

export class CertificateTrust implements Trust {
	readonly #clock: Clock;
	readonly #files: CertificateFiles;
	readonly #refusals: Refusals;
	readonly #servers = new Set<TlsServer>();
	/** The existing links, with the certificates of their peers. */
	readonly #links = new Map<TLSSocket, X509Certificate>();
	#isWatched = false;

	constructor({ observer, clock = realClock, ...files }: CertificateTrustOptions) {
		this.#clock = clock;
		this.#files = new CertificateFiles(files);
		this.#refusals = new Refusals(observer);
	}

	async ready(): Promise<void> {
		if (this.#files.context === undefined) await this.#files.read(refuse);
		// If the files are watched, they were checked a moment ago.
		else if (!this.#isWatched) await this.#poll();
	}

	async renew({ tls = {} }: TrustChange): Promise<void> {
		this.#files.revoked.use(tls.revoked ?? []);
		await this.#poll();
	}

	ends(): number | undefined {
		const { cert } = this.#files.texts;
		return cert === "" ? undefined : Date.parse(new X509Certificate(cert).validTo);
	}

	connect(options: ConnectionOptions): TLSSocket {
		const secureContext = this.#files.context!;
		// Both sides check the certificates in their own code, so that each can report to the other what is wrong.
		const judged = { rejectUnauthorized: false, checkServerIdentity: () => undefined };
		return loadTls().connect({ ...options, ...PROTOCOL, ...judged, secureContext });
	}

	createServer(options: TlsOptions, onSocket: OnTrusted): Server {
		const clientAuth = { requestCert: true, rejectUnauthorized: false };
		const server = createTlsServer({ ...options, ...this.#files.texts, ...clientAuth }, (socket) => {
			let identity: string;
			try {
				identity = this.identify(socket);
			} catch (error) {
				this.#refusals.report((error as Distrust).message, socket.remoteAddress);
				turnAway(socket, (error as Distrust).messageForPeer);
				return;
			}
			onSocket(socket, identity);
		});
		// Peers that only hang up are not reported, because programs that look for open ports do so all the time.
		server.on("tlsClientError", ({ code = "" }: NodeJS.ErrnoException, { remoteAddress }) => {
			const reason = REFUSED[code];
			if (reason !== undefined) this.#refusals.report(reason, remoteAddress);
		});
		// A server that serves only one connection never listens, and needs no later certificate.
		server.once("listening", () => this.#servers.add(server));
		server.once("close", () => this.#servers.delete(server));
		this.#watch();
		return server;
	}

	identify(socket: TLSSocket, host?: string): string {
		const certificate = socket.getPeerX509Certificate();
		if (certificate === undefined)
			throw new Distrust("it presented no certificate", "this node presented no certificate: set `tls`");
		const name = certificateName(certificate);
		const fault = this.#findFault(socket, certificate) ?? findMisnaming(certificate, name, host);
		if (fault !== undefined) throw new Distrust(`its certificate ${fault}`, `the certificate of this node ${fault}`);
		this.#links.set(socket, certificate);
		socket.once("close", () => this.#links.delete(socket));
		this.#watch();
		return name!;
	}

	explain({ code = "" }: NodeJS.ErrnoException): string | undefined {
		return FAILED[code];
	}

	#findFault(socket: TLSSocket, certificate: X509Certificate): string | undefined {
		if (socket.isSessionReused()) return "was not presented: the TLS session was resumed";
		if (this.#files.revoked.has(certificate)) return "is revoked";
		if (socket.authorized) return undefined;
		const code = certificate.checkIssued(certificate)
			? "DEPTH_ZERO_SELF_SIGNED_CERT"
			: String(socket.authorizationError);
		return FAULTS[code] ?? `is invalid (${code})`;
	}

	/** Checks the files as long as there are links or listeners. */
	#watch(): void {
		if (this.#isWatched) return;
		this.#isWatched = true;
		this.#clock.schedule(POLL_INTERVAL_MS, () => {
			this.#isWatched = false;
			if (this.#servers.size + this.#links.size === 0) return;
			void this.#poll().finally(() => this.#watch());
		});
	}

	async #poll(): Promise<void> {
		try {
			if (await this.#files.read((problem) => this.#refusals.warn(problem, problem, "SKEIN_CONFIG_LOAD"))) {
				for (const server of this.#servers) server.setSecureContext({ ...PROTOCOL, ...this.#files.texts });
			}
		} catch (error) {
			const { message } = error as Error;
			this.#refusals.warn(message, `${message}. The previously loaded certificate stays in use`);
		}
		for (const [socket, certificate] of this.#links) {
			if (this.#files.revoked.has(certificate))
				socket.destroy(new Error(`the certificate of ${certificateName(certificate)} is revoked`));
		}
	}
}

/** A node does not start with a list of revoked certificates that it understands only in part. */
function refuse(problem: string): never {
	throw new SkeinError("SKEIN_CONFIG_LOAD", problem);
}

function findMisnaming(
	certificate: X509Certificate,
	name: string | undefined,
	host: string | undefined,
): string | undefined {
	if (name === undefined) return "has no name: it needs a URI or a DNS name";
	if (host === undefined || fitsHost(certificate, host)) return undefined;
	return `was issued for ${name}, not for ${host}`;
}
