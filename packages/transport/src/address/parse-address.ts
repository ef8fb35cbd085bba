/** Splits the addresses of nodes into parts. Each transport decides whether an address can be dialled or listened on. */

import { BlockList, isIP } from "node:net";
import { createAddressError, SCHEMES, schemeOf, transportKinds, writtenScheme } from "./transport-kinds.js";

export interface MemoryAddress {
	readonly scheme: "memory";
	/** If empty, a listener chooses a free name. */
	readonly name: string;
}

export interface UnixAddress {
	readonly scheme: "unix";
	/** An absolute path. */
	readonly path: string;
}

export interface TcpAddress {
	readonly scheme: "tcp";
	/** The host, without the brackets of IPv6. */
	readonly host: string;
	/** If 0, a listener chooses a free port. */
	readonly port: number;
}

export interface NatsAddress {
	readonly scheme: "nats";
	/** One or more `host:port`, with the brackets of IPv6. */
	readonly servers: readonly string[];
	/** If empty, a listener chooses a free name, and a search for nodes finds all of them. */
	readonly name: string;
	readonly user?: string;
	readonly password?: string;
	/** Used in place of user and password. */
	readonly token?: string;
}

/** Of a transport that others have added, which reads the rest of the address itself. */
interface AddedAddress {
	readonly scheme: "added";
	readonly isLocal: boolean;
}

export type Address = MemoryAddress | UnixAddress | TcpAddress | NatsAddress | AddedAddress;

export type AddressOf<S extends Address["scheme"]> = Extract<Address, { readonly scheme: S }>;

const EXAMPLES = {
	memory: "memory://a",
	unix: "unix:///run/skein/a.sock",
	tcp: "tcp://127.0.0.1:7420",
	nats: "nats://127.0.0.1:4222",
} as const;

/**
 * Parses `memory://name`, `unix:///path.sock`, `tcp://host:port`, `tcp://[::1]:port`, or
 * `nats://user:password@host:port,host:port/name`. With `expected`, only that scheme is allowed.
 * @throws SKEIN_TRANSPORT_ADDRESS
 */
export function parseAddress<S extends Address["scheme"] = Address["scheme"]>(
	uri: string,
	expected?: S & OwnScheme,
): AddressOf<S> {
	const added = transportKinds.find(String(uri));
	if (expected !== undefined && (writtenScheme(uri) ?? expected) !== expected) {
		throw createAddressError(uri, `only ${expected}:// addresses can be used here`, EXAMPLES[expected]);
	}
	const scheme = schemeOf(uri, [...SCHEMES, ...transportKinds.all.map((kind) => kind.scheme)]) as OwnScheme;
	if (added !== undefined) return { scheme: "added", isLocal: added.isLocal === true } as Address as AddressOf<S>;
	const rest = uri.slice(scheme.length + "://".length);
	return PARSERS[scheme](uri, rest) as AddressOf<S>;
}

type OwnScheme = (typeof SCHEMES)[number];

const PARSERS: { readonly [S in OwnScheme]: (uri: string, rest: string) => AddressOf<S> } = {
	memory: parseMemory,
	unix: parseUnix,
	tcp: (uri, rest) => ({ scheme: "tcp", ...parseTcp(uri, rest, EXAMPLES.tcp) }),
	nats: (uri, rest) => ({ scheme: "nats", ...parseNats(uri, rest, EXAMPLES.nats) }),
};

function parseMemory(uri: string, name: string): MemoryAddress {
	if (/^[\w.-]*$/.test(name)) return { scheme: "memory", name };
	throw createAddressError(uri, "a name may contain only letters, digits, '.', '_' and '-'", EXAMPLES.memory);
}

function parseUnix(uri: string, path: string): UnixAddress {
	if (!path.startsWith("/")) {
		throw createAddressError(uri, "a socket path must be absolute, so three slashes follow the colon", EXAMPLES.unix);
	}
	if (path.endsWith("/")) throw createAddressError(uri, "the path names a directory, not a socket", EXAMPLES.unix);
	if (path.includes("\0")) throw createAddressError(uri, "the path contains a NUL byte", EXAMPLES.unix);
	return { scheme: "unix", path };
}

