/**
 * Decodes instances of sendable classes. They are encoded as a value kind, whose parts are `[fields]` or `[data, form]`.
 *
 * I1  No constructor or setter runs for an instance that is sent with its fields: the decoded object gets the prototype.
 */
import { CLASS_KIND, isSkeinError, SkeinError } from "@skein/kernel";
import { classTable, type SendableClass } from "./class-table.js";
import type { Decoding } from "./decoding.js";
import { membersOf, replaceMembers } from "./members.js";
import { temporalClasses } from "./temporal-classes.js";

/** The data is what the class's `write` returned. */
export const CUSTOM_FORM = 1;
/** The data is the fields, except for an own field `constructor` that holds the class. */
export const OWN_CONSTRUCTOR_FORM = 2;

/** @param isShown whether the message is decoded only to be shown or forwarded */
export function readInstance(
	decoding: Decoding,
	{ tag, parts }: { readonly tag: string; readonly parts: readonly unknown[] },
	isShown: boolean,
): unknown {
	const [data, form] = parts;
	const known =
		classTable.byTag.get(tag) ??
		temporalClasses.get(tag) ??
		(isShown || classTable.allowsStandIns ? standIn(tag, form) : undefined);
	if (known === undefined) throw unknownClass(tag);
	// Fields that were stored before the class had `read` are passed to it. In a graph they are not complete yet.
	if (known.custom !== undefined && (form === CUSTOM_FORM || decoding.references === undefined)) {
		return readCustom(known, data);
	}
	if (form === CUSTOM_FORM) {
		throw unreadable(tag, "it was registered with write and read at the sender, and without them here");
	}
	if (typeof data !== "object" || data === null || Object.getPrototypeOf(data) !== Object.prototype) {
		return decoding.fail(`an instance of class ${idOf(tag)} without fields`);
	}
	if (known.custom !== undefined) {
		// `readGraph` counts it as resolved if it is one of the containers.
		decoding.references! += 1;
		return new UnreadInstance(known, data);
	}
	const fields = form === OWN_CONSTRUCTOR_FORM && known.isStandIn !== true ? { constructor: known.of, ...data } : data;
	return Object.setPrototypeOf(fields, known.of.prototype);
}

/** In a graph, an instance that was sent with its fields, and whose class has `read` here. */
export class UnreadInstance {
	readonly known: SendableClass;
	readonly fields: object;

	constructor(known: SendableClass, fields: object) {
		this.known = known;
		this.fields = fields;
	}
}

/**
 * Replaces each `UnreadInstance` of a graph with what `read` returns, and returns the root. `read` is called only when
 * nothing that it can reach is unread.
 */
export function readUnread(decoding: Decoding, root: unknown, containers: readonly object[]): unknown {
	const incomplete = new Set<unknown>(containers);
	const values = new Map<unknown, unknown>();
	const reading = new Set<UnreadInstance>();
	const valueFor = (member: unknown): unknown => (values.has(member) ? values.get(member) : member);
	function complete(start: object): void {
		const reached = new Set([start]);
		for (const one of reached) {
			for (const member of membersOf(one)) {
				if (member instanceof UnreadInstance) read(member);
				else if (incomplete.has(member)) reached.add(member as object);
			}
		}
		for (const one of reached) {
			replaceMembers(one, valueFor);
			incomplete.delete(one);
		}
	}
	function read(unread: UnreadInstance): void {
		if (values.has(unread)) return;
		if (reading.has(unread)) {
			const why = "it was sent with its fields, and a cycle passes through them, so its read function cannot get them";
			throw unreadable(unread.known.tag, `${why}; register it without write and read`);
		}
		reading.add(unread);
		decoding.enter(0, 0);
		complete(unread.fields);
		decoding.leave();
		values.set(unread, readCustom(unread.known, unread.fields));
	}
	for (const one of containers) {
		if (one instanceof UnreadInstance) read(one);
		else if (incomplete.has(one)) complete(one);
	}
	return valueFor(root);
}

function readCustom({ tag, custom }: SendableClass, data: unknown): unknown {
	let value: unknown;
	try {
		value = custom!.read(data);
	} catch (cause) {
		throw unreadable(tag, `its read function threw ${String(cause)}`, cause);
	}
	if (value instanceof Promise) throw unreadable(tag, "its read function returned a promise, but must be synchronous");
	return value;
}

const idOf = (tag: string): string => tag.slice(CLASS_KIND.length);

const unreadable = (tag: string, why: string, cause?: unknown): SkeinError =>
	new SkeinError("SKEIN_CODEC_UNSENDABLE", `cannot decode an instance of class ${idOf(tag)}: ${why}`, {
		details: { id: idOf(tag) },
		...(cause === undefined ? {} : { cause }),
	});

/** The tag of the class, if the error says that this side cannot decode an instance of it. */
export function findUnreadableClass(error: unknown): string | undefined {
	const id = isSkeinError(error, "SKEIN_CODEC_UNSENDABLE") ? error.details.id : undefined;
	return typeof id === "string" ? `${CLASS_KIND}${id}` : undefined;
}

const unknownClass = (tag: string): SkeinError =>
	unreadable(
		tag,
		`the receiver has not registered it; call sendable(${idOf(tag)}) at the top level of a module that both sides load. If the class was renamed or minified, pass the same id on both sides`,
	);

/** Peers choose the ids, so the cache is bounded. */
const MAX_STAND_INS = 1024;
const standIns = new Map<string, SendableClass>();

/** A class whose instances are encoded as they arrived. Their JSON is their fields, or what `write` returned. */
function standIn(tag: string, form: unknown): SendableClass {
	const key = `${form === CUSTOM_FORM || form === OWN_CONSTRUCTOR_FORM ? form : 0}${tag}`;
	const cached = standIns.get(key);
	if (cached !== undefined) return cached;
	class Custom {
		readonly data: unknown;

		constructor(data: unknown) {
			this.data = data;
		}

		toJSON(): unknown {
			return this.data;
		}
	}
	const custom = { write: ({ data }: Custom) => data, read: (data: unknown) => new Custom(data) };
	const entry: SendableClass = {
		tag,
		of: Object.defineProperty(form === CUSTOM_FORM ? Custom : class {}, "name", { value: idOf(tag) }),
		custom: form === CUSTOM_FORM ? custom : undefined,
		isStandIn: true,
		hasOwnConstructor: form === OWN_CONSTRUCTOR_FORM,
	};
	if (standIns.size >= MAX_STAND_INS) standIns.clear();
	standIns.set(key, entry);
	classTable.byPrototype.set(entry.of.prototype, entry);
	return entry;
}
