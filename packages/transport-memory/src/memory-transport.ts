/**
 * Links inside one process. One transport is one network, so nodes that should meet must share it. The bytes use the
 * same framing as on a socket, so whatever works here also works on a socket.
 */
import { type Listener, SkeinError, type Transport } from "@skein/kernel";
import {
	type ByteStream,
	createAddressError,
	createStreamTransport,
	parseAddress,
	type TransportOptions,
} from "@skein/transport";
import { createPipe } from "./pipe.js";

type Listeners = Map<string, (stream: ByteStream) => void>;

/** Addresses are `memory://name`. A listener on `memory://` gets a free name. */
export function createMemoryTransport(options: TransportOptions = {}): Transport {
	const listeners: Listeners = new Map();
	return createStreamTransport({
		...options,
		scheme: "memory",
		connect: async (uri) => dial(listeners, uri),
		listen: async (uri, onStream) => open(listeners, uri, onStream),
	});
}

function dial(listeners: Listeners, uri: string): ByteStream {
	const { name } = parseAddress(uri, "memory");
	if (name === "") throw createAddressError(uri, "the name to connect to is missing", "memory://a");
	const accept = listeners.get(name);
	if (accept === undefined) {
		const known = [...listeners.keys()].map((key) => `memory://${key}`).join(", ") || "none";
		throw new SkeinError(
			"SKEIN_TRANSPORT_UNREACHABLE",
			`cannot reach ${uri}: nothing is listening there; listeners: ${known}`,
			{
				details: { uri },
			},
		);
	}
	const [here, there] = createPipe();
	queueMicrotask(() => accept(there));
	return here;
}

function open(listeners: Listeners, uri: string, onStream: (stream: ByteStream) => void): Listener {
	const { name: wanted } = parseAddress(uri, "memory");
	const name = wanted === "" ? freeName(listeners) : wanted;
	if (listeners.has(name)) {
		throw new SkeinError("SKEIN_TRANSPORT_IN_USE", `${uri} is already in use by another listener of this process`, {
			details: { uri },
		});
	}
	listeners.set(name, onStream);
	return {
		address: `memory://${name}`,
		async close() {
			if (listeners.get(name) === onStream) listeners.delete(name);
		},
	};
}

function freeName(listeners: Listeners): string {
	let number = 1;
	while (listeners.has(`${number}`)) number += 1;
	return `${number}`;
}
