/**
 * Warns that the named fields of an array are not sent. JavaScript can list them only together with all indexes, which takes
 * longer than encoding the array. So each thread examines only its first arrays, and later ones cost nothing.
 */
import { isMatch } from "./built-ins.js";

/** `left` is how many more members this thread examines. */
export const arrayChecks = { left: 100_000 };

/** What an array counts for besides its members, so that at most a thousand are examined. */
const PER_ARRAY = 100;

export function warnOfArrayFields(array: readonly unknown[]): void {
	const fits = array.length <= arrayChecks.left;
	arrayChecks.left -= PER_ARRAY + (fits ? array.length : 0);
	if (!fits || isMatch(array)) return;
	// Indexes come first.
	const name = Object.keys(array).at(-1);
	if (name === undefined || /^\d+$/.test(name)) return;
	arrayChecks.left = 0;
	process.emitWarning(
		`the field ${JSON.stringify(name)} of an array is not sent, because an array arrives with its members only; send an object with both: { items, ${name}: items.${name} }`,
		{ type: "SkeinWarning", code: "SKEIN_CODEC_UNSENDABLE" },
	);
}
