/**
 * Distinguishes busy nodes from dead ones. This file starts this node's heartbeat thread, and pings those of peers whose links are silent.
 *
 * The thread starts with the first link. It listens where this node's peers can reach it: on the host of a TCP listener, or on the
 * loopback address if the node listens on a Unix socket, dials one, or meets others on a NATS server of this machine. On a remote NATS
 * server, nodes do not know each other's hosts, so a thread of `transport-nats` is pinged through the server. Nodes in one process share
 * their main thread, so they are not pinged.
 */
import { type Heartbeat, probeHeartbeat, startHeartbeat } from "@skein/cluster";
import type { Clock, Hello, Link, PeerLiveness } from "@skein/kernel";
import { isLoopback, parseAddress } from "@skein/transport";
import type { ResolvedConfig } from "../config/resolved-config.js";
import { isNatsHere } from "./may-dial.js";

const LOOPBACK = "127.0.0.1";

export interface HeartbeatsOptions {
	readonly config: Pick<ResolvedConfig, "listen" | "discovery">;
	readonly instance: string;
	readonly clock: Clock;
	/** Announces the port to the peers. */
	readonly announce: (port: number) => void;
	/** The port that the peer has announced, if it has. */
	readonly portOf: (peer: Hello) => number | undefined;
}

export class Heartbeats {
	readonly #options: HeartbeatsOptions;
	readonly #host: string | undefined;
	#heartbeat: Heartbeat | undefined;
	#port = 0;

	constructor(options: HeartbeatsOptions) {
		this.#options = options;
		this.#host = hostOf(options.config);
	}

	onLink(link: Link): void {
		if (this.#host === undefined) return;
		if (this.#port > 0) link.control({ kind: "beat", port: this.#port });
		this.#heartbeat ??= startHeartbeat({ host: this.#host, instance: this.#options.instance }, (port) => {
			this.#port = port;
			this.#options.announce(port);
		});
	}

	async probe(peer: Hello): Promise<PeerLiveness> {
		const port = this.#options.portOf(peer);
		if (port === undefined) return undefined;
		const host = (peer.address === "" ? undefined : hostAt(peer.address)) ?? LOOPBACK;
		const response = await probeHeartbeat({ host, port, instance: peer.instance, clock: this.#options.clock });
		return response === "gone" && !this.#isOnSameMachine(peer) ? undefined : response;
	}

	close(): void {
		this.#heartbeat?.close();
	}

	/**
	 * Whether both nodes meet on a NATS server of this machine, so that a refused connection means that the peer's process
	 * has ended. Elsewhere a firewall may refuse it, and a link on a socket ends with the process anyway.
	 */
	#isOnSameMachine(peer: Hello): boolean {
		const { listen, discovery } = this.#options.config;
		const own = [...(listen === undefined ? [] : [listen]), ...discovery.static];
		return [[peer.address], own].every((addresses) => addresses.some(isNatsHere));
	}
}

/** The host on which the peers of such a node can reach its thread. */
function hostOf({ listen, discovery }: HeartbeatsOptions["config"]): string | undefined {
	if (listen !== undefined) return hostAt(listen);
	const near = discovery.static.map(hostAt).some((host) => host !== undefined && isLoopback(host));
	return near ? LOOPBACK : undefined;
}

function hostAt(uri: string): string | undefined {
	const address = parseAddress(uri);
	if (address.scheme === "tcp") return address.host;
	return address.scheme === "unix" || isNatsHere(uri) ? LOOPBACK : undefined;
}
