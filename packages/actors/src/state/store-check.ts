/**
 * Checks that the nodes of a cluster share their actor store, by comparing its id, and keeps actors that save away from nodes with another one.
 *
 * K1  the cluster's store is the one that a member already uses for keyed actors. If none or several are in use, it is the oldest.
 *     Nodes without threads come last, because they host no actors.
 * K2  a node compares before its first activation. Once it uses the cluster's store, its activations never wait for other nodes.
 * K3  a node with another store warns, and refuses an actor that saves if a node with the cluster's store offers its class. It warns
 *     again when the last of those has left.
 * K4  the reminders in a store are shared among the nodes that have that store.
 */
import { distributed } from "@skein/registry";
import type { Runtime } from "@skein/runtime";
import { callAt, currentService, type NodeService } from "@skein/runtime/seam";
import { NodeNames } from "../identity/node-names.js";
import type { StoreRecord } from "./store-identity.js";
import type { Refusal } from "./store-refusals.js";

/** What a node reports about its store. */
interface StoreView extends Pick<StoreRecord, "id" | "createdAt"> {
	readonly isInUse: boolean;
}

interface Comparison {
	readonly members: string;
	/** Resolves with true if no response is missing that could change the result. */
	readonly done: Promise<boolean>;
	/** Set if one is missing. */
	expiresAt?: number;
}

const COMPARE_ID = "skein/actors/compare-stores";
/** How long a node has to respond, and how long a comparison holds if one did not. */
const TIMEOUT_MS = 5_000;

const compareStores = distributed(
	{ id: COMPARE_ID, module: import.meta.url, service: "actors" },
	(from: string, view: StoreView): Promise<StoreView> =>
		currentService<NodeService & { readonly storeCheck: StoreCheck }>().storeCheck.respond(from, view),
);

export class StoreCheck {
	readonly #runtime: Runtime;
	readonly #claim: () => Promise<StoreRecord>;
	readonly #onOtherStore: () => void;
	/** Nodes of 0.3.0 do not take part. */
	readonly #nodes: NodeNames;
	/** By instance. */
	readonly #views = new Map<string, StoreView>();
	#comparison: Comparison | undefined;
	#ownId: string | undefined;
	/** The id of the cluster's store, while this node has another. */
	#otherId: string | undefined;
	#isInUse = false;
	#isWatching = false;

	/** @param onOtherStore called when a member turns out to have another store than this node */
	constructor(runtime: Runtime, claim: () => Promise<StoreRecord>, onOtherStore: () => void) {
		this.#runtime = runtime;
		this.#claim = claim;
		this.#onOtherStore = onOtherStore;
		this.#nodes = new NodeNames(runtime, COMPARE_ID);
	}

