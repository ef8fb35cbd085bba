/**
 * Finds the next time of a cron expression in a time zone.
 *
 * Z1  a time that does not exist, because the clocks go forward in spring, moves by as much as the clocks do.
 * Z2  a time that exists twice, because the clocks go back in autumn, counts once. If the expression names every hour,
 *     both hours count.
 */
import { SkeinError } from "./skein-error.js";

const MINUTE_MS = 60_000;
const DAY_MS = 1_440 * MINUTE_MS;
/** 29 February comes every four years, except for a gap of eight years around 2100. */
const MAX_DAYS_AHEAD = 366 * 9;

/**
 * Returns milliseconds since 1970, later than `after`.
 * @throws SKEIN_FUNCTION_OPTIONS for a time zone that does not exist, or for a day that never comes
 */
export function nextTick(cron: string, zone: string, after: number): number {
	const fields = parseCron(cron);
	const offset = offsetIn(zone);
	const today = Math.floor((after + offset(after)) / DAY_MS) * DAY_MS;
	for (let ahead = 0; ahead < MAX_DAYS_AHEAD; ahead += 1) {
		const day = today + ahead * DAY_MS;
		if (!hasDay(fields, new Date(day))) continue;
		const due = ticksOf(day, fields, offset).filter((tick) => tick > after);
		if (due.length > 0) return Math.min(...due);
	}
	throw refusal(`cron ${JSON.stringify(cron)} never fires`);
}

/** Names a part of a valid expression that does not mean what it seems to. */
export function findCronMistake(cron: string): string | undefined {
	for (const [index, text] of cron.trim().split(/\s+/).entries()) {
		const { name, from, to } = FIELDS[index]!;
		for (const part of text.split(",")) {
			const [range = "", step = "1"] = part.split("/");
			const ends = range.split("-");
			if (ends.length > 2)
				return `"${part}" counts as "${ends[0]}-${ends[1]}"; separate the values of a list by commas`;
			if (Number(step) > to - from + 1) return `"${part}" matches only one ${name}, because its step exceeds the field`;
		}
	}
	return undefined;
}

function hasDay({ days, months, weekdays, isEitherDay }: CronFields, date: Date): boolean {
	if (!months.has(date.getUTCMonth() + 1)) return false;
	const [isDay, isWeekday] = [days.has(date.getUTCDate()), weekdays.has(date.getUTCDay())];
	return isEitherDay ? isDay || isWeekday : isDay && isWeekday;
}

/** @param day midnight of the day, as if the clocks there showed UTC */
function ticksOf(day: number, { hours, minutes }: CronFields, offset: (at: number) => number): number[] {
	const [before, after] = [offset(day - DAY_MS), offset(day + 2 * DAY_MS)];
	const offsets = before === after ? [before] : [before, after];
	return hours.flatMap((hour) =>
		minutes.flatMap((minute) => {
			const local = day + (hour * 60 + minute) * MINUTE_MS;
			const ticks = offsets.map((by) => local - by).filter((tick) => tick + offset(tick) === local);
			if (ticks.length === 0) return [local - before];
			return hours.length === 24 ? ticks : [Math.min(...ticks)];
		}),
	);
}

/** By how many milliseconds the clocks of the zone are ahead of UTC at a given time. */
function offsetIn(zone: string): (at: number) => number {
	let format: Intl.DateTimeFormat;
	try {
		const numeric = { year: "numeric", month: "numeric", day: "numeric", hour: "numeric", minute: "numeric" } as const;
		format = new Intl.DateTimeFormat("en-US", { timeZone: zone, hourCycle: "h23", ...numeric });
	} catch {
		throw refusal(`unknown time zone ${JSON.stringify(zone)}; use a name such as "Europe/Berlin"`);
	}
	return (at) => {
		const parts = new Map(format.formatToParts(at).map(({ type, value }) => [type, Number(value)]));
		const part = (name: Intl.DateTimeFormatPartTypes): number => parts.get(name)!;
		const shown = Date.UTC(part("year"), part("month") - 1, part("day"), part("hour"), part("minute"));
		return shown - Math.floor(at / MINUTE_MS) * MINUTE_MS;
	};
}

