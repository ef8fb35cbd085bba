/** Writes the progress of a map as a plain line, or as a bar that fits a terminal. Neither has colours. */
import type { MapProgress } from "./progress-record.js";

const MIN_BAR_WIDTH = 10;
const MAX_BAR_WIDTH = 20;
const MAX_NAME_LENGTH = 24;

/** @example "resize: 450 of 1,000 items (45%), 3 failed, 25/s, 22s left" */
export function formatLine(map: MapProgress): string {
	const { state, done, total, elapsed } = map;
	const count = `${total === undefined || state === "done" ? "" : `${whole(done)} of `}${items(map, state === "done" ? done : (total ?? done))}`;
	const parts =
		state === "running"
			? [total === undefined ? count : `${count} (${percent(done, total)})`, failures(map), rate(map), timeLeft(map)]
			: [`${state === "done" ? "" : `${state} after `}${count} in ${duration(elapsed)}`, failures(map), rate(map)];
	return `${nameOf(map)}: ${parts.filter(Boolean).join(", ")}`;
}

/**
 * Returns at most `width` characters. A narrow terminal loses the bar first, and then the less important numbers.
 * @example "resize █████░░░░░░ 45% 450/1,000 25/s 22s left"
 */
export function formatBar(map: MapProgress, width: number): string {
	const { done, total } = map;
	const name = shorten(nameOf(map), MAX_NAME_LENGTH);
	const share = total === undefined ? items(map, done) : percent(done, total).padStart(4);
	const count = total === undefined ? "" : `${whole(done).padStart(whole(total).length)}/${whole(total)}`;
	const time = total === undefined ? duration(map.elapsed) : timeLeft(map);
	const join = (...parts: string[]): string => parts.filter(Boolean).join("  ");
	const numbers = join(share, count, failures(map), rate(map), time);
	// The width changes in steps, so that the bar does not jitter with the length of the numbers.
	const cells = Math.min(
		MAX_BAR_WIDTH,
		Math.floor((width - name.length - numbers.length - 3) / MIN_BAR_WIDTH) * MIN_BAR_WIDTH,
	);
	if (total !== undefined && cells >= MIN_BAR_WIDTH) {
		const filled = Math.floor(fraction(done, total) * cells);
		return `${name}  ${"█".repeat(filled)}${"░".repeat(cells - filled)} ${numbers}`;
	}
	const choices = [
		join(name, numbers),
		join(name, share, failures(map), rate(map), time),
		join(name, share, failures(map), time),
		join(share, failures(map), time),
	];
	return choices.find((line) => line.length <= width) ?? shorten(share.trim(), width);
}

/** Control characters, and those that break a line or reverse its direction. */
const UNSAFE = /[\p{Cc}\u2028\u2029\u202a-\u202e\u2066-\u2069]/gu;

/** The last part of an id such as `my-app/resize`. A closure, such as `my-app/main~dd4cfa2f`, is named by where it is written. */
function nameOf({ function: id }: MapProgress): string {
	const last = id.slice(id.lastIndexOf("/") + 1);
	const outer = /^(.*)~[\da-f]{8}$/.exec(last)?.[1];
	const name = outer === undefined ? last : outer === "module" ? "spawnMap" : `spawnMap in ${outer}`;
	return name.replace(UNSAFE, (one) => `\\u${one.charCodeAt(0).toString(16).padStart(4, "0")}`);
}

const shorten = (text: string, width: number): string =>
	text.length > width ? `${text.slice(0, Math.max(0, width - 1))}…` : text;

const whole = (value: number): string => String(Math.round(value)).replace(/\B(?=(\d{3})+$)/g, ",");
const items = ({ detail }: MapProgress, count: number): string =>
	`${whole(count)} ${detail === undefined ? "item" : "partition"}${count === 1 ? "" : "s"}`;
const fraction = (done: number, total: number): number => (done >= total ? 1 : done / total);
const percent = (done: number, total: number): string => `${done >= total ? 100 : Math.floor((done * 100) / total)}%`;
const failures = ({ failed }: MapProgress): string => (failed === 0 ? "" : `${whole(failed)} failed`);
const timeLeft = ({ remaining }: MapProgress): string =>
	remaining === undefined ? "" : `${duration(Math.ceil(remaining / 1_000) * 1_000)} left`;

function rate({ rate: perSecond, detail }: MapProgress): string {
	if (detail !== undefined) return detail;
	if (perSecond === 0) return "";
	const [amount, unit] =
		perSecond >= 1 ? [perSecond, "s"] : perSecond >= 1 / 60 ? [perSecond * 60, "min"] : [perSecond * 3_600, "h"];
	return `${amount < 10 ? amount.toFixed(1) : whole(amount)}/${unit}`;
}

function duration(milliseconds: number): string {
	if (milliseconds < 999.5) return `${Math.round(milliseconds)}ms`;
	if (milliseconds < 9_950) return `${Number((milliseconds / 1_000).toFixed(1))}s`;
	const seconds = Math.round(milliseconds / 1_000);
	const two = (value: number): string => String(value % 60).padStart(2, "0");
	if (seconds < 60) return `${seconds}s`;
	const minutes = Math.floor(seconds / 60);
	return minutes < 60 ? `${minutes}m${two(seconds)}s` : `${Math.floor(minutes / 60)}h${two(minutes)}m`;
}
