/** Formats durations, numbers and lists of names for use in a sentence. */

export function describeDuration(milliseconds: number): string {
	const seconds = Math.round(milliseconds / 1_000);
	if (seconds < 1) return "less than a second";
	if (seconds < 120) return `${seconds} s`;
	const minutes = Math.round(seconds / 60);
	return minutes < 120 ? `${minutes} min` : `${Math.round(minutes / 60)} h`;
}

export const plural = (count: number, one: string): string =>
	`${count.toLocaleString("en")} ${count === 1 ? one : `${one}s`}`;

/** The maximum number of names in one sentence. */
const MAX_NAMES = 4;

/** @example listOf(["a", "b", "c"]) // "a, b and c" */
export function listOf(names: readonly string[]): string {
	const all = [...new Set(names)];
	const shown = all.length > MAX_NAMES ? [...all.slice(0, MAX_NAMES - 1), `${all.length - MAX_NAMES + 1} others`] : all;
	const last = shown.at(-1) ?? "";
	return shown.length < 2 ? last : `${shown.slice(0, -1).join(", ")} and ${last}`;
}
