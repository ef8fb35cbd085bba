/**
 * Dials nodes learned through gossip.
 *
 * G2  If both nodes can be dialled, the later one dials. If there is no link after some time, the earlier one dials,
 *     too.
 * G3  The program is warned once about each node that cannot be reached, however often other nodes report it.
 */
import type { Clock, Link, MemberUpdate, Random, Timer } from "@skein/kernel";
import type { Reachability } from "./cluster-table.js";
import type { Member } from "./member.js";
import { Seed } from "./seed.js";

/** The milliseconds that a new node has to dial this one before this one dials it. */
const DIAL_DELAY_MS = 1_000;
const MAX_CONTACTS = 10_000;
/** The maximum number of unreachable nodes that the program is warned about. */
const MAX_REPORTED_UNREACHABLE = 1_000;

export interface ContactsOptions {
	/** The members that have a link. */
	readonly peers: () => readonly Member[];
	/** This is called when a node does not respond. Returns whether others may reach it. */
	readonly onSilent: (member: MemberUpdate) => boolean;
	/** This is called once for each address. */
	readonly onUnreachable?: (member: MemberUpdate, error: unknown) => void;
	/** This is called when a node, or this one, wants no link. */
	readonly onRefused?: (name: string, reason: string) => void;
	/** This is called when `isMeeting` becomes false. */
	readonly onMet?: () => void;
	/** The address at which others dial this node. The result is empty if it does not listen. */
	readonly address?: () => string;
	/** Whether an address that the peer has reported can lead to the same node from here. Default: yes. */
	readonly mayDial?: (address: string, peer: Member) => boolean;
	readonly dial: (uri: string) => Promise<Link>;
	readonly onLink: (link: Link) => void;
	readonly clock: Clock;
	readonly random: Random;
}

export class Contacts {
	readonly #options: ContactsOptions;
	/** The contacts by address. */
	readonly #contacts = new Map<string, Contact>();
	readonly #unreachable = new Set<string>();
	/** The number of dialled peers whose nodes have not all been tried. */
	#meetings = 0;

	constructor(options: ContactsOptions) {
		this.#options = options;
	}

	/** Whether this node dials the other one now, or will dial it. */
	has({ address, instance }: MemberUpdate): boolean {
		return this.#contacts.get(address)?.member.instance === instance;
	}

	/** Whether there is a link to the node, or to another one at its address. */
	isLinked({ instance, address }: MemberUpdate): boolean {
		return this.#options.peers().some((peer) => peer.instance === instance || peer.address === address);
	}

	/** What became of the attempts to reach the node. The result is undefined if there were none. */
	fateOf(member: MemberUpdate): Reachability | undefined {
		return this.has(member) ? this.#contacts.get(member.address)?.fate : undefined;
	}

