/** The memberships of many nodes in one process. The test controls links, time and random numbers. */
import {
	type ClusterEvent,
	createMembership,
	type Member,
	type Membership,
	type SplitRules,
	SplitWatch,
} from "@skein/cluster";
import {
	type ControlMessage,
	type Hello,
	type Labels,
	type Link,
	type LinkEnd,
	type LinkHandlers,
	type NodeDescription,
	type NodeView,
	SkeinError,
} from "@skein/kernel";
import { createSeededRandom, createVirtualClock, type VirtualClock } from "@skein/testkit";

interface Place {
	readonly membership: Membership;
	readonly hello: Hello;
	readonly events: ClusterEvent[];
	readonly links: Set<End>;
	/** Decides which side continues during a network partition. This is the side with more nodes. */
	readonly split: SplitWatch;
}

export interface SimulatedNodesOptions {
	readonly seed?: number;
	/** The share of packets that are lost. The network sends them again. So messages come late, but in order. */
	readonly loss?: number;
	/**
	 * Whether a link ends when its other side is silent, as with real links. By default a link ends only when the test
	 * says so.
	 */
	readonly pings?: boolean;
	/** Whether nodes may dial the addresses that others report. Default: yes. */
	readonly mayDial?: boolean;
	/** Default: `keep-majority`. */
	readonly rules?: SplitRules;
}

/** The milliseconds that a message takes. */
const WAY = 1;
/** The milliseconds after which a lost packet is sent again. They double each time. */
const AGAIN = 200;
/** The milliseconds between the pings of a link, and the milliseconds of silence after which it ends. */
const PING = 2_000;
const SILENCE = 10_000;
/** The milliseconds in which a dial must succeed. */
const DIAL = 5_000;

class End implements Link {
	readonly peer: Hello;
	readonly closed: Promise<LinkEnd>;
	other!: End;
	readonly #all: SimulatedNodes;
	readonly #inbox: ControlMessage[] = [];
	/** Messages that could have arrived, but that the other side has not got yet. */
	readonly #held: (() => void)[] = [];
	/** The time at which the last message arrives that was sent. */
	#arrival = 0;
	#receivedAt = 0;
	#isOver = false;
	#handlers: LinkHandlers | undefined;
	#end!: (end: LinkEnd) => void;

	constructor(peer: Hello, all: SimulatedNodes) {
		this.peer = peer;
		this.#all = all;
		this.closed = new Promise((resolve) => {
			this.#end = resolve;
		});
	}

	send(): boolean {
		return true;
	}

	control(message: ControlMessage): void {
		// Nodes older than 0.2.0 do not know these messages.
		if (message.kind === "members" && this.other.peer.tellsMembers !== true) return;
		this.#all.sent += 1;
		this.#carry(() => this.other.#receive(message));
	}

	/** From now on, each side sends pings, and ends the link if it gets none. */
	ping(): void {
		const { clock } = this.#all;
		this.#receivedAt = clock.now();
		const tick = (): void => {
			if (this.#isOver) return;
			if (clock.now() - this.#receivedAt >= SILENCE) {
				this.lose(silence());
				const details = { code: "SKEIN_LINK_TIMEOUT" };
				this.#carry(() => this.other.lose(new SkeinError("SKEIN_LINK_CLOSED", "the peer got no answer", { details })));
				return;
			}
			this.#all.pings += 1;
			this.#carry(() => {
				this.other.#receivedAt = clock.now();
			});
			clock.schedule(PING, tick);
		};
		clock.schedule(PING * this.#all.draw(), tick);
	}

	#carry(arrive: () => void): void {
		const { clock } = this.#all;
		this.#arrival = Math.max(this.#arrival, clock.now() + this.#all.wayOf());
		clock.schedule(this.#arrival - clock.now(), () => {
			this.#held.push(arrive);
			this.flow();
		});
	}

	/** Messages that a cut has stopped arrive after it, if the link still exists. */
	flow(): void {
		while (
			this.#held.length > 0 &&
			!this.other.#isOver &&
			this.#all.isOpen(this.other.peer.node.name, this.peer.node.name)
		) {
			this.#held.shift()!();
		}
	}

	attach(handlers: LinkHandlers): void {
		this.#handlers = handlers;
		for (const message of this.#inbox.splice(0)) handlers.onControl(message);
	}

	async close(): Promise<void> {
		this.lose();
		this.#carry(() => this.other.lose());
	}

	lose(error?: Error): void {
		this.#isOver = true;
		this.#end(error === undefined ? {} : { error });
	}

	#receive(message: ControlMessage): void {
		if (this.#handlers === undefined) this.#inbox.push(message);
		else this.#handlers.onControl(message);
	}
}

export class SimulatedNodes {
	readonly clock: VirtualClock = createVirtualClock();
	/** The number of control messages so far. */
	sent = 0;
	pings = 0;
	/** Whether one node can reach another. */
	isOpen: (from: string, to: string) => boolean = () => true;
	/** The nodes that miss all updates about others, though their links work. */
	deaf: readonly string[] = [];
	readonly #random;
	readonly #places = new Map<string, Place>();
	#instances = 0;

	readonly #options: SimulatedNodesOptions;

	constructor(options: SimulatedNodesOptions = {}) {
		this.#options = options;
		this.#random = createSeededRandom(options.seed ?? 1);
	}

	draw(): number {
		return this.#random.next();
	}

	/** Returns the milliseconds that the next packet takes. */
	wayOf(): number {
		const { loss = 0 } = this.#options;
		let way = WAY;
		for (let pause = AGAIN; loss > 0 && this.draw() < loss; pause *= 2) way += pause;
		return way;
	}

