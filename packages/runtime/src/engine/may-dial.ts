/**
 * What an address says about a node: from where it can be reached, and whether a process still listens
 * there. On another machine, `127.0.0.1`, the path of a socket or a name within a process leads to another node, or to
 * none.
 */

import { connect, type NetConnectOpts } from "node:net";
import { type Clock, isSkeinError } from "@skein/kernel";
import { type Address, isLoopback, parseAddress } from "@skein/transport";
import type { ResolvedConfig } from "../config/resolved-config.js";

/** @param linkAddress the address of the link over which it was sent */
export function mayDial(
	uri: string,
	linkAddress: string,
	config: Pick<ResolvedConfig, "listen" | "discovery">,
): boolean {
	const address = parse(uri);
	const sender = parse(linkAddress);
	if (address === undefined || sender === undefined) return false;
	if (address.scheme === "memory") return sender.scheme === "memory";
	if (address.scheme === "nats") return ownServers(config).includes(`${address.servers}`);
	return !isOfMachine(address) || isOfMachine(sender);
}

/** The NATS servers through which this node has links. Each entry is the `host:port,host:port` of one address. */
export function ownServers({ listen, discovery }: Addresses): readonly string[] {
	const own = [...(listen === undefined ? [] : [listen]), ...discovery.static].map(parse);
	return [...new Set(own.flatMap((one) => (one?.scheme === "nats" ? [`${one.servers}`] : [])))];
}

interface Addresses {
	readonly listen: string | undefined;
	readonly discovery: {
		readonly static: readonly string[];
		readonly dns?: readonly string[] | undefined;
		readonly lan?: string;
	};
}

/** Whether a node with this configuration may have links to other machines. */
export function leavesMachine({ listen, discovery }: Addresses): boolean {
	const own = [...discovery.static, ...(listen === undefined ? [] : [listen])];
	const isHere = (uri: string): boolean => isNatsHere(uri) || isOfMachine(parseAddress(uri));
	return discovery.lan !== undefined || (discovery.dns ?? []).length > 0 || !own.every(isHere);
}

/** Whether it is a NATS server of this machine, which only nodes of this machine reach. */
export function isNatsHere(uri: string): boolean {
	if (!uri.startsWith("nats:")) return false;
	return parseAddress(uri, "nats").servers.every((server) => isLoopback(hostName(server)));
}

const hostName = (server: string): string => server.replace(/:\d+$/, "").replace(/^\[(.*)\]$/, "$1");

function isOfMachine(address: Address): boolean {
	if (address.scheme === "added") return address.isLocal;
	return address.scheme === "tcp" ? isLoopback(address.host) : address.scheme !== "nats";
}

/** Undefined for an address that only a later version understands. */
function parse(uri: string): Address | undefined {
	try {
		return parseAddress(uri);
	} catch {
		return undefined;
	}
}

/** A process that is about to end may still take a connection, which then ends, too. */
const MAX_ATTEMPTS = 3;
/** A process is alive if it keeps a connection open for this many milliseconds. */
const ALIVE_AFTER_MS = 1_000;

/**
 * Finds out whether the process of a lost node has ended. If it has, nobody listens at its address any more.
 *
 * A firewall that partitions the network may refuse connections, too, but it usually leaves the open ones silent. So the
 * refusal of an address other than
 * loopback counts only if the link was broken off.
 * @param wasBrokenOff true if the last link ended with an error other than silence
 * @returns false if the node is alive, or if this is unknown
 */
export async function hasEnded(uri: string, clock: Clock, wasBrokenOff = false): Promise<boolean> {
	const target = findTarget(uri, wasBrokenOff);
	if (target === undefined) return false;
	for (let attempt = 1; attempt <= MAX_ATTEMPTS; attempt += 1) {
		const result = await probe(target, clock);
		if (result !== "hung up") return result === "nobody";
	}
	return false;
}

/** Whether a failed dial proves that no node runs at the address. As in `hasEnded`, a refusal from another machine does not. */
export function isVacant({ uri, error }: { readonly uri: string; readonly error: unknown }): boolean {
	return isSkeinError(error) && meansNoListener(error.details.reason) && findTarget(uri, false) !== undefined;
}

const meansNoListener = (code: unknown): boolean => code === "ECONNREFUSED" || code === "ENOENT";

function findTarget(uri: string, mayBeRemote: boolean): NetConnectOpts | undefined {
	if (uri.startsWith("unix:")) return { path: parseAddress(uri, "unix").path };
	if (!uri.startsWith("tcp:")) return undefined;
	const { host, port } = parseAddress(uri, "tcp");
	return mayBeRemote || isLoopback(host) ? { host, port } : undefined;
}

function probe(target: NetConnectOpts, clock: Clock): Promise<"nobody" | "hung up" | "alive"> {
	return new Promise((resolve) => {
		const socket = connect(target);
		const timer = clock.schedule(ALIVE_AFTER_MS, () => {
			resolve("alive");
			socket.destroy();
		});
		let result: "nobody" | "hung up" = "hung up";
		socket.on("error", ({ code }: NodeJS.ErrnoException) => {
			if (meansNoListener(code)) result = "nobody";
		});
		socket.on("close", () => {
			timer.cancel();
			resolve(result);
		});
		socket.resume().unref();
	});
}
