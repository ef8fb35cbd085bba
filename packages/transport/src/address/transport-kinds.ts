/** Each scheme of an address has a transport. Skein has its own ones, and others can add more. */
import type { Socket } from "node:net";
import { type Listener, nearestName, SchemeTable, SkeinError, type Transport } from "@skein/kernel";

/** A custom transport for `defineTransport`. It only connects sockets, and Skein runs its protocol over them. */
export interface TransportKind {
	/** `"proxy"` for `transport: "proxy://host:7420"`. */
	readonly scheme: string;
	/** Whether only processes of this machine can connect. Default false: then a node that listens needs a secret or certificates. */
	readonly isLocal?: boolean;
	/** Resolves with a connected socket. After `signal` has fired, the result is not used. */
	connect(uri: string, signal: AbortSignal): Promise<Socket>;
	/** Resolves when peers can connect. If the address is in use, it must reject with the code `EADDRINUSE`. */
	listen(uri: string, onSocket: (socket: Socket) => void): Promise<Listener>;
}

/** The schemes of Skein's own transports. */
export const SCHEMES = ["memory", "unix", "tcp", "nats"] as const;

export const transportKinds = new SchemeTable<TransportKind>({
	definedBy: "defineTransport",
	own: SCHEMES,
	methods: ["connect", "listen"],
});

/** Creates an error that says what is wrong with an address and shows a correct one. */
export function createAddressError(uri: unknown, problem: string, example: string): SkeinError {
	return new SkeinError("SKEIN_TRANSPORT_ADDRESS", `${JSON.stringify(uri)}: ${problem}; write for example ${example}`, {
		details: { uri, example },
	});
}

/** The part of `uri` before `://`, if there is one. */
export const writtenScheme = (uri: string): string | undefined => /^([^:/]+):\/\//.exec(String(uri))?.[1];

/**
 * Returns the part of `uri` before `://`.
 * @throws SKEIN_TRANSPORT_ADDRESS if there is none, or if it is not in `known`
 */
export function schemeOf(uri: string, known: readonly string[]): string {
	const scheme = writtenScheme(uri);
	const list = known.map((name) => `${name}://`).join(", ");
	if (scheme === undefined) {
		const host = known.includes("tcp") ? /^\s*((?:\[[^\]]+\]|[\w.-]+):\d+)/.exec(String(uri))?.[1] : undefined;
		const example = host === undefined ? `${known[0] ?? "tcp"}://…` : `tcp://${host}`;
		throw createAddressError(uri, `an address must begin with one of ${list}`, example);
	}
	if (known.includes(scheme)) return scheme;
	const nearest = nearestName(scheme, known);
	const guess = nearest === undefined ? "" : `did you mean ${nearest}://? `;
	throw createAddressError(
		uri,
		`"${scheme}" is not a known scheme; ${guess}known: ${list}`,
		`${nearest ?? known[0]}://…`,
	);
}

/** A set of transports, one for each scheme. */
export interface Transports {
	readonly schemes: readonly string[];
	/** The transport for an address. @throws SKEIN_TRANSPORT_ADDRESS if no transport has its scheme */
	get(uri: string): Transport;
}

/** If two transports have the same scheme, the later one is used. */
export function createTransports(transports: readonly Transport[]): Transports {
	const byScheme = new Map(transports.map((transport) => [transport.scheme, transport]));
	const schemes = [...byScheme.keys()];
	return { schemes, get: (uri) => byScheme.get(schemeOf(uri, schemes)) as Transport };
}