	/** @param over fields of its hello that differ from the usual ones */
	start(name: string, seeds: readonly string[], over: Partial<Hello> = {}): Membership {
		this.#instances += 1;
		const instance = `${this.#instances.toString(16).padStart(8, "0")}`;
		const node: NodeDescription & { labels: Labels } = {
			name,
			labels: {},
			taints: [],
			capacity: { cpu: 4 },
			threads: 2,
		};
		const state = { free: { cpu: 4 }, running: 0, draining: false };
		const functions = [{ id: "app/f", contract: "", serves: [], aliases: [] }];
		const hello: Hello = {
			...{ protocol: 2, features: [], node, state, instance, functions, maxFrame: 2 ** 26 },
			...{ address: `memory://${name}`, tellsMembers: true, dialsLate: true, ...over },
		};
		const events: ClusterEvent[] = [];
		const links = new Set<End>();
		const self: NodeView & { labels: Labels } = { ...node, ...state, instance, address: hello.address };
		const split = new SplitWatch({
			rules: this.#options.rules ?? { strategy: "keep-majority" },
			self,
			detectionMs: SILENCE,
			clock: this.clock,
			onChange(_, changed) {
				const labels: Labels = Object.fromEntries(Object.entries(changed).filter(([, value]) => value !== undefined));
				self.labels = labels;
				node.labels = labels;
				membership.broadcast({ kind: "description", node: { ...node } });
			},
		});
		const membership = createMembership({
			self,
			instance,
			address: () => hello.address,
			describe: () => ({ node: { ...node }, functions }),
			useOf: () => 0,
			fits: () => true,
			mayDial: () => this.#options.mayDial ?? true,
			seeds: seeds.map((seed) => `memory://${seed}`),
			dial: (uri) => this.#dial(name, uri.slice("memory://".length)),
			onLink: (link, peer) => this.#attach(link as End, peer, name),
			onLinkClosed: (link) => void links.delete(link as End),
			onChange: () => undefined,
			onEvent(event, member) {
				events.push(event);
				if (member !== undefined) split.onEvent(event.kind, member);
			},
			clock: this.clock,
			random: this.#random,
		});
		this.#places.set(name, { membership, hello, events, links, split });
		void membership.join();
		return membership;
	}

	/** Ends the node without notifying the others. */
	kill(name: string): void {
		const { links, split } = this.#places.get(name)!;
		this.#places.delete(name);
		split.close();
		for (const link of links) {
			link.other.lose(new Error("the peer is gone"));
		}
	}

	names(): string[] {
		return [...this.#places.keys()];
	}

	of(name: string): Place {
		return this.#places.get(name)!;
	}

	/** Whether each node knows exactly the nodes that live. */
	isAgreed(): boolean {
		const all = this.names();
		return all.every((name) => {
			const seen = this.of(name).membership.members();
			return seen.length === all.length - 1 && seen.every((one) => !one.busy && this.#places.has(one.name));
		});
	}

	/** Lets time pass in steps, and lets everything happen that follows. */
	async pass(milliseconds: number, step = 5): Promise<void> {
		for (const end = this.clock.now() + milliseconds; this.clock.now() < end;) {
			await turn();
			this.clock.advance(Math.min(step, end - this.clock.now()));
		}
		await turn();
	}

	/** Returns the milliseconds until the condition is true. */
	async until(isTrue: () => boolean, max: number): Promise<number> {
		const begin = this.clock.now();
		while (!isTrue()) {
			if (this.clock.now() - begin >= max) throw new Error(`not so after ${max} ms`);
			await this.pass(100);
		}
		return this.clock.now() - begin;
	}

	/** Cuts the network. Links between the parts end at once, or when they miss their pings. */
	part(isOpen: (from: string, to: string) => boolean): void {
		this.isOpen = isOpen;
		for (const [name, { links }] of this.#places) {
			for (const link of links) {
				if (this.#options.pings !== true && !isOpen(name, link.peer.node.name)) link.lose(silence());
				link.flow();
			}
		}
	}

	async #dial(from: string, to: string): Promise<Link> {
		const way = this.wayOf();
		await new Promise<void>((resolve) => void this.clock.schedule(Math.min(way, DIAL), resolve));
		if (way > DIAL) throw new Error(`${to} does not answer in time`);
		const [here, there] = [this.#places.get(from), this.#places.get(to)];
		const isOpen = this.isOpen(from, to) && this.isOpen(to, from);
		if (here === undefined || there === undefined || !isOpen) throw new Error(`${to} does not answer`);
		const [near, far] = [new End(asSent(there.hello), this), new End(asSent(here.hello), this)];
		near.other = far;
		far.other = near;
		there.membership.accept(far);
		if (this.#options.pings === true) for (const end of [near, far]) end.ping();
		return near;
	}

	#attach(link: End, peer: Member, name: string): void {
		const { links, membership, hello } = this.#places.get(name) ?? {};
		links?.add(link);
		// As on a real node, a label that has changed since the hello follows it.
		if (hello !== undefined && hello.node.labels !== link.other.peer.node.labels)
			link.control({ kind: "description", node: { ...hello.node } });
		link.attach({
			onFrames: () => undefined,
			onControl: (message) => {
				if (message.kind === "members" && this.deaf.includes(name)) return;
				if (message.kind === "members" || message.kind === "description") membership?.receive(peer, message);
			},
			onAllSent: () => undefined,
		});
	}
}

const asSent = (hello: Hello): Hello => ({ ...hello, node: { ...hello.node } });
const silence = (): SkeinError => new SkeinError("SKEIN_LINK_TIMEOUT", "no answer");
const turn = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));
