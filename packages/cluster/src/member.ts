/**
 * Keeps what this node knows of another one: what that node announced about itself, and what this node sent there. Its
 * connection knows whether there is a link.
 *
 * The object is also the node's entry in the view. The scheduler reads it, and only this file changes it.
 */
import {
	type CallGroup,
	type GpuDevice,
	type Hello,
	type Labels,
	MAX_FUNCTIONS,
	type NodeDescription,
	type NodeState,
	type NodeUpdate,
	type NodeView,
	type OfferedFunction,
	type ResourceAmounts,
	SkeinError,
	type Taint,
} from "@skein/kernel";
import { Connection } from "./connection.js";
import { GroupLedger } from "./group-ledger.js";

/** What a call holds on a node until it completes, and what other nodes learn about it. */
export interface ResourceHold {
	readonly amounts?: ResourceAmounts | undefined;
	/** The indexes of the chosen devices. */
	readonly gpus?: readonly number[] | undefined;
	/** The number of its reservation. */
	readonly reservation?: number | undefined;
	/** It is absent if the placement of other calls does not depend on this one. */
	readonly group?: CallGroup | undefined;
}

/** A function that a peer offers, and its index in CALL frames to that peer. */
interface Offer {
	readonly function: OfferedFunction;
	readonly index: number;
}

export interface Fits {
	/** Whether calls from here to the function `id` may go to a function that is offered like this. */
	(id: string, offered: OfferedFunction): boolean;
	/** Finds this node's own function by one of its names. By default, each has only one. */
	readonly find?: (name: string) => Names | undefined;
}

/** A node offers a default export under its full id, too. Its id alone may be that of another file's default export. */
interface Names {
	readonly id: string;
	readonly fullId?: string | undefined;
}

/** Identifies the node until its process ends. */
interface MemberIdentity {
	readonly instance: string;
	/** The name that it gives itself. */
	readonly name: string;
	readonly address: string;
	readonly dialsLate?: boolean | undefined;
}

export class Member implements NodeView {
	/** Its name in this node's view, which no other node has there. */
	name: string;
	/** The name that it gives itself. Several nodes may have the same. */
	readonly saidName: string;
	readonly instance: string;
	readonly address: string;
	/** It says when it leaves. So if a link ends without that, the node may still be alive. */
	readonly dialsLate: boolean;
	labels!: Labels;
	taints!: readonly Taint[];
	capacity!: ResourceAmounts;
	gpus: readonly GpuDevice[] | undefined;
	threads!: number;
	/** The number of changes so far. It shows whether a copy is still up to date. */
	version = 0;
	/** The number of changes of its functions so far. */
	offersVersion = 0;
	/** It is true if there is no link to it and other nodes suspect it. */
	silent = false;
	/** The port at which its heartbeat thread responds. It is undefined if it is not known. */
	beatPort: number | undefined;
	readonly connection: Connection = new Connection();
	/** The functions that calls from here can use. The result is undefined if its functions are not known. */
	functions: Set<string> | undefined;
	/** @internal It is replaced when it changes, so that copies of the node can share it. */
	actorClasses: ReadonlySet<string> | undefined;
	readonly #fits: Fits;
	/** The offered functions by their ids and earlier ids. */
	readonly #offers = new Map<string, Offer>();
	/** The number of offers. An id that comes twice counts twice, as in the peer's own table. */
	#offered = 0;
	#state!: NodeState;
	#own = 0;
	#others = 0;
	#busy = false;
	/** Not part of the state, because an earlier state may still arrive on another link. */
	#hasSentGoodbye = false;
	/** Each of these sets collects the members that changed since its owner emptied it. */
	readonly #followers: readonly Set<Member>[];
	readonly #ledger = new GroupLedger();

	constructor(
		{ instance, address, name, dialsLate = false }: MemberIdentity,
		fits: Fits,
		followers: readonly Set<Member>[] = [],
	) {
		this.#fits = fits;
		this.#followers = followers;
		this.name = name;
		this.saidName = name;
		this.instance = instance;
		this.address = address;
		this.dialsLate = dialsLate;
	}

	/** The result is true if it is too busy to respond on its links, or if other nodes suspect it. */
	get busy(): boolean {
		return this.#busy;
	}

