/**
 * The part of an engine that deals with other nodes: which nodes are in the cluster, the links to them, and what this
 * node advertises about itself.
 */
import { type ClusterEvent, createMembership, DetachedNodes, type Member, type Membership } from "@skein/cluster";
import {
	BoundedMap,
	type ControlMessage,
	errorMessage,
	type Link,
	type LinkSetup,
	type Listener,
	type NodeChange,
	type Random,
} from "@skein/kernel";
import { parseAddress } from "@skein/transport";
import type { ResolvedConfig } from "../config/resolved-config.js";
import type { CallerPart } from "./caller-part.js";
import { ClusterWarnings, type JoinStages, join } from "./cluster-warnings.js";
import { dialNode } from "./dial-node.js";
import { discoverByName } from "./discover-by-name.js";
import type { Environment } from "./environment.js";
import { hasCrashed, isVacant, type LastLink } from "./has-ended.js";
import { Heartbeats } from "./heartbeats.js";
import { fitsIn, Introduction } from "./introduction.js";
import { mayDial } from "./may-dial.js";
import { NodeLinks, type NodeLinksOptions } from "./node-links.js";
import type { NodePart } from "./node-part.js";
import { watchSplit } from "./watch-split.js";

/** The maximum number of peers whose broken links are remembered. */
const MAX_BROKEN = 1_000;

export interface ClusterPart {
	readonly membership: Membership;
	readonly introduction: Introduction;
	readonly links: Pick<NodeLinks, "callsRead" | "callsUnbegun" | "findSent" | "restrict">;
	/** @internal */
	readonly trackLastReplies: NodeLinks["trackLastReplies"];
	/** The address at which other nodes dial this one. Empty if it does not listen. */
	readonly address: string;
	/** Listens, and begins to dial the configured addresses. */
	open(): Promise<JoinStages>;
	close(): Promise<void>;
}

export interface ClusterOptions {
	readonly here: NodePart;
	readonly caller: CallerPart;
	readonly onControl: NodeLinksOptions["onControl"];
	readonly onEvent?: ((event: ClusterEvent) => void) | undefined;
	/** Changes the description of this node. */
	readonly change: (change: NodeChange) => void;
}

