/**
 * Distinguishes busy nodes from dead ones. This file starts this node's heartbeat thread, and pings those of peers whose links are silent.
 *
 * The thread starts with the first link. It listens where this node's peers can reach it: on the host of a TCP listener, or on the
 * loopback address if the node listens on a Unix socket, dials one, or meets others on a NATS server of this machine. On a remote NATS
 * server, nodes do not know each other's hosts, so a thread of `transport-nats` is pinged through the server. Nodes in one process share
 * their main thread, so they are not pinged.
 *
 * A local address does not show that a peer is on this machine: each machine may have its own NATS leaf node, and a link may come through
 * a tunnel. So the peer's port is probed on loopback when it is announced. Only a peer on this machine can respond there.
 */
import { type Heartbeat, type Member, probeHeartbeat, startHeartbeat } from "@skein/cluster";
import type { Clock, Hello, Link, PeerLiveness } from "@skein/kernel";
import { isLoopback, parseAddress } from "@skein/transport";
import type { ResolvedConfig } from "../config/resolved-config.js";
import { isNatsHere } from "./may-dial.js";

const LOOPBACK = "127.0.0.1";
/** A peer that has not responded on loopback this many milliseconds after its link was made may be on another machine. */
const ANNOUNCE_TIMEOUT_MS = 1_000;

export interface HeartbeatsOptions {
	readonly config: Pick<ResolvedConfig, "listen" | "discovery">;
	readonly instance: string;
	readonly clock: Clock;
	/** Announces the port to the peers. */
	readonly announce: (port: number) => void;
	readonly findPeer: (hello: Hello) => Member | undefined;
	/** Lets peers ping this node through the NATS server of this address. */
	readonly respondOnServer: (uri: string) => void;
}

export class Heartbeats {
	readonly #options: HeartbeatsOptions;
	readonly #host: string | undefined;
	readonly #isHere = new WeakMap<Member, Promise<boolean | undefined>>();
	#heartbeat: Heartbeat | undefined;
	#port = 0;

	constructor(options: HeartbeatsOptions) {
		this.#options = options;
		this.#host = hostOf(options.config);
	}

	/** @param at the address at which the link was made */
	onLink(link: Link, peer: Member, at: string): void {
		// A peer that names a remote server has no port to announce.
		if (isNatsHere(at)) this.#options.clock.schedule(ANNOUNCE_TIMEOUT_MS, () => void this.#respondUnlessHere(peer, at));
		if (this.#host === undefined) return;
		if (this.#port > 0) link.control({ kind: "beat", port: this.#port });
		this.#heartbeat ??= startHeartbeat({ host: this.#host, instance: this.#options.instance }, (port) => {
			this.#port = port;
			this.#options.announce(port);
		});
	}

	/** Called when the peer has announced its port. */
	onPort(peer: Member, at: string): void {
		// A program without an address matters only on a server. A link between two sockets cannot leave the machine.
		const isSettled = peer.address === "" || [at, peer.address].every((uri) => uri.startsWith("unix:"));
		if (isLoopback(hostOfPeer(peer)) && (isNatsHere(at) || !isSettled)) this.#isHere.set(peer, this.#locate(peer));
		if (isNatsHere(at)) void this.#respondUnlessHere(peer, at);
	}

	/** Whether a peer with a local address is on this machine. Undefined if it was not probed, or if the probe showed nothing. */
	async isHere(peer: Member): Promise<boolean | undefined> {
		return this.#isHere.get(peer);
	}

	/** Elsewhere than on this machine, a refused connection does not mean that the peer's process has ended. */
	async probe(hello: Hello): Promise<PeerLiveness> {
		const peer = this.#options.findPeer(hello);
		if (peer === undefined) return undefined;
		const response = await this.#ping(peer);
		return response === "gone" && !(await this.isHere(peer)) ? undefined : response;
	}

	/** Whether the peer's thread responds now. */
	async responds(peer: Member): Promise<boolean> {
		return ((await this.#ping(peer)) ?? "gone") !== "gone";
	}

	close(): void {
		this.#heartbeat?.close();
	}

	async #locate(peer: Member): Promise<boolean | undefined> {
		const before = await this.#isHere.get(peer);
		if (before !== undefined) return before;
		const response = await this.#ping(peer);
		return response === undefined ? undefined : response !== "gone";
	}

	/** A peer that is not on this machine cannot reach the port of this node either. */
	async #respondUnlessHere(peer: Member, at: string): Promise<void> {
		if (!(await this.isHere(peer)) && peer.connection.link !== undefined) this.#options.respondOnServer(at);
	}

	async #ping(peer: Member): Promise<PeerLiveness> {
		const { beatPort: port, instance } = peer;
		if (port === undefined) return undefined;
		return probeHeartbeat({ host: hostOfPeer(peer), port, instance, clock: this.#options.clock });
	}
}

const hostOfPeer = ({ address }: Member): string => (address === "" ? undefined : hostAt(address)) ?? LOOPBACK;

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
