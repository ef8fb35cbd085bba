/** Explores one program twice with one seed, and prints when things happened in each run. */
import { distributed } from "skein";
import { durable, step } from "skein/durable";
import { Mutex } from "skein/sync";
import { explore } from "skein/testing";

let bank: { charge(): Promise<unknown> };
export const sell = distributed({ idempotent: true }, async () => step("charge", () => bank.charge()));

async function trace(): Promise<string> {
	const runs: string[] = [];
	await explore(
		async (world) => {
			bank = world.service("bank", { charge: async () => undefined });
			world.cluster.restart("node-1");
			await (await durable({ key: "o" }).spawnFn(sell)).result();
			const lock = await new Mutex(undefined, { name: "till" }).lock().catch(() => undefined);
			lock?.[Symbol.dispose]();
			runs.push(JSON.stringify([world.faults(), performance.now(), Math.random()]));
		},
		{ runs: 4, seed: 7, checks: { unsettled: false } },
	);
	// The first run loads modules.
	return runs.slice(1).join(" ");
}

console.log(await trace());
console.log(await trace());
