import { distributed } from "skein";
import { durable, step } from "skein/durable";

/** The results of its steps are stored. If the process dies, the next one resumes after the last completed step. */
export const order = distributed({ idempotent: true }, async (item: string, cents: number): Promise<string> => {
	const payment = await step("pay", async () => `payment of ${cents} cents`);
	const parcel = await step("send", async () => `parcel with ${item}`);
	return `${payment}, ${parcel}`;
});

const run = await durable({ key: "order 1" }).spawnFn(order, "tea", 350);
console.log(await run.result());
