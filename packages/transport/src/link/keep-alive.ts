/**
 * Watches for silence of a peer with one timer. The timer is set again when it fires, and never for each frame.
 *
 * K1 A ping is sent after each `pingInterval` of silence, and `onSilent` is called once after `idleTimeout`. The second
 *    and the third ping are sent after a quarter of the interval. A peer that has responded to neither of two pings
 *    counts as busy until it responds again, whatever anybody else says about it.
 * K2 If the timer fires late by more than `pingInterval`, this process was stopped or blocked. The silence then says
 *    nothing about the peer, and the waiting starts again.
 * K3 Silence does not count while the link is suspended, which means that this side does not read.
 * K4 After an unanswered ping, each further one also probes whether the peer is alive but busy. Such a peer has
 *    `idleTimeout` from the latest response, and at most `busyTimeout` of silence.
 * K5 A peer whose process has ended is reported at once.
 */
import type { Clock, LinkLimits, PeerLiveness, Timer } from "@skein/kernel";

export interface KeepAliveOptions {
	readonly clock: Clock;
	readonly limits: Pick<LinkLimits, "pingInterval" | "idleTimeout" | "busyTimeout">;
	/** It never rejects. The result is absent if nobody can respond for the peer. */
	readonly askPeer?: () => Promise<PeerLiveness>;
	onPing(): void;
	/** The result is true if the peer's main loop is too busy to read its links. False once the peer responds again. */
	onBusy(busy: boolean): void;
	/** This is called when the peer's process has ended. */
	onGone(): void;
	/** @param busy true if the peer is busy, and has been for too long */
	onSilent(busy: boolean): void;
	/** Called each time the timer fires. `stoodStill` is true if it fired far too late (K2). */
	onCheck?(now: number, stoodStill: boolean): void;
}

export interface KeepAlive {
	/** The number of pings since the last bytes from the peer. */
	readonly missedPings: number;
	/** This is called when bytes have arrived. */
	noteReceived(): void;
	/** Sends an extra ping. The next pong calls the latest `onPong`, once. */
	ping(onPong: () => void): void;
	notePong(): void;
	suspend(): void;
	resume(): void;
	stop(): void;
}

/** After this many unanswered pings, a peer is given nothing new. */
const MAX_MISSED_PINGS = 2;

export function createKeepAlive(options: KeepAliveOptions): KeepAlive {
	return new Watch(options);
}

class Watch implements KeepAlive {
	missedPings = 0;
	private readonly options: KeepAliveOptions;
	private lastReceivedAt: number;
	private lastVouched = Number.NEGATIVE_INFINITY;
	private isBusy = false;
	private isProbing = false;
	private due = 0;
	private timer: Timer | undefined;
	private stopped = false;
	private onPong: (() => void) | undefined;
	private readonly onTimer = (): void => this.check();

	constructor(options: KeepAliveOptions) {
		this.options = options;
		this.lastReceivedAt = options.clock.now();
		this.arm(options.limits.pingInterval);
	}

	noteReceived(): void {
		this.lastReceivedAt = this.options.clock.now();
		this.missedPings = 0;
		if (this.isBusy) this.setBusy(false);
	}

	ping(onPong: () => void): void {
		this.onPong = onPong;
		this.options.onPing();
	}

	notePong(): void {
		const { onPong } = this;
		this.onPong = undefined;
		onPong?.();
	}

	suspend(): void {
		this.timer?.cancel();
	}

	resume(): void {
		this.noteReceived();
		this.timer?.cancel();
		this.arm(this.options.limits.pingInterval);
	}

	stop(): void {
		this.stopped = true;
		this.timer?.cancel();
	}

	private check(): void {
		const { clock, limits, onPing, onSilent } = this.options;
		const { pingInterval, idleTimeout, busyTimeout } = limits;
		const now = clock.now();
		const stoodStill = now - this.due > pingInterval;
		if (stoodStill) {
			this.lastReceivedAt = now;
			this.missedPings = 0;
		}
		this.options.onCheck?.(now, stoodStill);
		if (this.stopped) return;
		const silence = now - this.lastReceivedAt;
		const unknown = Math.min(silence, now - this.lastVouched);
		if (unknown >= idleTimeout || silence >= Math.max(busyTimeout, idleTimeout)) {
			onSilent(unknown < idleTimeout);
			return;
		}
		if (silence >= pingInterval) {
			if (this.missedPings >= MAX_MISSED_PINGS) this.setBusy(true);
			if (this.missedPings > 0) this.probe();
			onPing();
			this.missedPings += 1;
		}
		this.arm(Math.min(this.untilPing(silence), idleTimeout - unknown));
	}

	private untilPing(silence: number): number {
		const { pingInterval } = this.options.limits;
		if (this.missedPings === 0) return pingInterval - silence;
		return this.missedPings <= MAX_MISSED_PINGS ? pingInterval / 4 : pingInterval;
	}

	private probe(): void {
		const { clock, askPeer, onGone } = this.options;
		if (this.isProbing || askPeer === undefined) return;
		this.isProbing = true;
		const requestedAt = clock.now();
		void askPeer().then((response) => {
			this.isProbing = false;
			if (this.stopped || this.lastReceivedAt >= requestedAt) return;
			if (response === "gone") onGone();
			if (response !== "busy") return;
			this.lastVouched = clock.now();
			this.setBusy(true);
		});
	}

	private setBusy(busy: boolean): void {
		if (busy === this.isBusy) return;
		this.isBusy = busy;
		this.options.onBusy(busy);
	}

	private arm(milliseconds: number): void {
		if (this.stopped) return;
		this.due = this.options.clock.now() + milliseconds;
		this.timer = this.options.clock.schedule(milliseconds, this.onTimer);
	}
}