	set busy(busy: boolean) {
		if (busy === this.#busy) return;
		this.#busy = busy;
		this.#touch();
	}

	/** Takes what the node says about itself on a new link. */
	meet({ node, state, functions }: Hello): void {
		this.busy = false;
		this.silent = false;
		this.#describe(node);
		this.#applyState(state);
		this.#replaceOffers(functions);
	}

	/**
	 * Takes what others say about the node, to which there is no link. Nobody knows how many calls run there. The node counts as
	 * one with a call for each thread, so that calls go first to nodes that are known to be idle.
	 * @param functions if absent, the node is assumed to have every function until there is a link
	 */
	imagine(node: NodeDescription, functions: readonly OfferedFunction[] | undefined): void {
		this.#describe(node);
		this.loseTouch();
		if (functions !== undefined) this.#replaceOffers(functions);
		else {
			this.functions = undefined;
			this.actorClasses = undefined;
			this.offersVersion += 1;
		}
	}

	/** Records that its last link has ended while the node is alive. */
	loseTouch(): void {
		this.#touch();
		this.#hasSentGoodbye = false;
		this.#applyState({ free: this.capacity, running: this.threads + this.#own, draining: false });
	}

	get free(): ResourceAmounts {
		return this.#state.free;
	}

	get gpuFree(): readonly number[] | undefined {
		return this.#state.gpuFree;
	}

	get suspended(): number | undefined {
		return this.#state.suspended;
	}

	get draining(): boolean {
		return this.#hasSentGoodbye || this.#state.draining;
	}

	/** The number of calls there: unanswered ones of this node, and those of others at the node's last report. */
	get running(): number {
		return this.#own + this.#others;
	}

	offer(id: string, fullId?: string): Offer | undefined {
		return (fullId === undefined ? undefined : this.#offers.get(fullId)) ?? this.#offers.get(id);
	}

	/**
	 * The contract with which it offers a function. The result is empty if it offers the function without one, or not at
	 * all.
	 */
	contractOf(id: string): string {
		return this.#offers.get(id)?.function.contract ?? "";
	}

	/** Whether it offers a function with this id whose types do not fit calls from here. */
	isUnfit(id: string): boolean {
		return this.#offers.has(id) && this.functions?.has(id) === false;
	}

	/** Checks an offered function again, because its types have become known here since the peer offered it. */
	refit(name: string): void {
		this.#touch();
		this.offersVersion += 1;
		const own: Names = this.#fits.find?.(name) ?? { id: name };
		const offer = this.offer(own.id, own.fullId);
		if (offer === undefined || this.functions === undefined) return;
		if (this.#fits(own.id, offer.function)) this.functions.add(own.id).add(name);
		else for (const id of [own.id, name]) this.functions.delete(id);
		for (const id of [own.id, name]) this.#noteClassOf(id);
	}

	/** The id of a method is that of its class, `#` and its name. */
	#noteClassOf(id: string): void {
		const of = id.slice(0, Math.max(0, id.lastIndexOf("#")));
		if (of !== "" && this.actorClasses?.has(of) === false) this.actorClasses = new Set(this.actorClasses).add(of);
	}

	/** Counts the load of a call that was sent there, and takes it off when the call has completed. */
	count(change: number): void {
		this.#own += change;
		this.#touch();
	}

	/** Counts a call's resources before the node's next report does, so that many calls in a row do not all go to one node. */
	book({ amounts = {}, gpus, group }: ResourceHold): void {
		const free: Record<string, number> = { ...this.#state.free };
		for (const [name, amount] of Object.entries(amounts)) free[name] = (free[name] ?? 0) - amount;
		const gpuFree = this.#gpuFreeWithout(gpus ?? [], Math.min(1, amounts.gpu ?? 0));
		this.#state = { ...this.#state, free, ...(gpuFree === undefined ? {} : { gpuFree }) };
		if (group !== undefined) this.#ledger.count(group, 1);
		this.#touch();
	}

	/** Forgets a booked call that has ended. The node itself reports the resources that are free again. */
	unbook({ group }: ResourceHold): void {
		if (group !== undefined) this.#ledger.count(group, -1);
		this.#touch();
	}

	/** Whether a call that runs there keeps other calls away. */
	get avoids(): boolean {
		return this.#ledger.avoids;
	}

	/** The calls that run there, in groups. The array never changes. */
	groups(): readonly CallGroup[] | undefined {
		return this.#ledger.groups();
	}

	receive(message: Exclude<NodeUpdate, { kind: "members" }>): void {
		this.#touch();
		if (message.kind === "state") {
			this.#applyState(message.state);
		} else if (message.kind === "functions") {
			// A function that was registered during the handshake is reported twice. It keeps its first index.
			const { functions, first } = message;
			if (first === undefined) this.#offer(functions.filter(({ id }) => !this.#offers.has(id)));
			else {
				// Earlier messages may have been lost with another link.
				this.#offered = Math.max(this.#offered, first);
				this.#offer(functions.slice(this.#offered - first));
			}
		} else if (message.kind === "beat") this.beatPort = message.port;
		else if (message.kind === "goodbye") this.#hasSentGoodbye = true;
		else if (message.kind === "description") {
			this.labels = message.node.labels;
			this.taints = message.node.taints;
		} else message satisfies never;
	}

	#touch(): void {
		this.version += 1;
		for (const changed of this.#followers) changed.add(this);
	}

	#describe({ labels, taints, capacity, threads, gpus }: NodeDescription): void {
		this.#touch();
		this.labels = labels;
		this.taints = taints;
		this.capacity = capacity;
		this.threads = threads;
		this.gpus = gpus;
	}

	#applyState(state: NodeState): void {
		this.#state = state;
		this.#ledger.receive(state.calls ?? []);
		this.#others = Math.max(0, state.running - this.#own);
	}

	#replaceOffers(functions: readonly OfferedFunction[]): void {
		this.#offers.clear();
		this.#offered = 0;
		this.functions = new Set();
		this.actorClasses = new Set();
		this.#offer(functions);
	}

	#gpuFreeWithout(gpus: readonly number[], share: number): readonly number[] | undefined {
		const { gpuFree } = this.#state;
		if (gpuFree === undefined || gpus.length === 0) return gpuFree;
		const indexOf = (place: number): number => this.gpus?.[place]?.index ?? place;
		return gpuFree.map((free, place) => (gpus.includes(indexOf(place)) ? Math.max(0, free - share) : free));
	}

	#offer(functions: readonly OfferedFunction[]): void {
		if (this.#offered + functions.length > MAX_FUNCTIONS) {
			const message = `node ${this.name} offers more than ${MAX_FUNCTIONS} functions`;
			throw new SkeinError("SKEIN_LINK_FRAME", message);
		}
		this.offersVersion += 1;
		for (const offered of functions) {
			for (const id of [offered.id, ...offered.aliases]) {
				this.#offers.set(id, { function: offered, index: this.#offered });
				this.refit(id);
			}
			this.#offered += 1;
		}
	}
}
