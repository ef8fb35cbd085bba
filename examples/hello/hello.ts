import { currentTask, distributed, spawnMap } from "skein";

const STEP = 50_000;

/** How many primes there are among the STEP numbers that begin with `from`, and which node counted them. */
export const countPrimes = distributed((from: number): { primes: number; node: string } => {
	let primes = 0;
	for (let n = Math.max(2, from); n < from + STEP; n += 1) {
		let divisor = 2;
		while (divisor * divisor <= n && n % divisor !== 0) divisor += 1;
		if (divisor * divisor > n) primes += 1;
	}
	return { primes, node: currentTask().node };
});

const starts = Array.from({ length: 10 }, (_, i) => i * STEP);
const parts = await spawnMap(countPrimes, starts);
const total = parts.reduce((sum, { primes }) => sum + primes, 0);
const nodes = new Set(parts.map(({ node }) => node));
console.log(`${total} primes below ${STEP * 10}, counted on ${nodes.size} node(s)`);
