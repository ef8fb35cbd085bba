/** Sums the orders with a dataset: `node --import skein/register with-skein.ts FILE…`. */
import { readCsv, readJsonl } from "skein/data";
import { keyOf, type Order, printOutcome } from "./orders.js";

const files = process.argv.slice(2);
const orders = files[0]!.endsWith(".csv")
	? readCsv<Order>(files, { columns: { cents: "number" } })
	: readJsonl<Order>(files);
const sums = await orders
	.groupBy((order) => keyOf(order))
	.reduce(
		0,
		(sum, order) => sum + order.cents,
		(a, b) => a + b,
	)
	.toArray();
printOutcome(sums.map(({ value }) => value));
