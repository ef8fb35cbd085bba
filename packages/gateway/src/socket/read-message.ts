/** Parses a client's message, and checks its shape. The arguments of a call are checked later, against their types. */
import { type ClientMessage, fromWire, PROTOCOL_VERSION } from "@skein/client/protocol";
import { errorMessage, SkeinError } from "@skein/kernel";

type Check = (value: unknown) => boolean;

const whole: Check = (value) => Number.isSafeInteger(value) && (value as number) >= 0;
const string: Check = (value) => typeof value === "string";
const optionalNumber: Check = (value) => typeof (value ?? 0) === "number";
const stringOrNull: Check = (value) => value === null || string(value);

const SHAPES: Readonly<Record<ClientMessage[0], Readonly<Record<string, Check>>>> = {
	hello: { version: whole, token: stringOrNull, key: stringOrNull },
	method: { id: whole, actor: string, key: string, method: string, arguments: Array.isArray },
	function: { id: whole, function: string, arguments: Array.isArray },
	listen: { id: whole, actor: string, key: string, position: stringOrNull },
	"run-stream": { id: whole, run: string, from: whole, generation: optionalNumber },
	"run-state": { id: whole, run: string },
	credit: { id: whole, items: whole },
	cancel: { id: whole },
	pong: {},
};

const EXPECTED = new Map<Check, string>([
	[whole, "a whole number of 0 or more"],
	[optionalNumber, "a number"],
	[Array.isArray, "an array"],
]);

const FIELDS = new Map(Object.entries(SHAPES).map(([kind, shape]) => [kind, Object.entries(shape)]));

export const violation = (message: string): SkeinError => new SkeinError("SKEIN_GATEWAY_PROTOCOL", message);

/**
 * Checks only the kind and the id. `checkFields` does the rest, so that a wrong field fails only its own request.
 * @throws SKEIN_GATEWAY_PROTOCOL
 */
export function readMessage(text: string): ClientMessage {
	let message: unknown;
	try {
		message = JSON.parse(text);
	} catch {
		// The parser's error would quote the message, which may contain a token.
		throw violation("the message is not valid JSON");
	}
	const [kind, first] = Array.isArray(message) ? message : [];
	if (!FIELDS.has(kind) || (kind !== "pong" && !whole(first))) throw violation("the message is of no known kind");
	if (kind === "hello" && first !== PROTOCOL_VERSION)
		throw violation(
			`the client has protocol version ${first}, and this gateway has ${PROTOCOL_VERSION}; upgrade the gateway`,
		);
	return message as ClientMessage;
}

/** @throws SKEIN_GATEWAY_BODY */
export function checkFields(message: ClientMessage): void {
	const wrong = FIELDS.get(message[0])!.find(([, check], at) => !check(message[at + 1]));
	if (wrong === undefined) return;
	const [name, check] = wrong;
	const expected = EXPECTED.get(check) ?? "a string";
	throw new SkeinError("SKEIN_GATEWAY_BODY", `"${name}" must be ${expected}`);
}

/** @throws SKEIN_GATEWAY_BODY */
export function decodeArguments(json: unknown): unknown {
	try {
		return fromWire(json);
	} catch (cause) {
		throw new SkeinError("SKEIN_GATEWAY_BODY", `the arguments are malformed: ${errorMessage(cause)}`, { cause });
	}
}
