/** The links of a node: the address at which each one was opened, and the router that sorts its frames. */
import type { Member, Membership } from "@skein/cluster";
import { type Clock, type Link, SkeinError } from "@skein/kernel";
import type { AdmittedCall } from "@skein/node";
import type { FunctionTable } from "@skein/registry";
import { LinkAccess } from "../access/link-access.js";
import type { ResolvedConfig } from "../config/resolved-config.js";
import type { CallerPart } from "./caller-part.js";
import { LastReplies } from "./last-replies.js";
import { LinkRouter } from "./link-router.js";
import type { NodePart } from "./node-part.js";
import type { RouterOptions } from "./router-options.js";

export interface NodeLinksOptions {
	readonly config: Pick<ResolvedConfig, "window" | "maxStreams" | "access">;
	readonly here: NodePart;
	readonly caller: CallerPart;
	readonly functions: FunctionTable;
	readonly membership: () => Membership;
	readonly onControl: RouterOptions["onControl"];
	readonly afterFrames?: (() => void) | undefined;
	readonly clock: Clock;
}

/** How long this node remembers what it has read from closed links. */
const RETENTION_MS = 600_000;

export class NodeLinks {
	readonly #options: NodeLinksOptions;
	readonly #routers = new Map<Link, LinkRouter>();
	/** The address of each link, on whichever side it was dialled. */
	readonly #addresses = new WeakMap<Link, string>();
	/** What became of the calls of links that have ended, by the first tasks. The oldest come first. */
	readonly #ended = new Map<string, Pick<LinkRouter, "read" | "unbegun"> & { readonly at: number }>();

	#rules: ResolvedConfig["access"];

	constructor(options: NodeLinksOptions) {
		this.#options = options;
		this.#rules = options.config.access;
	}

	/** Replaces the rules about what peers may do. */
	restrict(rules: ResolvedConfig["access"]): void {
		this.#rules = rules;
		for (const [link, router] of this.#routers) router.access = this.#accessOf(link);
	}

	/** Must be called before `open`. */
	made(link: Link, address: string): Link {
		this.#addresses.set(link, address);
		return link;
	}

	addressOf(link: Link | undefined): string {
		return (link && this.#addresses.get(link)) ?? "";
	}

	/** Returns how many calls the link has carried in both directions. Undefined if one of them has not ended. */
	useOf(link: Link): number | undefined {
		const [read, sent] = [this.#routers.get(link)?.use, this.#options.caller.dispatcher.links.useOf(link)];
		return read === undefined || sent === undefined ? undefined : read + sent;
	}

	/**
	 * Says how many calls this node has read from the link with this first task. The other side has abandoned the link,
	 * so nothing is read from it any more.
	 */
	callsRead(first: string): number {
		for (const [link, router] of this.#routers) {
			if (router.first !== first) continue;
			void link.close(new SkeinError("SKEIN_LINK_TIMEOUT", "the peer has abandoned this link"));
			router.abandon();
			this.#remember(router);
			return router.read;
		}
		const known = this.#ended.get(first);
		// Calls may still be in flight on that link. They must not start any more.
		if (known === undefined) this.#remember({ first, read: 0, unbegun: [] });
		return known?.read ?? 0;
	}

	/** The ids of the calls that this node has read from the link, and that have not started. Asked after `callsRead`. */
	callsUnbegun(first: string): readonly number[] {
		return this.#ended.get(first)?.unbegun ?? [];
	}

	/** The call with this id that came over the link with this first task. */
	findSent(first: string, call: number): AdmittedCall | undefined {
		return [...this.#routers.values()].find((router) => router.first === first)?.admitted.find(call);
	}

	/** @internal Called when the node begins to stop. */
	trackLastReplies(): LastReplies {
		return new LastReplies(this.#routers, this.#options.clock);
	}

	open(link: Link, peer: Member): void {
		const { config, here, caller, functions, membership, onControl } = this.#options;
		const { dispatcher } = caller;
		const onBusy: RouterOptions["onBusy"] = (one, busy) => {
			membership().busy(one, busy);
			if (busy && one.connection.link !== undefined) dispatcher.onLinkSilent(one.connection.link);
		};
		const router = new LinkRouter(link, peer, {
			node: here.node,
			hosts: here.hosts,
			dispatcher,
			functions,
			window: config.window,
			maxStreams: config.maxStreams,
			access: this.#accessOf(link),
			isGivenUp: (first) => this.#ended.get(first)?.read === 0,
			onControl,
			onBusy,
		});
		this.#routers.set(link, router);
		router.attach(this.#options.afterFrames);
		dispatcher.doubts.met(peer);
	}

	/** Called when the link has ended. */
	close(link: Link, peer: Member): void {
		const router = this.#routers.get(link);
		router?.abandon();
		this.#routers.delete(link);
		if (router !== undefined && router.read > 0) this.#remember(router);
		const cause = new Error(`the link to node ${peer.name} closed`);
		void link.closed.then(({ error, callsRead }) =>
			this.#options.caller.dispatcher.onLinkLost(link, error ?? cause, callsRead, peer.name),
		);
	}

	#remember({ first, read, unbegun }: Pick<LinkRouter, "first" | "read" | "unbegun">): void {
		const at = this.#options.clock.now();
		for (const [one, { at: before }] of this.#ended) {
			if (at - before < RETENTION_MS) break;
			this.#ended.delete(one);
		}
		this.#ended.set(first, { read, unbegun, at });
	}

	/** Undefined if the peer may do everything. Processes that share a socket or memory belong to the same user. */
	#accessOf(link: Link): LinkAccess | undefined {
		const { here } = this.#options;
		if (this.#rules === undefined || /^(?:unix|memory):/.test(this.addressOf(link))) return undefined;
		return new LinkAccess({
			rules: this.#rules,
			identity: link.identity,
			node: () => here.node.description,
			hasParts: (service) => here.hosts?.services.hasParts(service) ?? false,
		});
	}
}
