/**
 * Encodes and decodes values with cycles. Each container is written once, and a reference stands wherever it occurs.
 *
 * ```
 * GRAPH · the root · the containers, in the order of their numbers · UNDEFINED
 * ```
 * G1  Only a message with a cycle has this form. Other values keep their bytes, and pay nothing for identity.
 * G2  Containers follow each other and are not nested, so the depth limit does not apply to a long ring or list.
 * G3  The parts of a value kind are a graph of their own, because they must be complete when its `read` is called.
 */
import type { Decoding } from "./decoding.js";
import type { Encoding, Numbering } from "./encoding.js";
import { readUnread, UnreadInstance } from "./instances.js";
import { replaceMembers } from "./members.js";
import { readCount, writeCount } from "./numbers.js";
import { Refusal, type Step } from "./refusal.js";
import { GRAPH, REFERENCE, SHORT_ARRAY, UNDEFINED, VALUE_KIND } from "./tags.js";
import { writeText } from "./text.js";

/** A message with a graph begins as a value of this kind, so that a node of 0.3.0 says in its error what it cannot read. */
export const GRAPH_KIND = "cycle (needs Skein 0.4.0)";

/** How many messages with cycles this thread has written or read. */
export let graphCount = 0;
const roots = new WeakSet<object>();

/** Whether a value is the root of a message that was written or read as a graph. */
export const isGraph = (value: unknown): boolean => graphCount > 0 && roots.has(value as object);

function noteRoot(root: unknown): void {
	graphCount += 1;
	if (typeof root === "object" && root !== null) roots.add(root);
}

export function writeGraphMessage(encoding: Encoding, root: unknown): void {
	encoding.writeByte(VALUE_KIND);
	writeText(encoding.writer, GRAPH_KIND);
	encoding.writeByte(SHORT_ARRAY);
	writeGraph(encoding, root);
	noteRoot(root);
}

/** Reads what follows the tag and the parts of GRAPH_KIND. */
export function readGraphMessage(decoding: Decoding, decode: (decoding: Decoding) => unknown): unknown {
	if (decoding.depth > 0 || decoding.byte() !== GRAPH) decoding.fail("a misplaced graph");
	const root = readGraph(decoding, decode);
	noteRoot(root);
	decoding.wasGraph = true;
	return root;
}

class Containers implements Numbering {
	readonly list: object[] = [];
	/** For each container, the one in which it was found first. */
	readonly parents = new Map<object, object>();
	/** The container that is being written. */
	current: object | undefined;
	/** Set until the encoder of `current` has entered it. */
	isOpening = false;
	readonly #numbers = new Map<object, number>();

	numberOf(container: object): number {
		let number = this.#numbers.get(container);
		if (number === undefined) {
			number = this.list.push(container) - 1;
			this.#numbers.set(container, number);
			if (this.current !== undefined) this.parents.set(container, this.current);
		}
		return number;
	}

	enter(encoding: Encoding, container: object): boolean {
		if (this.isOpening) {
			this.isOpening = false;
			return true;
		}
		encoding.writeByte(REFERENCE);
		writeCount(encoding.writer, this.numberOf(container));
		return false;
	}
}

/** @param owner an object that the reader has already. It gets the number 0 and is not written */
export function writeGraph(encoding: Encoding, root: unknown, owner?: object): void {
	const outer = encoding.graph;
	const containers = new Containers();
	if (owner !== undefined) containers.numberOf(owner);
	encoding.useGraph(containers);
	encoding.writeByte(GRAPH);
	encoding.depth += 1;
	try {
		encoding.encode(encoding, root);
		for (let at = owner === undefined ? 0 : 1; at < containers.list.length; at++) {
			containers.current = containers.list[at];
			containers.isOpening = true;
			encoding.encode(encoding, containers.current);
		}
	} catch (error) {
		throw withPath(Refusal.from(error), containers);
	} finally {
		encoding.useGraph(outer);
	}
	encoding.leave();
	encoding.writeByte(UNDEFINED);
}

/** Adds the path from the root to the container that was being written. */
function withPath(refusal: Refusal, { current, parents }: Containers): Refusal {
	for (let child = current; child !== undefined && parents.has(child); child = parents.get(child)) {
		const step = findStep(parents.get(child)!, child);
		if (step !== undefined) refusal.steps.push(step);
	}
	return refusal;
}

/** Undefined if a getter returned the child. */
function findStep(parent: object, child: object): Step | undefined {
	if (Array.isArray(parent)) return { kind: "index", index: parent.indexOf(child) };
	if (parent instanceof Set) return { kind: "member", order: [...parent].indexOf(child) + 1 };
	if (parent instanceof Map) {
		const keys = [...parent.keys()];
		const at = [...parent.values()].indexOf(child);
		return at < 0 ? { kind: "key", order: keys.indexOf(child) + 1 } : { kind: "entry", key: keys[at], order: at + 1 };
	}
	const key = Object.entries(Object.getOwnPropertyDescriptors(parent)).find(([, { value }]) => value === child)?.[0];
	return key === undefined ? undefined : { kind: "property", key };
}

/** Stands in the place of a container until all containers are read. */
class Reference {
	readonly number: number;

	constructor(number: number) {
		this.number = number;
	}
}

export function readReference(decoding: Decoding): unknown {
	if (decoding.references === undefined) return decoding.fail("a reference outside of a graph");
	decoding.references += 1;
	return new Reference(readCount(decoding));
}

/** Reads what follows the tag GRAPH. */
export function readGraph(decoding: Decoding, decode: (decoding: Decoding) => unknown, owner?: object): unknown {
	const outer = decoding.references;
	decoding.references = 0;
	decoding.enter(0, 0);
	const root = decode(decoding);
	const containers: object[] = [];
	for (let one = decode(decoding); one !== undefined; one = decode(decoding)) {
		if (typeof one !== "object" || one === null || one instanceof Reference) {
			return decoding.fail("a graph with a member that is not a container");
		}
		containers.push(one);
	}
	decoding.leave();
	let unresolved = decoding.references;
	decoding.references = outer;
	const numbered = owner === undefined ? containers : [owner, ...containers];
	const resolve = (member: unknown): unknown => {
		if (!(member instanceof Reference)) return member;
		unresolved -= 1;
		return numbered[member.number] ?? decoding.fail("a reference to a container that does not exist");
	};
	let unread = 0;
	for (const container of containers) {
		if (container instanceof UnreadInstance) unread += 1;
		replaceMembers(container instanceof UnreadInstance ? container.fields : container, resolve);
	}
	const value = resolve(root);
	if (unresolved !== unread) decoding.fail("a graph with nested containers");
	return unread === 0 ? value : readUnread(decoding, value, containers);
}
