/**
 * Measures one call whose argument is 100,000 orders, which are 97 MB as JSON. The option `way` is `typed`, `object` (the type says
 * nothing), `columns` (as many bytes in a typed array) or `piscina`.
 */
import { Piscina } from "piscina";
import { createRuntime } from "skein";
import { countAny, countOrders, lastOf } from "../functions.js";
import type { Caller, ContestantOptions } from "../harness/contestant.js";
import { type Order, order } from "../samples.js";

const ORDERS = 100_000;
const accepts = (response: unknown): boolean => response === ORDERS;

export async function open({ way }: ContestantOptions): Promise<Caller> {
	const text = JSON.stringify(order);
	const makeOrders = (): Order[] => Array.from({ length: ORDERS }, () => JSON.parse(text));
	if (way === "piscina") {
		const pool = new Piscina({ filename: new URL("./piscina-worker.js", import.meta.url).href, maxThreads: 1 });
		const orders = makeOrders();
		return { kind: "calls", call: () => pool.run(orders, { name: "count" }), accepts, close: () => pool.destroy() };
	}
	const runtime = await createRuntime({ pool: { threads: 1 } });
	const close = (): Promise<void> => runtime.shutdown();
	if (way === "columns") {
		const column = new Float64Array((ORDERS * text.length) / Float64Array.BYTES_PER_ELEMENT).fill(ORDERS);
		return { kind: "calls", call: () => runtime.spawnFn(lastOf, column), accepts, close };
	}
	const orders = makeOrders();
	const call = way === "typed" ? () => runtime.spawnFn(countOrders, orders) : () => runtime.spawnFn(countAny, orders);
	return { kind: "calls", call, accepts, close };
}
