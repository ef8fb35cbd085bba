/**
 * Warns when an object is a key of a Map, or a member of a Set, and also occurs elsewhere in the same message. It arrives as
 * two objects, so a lookup that works in the sender misses in the receiver.
 *
 * The search takes longer than the encoding. So each thread searches only its first messages that have such keys.
 */
import { types } from "node:util";
import { membersOf, objectsIn } from "./members.js";

/** What a message counts for at least, so that at most a thousand are searched. */
const MIN_BYTES = 1_000;

/** How many more bytes of messages this thread searches. */
let bytesLeft = 1_000 * MIN_BYTES;

/** @param bytes the size of the encoded message */
export function warnOfSharedKeys(message: unknown, bytes: number): void {
	const cost = Math.max(bytes, MIN_BYTES);
	if (cost > bytesLeft) return;
	bytesLeft -= cost;
	const collection = findSharedKey(message);
	if (collection === undefined) return;
	bytesLeft = 0;
	const [role, lookup] = types.isMap(collection) ? ["a key of a Map", "get()"] : ["a member of a Set", "has()"];
	process.emitWarning(
		`an object is ${role} and also occurs elsewhere in the value that is sent or saved. It arrives as two objects, so ${lookup} will not find the other one; use an id in place of the object`,
		{ type: "SkeinWarning", code: "SKEIN_CODEC_UNSENDABLE" },
	);
}

/** Returns the Map or Set that has such a key. */
function findSharedKey(message: unknown): object | undefined {
	const objects = objectsIn(message);
	const seen = new Set<unknown>();
	const repeated = new Set<unknown>();
	for (const container of objects) {
		for (const member of membersOf(container)) {
			if (objects.has(member as object)) (seen.has(member) ? repeated : seen).add(member);
		}
	}
	for (const one of objects) {
		if ((types.isMap(one) || types.isSet(one)) && [...one.keys()].some((key) => repeated.has(key))) return one;
	}
	return undefined;
}
