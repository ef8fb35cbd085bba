/**
 * Limits the bytes in transit to what a client receives in about a second. The operating system and proxies would buffer
 * megabytes, which nothing can overtake. Every client echoes ping frames (RFC 6455), so these serve as acknowledgements.
 */
import type { Clock } from "@skein/kernel";
import type { WebSocket } from "ws";

const PING_INTERVAL_BYTES = 65_536;
/** Above the interval, so a full window always has a ping in flight. */
const MIN_BYTES = 2 * PING_INTERVAL_BYTES;
const TARGET_DELAY_MS = 1_000;

export class SendWindow {
	readonly #webSocket: WebSocket;
	readonly #clock: Clock;
	#sent = 0;
	#pinged = 0;
	#acknowledged = 0;
	/** The acknowledged bytes with exponential decay, as of `#recentAt`. */
	#recent = 0;
	#recentAt: number;
	readonly #waiters: (() => void)[] = [];

	constructor(webSocket: WebSocket, clock: Clock) {
		this.#webSocket = webSocket;
		this.#clock = clock;
		this.#recentAt = clock.now();
	}

	get isFull(): boolean {
		const excess = this.#sent - this.#acknowledged - MIN_BYTES;
		return excess > 0 && excess > this.#recentBytes();
	}

	add(bytes: number): void {
		this.#sent += bytes;
		if (this.#sent - this.#pinged < PING_INTERVAL_BYTES) return;
		this.#pinged = this.#sent;
		this.#webSocket.ping(`${this.#sent}`);
	}

	/** Takes the payload of a pong frame. Returns false if it acknowledges nothing. */
	acknowledge(payload: Buffer): boolean {
		const received = Number(String(payload));
		if (!(received >= this.#acknowledged + PING_INTERVAL_BYTES && received <= this.#pinged)) return false;
		this.#recent = this.#recentBytes() + received - this.#acknowledged;
		this.#recentAt = this.#clock.now();
		this.#acknowledged = received;
		this.wake();
		return true;
	}

	/** Resolves at the next `wake`. The window may still be full then. */
	changed(): Promise<void> {
		return new Promise((resolve) => this.#waiters.push(resolve));
	}

	wake(): void {
		for (const resolve of this.#waiters.splice(0)) resolve();
	}

	#recentBytes(): number {
		return this.#recent * Math.exp((this.#recentAt - this.#clock.now()) / TARGET_DELAY_MS);
	}
}