interface NatsParts {
	readonly servers: readonly string[];
	readonly name: string;
	readonly user?: string;
	readonly password?: string;
	readonly token?: string;
}

/**
 * Parses the part `user:password@host:port,host:port/name` of an address. Errors show the address without the password.
 * @throws SKEIN_TRANSPORT_ADDRESS
 */
function parseNats(uri: string, rest: string, example: string): NatsParts {
	const at = rest.lastIndexOf("@");
	const shown = at < 0 ? uri : uri.replace(rest.slice(0, at), "…");
	const [hosts = "", name = "", ...more] = rest.slice(at + 1).split("/");
	if (more.length > 0 || !/^[\w-]*$/.test(name)) {
		throw createAddressError(shown, "a node name may contain only letters, digits, '_' and '-'", `${example}/a`);
	}
	const servers = hosts.split(",").map((server) => {
		const { host, port } = parseTcp(shown, server, example);
		if (port === 0) throw createAddressError(shown, "the port of a NATS server cannot be 0", example);
		return `${host.includes(":") ? `[${host}]` : host}:${port}`;
	});
	return { servers, name, ...(at < 0 ? {} : parseLogin(shown, rest.slice(0, at), example)) };
}

function parseLogin(shown: string, login: string, example: string): Pick<NatsParts, "user" | "password" | "token"> {
	const colon = login.indexOf(":");
	try {
		if (colon < 0) return { token: decodeURIComponent(login) };
		return { user: decodeURIComponent(login.slice(0, colon)), password: decodeURIComponent(login.slice(colon + 1)) };
	} catch {
		throw createAddressError(shown, "a '%' before the @ must be escaped as %25", example);
	}
}

interface HostAndPort {
	/** The host, without the brackets of IPv6. */
	readonly host: string;
	readonly port: number;
}

/**
 * Parses the part `host:port` of an address.
 * @throws SKEIN_TRANSPORT_ADDRESS, which shows the whole `uri`
 */
function parseTcp(uri: string, rest: string, example: string): HostAndPort {
	const refuse = (problem: string) => createAddressError(uri, problem, example);
	const parts = /^(?:\[([^\]]*)\]|([^:[\]/?#@]*))(?::([^:]*))?$/.exec(rest);
	if (parts === null) {
		const colons = rest.split(":").length - 1;
		const ipv6 = colons > 1 && !rest.startsWith("[");
		const scheme = example.slice(0, example.indexOf("//") + 2);
		throw refuse(
			ipv6
				? `an IPv6 host must be in brackets, as in ${scheme}[::1]:7420`
				: `only a host and a port may follow ${scheme}`,
		);
	}
	// The zone of an IPv6 address may be written as in a URL: `%25eth0`. A lone `%25` names the interface with number
	// 25.
	const host = parts[1]?.replace(/%25(?=\D)/, "%") ?? parts[2] ?? "";
	if (host === "") throw refuse("the host is missing");
	if (parts[1] !== undefined && !/^[\da-fA-F:.]+(%[^%\s/]+)?$/.test(host))
		throw refuse(`"${host}" is not an IPv6 address`);
	if (/\s/.test(host)) throw refuse("a host cannot contain spaces");
	if (parts[3] === undefined || parts[3] === "") throw refuse("the port is missing");
	const port = Number(parts[3]);
	if (!/^\d+$/.test(parts[3]) || port > 65_535) throw refuse(`port ${parts[3]} is not a number from 0 to 65535`);
	// Capital letters make no difference, except in the name of a network interface.
	return { host: host.includes("%") ? host : host.toLowerCase(), port };
}

const loopback = new BlockList();
loopback.addSubnet("127.0.0.0", 8, "ipv4");
loopback.addAddress("::1", "ipv6");

/**
 * Says whether a host can only be this machine. Any name other than `localhost` may have any address, so it does not
 * count.
 */
export function isLoopback(host: string): boolean {
	const version = isIP(host);
	if (version === 0) return host === "localhost";
	return loopback.check(host, version === 4 ? "ipv4" : "ipv6");
}
