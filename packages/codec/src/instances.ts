/**
 * Decodes instances of sendable classes. They are encoded as a value kind, whose parts are `[fields]` or `[data, form]`.
 *
 * I1  No constructor or setter runs for an instance that is sent with its fields: the decoded object gets the prototype.
 */
import { CLASS_KIND, SkeinError } from "@skein/kernel";
import { classTable, type SendableClass } from "./class-table.js";
import type { Decoding } from "./decoding.js";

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
	const known = classTable.byTag.get(tag) ?? (isShown || classTable.allowsStandIns ? standIn(tag, form) : undefined);
	if (known === undefined) throw unknownClass(tag);
	// Fields that were stored before the class had `read` are passed to it. In a graph they are not complete yet.
	if (known.custom !== undefined && (form === CUSTOM_FORM || decoding.references === undefined)) {
		return readCustom(known, data);
	}
	if (known.custom !== undefined || form === CUSTOM_FORM) {
		const [there, here] = form === CUSTOM_FORM ? ["with", "without"] : ["without", "with"];
		throw unreadable(tag, `it was registered ${there} write and read at the sender, and ${here} them here`);
	}
	if (typeof data !== "object" || data === null || Object.getPrototypeOf(data) !== Object.prototype) {
		return decoding.fail(`an instance of class ${idOf(tag)} without fields`);
	}
	const fields = form === OWN_CONSTRUCTOR_FORM && known.isStandIn !== true ? { constructor: known.of, ...data } : data;
	return Object.setPrototypeOf(fields, known.of.prototype);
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
