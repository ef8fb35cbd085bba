/** The owner of a transport gives it these options and limits, and can observe what no link reports. */
import type { Clock, LinkLimits, SkeinError } from "@skein/kernel";

export interface TransportOptions {
	/** Default: the machine's clock. */
	readonly clock?: Clock;
	readonly observer?: TransportObserver;
}

/** What the owner of a transport may want to count or log and cannot learn from a link. */
export interface TransportObserver {
	/** This is called for a peer that the listener turned away, or that left before its handshake was over. */
	onRefused?(error: SkeinError): void;
	/** This is called for one write to a stream, with its size in bytes. */
	onWrite?(bytes: number): void;
	/** This is called for what was read from a stream at once, with its size in bytes. */
	onRead?(bytes: number): void;
}

/** The default limits of a link. */
export const defaultLinkLimits: LinkLimits = {
	maxFrame: 2 * 1024 * 1024 * 1024,
	handshakeTimeout: 5_000,
	maxHandshakes: 1_024,
	handshakesPerSecond: 500,
	frameTimeout: 5_000,
	pingInterval: 2_000,
	idleTimeout: 10_000,
	busyTimeout: 300_000,
	highWaterMark: 4 * 1024 * 1024,
};
