/**
 * The types of settings. Each one has a single reader, for files, variables and flags. What a type accepts in words is in
 * docs/CONFIGURATION.md.
 */
import { bothMeanings, type Duration, isRecord, type Labels, parseBytes, parseDuration } from "@skein/kernel";
import { invalid, type Setting } from "./setting.js";

type Options<Input, Default extends Input | undefined> = Pick<
	Setting<Input>,
	"flag" | "variable" | "isSecret" | "anchor"
> & { readonly default?: Default };
/** It is undefined if nothing is written and there is no default. */
type Or<Value, Default> = Value | (undefined extends Default ? undefined : never);

interface Bounds {
	readonly min?: number;
	readonly max?: number;
}

const isText = (value: unknown): value is string => typeof value === "string";
const isTexts = (value: unknown): boolean => Array.isArray(value) && value.every(isText);
const asWritten = (written: unknown): never => written as never;
const lastOf = (texts: readonly string[]): string => unquoted(texts.at(-1) ?? "").trim();

/** With `removes`, an empty string stands for no value, and so removes what a file has set. */
export function text<D extends string | undefined = undefined>({
	removes,
	...options
}: Options<string, D> & { removes?: true } = {}): Setting<string, Or<string, D>> {
	const resolve = removes ? (written: string) => (written === "" ? undefined : written) : asWritten;
	return { wants: "a string", fits: isText, read: lastOf, resolve: resolve as () => Or<string, D>, ...options };
}

export const secret: Setting<string, string | undefined> = {
	wants: "a string of at least 16 characters",
	fits: (value) => isText(value) && value.trim().length >= 16,
	// Quotes may belong to it.
	read: (texts) => texts.at(-1)!,
	resolve: asWritten,
	isSecret: true,
};

export function choice<const W extends string, D extends W | undefined = undefined>(
	words: readonly W[],
	options: Options<W, D> = {},
): Setting<W, Or<W, D>> {
	const wants = words.map((word) => JSON.stringify(word)).join(" or ");
	return {
		wants,
		// An empty string removes what a file has set.
		fits: (value) => value === "" || words.includes(value as W),
		read: (texts) => lastOf(texts) as W,
		resolve: (written) => (written || options.default) as Or<W, D>,
		...options,
	};
}

export function yesNo<D extends boolean | undefined = undefined>(
	options: Options<boolean, D> = {},
): Setting<boolean, Or<boolean, D>> {
	const wants = "true or false";
	return {
		wants,
		fits: (value) => typeof value === "boolean",
		read: (texts, source, key) => {
			const written = lastOf(texts);
			if (/^(1|true|yes|on)$/i.test(written)) return true;
			if (/^(0|false|no|off)$/i.test(written)) return false;
			throw invalid(source, key, wants, texts.at(-1));
		},
		resolve: asWritten,
		...options,
	};
}

/** A whole number. */
export function whole<D extends number | undefined = undefined>({
	min = 0,
	...options
}: Options<number, D> & { min?: number } = {}): Setting<number, Or<number, D>> {
	const limits = `${min} or more`;
	return {
		wants: "a whole number of 0 or more",
		fits: (value) => Number.isSafeInteger(value) && (value as number) >= 0,
		read: readNumber,
		resolve(written, source, key) {
			if (written < min) throw invalid(source, key, limits, written);
			return written;
		},
		...(min > 0 && { limits }),
		...options,
	};
}

function readNumber(texts: readonly string[], source: string, key: string): number {
	const written = lastOf(texts);
	const number = Number(written.replace(",", "."));
	const meanings = bothMeanings(written);
	if (written !== "" && Number.isFinite(number) && meanings === undefined) return number;
	throw invalid(source, key, `a number${meanings === undefined ? "" : `, ${meanings}`}`, texts.at(-1));
}

const isAmount = (value: unknown): boolean => typeof value === "number" || isText(value);
const amount = { wants: "a number or a string", fits: isAmount, read: lastOf };

/** Bytes, or a string such as `"64Mi"`. */
export function bytes<D extends number | string | undefined = undefined>({
	min = 0,
	max = Number.POSITIVE_INFINITY,
	...options
}: Options<number | string, D> & Bounds = {}): Setting<number | string, Or<number, D>> {
	const limits = max === Number.POSITIVE_INFINITY ? `${min} or more` : `between ${min} and ${max} bytes`;
	return {
		...amount,
		resolve(written, source, key) {
			const value = parseBytes(written, `${source}: ${key}`);
			if (value < min || value > max) throw invalid(source, key, limits, written);
			return value;
		},
		...(min > 0 && { limits }),
		...options,
	};
}

