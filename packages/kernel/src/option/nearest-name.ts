/** Messages about a wrong name or a missing file suggest what the user most likely meant. */
import { readdirSync } from "node:fs";
import { basename, dirname } from "node:path";

/** Returns the name with the least Levenshtein distance, or undefined if all differ too much. */
export function nearestName(wrong: string, names: Iterable<string>): string | undefined {
	let best: string | undefined;
	let bestDistance = Math.max(2, Math.ceil(wrong.length / 3)) + 1;
	for (const name of names) {
		const distance = editDistance(wrong.toLowerCase(), name.toLowerCase());
		if (distance < bestDistance) {
			bestDistance = distance;
			best = name;
		}
	}
	return best;
}

function editDistance(a: string, b: string): number {
	let previous = Array.from({ length: b.length + 1 }, (_, index) => index);
	for (let i = 1; i <= a.length; i += 1) {
		const current = [i];
		for (let j = 1; j <= b.length; j += 1) {
			const replace = previous[j - 1]! + (a[i - 1] === b[j - 1] ? 0 : 1);
			current.push(Math.min(replace, previous[j]! + 1, current[j - 1]! + 1));
		}
		previous = current;
	}
	return previous[b.length]!;
}

/**
 * Returns what a message about a missing file or directory adds: the one next to it with the most similar name, if there is
 * one.
 */
export function nearestFileHint(missing: string): string {
	const nearest = nearestName(basename(missing), filesIn(dirname(missing)));
	return nearest === undefined ? "" : `; did you mean ${nearest}?`;
}

function filesIn(directory: string): string[] {
	try {
		return readdirSync(directory);
	} catch {
		return [];
	}
}
