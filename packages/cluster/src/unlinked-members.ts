/**
 * Dials members to which there is no link, and suspects those that seem to have ended. The other nodes may all have missed the end of
 * one, so it would stay in the view forever, and keep its name from its successor.
 *
 * U1  A member that has closed its link without saying that it leaves is dialled. It is suspected unless it responds.
 * U2  A member is suspected if it is needed and another instance responds at its address.
 */
import type { Contacts } from "./contacts.js";
import type { Gossip } from "./gossip.js";
import type { Member } from "./member.js";

export class UnlinkedMembers {
	readonly #contacts: Contacts;
	readonly #gossip: Gossip;
	readonly #onSuspected: () => void;

	constructor(contacts: Contacts, gossip: Gossip, onSuspected: () => void) {
		this.#contacts = contacts;
		this.#gossip = gossip;
		this.#onSuspected = onSuspected;
	}

	/** Dials a member for which there is a call. Resolves after the attempt. */
	connect(member: Member): Promise<void> {
		return this.#dial(member, false);
	}

	/** Dials a member that has closed its last link on purpose. */
	probe(member: Member): Promise<void> {
		return this.#dial(member, true);
	}

	async #dial(member: Member, mustRespond: boolean): Promise<void> {
		const update = this.#gossip.roster.find(member.instance);
		if (update === undefined || member.connection.link !== undefined) return;
		await this.#contacts.reach(update);
		if (member.connection.link !== undefined) return;
		const isReplaced = this.#contacts.isLinked(update);
		if (!mustRespond && !isReplaced) return;
		this.#gossip.suspect(member.instance);
		this.#onSuspected();
	}
}
