/** The payloads of HELLO and REJECT frames: four fixed bytes, then a message. */

import { BinaryReader, WireType } from "@bufbuild/protobuf/wire";
import { errorMessage, type Hello, SkeinError } from "@skein/kernel";
import * as wire from "../generated/skein/v1/link.js";
import { MAGIC } from "../handshake/preamble.js";
import { checkName, countFields, type FieldRules } from "./field-checks.js";
import {
	fromFunctions,
	fromNode,
	fromState,
	functionsRule,
	nodeRule,
	stateRule,
	toFunctions,
	toNode,
	toState,
} from "./node-message.js";

const HELLO_RULES: FieldRules = {
	1: { max: 1 },
	2: { max: 100 },
	3: nodeRule,
	4: stateRule,
	5: { max: 1 },
	6: functionsRule,
	7: { max: 1 },
	8: { max: 1 },
	9: { max: 1 },
	10: { max: 1 },
	11: { max: 1 },
	12: { max: 1 },
};

/** With a smaller limit a link could not carry its own messages. */
const MIN_FRAME_LIMIT = 4_096;

export function encodeHello(hello: Hello): Uint8Array {
	return wire.Hello.encode({
		protocol: hello.protocol,
		features: [...hello.features],
		node: fromNode(hello.node),
		state: fromState(hello.state),
		instance: hello.instance,
		functions: fromFunctions(hello.functions),
		maxFrame: hello.maxFrame,
		address: hello.address,
		window: hello.window ?? 0,
		tellsMembers: hello.tellsMembers ?? false,
		dialsLate: hello.dialsLate ?? false,
		enforcesRunTimeout: hello.enforcesRunTimeout ?? false,
	}).finish();
}

/** The protocol version in the payload of a HELLO, whatever version it is. 0 if it has none. @throws SKEIN_LINK_HANDSHAKE */
export function readProtocol(payload: Uint8Array): number {
	return decode("hello", () => {
		const reader = new BinaryReader(payload.subarray(MAGIC.length));
		while (reader.pos < reader.len) {
			const [field, type] = reader.tag();
			if (field === 1 && type === WireType.Varint) return reader.uint32();
			reader.skip(type, field);
		}
		return 0;
	});
}

/** @throws SKEIN_LINK_HANDSHAKE for bytes that are not a hello and for fields that break their rules */
export function decodeHello(payload: Uint8Array): Hello {
	return decode("hello", () => {
		const bytes = payload.subarray(MAGIC.length);
		countFields(bytes, HELLO_RULES);
		const message = wire.Hello.decode(bytes);
		if (message.maxFrame < MIN_FRAME_LIMIT) {
			throw new RangeError(`maxFrame is ${message.maxFrame}, less than ${MIN_FRAME_LIMIT}`);
		}
		return {
			protocol: message.protocol,
			features: message.features.map((feature) => checkName(feature, "a feature")),
			node: toNode(message.node),
			state: toState(message.state),
			instance: checkName(message.instance, "instance"),
			functions: toFunctions(message.functions),
			maxFrame: message.maxFrame,
			address: message.address,
			...(message.window === 0 ? {} : { window: message.window }),
			...(message.tellsMembers && { tellsMembers: true }),
			...(message.dialsLate && { dialsLate: true }),
			...(message.enforcesRunTimeout && { enforcesRunTimeout: true }),
		};
	});
}

export const encodeReject = (reason: string, protocol: number): Uint8Array =>
	wire.Reject.encode({ reason, protocol }).finish();

/** The reason why the peer refused. @throws SKEIN_LINK_HANDSHAKE */
export const decodeReject = (payload: Uint8Array): string =>
	decode("reject", () => {
		const bytes = payload.subarray(MAGIC.length);
		countFields(bytes, { 1: { max: 1 }, 2: { max: 1 } });
		return wire.Reject.decode(bytes).reason.slice(0, 1_000);
	});

function decode<T>(what: string, read: () => T): T {
	try {
		return read();
	} catch (cause) {
		const problem = errorMessage(cause);
		throw new SkeinError("SKEIN_LINK_HANDSHAKE", `the peer sent a malformed ${what}: ${problem}`, { cause });
	}
}
