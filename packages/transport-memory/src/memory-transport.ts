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

type Doors = Map<string, (stream: ByteStream) => void>;

/** Addresses are `memory://name`. A listener on `memory://` gets a free name. */
export function createMemoryTransport(options: TransportOptions = {}): Transport {
	const doors: Doors = new Map();
	return createStreamTransport({
		...options,
		scheme: "memory",
		connect: async (uri) => knock(doors, uri),
		listen: async (uri, onStream) => open(doors, uri, onStream),
	});
}

function knock(doors: Doors, uri: string): ByteStream {
	const { name } = parseAddress(uri, "memory");
	if (name === "") throw createAddressError(uri, "the name to connect to is missing", "memory://a");
	const door = doors.get(name);
	if (door === undefined) {
		const known = [...doors.keys()].map((key) => `memory://${key}`).join(", ") || "none";
		throw new SkeinError(
			"SKEIN_TRANSPORT_UNREACHABLE",
			`cannot reach ${uri}: nothing is listening there; listeners: ${known}`,
			{
				details: { uri },
			},
		);
	}
	const [here, there] = createPipe();
	queueMicrotask(() => door(there));
	return here;
}

function open(doors: Doors, uri: string, onStream: (stream: ByteStream) => void): Listener {
	const { name: wanted } = parseAddress(uri, "memory");
	const name = wanted === "" ? freeName(doors) : wanted;
	if (doors.has(name)) {
		throw new SkeinError("SKEIN_TRANSPORT_IN_USE", `${uri} is already in use by another listener of this process`, {
			details: { uri },
		});
	}
	doors.set(name, onStream);
	return {
		address: `memory://${name}`,
		async close() {
			if (doors.get(name) === onStream) doors.delete(name);
		},
	};
}

function freeName(doors: Doors): string {
	let number = 1;
	while (doors.has(`${number}`)) number += 1;
	return `${number}`;
}
