/**
 * How nodes find each other on one server. Each node announces itself on a common subject when it starts, after each
 * lost connection, and from time to time.
 *
 * F1 A node that asks gets a response from each node that listens, and dials it.
 * F2 If two nodes only receive each other's announcements, the one with the smaller name dials. A node that does not
 *    listen always dials.
 */

import type { Msg } from "@nats-io/transport-node";
import { type Clock, type Random, type Timer, wait } from "@skein/kernel";
import { createTextMessage, MessageType, readMessage, textIn } from "./nats-message.js";
import type { ServerSession } from "./server-session.js";

/**
 * The average time between two regular announcements. Each interval is up to half as much longer or
 * shorter.
 */
const ANNOUNCE_INTERVAL_MS = 10_000;
/** The milliseconds in which other nodes respond if they are not busy. */
const RESPONSE_WINDOW_MS = 100;
const NAME = /^[\w-]{1,128}$/;

export interface SearchOptions {
	readonly session: ServerSession;
	readonly clock: Clock;
	readonly random: Random;
	/** The subject that all nodes use. */
	readonly all: string;
	/** A subject for responses to this node only. */
	readonly own: string;
	/** Empty if this node does not listen. */
	readonly name: string;
	onFound(name: string): void;
}

export class Search {
	readonly #options: SearchOptions;
	readonly #unsubscribe: readonly (() => void)[];
	#timer: Timer | undefined;

	constructor(options: SearchOptions) {
		this.#options = options;
		const { session, all, own } = options;
		this.#unsubscribe = [
			session.subscribe(all, (message) => this.#receive(message, false)),
			session.subscribe(own, (message) => this.#receive(message, true)),
		];
		this.announce();
	}

	/** Announces this node and asks the others to respond. */
	announce(): void {
		this.#announce(this.#options.all, true);
		this.#scheduleAnnouncement();
	}

	/** Resolves when the other nodes have had time to respond. */
	waitForResponses(): Promise<void> {
		return wait(this.#options.clock, RESPONSE_WINDOW_MS);
	}

	close(): void {
		this.#timer?.cancel();
		for (const unsubscribe of this.#unsubscribe) unsubscribe();
	}

	#scheduleAnnouncement(): void {
		const { clock, random, all } = this.#options;
		this.#timer?.cancel();
		this.#timer = clock.schedule(ANNOUNCE_INTERVAL_MS * (0.5 + random.next()), () => {
			this.#announce(all, false);
			this.#scheduleAnnouncement();
		});
	}

	#announce(subject: string, wantsResponse: boolean): void {
		const { session, own, name } = this.#options;
		session.publish(subject, createTextMessage({ type: MessageType.here, flag: wantsResponse }, name), own);
	}

	#receive({ data, reply }: Msg, isResponse: boolean): void {
		const { own, name, onFound } = this.#options;
		const message = readMessage(data);
		if (message?.type !== MessageType.here || reply === undefined || reply === own) return;
		const other = textIn(message);
		const wantsResponse = message.flag && !isResponse;
		if (wantsResponse && name !== "") this.#announce(reply, false);
		else if (NAME.test(other) && (isResponse || name < other)) onFound(other);
	}
}
