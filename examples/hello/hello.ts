import { currentTask, distributed, spawnMap } from "skein";

export const check = distributed((n: number) => {
	let divisor = 2;
	while (divisor * divisor <= n && n % divisor !== 0) divisor += 1;
	return { prime: divisor * divisor > n, node: currentTask().node };
});

const numbers = Array.from({ length: 100_000 }, (_, i) => i + 2);
const results = await spawnMap(check, numbers); // on whichever thread is free, returned in order
const nodes = [...new Set(results.map(({ node }) => node))].sort();
console.log(`${results.filter(({ prime }) => prime).length} primes, found on ${nodes.join(", ")}`);
