/** Recognises, shows and reads the values of `Temporal`. Bun and Deno may lack that global, so nothing here needs it. */
import { type InspectOptions, inspect } from "node:util";
import { SkeinError } from "./skein-error.js";

/** The `Symbol.toStringTag` of each class. */
export const temporalNames = [
	"Temporal.Instant",
	"Temporal.ZonedDateTime",
	"Temporal.PlainDateTime",
	"Temporal.PlainDate",
	"Temporal.PlainTime",
	"Temporal.PlainYearMonth",
	"Temporal.PlainMonthDay",
	"Temporal.Duration",
] as const;
export type TemporalName = (typeof temporalNames)[number];

/** A `Temporal.Instant` or a `Temporal.ZonedDateTime`. A program needs no types of Temporal to compile with it. */
export interface ExactTime {
	/** The milliseconds since 1970. */
	readonly epochMilliseconds: number;
}

export const isTemporalName = (name: unknown): name is TemporalName => temporalNames.includes(name as TemporalName);

/** Undefined for any other value. Values of other realms, of subclasses and of polyfills count, too. */
export function temporalNameOf(value: unknown): TemporalName | undefined {
	const name: unknown = typeof value === "object" && value !== null && Reflect.get(value, Symbol.toStringTag);
	return isTemporalName(name) ? name : undefined;
}

interface TemporalClass {
	new (...parts: unknown[]): object;
	from(text: unknown): object;
	readonly prototype: object;
}

/** @throws SKEIN_CODEC_UNSENDABLE in a runtime without Temporal */
export function temporalClass(name: TemporalName): TemporalClass {
	if (globalThis.Temporal !== undefined) return Reflect.get(Temporal, name.slice("Temporal.".length));
	const message = "this runtime has no Temporal; use Node.js, load a polyfill as the global, or send a string";
	throw new SkeinError("SKEIN_CODEC_UNSENDABLE", message);
}

/**
 * The milliseconds since 1970 of a `Date` or an `ExactTime`. Undefined for a value that is neither.
 * @param where names the value in the error
 * @throws SKEIN_CONFIG_INVALID for another value of Temporal
 */
export function epochMillisecondsOf(time: unknown, where: string): number | undefined {
	if (time instanceof Date) return time.getTime();
	const { epochMilliseconds } = Object(time) as Partial<ExactTime>;
	if (typeof epochMilliseconds === "number") return epochMilliseconds;
	const name = temporalNameOf(time);
	if (name === undefined) return undefined;
	const message = `${where}: ${name} ${String(time)} is not an exact time; pass a Temporal.Instant or ZonedDateTime`;
	throw new SkeinError("SKEIN_CONFIG_INVALID", message, { details: { where } });
}

/**
 * Like `inspect`, which shows every value of Temporal as `Temporal.Instant {}`. Only a method on the prototypes reaches
 * such values at any depth, so they have one until this returns.
 */
export function inspectValue(value: unknown, options?: InspectOptions): string {
	const text = inspect(value, options);
	if (globalThis.Temporal === undefined || !text.includes("Temporal.")) return text;
	const all = temporalNames.map((name) => temporalClass(name).prototype);
	const prototypes = all.filter((prototype) => !(inspect.custom in prototype));
	for (const one of prototypes) Reflect.defineProperty(one, inspect.custom, { value: show, configurable: true });
	try {
		return inspect(value, options);
	} finally {
		for (const one of prototypes) Reflect.deleteProperty(one, inspect.custom);
	}
}

function show(this: object): string {
	return `${temporalNameOf(this)} ${String(this)}`;
}
