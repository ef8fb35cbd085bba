/** Nodes reach each other through transports, which create links. There is one transport object for each URI scheme. */
import type { ControlMessage, Hello } from "./control.js";

export interface LinkLimits {
	/** Longest frame in bytes. Default 2 GiB. */
	readonly maxFrame: number;
	/** Time for connecting and the handshake, in ms. Default 5,000. */
	readonly handshakeTimeout: number;
	/**
	 * How many handshakes of one listener may be in flight. When there are more, the newest replaces the oldest. As
	 * many connections may wait to begin theirs, and further ones are rejected. Default 1,024.
	 */
	readonly maxHandshakes: number;
	/**
	 * How many handshakes one listener begins in a second when many peers connect. The others wait up to a second.
	 * Default 500.
	 */
	readonly handshakesPerSecond: number;
	/**
	 * Within this time in ms, a frame that has started must be complete or have grown by 64 KiB. It is checked at least
	 * every `pingInterval`. A slower frame closes the link with SKEIN_LINK_TIMEOUT. Default 5,000.
	 */
	readonly frameTimeout: number;
	/** A ping is sent after this much silence, in ms. Default 2,000. */
	readonly pingInterval: number;
	/** The link is closed with SKEIN_LINK_TIMEOUT after this much silence, in ms. Default 10,000. */
	readonly idleTimeout: number;
	/**
	 * The link to a busy peer is closed with SKEIN_LINK_TIMEOUT after this much silence, in ms. Default 300,000, and
	 * never less than `idleTimeout`.
	 */
	readonly busyTimeout: number;
	/** `send` returns false when more bytes than this wait to be written. Default 4 MiB. */
	readonly highWaterMark: number;
}

/**
 * What the heartbeat thread of a silent peer reports about its event loop. `gone`: the peer's process has ended. Undefined if there was no
 * response, or one from another node.
 */
export type PeerLiveness = "busy" | "turns" | "gone" | undefined;

export interface LinkSetup {
	/** Called once for each link, at the moment of the handshake. */
	readonly hello: () => Hello;
	readonly limits: LinkLimits;
	/**
	 * Called when a peer does not respond to a ping. It asks the peer's heartbeat thread whether the peer is alive and is
	 * busy. It never rejects. If absent, every silent peer is treated alike.
	 */
	readonly askPeer?: (peer: Hello) => Promise<PeerLiveness>;
	/** True if dials do not keep the process alive. By default they do until they are over. */
	readonly inBackground?: boolean;
}

export interface Listener {
	/** The address at which others can dial, with the real port in place of a port 0. */
	readonly address: string;
	/** Stops accepting connections. Existing links stay open. Idempotent. */
	close(): Promise<void>;
}

export interface Transport {
	/** Without colon: `"tcp"`. */
	readonly scheme: string;
	/**
	 * Resolves when peers can connect. `onLink` gets each link after its handshake. Rejects with
	 * SKEIN_TRANSPORT_ADDRESS, _IN_USE or _INSECURE. Where a server stands between the nodes it also rejects with
	 * _UNREACHABLE or _DENIED. A peer that fails the handshake gets a response, is disconnected and never reaches
	 * `onLink`.
	 */
	listen(uri: string, setup: LinkSetup, onLink: (link: Link) => void, options?: ListenOptions): Promise<Listener>;
	/**
	 * Resolves after the handshake. Rejects with SKEIN_TRANSPORT_ADDRESS, _UNREACHABLE, _DENIED or
	 * SKEIN_LINK_HANDSHAKE, and then no frame was sent.
	 */
	dial(uri: string, setup: LinkSetup): Promise<Link>;
	/**
	 * Announces this node on the server at `uri` and looks for other nodes there, until the function that it resolves
	 * with is called. It neither opens nor closes links. It resolves when nodes that are already there have had time to
	 * respond, and rejects as `dial` does. The result is absent if the transport finds a node only by the node's own
	 * address.
	 */
	discover?(uri: string, discovery: Discovery): Promise<() => void>;
	/**
	 * Lets peers ask through the server at `uri` whether this node is busy, for as long as it uses that server. Idempotent.
	 * @internal
	 */
	startHeartbeat?(uri: string): void;
}

