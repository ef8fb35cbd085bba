/** The rows of the benchmark, and what all its programs do with them. */

export interface Order {
	readonly id: number | string;
	readonly city: string;
	readonly path: string;
	readonly cents: number;
	readonly note: string;
}

/** What each program prints, as JSON. */
export interface Outcome {
	readonly keys: number;
	readonly total: number;
	readonly peakBytes?: number;
}

/** There are 2,000 keys. */
export const keyOf = ({ city, path }: Pick<Order, "city" | "path">): string =>
	`${city} ${/^\/shop\/(\d+)/.exec(path)![1]}`;

export function printOutcome(sums: readonly number[]): void {
	const total = sums.reduce((a, b) => a + b, 0);
	const outcome: Outcome = { keys: sums.length, total, peakBytes: process.resourceUsage().maxRSS * 1024 };
	console.log(JSON.stringify(outcome));
}
