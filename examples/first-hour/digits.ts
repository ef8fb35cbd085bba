import { currentTask, distributed, spawnMap } from "skein";

/** Adds up the digits of all numbers below `limit`, which keeps a core busy for a moment. */
export const addDigits = distributed((limit: number): { sum: number; node: string } => {
	let sum = 0;
	for (let n = 1; n < limit; n += 1) for (const digit of String(n)) sum += Number(digit);
	return { sum, node: currentTask().node };
});

const results = await spawnMap(addDigits, [100_000, 200_000, 300_000]);
for (const { sum, node } of results) console.log(`${sum} on ${node}`);
