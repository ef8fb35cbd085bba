/**
 * Decides from where an address can be reached. On another machine, `127.0.0.1`, the path of a socket or a name within a process
 * leads to another node, or to none.
 */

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