export function createClusterPart(
	config: ResolvedConfig,
	environment: Environment,
	options: ClusterOptions,
): ClusterPart {
	const { clock, random, functions, transports } = environment;
	const { here, caller, onControl } = options;
	const { node, self } = here;
	const { window, limits, listen, insecure, services } = config;
	const instance = drawInstance(random);
	self.instance = instance;
	let listener: Listener | undefined;
	const address = (): string => listener?.address ?? "";
	const broadcast = (message: ControlMessage): void => membership.broadcast(message);
	const introduction = new Introduction({
		services,
		window,
		limits,
		clock,
		functions,
		node,
		instance,
		address,
		broadcast,
	});
	const heartbeats = new Heartbeats({
		config,
		instance,
		clock,
		announce: (port) => broadcast({ kind: "beat", port }),
		findPeer: (hello) => membership.peers().find((one) => one.instance === hello.instance),
		respondOnServer: (uri) => transports.get(uri).startHeartbeat?.(uri),
	});
	const setup: LinkSetup = {
		hello: () => introduction.hello(),
		limits,
		askPeer: (peer) => heartbeats.probe(peer),
		inBackground: true,
	};
	const links = new NodeLinks({
		config,
		here,
		caller,
		functions,
		membership: () => membership,
		onControl(peer, message) {
			onControl(peer, message);
			if (message.kind === "beat") heartbeats.onPort(peer, lastLinks.get(peer)?.at ?? "");
		},
		clock,
		afterFrames: environment.afterFrames,
	});
	const networks = findNetworks(config);
	const warnings = new ClusterWarnings(() => membership.table(), clock);
	const onEvent = (event: ClusterEvent): void => options.onEvent?.(event);
	const split = watchSplit(config, { self, clock, onEvent, change: options.change });
	const detached = new DetachedNodes(() => membership.view.nodes);
	const noteMember = (kind: ClusterEvent["kind"], member: Member): void => {
		split?.onEvent(kind, member);
		self.detached = detached.onEvent(kind, member);
	};
	const lastLinks = new WeakMap<Member, LastLink>();
	/** The instances whose last link broke. A peer that has not noticed this yet ignores the hello of the next link. */
	const broken = new BoundedMap<string, true>(MAX_BROKEN);
	const noteEnd = async (lost: Member): Promise<void> => {
		if (await hasCrashed(lost, lastLinks.get(lost), { heartbeats, config, clock })) noteMember("left", lost);
	};
	const membership = createMembership({
		self,
		fits: fitsIn(functions),
		...networks,
		async discover(uri, onFound) {
			const discovery = { own: address(), onFound };
			if (uri.startsWith(LAN)) {
				const { discoverOnLan } = await import("./discover-on-lan.js");
				return discoverOnLan(uri.slice(LAN.length), discovery, clock);
			}
			if (uri.startsWith(DNS)) return discoverByName(uri.slice(DNS.length), discovery, clock);
			return transports.get(uri).discover!(uri, discovery);
		},
		dial: (to) => dialNode(to, config, async (uri) => links.made(await transports.get(uri).dial(uri, setup), uri)),
		instance,
		address,
		describe: () => introduction.describe(),
		useOf: (link) => links.useOf(link),
		mayDial: (uri, { connection: { link } }) => mayDial(uri, links.addressOf(link), config),
		onUnreachable({ name, address: uri }, error) {
			// A node within another program does not concern others.
			if (!uri.startsWith("memory:")) warnUnreachable(name, uri, error);
		},
		onLink(link, peer) {
			lastLinks.set(peer, { closed: link.closed, at: links.addressOf(link) });
			links.open(link, peer);
			heartbeats.onLink(link, peer, links.addressOf(link));
			const missed = broken.delete(peer.instance) ? introduction.everything() : introduction.sinceHello();
			for (const message of missed) link.control(message);
		},
		onLinkClosed(link, peer, isLast, error) {
			links.close(link, peer);
			if (error === undefined) return;
			if (isLast) broken.set(peer.instance, true);
			else for (const message of introduction.everything()) peer.connection.tell(message);
		},
		onChange: caller.onNodeChange,
		onEvent(event, member) {
			if (member !== undefined) noteMember(event.kind, member);
			if (member !== undefined && event.kind === "lost") void noteEnd(member);
			warnings.onEvent(event);
			onEvent(event);
		},
		clock,
		random,
	});
	self.watchSeeds(() => !membership.unreached().every(isVacant));
	return {
		membership,
		introduction,
		links,
		get address() {
			return address();
		},
		async open() {
			if (listen !== undefined) {
				const accept = (link: Link): void => membership.accept(links.made(link, listen));
				listener = await transports.get(listen).listen(listen, setup, accept, { insecure });
				self.address = listener.address;
			}
			split?.open();
			const joining = join(membership, { clock, joinTimeout: config.discovery.joinTimeout });
			warnings.open();
			return joining;
		},
		trackLastReplies: () => links.trackLastReplies(),
		async close() {
			heartbeats.close();
			warnings.close();
			split?.close();
			// The links close in this turn. A call that they read later would be lost without a reply.
			await Promise.all([listener?.close(), membership.leave()]);
		},
	};
}

function warnUnreachable(name: string, uri: string, error: unknown): void {
	const why = errorMessage(error);
	const message =
		`node ${name} cannot be reached at ${uri}, although other nodes of its cluster are linked to it: ${why}. ` +
		"Calls from this node cannot run there unless it dials this node. Make it listen on an address that all nodes can reach";
	process.emitWarning(message, { type: "SkeinWarning", code: "SKEIN_TRANSPORT_UNREACHABLE" });
}

/** Creates the random id that distinguishes one start of a node from another: 128 bits, in hexadecimal. */
const drawInstance = (random: Random): string =>
	Array.from({ length: 4 }, () =>
		Math.floor(random.next() * 2 ** 32)
			.toString(16)
			.padStart(8, "0"),
	).join("");

/** The prefix of a network that is a DNS name. */
const DNS = "dns:";
/** The prefix of a network that is a cluster on the local network. */
const LAN = "lan:";

export interface FoundAddresses {
	readonly seeds: readonly string[];
	readonly networks: readonly string[];
}

/**
 * Separates the configured addresses into nodes to dial and servers on which to look for nodes.
 * A node that listens on a server also looks for other nodes there.
 */
function findNetworks({ listen, discovery }: Pick<ResolvedConfig, "listen" | "discovery">): FoundAddresses {
	const own = listen === undefined || !isOnServer(listen) ? [] : [withoutName(listen)];
	const networks = discovery.static.filter((uri) => isOnServer(uri) && withoutName(uri) === uri);
	const seeds = discovery.static.filter((uri) => !networks.includes(uri));
	const names = (discovery.dns ?? []).map((name) => DNS + name);
	const local = discovery.lan === undefined ? [] : [LAN + discovery.lan];
	return { seeds, networks: [...new Set([...own, ...networks, ...names, ...local])] };
}

const isOnServer = (uri: string): boolean => parseAddress(uri).scheme === "nats";

function withoutName(uri: string): string {
	const { name } = parseAddress(uri, "nats");
	return name === "" ? uri : uri.slice(0, -name.length - 1);
}
