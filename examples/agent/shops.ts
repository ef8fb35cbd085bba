/** What the assistant can do. Put your own tools here. */
import { distributed } from "skein";
import type { Tool } from "./model.js";

const PRICES: Readonly<Record<string, Readonly<Record<string, number>>>> = {
	"the corner shop": { tea: 4.2, biscuits: 2.5 },
	"the market": { tea: 3.1, biscuits: 3.9 },
};
export const shops = Object.keys(PRICES);

export const offerOf = distributed({ idempotent: true }, (shop: string, item: string): string => {
	const price = PRICES[shop]?.[item.toLowerCase()];
	return price === undefined ? `${shop} has no ${item}` : `${shop} has ${item} for ${price} euros each`;
});

/** A real shop gets the id, too. Then it knows an order that it has already, if the response was lost. */
export async function order({
	id,
	...what
}: {
	id: string;
	item: string;
	shop: string;
	count: number;
}): Promise<string> {
	console.log(`\n[order ${id}: ${what.count} × ${what.item} at ${what.shop}]`);
	return `ordered, number ${id}`;
}

const text = { type: "string" };
export const tools: readonly Tool[] = [
	toolOf("find_offers", "What each shop wants for one item", { item: text }),
	toolOf("buy", "Buys something, after the person has agreed", { item: text, shop: text, count: { type: "number" } }),
];

function toolOf(name: string, description: string, properties: object): Tool {
	const parameters = { type: "object", properties, required: Object.keys(properties) };
	return { type: "function", function: { name, description, parameters } };
}
