/**
 * Sends the values of `Temporal` like instances of sendable classes with `write` and `read`. These entries are not in the
 * table of classes, so a program's own `sendable` or value kind for such a class comes first.
 */
import { CLASS_KIND, isTemporalName, type TemporalName, temporalClass, temporalNames } from "@skein/kernel";
import type { SendableClass } from "./class-table.js";

/** The getters that give the arguments of the constructor. Values of the other classes are sent as their strings. */
const PARTS: Readonly<Partial<Record<TemporalName, readonly string[]>>> = {
	"Temporal.Instant": ["epochNanoseconds"],
	// Its string rounds the offset, and is invalid once the rules of its time zone have changed.
	"Temporal.ZonedDateTime": ["epochNanoseconds", "timeZoneId", "calendarId"],
	// Its string turns 1,500 milliseconds into a second and a half.
	"Temporal.Duration": [
		...["years", "months", "weeks", "days", "hours", "minutes", "seconds"],
		...["milliseconds", "microseconds", "nanoseconds"],
	],
};

/** Stored values contain it, so it must never change. */
const tagOf = (name: TemporalName): string => `${CLASS_KIND}skein.${name}`;

function entryOf(name: TemporalName): SendableClass {
	const parts = PARTS[name];
	return {
		tag: tagOf(name),
		get of() {
			return temporalClass(name);
		},
		custom: {
			write: (value) => parts?.map((key) => Reflect.get(value, key)) ?? String(value),
			read: (data) =>
				parts === undefined
					? temporalClass(name).from(data)
					: Reflect.construct(temporalClass(name), data as unknown[]),
		},
	};
}

/** By their tags. */
export const temporalClasses: ReadonlyMap<string, SendableClass> = new Map(
	temporalNames.map((name) => [tagOf(name), entryOf(name)]),
);

/** Undefined for a subclass, and for a polyfill that is not the global: their instances would arrive as another class. */
export function findTemporalClass(prototype: object): SendableClass | undefined {
	const name: unknown = Object.getOwnPropertyDescriptor(prototype, Symbol.toStringTag)?.value;
	if (!isTemporalName(name) || globalThis.Temporal === undefined) return undefined;
	const own = temporalClass(name);
	// The class of another realm has the same source, `[native code]`.
	const isSame = prototype === own.prototype || String(prototype.constructor) === String(own);
	return isSame ? temporalClasses.get(tagOf(name)) : undefined;
}
