/**
 * Anti-entropy: periodically compares the member lists of two nodes. A node that has missed an update gets it in this way,
 * because gossip does not send it again.
 *
 * X1  A node queries one of its peers about twice a minute, however many nodes there are, and sends only a digest.
 * X2  If the peer's digest differs, each of the two sends the other its whole list.
 * X3  Some differences stay, such as a node that only one of the two can dial. They are not sent again over the same
 *     link.
 */
import { type Clock, hashText, type Link, type MemberUpdate, type Random, type Timer } from "@skein/kernel";
import type { Member } from "./member.js";

/** The milliseconds between two exchanges, on average. */
const EXCHANGE_INTERVAL_MS = 30_000;

interface ExchangeOptions {
	readonly clock: Clock;
	readonly random: Random;
	readonly peers: () => readonly Member[];
	/** This node and all others that live. */
	readonly living: () => readonly MemberUpdate[];
	/** Sends the peer the list of live nodes. */
	readonly sendMembers: (link: Link, digest?: number) => void;
}

export class Exchange {
	readonly #options: ExchangeOptions;
	/** The numbers of both sides when this node last sent all that it knows. */
	readonly #lastSent = new WeakMap<Link, string>();
	#timer: Timer | undefined;

	constructor(options: ExchangeOptions) {
		this.#options = options;
	}

	/** This is called when there are other nodes to announce. */
	start(): void {
		const { clock, random } = this.#options;
		this.#timer ??= clock.schedule(EXCHANGE_INTERVAL_MS * (0.5 + random.next()), () => {
			this.#timer = undefined;
			this.#request();
		});
	}

	/** This is called with the number of a peer, after the updates that came with it. A request comes without updates. */
	receive(link: Link, digest: number, isRequest: boolean): void {
		const own = this.#digest();
		const both = `${own} ${digest}`;
		if (own === digest || this.#lastSent.get(link) === both) return;
		this.#lastSent.set(link, both);
		this.#options.sendMembers(link, isRequest ? own : undefined);
	}

	close(): void {
		this.#timer?.cancel();
	}

	#request(): void {
		const { peers, random } = this.#options;
		const linked = peers();
		if (linked.length === 0) return;
		this.start();
		const dialable = linked.filter(({ dialsLate, address }) => dialsLate && address !== "");
		const peer = dialable[Math.floor(random.next() * dialable.length)];
		peer?.connection.tell({ kind: "members", members: [], digest: this.#digest() });
	}

	/** The same for two nodes that know the same nodes, in whatever order. */
	#digest(): number {
		let sum = 0;
		for (const { instance, incarnation = 0 } of this.#options.living()) {
			sum = (sum + mixedHash(`${instance} ${incarnation}`)) >>> 0;
		}
		return sum;
	}
}

/** Returns a whole number below 2^32. Strings that differ little get numbers far from each other. */
export function mixedHash(text: string): number {
	let hash = hashText(text);
	hash = Math.imul(hash ^ (hash >>> 16), 0x85ebca6b);
	return (hash ^ (hash >>> 13)) >>> 0;
}