const refusal = (why: string): SkeinError =>
	new SkeinError("SKEIN_FUNCTION_OPTIONS", why, { details: { option: "cron" } });

/** Parses the five fields of a cron expression: minute, hour, day of the month, month, day of the week. */
export interface CronFields {
	readonly minutes: readonly number[];
	readonly hours: readonly number[];
	readonly days: ReadonlySet<number>;
	/** 1 is January. */
	readonly months: ReadonlySet<number>;
	/** 0 is Sunday. */
	readonly weekdays: ReadonlySet<number>;
	/** True if both fields for days are restricted. As in every cron, a day then needs to match only one of them. */
	readonly isEitherDay: boolean;
}

interface Field {
	readonly name: string;
	readonly from: number;
	readonly to: number;
	/** The first name stands for `from`. */
	readonly names?: readonly string[];
}

const MONTHS = ["jan", "feb", "mar", "apr", "may", "jun", "jul", "aug", "sep", "oct", "nov", "dec"];
const WEEKDAYS = ["sun", "mon", "tue", "wed", "thu", "fri", "sat"];
const FIELDS: readonly Field[] = [
	{ name: "minute", from: 0, to: 59 },
	{ name: "hour", from: 0, to: 23 },
	{ name: "day of the month", from: 1, to: 31 },
	{ name: "month", from: 1, to: 12, names: MONTHS },
	{ name: "day of the week", from: 0, to: 7, names: WEEKDAYS },
];

/** @throws SKEIN_FUNCTION_OPTIONS */
function parseCron(expression: string): CronFields {
	const texts = expression.trim().split(/\s+/);
	if (texts.length !== FIELDS.length) throw refusedCron(expression, `it has ${texts.length} fields`);
	const [minutes, hours, days, months, weekdays] = texts.map((text, at) => valuesOf(text, FIELDS[at]!, expression));
	return {
		minutes: minutes!,
		hours: hours!,
		days: new Set(days),
		months: new Set(months),
		weekdays: new Set(weekdays!.map((day) => day % 7)),
		isEitherDay: !texts[2]!.startsWith("*") && !texts[4]!.startsWith("*"),
	};
}

/** Accepts `*`, `5`, `1-5` and `mon-fri`, each with an optional step such as `/2`, separated by commas. */
function valuesOf(text: string, field: Field, expression: string): number[] {
	const values = new Set<number>();
	for (const part of text.split(",")) {
		const [, range = "", step = "1"] = /^([^/]+)(?:\/(\d+))?$/.exec(part) ?? [];
		const [first = "", last = part.includes("/") ? String(field.to) : first] = range.split("-");
		const from = range === "*" ? field.from : numberOf(first, field);
		const end = range === "*" ? field.to : numberOf(last, field);
		// Sunday is both 0 and 7.
		const to = field.names === WEEKDAYS && end === 0 && from > 0 ? 7 : end;
		const isRight = from >= field.from && to <= field.to && from <= to && Number(step) > 0;
		if (!isRight) throw refusedCron(expression, `"${part}" is not a valid ${field.name}`);
		for (let value = from; value <= to; value += Number(step)) values.add(value);
	}
	return [...values].sort((a, b) => a - b);
}

function numberOf(text: string, { names = [], from }: Field): number {
	const at = names.indexOf(text.toLowerCase());
	if (at >= 0) return from + at;
	return /^\d+$/.test(text) ? Number(text) : Number.NaN;
}

const refusedCron = (expression: string, why: string): SkeinError =>
	new SkeinError(
		"SKEIN_FUNCTION_OPTIONS",
		`cron ${JSON.stringify(expression)}: ${why}; write minute, hour, day of the month, month and day of the week, such as "0 9 * * mon-fri"`,
		{ details: { option: "cron" } },
	);