	/** Called before an activation on this node. Resolves with a refusal if the actor must not save here. */
	async admit(entry: string): Promise<Refusal | undefined> {
		if (this.#isInUse) return undefined;
		const isCertain = await this.#compare();
		if (this.#otherId === undefined) {
			this.#isInUse ||= isCertain;
			void this.#watch();
			return undefined;
		}
		const [self, ...others] = this.#runtime.nodes();
		const host = others.find(
			({ instance = "", threads, functions }) =>
				this.#views.get(instance)?.id === this.#otherId && threads > 0 && (functions?.has(entry) ?? true),
		);
		return host && { message: describe(self!.name, host.name), refusedBy: this.#nodes.self };
	}

	/** Compares with the present members, and from then on with those that join. Later calls do nothing. */
	start(): void {
		if (this.#isWatching) return;
		void this.#compare();
		void this.#watch();
	}

	/** False if that member is known to have another store than this node. */
	isSharedWith(member: string): boolean {
		const view = this.#views.get(member);
		return view === undefined || view.id === this.#ownId;
	}

	async respond(from: string, view: StoreView): Promise<StoreView> {
		const own = await this.#ownView();
		this.#learn(from, view);
		return own;
	}

	/** A program, or a node that is cut off, has none. */
	#peers(): readonly string[] {
		const { self } = this.#nodes;
		const members = this.#nodes.members();
		return members.includes(self) ? members.filter((member) => member !== self) : [];
	}

	async #ownView(): Promise<StoreView> {
		const { id, createdAt } = await this.#claim();
		// The store was emptied, so the others may have a new id, too.
		if (this.#ownId !== undefined && this.#ownId !== id) this.#views.clear();
		this.#ownId = id;
		return { id, createdAt, isInUse: this.#isInUse };
	}

	/** Resolves with undefined if that node does not respond in time, or cannot reach its store. */
	async #ask(peer: string, own: StoreView): Promise<StoreView | undefined> {
		const node = this.#nodes.nameOf(peer);
		if (node === undefined) return undefined;
		const at = callAt({ node }, { timeout: TIMEOUT_MS, background: true }, this.#runtime.place());
		const outcome = await at.spawnFn(compareStores, this.#nodes.self, own).outcome();
		return outcome.status === "ok" ? outcome.value : undefined;
	}

	#learn(peer: string, view: StoreView): void {
		this.#remember(peer, view);
		if (view.id !== this.#ownId) void this.#compare();
	}

	#remember(peer: string, view: StoreView): void {
		const wasShared = this.isSharedWith(peer);
		this.#views.set(peer, view);
		if (wasShared && !this.isSharedWith(peer)) this.#onOtherStore();
	}

	/** Compares once for each set of members. */
	#compare(): Promise<boolean> {
		const { clock } = this.#runtime;
		const members = this.#nodes.members().sort().join();
		const last = this.#comparison;
		if (last?.members === members && clock.now() < (last.expiresAt ?? Number.POSITIVE_INFINITY)) return last.done;
		// If the store fails, the actor's own load or save reports that.
		const done = this.#decide().catch(() => false);
		const comparison: Comparison = { members, done };
		this.#comparison = comparison;
		void done.then((isCertain) => {
			if (!isCertain) comparison.expiresAt = clock.now() + TIMEOUT_MS;
		});
		return done;
	}

	async #decide(): Promise<boolean> {
		const peers = this.#peers();
		if (peers.length === 0) {
			this.#useOwnStore();
			return true;
		}
		const own = await this.#ownView();
		const isCertain = await new Promise<boolean>((resolve, reject) => {
			const responses = peers.map(async (peer) => {
				const view = await this.#ask(peer, own);
				if (view !== undefined) this.#remember(peer, view);
				// A node that joins the store in use need not wait for the others.
				if (!own.isInUse && view?.isInUse && view.id === own.id) resolve(true);
				return view !== undefined;
			});
			Promise.all(responses).then((all) => resolve(!all.includes(false)), reject);
		});
		const views = this.#peers().flatMap((peer) => (this.#views.has(peer) ? [{ ...this.#views.get(peer)!, peer }] : []));
		const hosts = new Set(
			this.#runtime.nodes().flatMap(({ instance = "", threads }) => (threads > 0 ? [instance] : [])),
		);
		const [first] = [{ ...own, peer: this.#nodes.self }, ...views].sort(byPrecedence(hosts));
		if (first!.id === own.id) this.#useOwnStore();
		else if (first!.id !== this.#otherId) {
			this.#otherId = first!.id;
			this.#isInUse = false;
			const message = describe(this.#runtime.nodes()[0]!.name, this.#nodes.nameOf(first!.peer)!);
			process.emitWarning(message, { type: "SkeinWarning" });
		}
		return isCertain;
	}

	/** A refusal would leave the actors without any node, also when a cluster changes its store on purpose. */
	#useOwnStore(): void {
		if (this.#otherId === undefined) return;
		this.#otherId = undefined;
		process.emitWarning(
			`node ${this.#runtime.nodes()[0]!.name} no longer finds a node with the cluster's earlier actor store, so keyed actors now use this node's store, and may start empty. Their states are still in the earlier store: set actors.store to it, or copy them with \`skein actors export\` and \`import\``,
			{ type: "SkeinWarning" },
		);
	}

	/** Compares with each node that joins, so that it warns before it is given an actor, and so that no actor moves there. */
	async #watch(): Promise<void> {
		if (this.#isWatching) return;
		this.#isWatching = true;
		const asked = new Set(this.#views.keys());
		for await (const _ of this.#runtime.events()) {
			const peers = new Set(this.#peers());
			for (const known of [asked, this.#views])
				for (const peer of known.keys()) if (!peers.has(peer)) known.delete(peer);
			for (const peer of peers) if (!asked.has(peer)) void this.#compareWith(peer, asked);
		}
	}

	async #compareWith(peer: string, asked: Set<string>): Promise<void> {
		asked.add(peer);
		const own = await this.#ownView().catch(() => undefined);
		const view = own && (await this.#ask(peer, own));
		// Without a response, the next event tries again, and that node compares before its first activation.
		if (view === undefined) asked.delete(peer);
		else this.#learn(peer, view);
	}
}

type PeerView = StoreView & { readonly peer: string };

/** @param hosts the nodes with threads */
const byPrecedence =
	(hosts: ReadonlySet<string>) =>
	(one: PeerView, other: PeerView): number =>
		Number(other.isInUse) - Number(one.isInUse) ||
		Number(hosts.has(other.peer)) - Number(hosts.has(one.peer)) ||
		one.createdAt - other.createdAt ||
		(one.id < other.id ? -1 : 1);

const describe = (self: string, other: string): string =>
	`node ${self} uses a different actor store than node ${other}, so it does not host keyed actors with persistent state; give all nodes the same actors.store and actors.namespace`;
