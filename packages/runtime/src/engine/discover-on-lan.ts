/**
 * Finds nodes on the local network by multicast DNS, as printers are found. Each node offers a service `_skein._tcp` with the name of
 * its cluster: `avahi-browse -r _skein._tcp` shows them.
 *
 * L1  nodes of other clusters are not dialled.
 * L2  any machine on the network can offer such a service, so only the machine that sent the offer is dialled, and the number
 *     of offers is limited.
 * L3  a network interface that cannot be used is tried again, and the others are used meanwhile.
 */
import { createSocket, type Socket } from "node:dgram";
import { networkInterfaces } from "node:os";
import { type Clock, type Discovery, type Timer, wait } from "@skein/kernel";
import { isLoopback, parseAddress } from "@skein/transport";
import type { Bonjour, Browser, Service } from "bonjour-service";

/** The multicast DNS group. */
const GROUP = "224.0.0.251";
const MDNS_PORT = 5353;
const TYPE = "skein";

/** How long running nodes have to respond to the first query. */
const RESPONSE_TIME_MS = 500;
/** The delay between the first two queries. It triples each time, up to the maximum. */
const MIN_DELAY_MS = 1_000;
const MAX_DELAY_MS = 30_000;

/** A prefix of a long name is enough, because a record holds only 255 bytes. */
const MAX_NAME_LENGTH = 60;
/** The maximum number of offers on one network interface. */
const MAX_OFFERS = 1_000;

/** What a node does on one network interface. */
interface Card {
	readonly bonjour: Bonjour;
	/** Sends one query, and receives all offers until it is stopped. */
	browser: Browser;
}

/**
 * @param cluster the name of the cluster
 * @throws if no network interface can be used, because another program has the port for itself alone
 */
export async function discoverOnLan(cluster: string, { own, onFound }: Discovery, clock: Clock): Promise<() => void> {
	const { default: Bonjour } = await import("bonjour-service");
	const txt = { cluster: cluster.slice(0, MAX_NAME_LENGTH) };
	const offer = findOffer(own);
	const cards = new Map<string, Card>();
	const find = ({ name, referer, port, txt: advertised }: Service): void => {
		if (advertised?.cluster === txt.cluster && name !== offer?.name && referer !== undefined)
			onFound(`tcp://${referer.address}:${port}`);
	};
	const browse = (bonjour: Bonjour): Browser => {
		const browser = bonjour.find({ type: TYPE }, (service) => {
			if (browser.services.length <= MAX_OFFERS) find(service);
			else browser.stop();
		});
		return browser;
	};
	const open = async (address: string): Promise<Card> => {
		const socket = await openSocket(address);
		// What cannot be sent now is sent again.
		const bonjour = new Bonjour({ socket, bind: false, multicast: false } as object, () => undefined);
		if (offer !== undefined) bonjour.publish({ ...offer, type: TYPE, txt, probe: false });
		return { bonjour, browser: browse(bonjour) };
	};
	const close = (address: string): void => {
		const { bonjour } = cards.get(address)!;
		cards.delete(address);
		bonjour.unpublishAll(() => bonjour.destroy());
	};
	/** Queries all interfaces again. They may come and go while the node runs. */
	const query = async (): Promise<unknown> => {
		const here = findAddresses();
		for (const address of cards.keys()) if (!here.includes(address)) close(address);
		for (const card of cards.values()) {
			card.browser.stop();
			card.browser = browse(card.bonjour);
		}
		let problem: unknown;
		for (const address of here) {
			try {
				if (!cards.has(address)) cards.set(address, await open(address));
			} catch (error) {
				problem = error;
			}
		}
		return problem;
	};
	const problem = await query();
	if (cards.size === 0 && problem !== undefined) throw problem;
	await wait(clock, RESPONSE_TIME_MS);

	let isOver = false;
	let timer: Timer;
	const closeAll = (): void => {
		for (const address of cards.keys()) close(address);
	};
	const queryAfter = (delayMs: number): void => {
		timer = clock.schedule(delayMs, async () => {
			await query();
			if (isOver) closeAll();
			else queryAfter(Math.min(delayMs * 3, MAX_DELAY_MS));
		});
	};
	queryAfter(MIN_DELAY_MS);
	return () => {
		isOver = true;
		timer.cancel();
		closeAll();
	};
}

/** What others need to dial this node. Undefined if they cannot. */
function findOffer(own: string): Pick<Service, "name" | "host" | "port"> | undefined {
	if (!own.startsWith("tcp:")) return undefined;
	const { host, port } = parseAddress(own, "tcp");
	// The names of services must differ, and two clusters may have nodes with the same name.
	const name = `${host}-${port}`.replaceAll(/[.:]/g, "-");
	// By default the offer claims the machine's own host name. macOS takes that for a conflict, and renames the computer.
	return isLoopback(host) ? undefined : { name, host: `${name}.local`, port };
}

/** The first address of each network interface. */
const findAddresses = (): string[] =>
	Object.values(networkInterfaces()).flatMap((addresses) => {
		const found = addresses?.find(({ family, internal }) => family === "IPv4" && !internal);
		return found === undefined ? [] : [found.address];
	});

async function openSocket(address: string): Promise<Socket> {
	const socket = createSocket({ type: "udp4", reuseAddr: true });
	try {
		await new Promise<void>((opened, failed) => {
			socket.once("error", failed);
			socket.bind(MDNS_PORT, () => {
				socket.off("error", failed);
				opened();
			});
		});
		socket.addMembership(GROUP, address);
		socket.setMulticastInterface(address);
		socket.setMulticastTTL(255);
		// It does not keep a program alive.
		return socket.unref();
	} catch (error) {
		socket.close();
		throw error;
	}
}
