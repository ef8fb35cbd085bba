/** Splits membership updates into messages that the peer accepts. */
import { type Link, MAX_MEMBERS, MAX_NAME, type MemberUpdate } from "@skein/kernel";

/** For the strings of a member, as they are encoded in a message. */
const MAX_BYTES_PER_CHARACTER = 4;

/**
 * Sends the updates in one message, or in several if the peer does not accept such a long frame. The first one of a link is also sent
 * if there are no updates.
 */
export function sendMembers(link: Link, updates: readonly MemberUpdate[], isInitial: boolean, digest?: number): void {
	const maxLength = link.peer.maxFrame / MAX_BYTES_PER_CHARACTER / 2;
	let members: MemberUpdate[] = [];
	let length = 0;
	for (const one of updates) {
		const more = lengthOf(one);
		if (one.address.length > MAX_NAME || more > maxLength) continue;
		if (members.length === MAX_MEMBERS || length + more > maxLength) {
			link.control({ kind: "members", members });
			members = [];
			length = 0;
		}
		members.push(one);
		length += more;
	}
	if (isInitial || members.length > 0)
		link.control({ kind: "members", members, ...(digest !== undefined && { digest }) });
}

const lengths = new WeakMap<object, number>();

/** The number of characters in the strings of the member, and some more for the rest of the message. */
function lengthOf({ instance, name, address, node }: MemberUpdate): number {
	let facts = 0;
	if (node !== undefined) {
		facts = lengths.get(node) ?? JSON.stringify(node).length;
		lengths.set(node, facts);
	}
	return instance.length + name.length + address.length + facts + 100;
}