	/** Opens a link to the node, either at once or after the time in which the node itself may dial. */
	meet(member: MemberUpdate, isAtOnce: boolean): void {
		const known = this.#contacts.get(member.address);
		if (known?.member.instance === member.instance) {
			if (isAtOnce) known.hurry();
			return;
		}
		if (known === undefined && this.#contacts.size >= MAX_CONTACTS) return;
		known?.close();
		const { dial, onLink, onSilent, onRefused, clock, random } = this.#options;
		const delay = isAtOnce ? 0 : DIAL_DELAY_MS * (1 + random.next());
		const contact = new Contact(member, delay, {
			dial,
			onLink,
			isLinked: (one) => this.isLinked(one),
			onUnreachable: (one, error) => {
				if (onSilent(one)) this.warn(one, error);
			},
			onRefused: (reason) => onRefused?.(member.name, reason),
			onOver: (one) => {
				if (this.#contacts.get(member.address) === one) this.#contacts.delete(member.address);
			},
			clock,
			random,
		});
		this.#contacts.set(member.address, contact);
	}

	/** Whether it makes sense to dial a node that the peer has reported. */
	mayDial(update: MemberUpdate, peer: Member): boolean {
		const { mayDial = () => true, address = () => "" } = this.#options;
		if (mayDial(update.address, peer)) return true;
		// That node will not dial this one either.
		if (address() === "") this.warn(update, new Error("that address is only reachable from its own machine or server"));
		return false;
	}

	/** Whether some node was not tried yet that a dialled peer has named, or will name. */
	get isMeeting(): boolean {
		return this.#meetings > 0;
	}

	/** @param introduced settles when the dialled peers have reported which nodes they know */
	async meetAll(introduced: Promise<void>): Promise<void> {
		this.#meetings += 1;
		await introduced;
		await this.tried();
		this.#meetings -= 1;
		if (this.#meetings === 0) this.#options.onMet?.();
	}

	/** Dials the node now. Resolves after the attempt. */
	async reach(member: MemberUpdate): Promise<void> {
		this.meet(member, true);
		await this.#contacts.get(member.address)?.attempt;
	}

	/** This is called when the node will not come back. */
	drop({ address, instance }: MemberUpdate): void {
		const contact = this.#contacts.get(address);
		if (contact?.member.instance !== instance) return;
		contact.close();
		this.#contacts.delete(address);
	}

	warn(member: MemberUpdate, error: unknown): void {
		if (this.#unreachable.has(member.address) || this.#unreachable.size >= MAX_REPORTED_UNREACHABLE) return;
		this.#unreachable.add(member.address);
		this.#options.onUnreachable?.(member, error);
	}

	/** Resolves when each node that had to be dialled at once was dialled once. */
	async tried(): Promise<void> {
		await Promise.all([...this.#contacts.values()].map(({ attempt }) => attempt));
	}

	close(): void {
		for (const contact of this.#contacts.values()) contact.close();
	}
}

/**
 * The maximum number of milliseconds between two attempts, and the maximum number of failures in a row. Together they
 * last half a day.
 */
const MAX_BACKOFF_MS = 600_000;
const MAX_ATTEMPTS = 100;
/** After this many attempts, which take about ten seconds, the program is warned that the node cannot be reached. */
const ATTEMPTS_BEFORE_REPORT = 8;
/** Each call for the node resets the backoff and its count of failures. Frequent calls delay the report by at most this long. */
const MAX_REPORT_DELAY_MS = 10_000;

interface ContactOptions {
	readonly dial: (uri: string) => Promise<Link>;
	readonly onLink: (link: Link) => void;
	readonly isLinked: (member: MemberUpdate) => boolean;
	/** This is called if many attempts have failed and there has never been a link. */
	readonly onUnreachable: (member: MemberUpdate, error: unknown) => void;
	readonly onRefused?: (reason: string) => void;
	readonly onOver: (contact: Contact) => void;
	readonly clock: Clock;
	readonly random: Random;
}

/**
 * Dials a node learned through gossip. While the node cannot be reached, the backoff grows. If a link to it was
 * lost, it is dialled again. This ends when the node closes its link on purpose, when it has another link, or when
 * another node responds at its address.
 */
class Contact {
	readonly member: MemberUpdate;
	readonly #options: ContactOptions;
	#timer: Timer | undefined;
	#seed: Seed | undefined;
	#hasConnected = false;
	#attempts = 0;
	/** The time from which the first report is overdue. */
	#reportAt = Number.POSITIVE_INFINITY;

	/** @param delay the milliseconds before the first attempt */
	constructor(member: MemberUpdate, delay: number, options: ContactOptions) {
		this.member = member;
		this.#options = options;
		if (delay === 0) this.#begin();
		else this.#timer = options.clock.schedule(delay, () => this.#begin());
	}

	/** Settles after the latest attempt, if there was one. */
	get attempt(): Promise<void> {
		return this.#seed?.attempt ?? Promise.resolve();
	}

	get fate(): Reachability {
		return this.#seed?.fate ?? { state: "known" };
	}

	/**
	 * Dials at once if it waits for the next attempt, because the node may have come back, or because there is a call
	 * for it.
	 */
	hurry(): void {
		if (this.#seed !== undefined) this.#seed.hurry();
		else {
			this.#timer?.cancel();
			this.#begin();
		}
	}

	close(): void {
		this.#timer?.cancel();
		this.#seed?.close();
	}

	#begin(): void {
		const { clock, random, onLink, onOver, isLinked, onRefused } = this.#options;
		if (isLinked(this.member)) {
			onOver(this);
			return;
		}
		this.#reportAt = clock.now() + MAX_REPORT_DELAY_MS;
		this.#seed = new Seed({
			uri: this.member.address,
			attempts: MAX_ATTEMPTS,
			maxBackoff: MAX_BACKOFF_MS,
			dial: (uri) => this.#dial(uri),
			onLink: (link) => {
				this.#hasConnected = true;
				void link.closed.then(({ error }) => {
					if (error === undefined) this.#end();
				});
				onLink(link);
			},
			onAttempt: () => this.#tried(),
			onGivenUp: () => onOver(this),
			...(onRefused && { onRefused }),
			clock,
			random,
		});
	}

	async #dial(uri: string): Promise<Link> {
		const { member } = this;
		const { dial, isLinked, onUnreachable } = this.#options;
		if (isLinked(member)) {
			this.#end();
			throw new Error(`node ${member.name} is already linked`);
		}
		const link = await dial(uri);
		const { instance, node } = link.peer;
		// A node with the same name is the same node after a restart.
		if (instance === member.instance || node.name === member.name) return link;
		this.#end();
		await link.close();
		const error = new Error(`the node at that address is ${node.name}`);
		onUnreachable(member, error);
		throw error;
	}

	#tried(): void {
		const { failures = 0, lastError } = this.#seed ?? {};
		const { clock, isLinked, onUnreachable } = this.#options;
		if (this.#hasConnected || isLinked(this.member)) return;
		this.#attempts += 1;
		const isOverdue = this.#attempts >= ATTEMPTS_BEFORE_REPORT && clock.now() >= this.#reportAt;
		if (failures !== ATTEMPTS_BEFORE_REPORT && !isOverdue) return;
		this.#reportAt = Number.POSITIVE_INFINITY;
		onUnreachable(this.member, lastError);
	}

	#end(): void {
		this.close();
		this.#options.onOver(this);
	}
}
