/**
 * Finds the nodes that this one knows by name and by instance.
 *
 * M3  no two nodes have the same name here. If several living nodes give themselves the same name, the later ones get a numeric suffix
 *     until the name is free.
 */

import { createHash } from "node:crypto";
import { BoundedMap, type MemberUpdate, type OfferedFunction } from "@skein/kernel";
import type { LinksWanted } from "./links-wanted.js";
import { type Fits, Member } from "./member.js";
import type { ClusterEvent } from "./membership-contract.js";
import type { Roster } from "./roster.js";

export class MemberTable {
	readonly #own: string;
	readonly #byName = new Map<string, Member>();
	readonly #byInstance = new Map<string, Member>();
	/** Each of these sets collects the members that changed since its owner emptied it. */
	readonly followers: Set<Member>[] = [];

	/** @param own the name of this node */
	constructor(own: string) {
		this.#own = own;
	}

	find(name: string): Member | undefined {
		return this.#byName.get(name);
	}

	findInstance(instance: string): Member | undefined {
		return this.#byInstance.get(instance);
	}

	/** Finds the member if there is a link to it. */
	findLinked(instance: string): Member | undefined {
		const member = this.#byInstance.get(instance);
		return member?.connection.link === undefined ? undefined : member;
	}

	/** Returns a set that collects the members which change from now on. */
	follow(): Set<Member> {
		const changed = new Set<Member>();
		this.followers.push(changed);
		return changed;
	}

	all(): Member[] {
		return [...this.#byName.values()];
	}

	add(member: Member): void {
		for (let number = 2; member.name === this.#own || this.#byName.has(member.name); number += 1) {
			member.name = `${member.saidName}#${number}`;
		}
		this.#byName.set(member.name, member);
		this.#byInstance.set(member.instance, member);
	}

	/** Removes a node. Another node that gives itself the same name, perhaps the same one after a restart, now gets the name without a number. */
	remove(gone: Member): void {
		this.#byName.delete(gone.name);
		this.#byInstance.delete(gone.instance);
		for (const changed of this.followers) changed.delete(gone);
		if (gone.name !== gone.saidName) return;
		const next = this.all().find(({ saidName }) => saidName === gone.name);
		if (next === undefined) return;
		this.#byName.delete(next.name);
		next.name = gone.name;
		this.#byName.set(next.name, next);
	}
}

interface GossipedMembersOptions {
	/** This node, which is not one of them. */
	readonly instance: string;
	readonly fits: Fits;
	readonly table: MemberTable;
	readonly lists: FunctionLists;
	readonly links: Pick<LinksWanted, "areMany">;
	readonly roster: Pick<Roster, "living">;
	/** This is called when something about a member has changed that stays in the view. */
	readonly onUpdate: (kind: ClusterEvent["kind"], member: Member) => void;
	readonly onGone: (member: Member, kind: "left" | "lost") => void;
}

/** Keeps nodes in the view to which there is no link, by what others say about them. */
export class GossipedMembers {
	readonly #options: GossipedMembersOptions;
	/** The instances of members that were lost because they did not refute a suspicion in time. A late refutation brings them back. */
	readonly #lost = new BoundedMap<string, true>(MAX_LOST);
	#areAll = false;

	constructor(options: GossipedMembersOptions) {
		this.#options = options;
	}

	/** A node with a link reports about itself, so it is left out here. */
	receive(update: MemberUpdate): void {
		const { table, lists, fits, onUpdate, onGone } = this.#options;
		const { status, node } = update;
		const { areMany } = this.#options.links;
		if (!areMany) this.#areAll = false;
		const known = table.findInstance(update.instance);
		if (known?.connection.link !== undefined) return;
		if (status === "dead" || status === "left") {
			if (known === undefined) return;
			if (status === "dead") this.#lost.set(update.instance, true);
			onGone(known, status === "left" ? "left" : "lost");
			return;
		}
		const isSuspected = status === "suspect";
		if (node === undefined) return;
		if (known === undefined && !areMany && (isSuspected || !this.#lost.delete(update.instance))) return;
		if (isSuspected && known?.silent) return;
		const member = known ?? new Member({ ...update, dialsLate: true }, fits, table.followers);
		member.imagine(node, lists.find(update.functions));
		// In a small cluster, each node wants a link to every other one. Without it, calls from here do not arrive.
		member.busy = isSuspected || !areMany;
		member.silent = isSuspected;
		if (known === undefined) table.add(member);
		onUpdate(known === undefined ? "joined" : isSuspected ? "suspected" : "changed", member);
	}

	/**
	 * Adds the nodes that were left out while the cluster was small. This is called after each message, because most of
	 * them come in one.
	 */
	addOmitted(): void {
		if (this.#options.links.areMany && !this.#areAll) this.addAll();
	}

	addAll(): void {
		// Members without a link were busy only because the cluster was small.
		const updates = this.#areAll ? this.#omitted() : this.#others();
		this.#areAll = true;
		for (const update of updates) this.receive(update);
	}

	/** The addresses of the nodes that others report as living, and that are not members. A large cluster has none. */
	unreached(): { uri: string; error: undefined }[] {
		return this.#options.links.areMany
			? []
			: this.#omitted().map(({ address }) => ({ uri: address, error: undefined }));
	}

	#omitted(): MemberUpdate[] {
		return this.#others().filter(({ instance }) => this.#options.table.findInstance(instance) === undefined);
	}

	#others(): MemberUpdate[] {
		return this.#options.roster.living().filter(({ instance }) => instance !== this.#options.instance);
	}
}

const MAX_LOST = 1_000;

/** The maximum number of lists that are remembered. */
const MAX_LISTS = 100;

/**
 * Finds lists of functions by a short string. Most nodes of a cluster offer the same functions, so they need not send
 * each other the whole list again and again.
 */
export class FunctionLists {
	readonly #lists = new BoundedMap<string, readonly OfferedFunction[]>(MAX_LISTS);
	/** The digest of the list that was added last. The next one is usually the same. */
	#last = "";

	/**
	 * Returns the string that identifies the list. The order matters, because the index of a function is its position.
	 */
	add(functions: readonly OfferedFunction[]): string {
		if (isSame(functions, this.#lists.get(this.#last))) return this.#last;
		const text = JSON.stringify(functions.map(({ id, contract, serves, aliases }) => [id, contract, serves, aliases]));
		const digest = createHash("sha256").update(text).digest("hex").slice(0, 32);
		this.#lists.set(digest, functions);
		this.#last = digest;
		return digest;
	}

	/** The result is undefined if no node with this list is known yet. */
	find(digest: string | undefined): readonly OfferedFunction[] | undefined {
		return digest === undefined ? undefined : this.#lists.get(digest);
	}
}

const isSame = (list: readonly OfferedFunction[], other: readonly OfferedFunction[] | undefined): boolean =>
	list.length === other?.length &&
	list.every(({ id, contract, serves, aliases }, at) => {
		const one = other[at]!;
		return id === one.id && contract === one.contract && hasSame(serves, one.serves) && hasSame(aliases, one.aliases);
	});

const hasSame = (texts: readonly string[], other: readonly string[]): boolean =>
	texts.length === other.length && texts.every((text, at) => text === other[at]);
