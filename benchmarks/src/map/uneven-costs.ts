/** The costs of 2,000 very uneven items, in milliseconds. They are the same in every run. */

/** How many items have each cost. */
const KINDS = [
	[1_800, 0.1],
	[180, 5],
	[20, 100],
] as const;

const RISING: readonly number[] = KINDS.flatMap(([count, cost]) => Array<number>(count).fill(cost));

/** The costs can be split evenly, so two threads need exactly half of their sum. */
export const MIN_TIME_MS: number = RISING.reduce((sum, cost) => sum + cost, 0) / 2;

/** With `rising`, chunks have grown large on cheap items when the first expensive ones come. */
export function unevenCosts(order: "shuffled" | "rising"): readonly number[] {
	const costs = [...RISING];
	if (order === "rising") return costs;
	let state = 1;
	for (let at = costs.length - 1; at > 0; at -= 1) {
		state = (state * 48_271) % 2_147_483_647;
		const other = state % (at + 1);
		[costs[at], costs[other]] = [costs[other]!, costs[at]!];
	}
	return costs;
}