export interface Discovery {
	/** The address at which others can dial this node. It is empty if it does not listen. */
	readonly own: string;
	/** Called with the address of a node that this node should dial. The same address may come again. */
	onFound(address: string): void;
}

export interface ListenOptions {
	/** Allows a listener that other machines can reach although nothing authenticates its peers. Default false. */
	readonly insecure?: boolean;
}

/** Why a link ended. `error` is absent after either side closed it in an orderly way. */
export interface LinkEnd {
	readonly error?: Error;
	/**
	 * How many CALL frames the peer has read, modulo 2^32. None of the later ones has run. Absent if the peer did
	 * not say.
	 */
	readonly callsRead?: number;
}

/**
 * What the owner of a link gives to it. The link calls these functions one after the other.
 *
 * `onFrames` gets one or more whole data frames in `bytes[start, end)`. The bytes may be overwritten as soon as the
 * function returns, so the owner must copy what it keeps.
 */
export interface LinkHandlers {
	onFrames(bytes: Uint8Array, start: number, end: number): void;
	onControl(message: ControlMessage): void;
	/** Called after `send` returned false, when the buffered bytes have been written. */
	onAllSent(): void;
	/**
	 * Called with true if the peer's main loop is too busy to read its links. Called with false once the peer responds
	 * again.
	 */
	onBusy?(busy: boolean): void;
	/**
	 * How many CALL frames the owner was given so far. The link sends the peer this number when this side ends the link.
	 */
	callsRead?(): number;
}

/** A link carries frames in order between two nodes after their handshake. */
export interface Link {
	/** The hello that the peer sent in the handshake. */
	readonly peer: Hello;
	/** Who the peer has proved to be. Undefined: it has proved nothing, and `peer` is only what it claims. */
	readonly identity?: string | undefined;
	/** Resolves exactly once and never rejects. Calls that were in flight may or may not have run. */
	readonly closed: Promise<LinkEnd>;
	/**
	 * Queues whole frames. The frames of one turn are written together, or in a few writes when they are many. Small
	 * runs are copied or fully written before this function returns. The caller must not change a larger run
	 * afterwards. Returns false when more bytes are waiting than the high-water mark allows. The caller should then
	 * wait for `onAllSent` if it can. On a closed link the frames are dropped. `closed` notifies the calls concerned.
	 * Throws SKEIN_LINK_FRAME, before anything is queued, if a frame is longer than the peer's limit. `tail` holds
	 * further pieces of the last frame, whose header counts them. The caller must not change them afterwards. Later
	 * frames may overtake long ones, unless they are calls: calls and aborts keep their order.
	 */
	send(bytes: Uint8Array, start: number, end: number, tail?: readonly Uint8Array[]): boolean;
	/**
	 * Queues a control message after the frames sent so far. A message that is longer than the peer's limit ends the
	 * link, except that a state which is too long is sent without its list of running calls. It never throws.
	 */
	control(message: ControlMessage): void;
	/** @internal Sends a ping. The next pong calls the latest `onPong`, once. A peer whose output is congested sends none. */
	ping?(onPong: () => void): void;
	/** Called once. Frames that arrived earlier are delivered first, in order, in the next microtask. */
	attach(handlers: LinkHandlers): void;
	/**
	 * Writes what is queued, then closes. Idempotent. Frames that the peer has not read may be lost.
	 */
	close(reason?: Error): Promise<void>;
}

/**
 * Returns what others may see of an address: `nats://ann:password@host:4222` has a login. The path of a socket may have an
 * `@`, too, and has none.
 */
export const withoutLogin = (uri: string): string =>
	uri.startsWith("unix:") ? uri : uri.replace(/([?&](?:ssl)?password=)[^&]*/g, "$1…").replace(/^([^:]+:\/\/).*@/, "$1");
