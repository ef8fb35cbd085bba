/** These functions read times, sizes and other amounts as people write them. */
import { realDate } from "../real-world.js";
import { SkeinError } from "../skein-error.js";
import { temporalNameOf } from "../temporal.js";
import { warnOnce } from "../warn-once.js";
import type { Duration } from "./distributed-options.js";

/** The longest first, as in `1h30m`. */
const UNITS: readonly (readonly [milliseconds: number, names: RegExp])[] = [
	[86_400_000, /^d(?:ays?)?$/i],
	[3_600_000, /^h(?:rs?|ours?)?$/i],
	[60_000, /^m(?:ins?|inutes?)?$/i],
	[1_000, /^s(?:ecs?|econds?)?$/i],
	[1, /^(?:ms|msecs?|milliseconds?)$/i],
];

const YEAR_MS = 365 * 86_400_000;

/**
 * Returns the milliseconds of a duration: a finite number of 0 or more, or a string such as `"250ms"`, `"1.5s"`, `"1h
 * 30m"` or `"7 days"`. Every part of Skein uses this parser.
 * @param where names the value in the error, such as `"node.grace"`
 * @throws SKEIN_CONFIG_INVALID
 */
export function parseDuration(value: Duration, where: string): number {
	if (typeof value === "number" && value > YEAR_MS && Math.abs(value - realDate()) < 2 * YEAR_MS)
		warnOnce(
			`${where}: the number looks like a timestamp, but is taken as a duration of ${Math.round(value / YEAR_MS)} years; subtract Date.now()`,
			"SKEIN_CONFIG_INVALID",
		);
	const milliseconds = typeof value === "number" ? value : readDuration(value, where);
	if (typeof milliseconds === "number" && Number.isFinite(milliseconds) && milliseconds >= 0) return milliseconds;
	throw new SkeinError(
		"SKEIN_CONFIG_INVALID",
		`${where}: ${typeof value === "number" ? value : (JSON.stringify(value) ?? String(value))} is not a duration; ${advice(value)}`,
		{ details: { where, value } },
	);
}

function readDuration(value: unknown, where: string): number | undefined {
	const parts = typeof value === "string" && bothMeanings(value) === undefined ? readAmounts(value) : undefined;
	if (parts === undefined) return undefined;
	if (parts[0]?.unit === "M" && parts.length === 1)
		warnOnce(`${where}: "${value}" means minutes, not months; use "min", or "d" for days`);
	let sum = 0;
	let longer = -1;
	for (const { amount, unit } of parts) {
		const at = UNITS.findIndex(([, names]) => names.test(unit));
		if (at <= longer) return undefined;
		sum += amount * UNITS[at]![0];
		longer = at;
	}
	return sum;
}

function advice(value: unknown): string {
	if (temporalNameOf(value) === "Temporal.Duration")
		return 'a Temporal.Duration is not accepted; pass its total("milliseconds")';
	const meanings = bothMeanings(value);
	if (meanings !== undefined) return `it could be ${meanings}; write the one that you mean`;
	const digits = typeof value === "string" ? /^\s*(\d+)\s*$/.exec(value)?.[1] : undefined;
	if (digits !== undefined) return `add the unit: "${digits}ms", "${digits}s" or "${digits}m"`;
	return 'write milliseconds as a number, or a string such as "250ms", "30s", "5m", "2h"';
}

/** `m` is a thousandth, as in Kubernetes. All others may also be written like `GB`, `gb`, `GiB` and `gib`. */
const SUFFIXES: Readonly<Record<string, number>> = {
	"": 1,
	k: 1e3,
	M: 1e6,
	G: 1e9,
	T: 1e12,
	P: 1e15,
	Ki: 2 ** 10,
	Mi: 2 ** 20,
	Gi: 2 ** 30,
	Ti: 2 ** 40,
	Pi: 2 ** 50,
};
const byWriting = new Map(Object.entries(SUFFIXES).map(([suffix, factor]) => [suffix.toLowerCase(), factor]));

/**
 * Turns a quantity into a plain number. It is a finite number of 0 or more, or a string with a suffix of Kubernetes:
 * `"512Mi"`, `"16Gi"`, `"500m"`, `"2"`. Every part of Skein uses this parser.
 * @param where names the value in the error, such as `"resources.memory"`
 * @throws SKEIN_CONFIG_INVALID
 */
export function parseQuantity(value: number | string, where: string, examples = '"512Mi", "16Gi", "500m"'): number {
	const amount = typeof value === "number" ? value : readQuantity(value);
	if (typeof amount === "number" && Number.isFinite(amount) && amount >= 0) return amount;
	const meanings = bothMeanings(value);
	const advice =
		meanings === undefined
			? `write a number of 0 or more, or a string such as ${examples}`
			: `it could be ${meanings}; write the one that you mean`;
	throw new SkeinError(
		"SKEIN_CONFIG_INVALID",
		`${where}: ${JSON.stringify(value) ?? String(value)} is not an amount; ${advice}`,
		{ details: { where, value } },
	);
}

/** Like `parseQuantity`, for bytes. It warns of a thousandth of a byte: `512m` is usually meant to be `512Mi`. */
export function parseBytes(value: number | string, where: string): number {
	const bytes = parseQuantity(value, where, '"512Mi", "16Gi"');
	const digits = typeof value === "string" ? /^\s*([\d.,]+)\s*m\s*$/.exec(value)?.[1] : undefined;
	if (digits !== undefined) {
		process.emitWarning(`${where}: "${digits}m" is ${bytes} bytes; write "${digits}Mi" for mebibytes`, {
			type: "SkeinWarning",
			code: "SKEIN_CONFIG_INVALID",
		});
	}
	return bytes;
}

function readQuantity(value: unknown): number | undefined {
	const parts = typeof value === "string" && bothMeanings(value) === undefined ? readAmounts(value) : undefined;
	if (parts?.length !== 1) return undefined;
	const { amount, unit } = parts[0]!;
	if (unit === "m") return amount * 1e-3;
	const factor = byWriting.get(unit.toLowerCase().replace(/b$|^bytes?$/, ""));
	return factor === undefined ? undefined : amount * factor;
}

interface Part {
	readonly amount: number;
	/** As it was written. */
	readonly unit: string;
}

const PART = /\s*(\d+(?:[.,]\d+)?(?:e\d+)?)\s*([a-z]*)/iy;

/**
 * Returns the amounts of a string such as `8 GiB`, `1,5s` or `1m30s`, each with its unit. Returns undefined if
 * there is anything else in the string, or nothing.
 */
function readAmounts(text: string): readonly Part[] | undefined {
	const written = text.trim();
	const parts: Part[] = [];
	for (PART.lastIndex = 0; PART.lastIndex < written.length;) {
		const match = PART.exec(written);
		if (match === null) return undefined;
		parts.push({ amount: Number(match[1]!.replace(",", ".")), unit: match[2]! });
	}
	return parts.length === 0 ? undefined : parts;
}

/** A comma before three digits may be a decimal point or divide thousands. Returns both meanings of such a string. */
export function bothMeanings(value: unknown): string | undefined {
	const match = typeof value === "string" ? /^(\s*\d+),(\d{3}(?!\d).*)$/s.exec(value) : null;
	return match === null ? undefined : `${match[1]}.${match[2]} or ${match[1]}${match[2]}`.trim();
}