/** Milliseconds, or a string such as `"5m"`. */
export function duration<D extends Duration | undefined = undefined>({
	min = 0,
	...options
}: Options<Duration, D> & { min?: number } = {}): Setting<Duration, Or<number, D>> {
	const limits = `${min % 1_000 === 0 ? `${min / 1_000} s` : `${min} ms`} or more`;
	return {
		...(amount as Pick<Setting<Duration>, "wants" | "fits" | "read">),
		resolve(written, source, key) {
			const value = parseDuration(written, `${source}: ${key}`);
			if (value < min) throw invalid(source, key, limits, written);
			return value;
		},
		...(min > 0 && { limits }),
		...options,
	};
}

type Texts = readonly string[];
const list = { wants: "a list of strings", fits: isTexts, read: (texts: Texts) => texts, resolve: asWritten };

/** A variable has commas or line ends between them. */
export const texts = <D extends Texts | undefined = undefined>(
	options: Options<Texts, D> = {},
): Setting<Texts, Or<Texts, D>> => ({ ...list, split: itemsOf, ...options });

/** Strings that never have a space or a semicolon. */
export const names = <D extends Texts | undefined = undefined>(
	options: Options<Texts, D> = {},
): Setting<Texts, Or<Texts, D>> => ({ ...list, split: namesOf, splitsFlags: true, ...options });

/** An address may have commas between its servers. */
export const addresses = <D extends Texts | undefined = undefined>(
	options: Options<Texts, D> = {},
): Setting<Texts, Or<Texts, D>> => ({ ...list, split: addressesOf, splitsFlags: true, ...options });

/** One string, or a list. The code gets a list. */
export const textOrTexts = <D extends Texts | undefined = undefined>(
	options: Options<string | Texts, D> = {},
): Setting<string | Texts, Or<Texts, D>> => ({
	...list,
	wants: "a string or a list of strings",
	fits: (value) => isText(value) || isTexts(value),
	split: itemsOf,
	resolve: (written) => [written].flat(),
	...options,
});

/** `zone=eu-1,disk=ssd`. */
export const textMap = <D extends Labels | undefined = undefined>(
	options: Options<Labels, D> = {},
): Setting<Labels, Or<Labels, D>> => ({
	wants: "an object of strings",
	fits: (value) => isRecord(value) && Object.values(value).every(isText),
	read: readPairs,
	split: itemsOf,
	resolve: asWritten,
	...options,
});

export function readPairs(texts: Texts, source: string, key: string): Record<string, string> {
	const entries = texts.map((item) => {
		const at = item.indexOf("=");
		if (at < 1) throw invalid(source, key, 'a name and a value, such as "zone=eu-1"', item);
		return [item.slice(0, at).trim(), unquoted(item.slice(at + 1)).trim()] as const;
	});
	return Object.fromEntries(entries);
}

/** A value of a type that only this setting has. A variable cannot give it. */
export const value = <W>(wants: string, fits: (value: unknown) => boolean): Setting<W, W | undefined> => ({
	wants,
	fits,
	resolve: asWritten,
});

/** Like `value`, for data. A variable has it as JSON. */
export const data = <W>(wants: string, fits: (value: unknown) => boolean): Setting<W, W | undefined> => ({
	...value(wants, fits),
	read: readJson,
});

export const records = <W>(): Setting<readonly W[], readonly W[] | undefined> =>
	data("a list of objects", (all) => Array.isArray(all) && all.every(isRecord));

function readJson<W>(texts: Texts, source: string, key: string): W {
	try {
		return JSON.parse(lastOf(texts)) as W;
	} catch {
		throw invalid(source, key, "JSON, as in a configuration file", texts.at(-1));
	}
}

/** Checks or changes the value after its own type has done so. */
export const refined = <W, V, R>(
	setting: Setting<W, V>,
	change: (value: Exclude<V, undefined>, source: string, key: string) => R,
): Setting<W, R | Extract<V, undefined>> => ({
	...setting,
	resolve(written, source, key) {
		const result = setting.resolve(written, source, key);
		return result === undefined
			? (undefined as Extract<V, undefined>)
			: change(result as Exclude<V, undefined>, source, key);
	},
});

/**
 * Returns the string without the quotes and the line end of Windows that a file of variables may leave around it, as
 * Docker's `--env-file` does. The quotes of `"a","b"` are not around the whole.
 */
export const unquoted = (text: string): string =>
	/^\s*(["'])((?:(?!\1).)*)\1\s*$/s.exec(text)?.[2] ?? text.replace(/\r$/, "");

const divide =
	(between: RegExp) =>
	(text: string): string[] =>
		unquoted(text)
			.split(between)
			.map((item) => unquoted(item).trim())
			.filter((item) => item !== "");

const itemsOf = divide(/[,\r\n]/);
/** For names and taints, which never have a space or a semicolon. */
const namesOf = divide(/[\s,;]/);
/** A comma may also be between the servers of one address. */
const addressesOf = divide(/[\s,;]+(?=["']?\w+:\/\/)/);
