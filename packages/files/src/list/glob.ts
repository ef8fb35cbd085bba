/** Splits an address into the directory where a search starts, and a glob for the paths below it. */

import { addressWithSlashes } from "@skein/kernel";
import picomatch from "picomatch";
import { decodeNames, parseFileAddress } from "../file-address.js";
import { fileError } from "../file-error.js";

export interface Glob {
	/** The address of the directory to which paths are relative. */
	readonly directory: string;
	matches(path: string): boolean;
	/** False if nothing below this directory can match. */
	enters(path: string): boolean;
	/** Yields the paths that braces spell out before the first name with a wildcard. Directories end with a slash. */
	namedPaths?(): Iterable<string>;
}

const SPECIAL = /[*?[{]|\\\W/;
/** `.` or `..` as a segment, or as an alternative for one. No listed path has them. */
const DOT_SEGMENT = /(?:^|\/)(?:\{(?:[^{}]*,)?)?\.\.?(?:(?:,[^{}]*)?\})?(?:\/|$)/;

/**
 * Returns undefined if the address names one file or directory. A leading segment without `*` is literal if something
 * has exactly that name, so `photos [2026]` needs no escapes.
 */
export async function findGlob(
	address: string,
	exists: (address: string) => Promise<boolean>,
): Promise<Glob | undefined> {
	const { scheme } = parseFileAddress(address);
	if (scheme === "web") return undefined;
	const written = addressWithSlashes(address);
	const [root = ""] = /^[^:]+:(?:\/\/[^/]*)?/.exec(written) ?? [];
	const segments = written.slice(root.length).split("/");
	for (const [index, segment] of segments.entries()) {
		if (!SPECIAL.test(segment)) continue;
		const parent = root + [...segments.slice(0, index), ""].join("/");
		if (!segment.includes("*") && (await exists(parent + segment))) continue;
		const rest = segments.slice(index).join("/");
		const pattern = (scheme === "s3" ? rest : decoded(rest))
			.replace(/\/(?:\.?(?:\/|$))+/g, "/")
			.replace(/\/$/, "/**/*");
		if (DOT_SEGMENT.test(pattern))
			throw fileError(
				"EINVAL",
				`${address}: a glob cannot have ".." after a wildcard, or "." or ".." in braces; name the directory itself`,
			);
		return { directory: index === 0 ? `${root}./` : parent, ...compile(pattern) };
	}
	return undefined;
}

/** A character that is written with `%` is literal. */
const decoded = (pattern: string): string =>
	pattern.replace(/(?:%[0-9a-f]{2})+/gi, (bytes) => decodeNames(bytes).replace(/[*?[\]{},\\]/g, "\\$&"));

function compile(pattern: string): Omit<Glob, "directory"> {
	const segments = pattern.split("/");
	// After `**`, or braces that contain a slash, segments of the pattern no longer line up with those of a path.
	const open = segments.findIndex((one) => one.includes("**") || one.split("{").length > one.split("}").length);
	const leading = segments.slice(0, open).map(matcherOf);
	const namesHidden = /(?:^|[/{,[])\\?\./.test(pattern);
	const matches = matcherOf(pattern);
	const beforeWildcards = pattern.replace(/[^/]*[*?[\\].*/s, "");
	return {
		namedPaths: () => (beforeWildcards.includes("{") ? expandBraces(expandRanges(beforeWildcards)) : []),
		// Wildcards never match the empty segment of a key such as `logs//monday.txt`.
		matches: (path) => matches(path.replace(/(?<=^|\/)\//g, "")),
		enters: (path) =>
			path
				.split("/")
				.filter((name) => name !== "")
				.every((name, depth) => leading[depth]?.(name) ?? (open >= 0 && (namesHidden || !name.startsWith(".")))),
	};
}

const OPTIONS = { nonegate: true, noextglob: true, posix: true, windows: false, fastpaths: false, flags: "s" };
const SURROGATE_PAIR = /[\u{10000}-\u{10ffff}]/gu;

function matcherOf(pattern: string): (path: string) => boolean {
	// picomatch would give these characters their meaning in regular expressions, but names such as `a (1).csv` are common.
	const literal = pattern.replace(/\\.|[()|+"]/gs, (found) => (found.length === 1 ? `\\${found}` : found));
	// picomatch counts code units. So a pair of them becomes one lone surrogate, which no name has.
	const named: string[] = [...new Set(pattern.match(SURROGATE_PAIR))];
	const narrowed = (text: string): string =>
		text.replace(SURROGATE_PAIR, (pair) => String.fromCharCode(0xd801 + named.indexOf(pair)));
	const matches = picomatch(narrowed(expandRanges(literal)), OPTIONS);
	return (path) => matches(narrowed(path));
}

function* expandBraces(pattern: string): Generator<string> {
	const [, before, choices, after] = /^(.*?)\{([^{}]*,[^{}]*)\}(.*)$/s.exec(pattern) ?? [];
	if (choices !== undefined) for (const choice of choices.split(",")) yield* expandBraces(before + choice + after);
	else if (!/\{|^\/|\/\//.test(pattern)) yield pattern;
}

const MAX_RANGE_LENGTH = 5_000;

/** Expands `{1..12}`, `{01..12}` and `{0..30..5}` as a shell does. picomatch would take them for sets of characters. */
const expandRanges = (pattern: string): string =>
	pattern.replace(/(?<!\\)\{(\d+)\.\.(\d+)(?:\.\.([1-9]\d*))?\}/g, (range, first: string, last: string, by = "1") => {
		const step = Number(last) < Number(first) ? -Number(by) : Number(by);
		const length = Math.floor((Number(last) - Number(first)) / step) + 1;
		if (length > MAX_RANGE_LENGTH)
			throw fileError("EINVAL", `the range ${range} has more than ${MAX_RANGE_LENGTH} numbers; use * or [0-9]`);
		const width = /^0\d/.test(first) || /^0\d/.test(last) ? Math.max(first.length, last.length) : 0;
		const numbers = Array.from({ length }, (_, i) => String(Number(first) + i * step).padStart(width, "0"));
		return length === 1 ? numbers.join() : `{${numbers.join()}}`;
	});
