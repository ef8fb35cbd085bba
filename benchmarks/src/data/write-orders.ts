/** Writes the same orders as JSON Lines and as CSV. Some have characters beyond Latin-1, and one in 20 needs quotes. */
import { appendFileSync } from "node:fs";
import { keyOf, type Order, type Outcome } from "./orders.js";

const CITIES = ["München", "Paris", "東京", "São Paulo", "Cairo", "Oslo", "Lima", "Delhi"];
const BATCH_ROWS = 10_000;

/** Returns the outcome that each program must print. */
export function writeOrders(files: { readonly jsonl: string; readonly csv: string }, count: number): Outcome {
	let state = 7;
	const random = (limit: number): number => {
		state = (state * 48_271) % 2_147_483_647;
		return state % limit;
	};
	const orderOf = (id: number): Order => ({
		id,
		city: CITIES[random(CITIES.length)]!,
		path: `/shop/${random(250)}/item/${random(100_000)}?ref=${random(50)}`,
		cents: random(100_000),
		note: random(20) === 0 ? 'said "late", twice' : "delivered at the door on time",
	});
	const keys = new Set<string>();
	let total = 0;
	appendFileSync(files.csv, "id,city,path,cents,note\n");
	for (let first = 0; first < count; first += BATCH_ROWS) {
		const orders = Array.from({ length: Math.min(BATCH_ROWS, count - first) }, (_, index) => orderOf(first + index));
		for (const order of orders) {
			keys.add(keyOf(order));
			total += order.cents;
		}
		appendFileSync(files.jsonl, orders.map((order) => `${JSON.stringify(order)}\n`).join(""));
		appendFileSync(files.csv, orders.map(csvLineOf).join(""));
	}
	return { keys: keys.size, total };
}

const csvLineOf = ({ id, city, path, cents, note }: Order): string =>
	`${id},${city},${path},${cents},${note.includes('"') ? `"${note.replaceAll('"', '""')}"` : note}\n`;
