/**
 * Runs the rounds of several contestants in turn, so that a slow time of the machine affects all of them.
 *
 * R1  each round starts with another contestant than the one before.
 * R2  if other processes used more than FOREIGN_LIMIT of the machine during a turn, the turn is repeated after a delay
 *     that grows each time, as long as `retryBudgetMs` allows. After that, the attempt with the least foreign load counts,
 *     and is marked as noisy.
 */
import { setTimeout as pause } from "node:timers/promises";
import type { ContestantProcess } from "./contestant-process.js";
import { watchForeignLoad } from "./foreign-load.js";
import type { Round } from "./measurement.js";
import type { Measure } from "./subject.js";

/**
 * The number of turns that do not count. With one call in flight, it takes longer to make the thousands of calls after
 * which the code is compiled.
 */
const WARM_UP = { throughput: 1, latency: 4, work: 1 } as const;

const warmUpOf = (measure: Measure): number =>
	(measure.kind === "work" ? undefined : measure.warmUp) ?? WARM_UP[measure.kind];

const FOREIGN_LIMIT = 0.06;
/** The milliseconds before the first repetition. Each further delay is twice as long, up to MAX_DELAY_MS. */
const FIRST_PAUSE = 250;
const MAX_DELAY_MS = 8_000;

export interface RoundsOptions {
	readonly rounds: number;
	/** The milliseconds of one turn. */
	readonly length: number;
	/** The milliseconds that may be spent on delays and repeated turns. */
	readonly retryBudgetMs: number;
}

export interface Rounds {
	/** The rounds of each contestant. */
	readonly rounds: readonly (readonly Round[])[];
	readonly noisy: number;
	readonly repeated: number;
}

interface Turn {
	readonly round: Round;
	readonly foreign: number;
}

export async function runRounds(
	contestants: readonly ContestantProcess[],
	measure: Measure,
	{ rounds, length, retryBudgetMs }: RoundsOptions,
): Promise<Rounds> {
	const results: Round[][] = contestants.map(() => []);
	let left = retryBudgetMs;
	let noisy = 0;
	let repeated = 0;
	for (let turn = 0; turn < warmUpOf(measure); turn += 1) {
		for (const contestant of contestants) await contestant.round(measure, length);
	}
	for (let round = 0; round < rounds; round += 1) {
		for (let turn = 0; turn < contestants.length; turn += 1) {
			const who = (round + turn) % contestants.length;
			let best = await takeTurn(contestants[who]!, measure, length);
			for (let wait = FIRST_PAUSE; best.foreign > FOREIGN_LIMIT && left > 0; wait = Math.min(MAX_DELAY_MS, wait * 2)) {
				await pause(wait);
				const again = await takeTurn(contestants[who]!, measure, length);
				if (again.foreign < best.foreign) best = again;
				left -= wait + length;
				repeated += 1;
			}
			if (best.foreign > FOREIGN_LIMIT) noisy += 1;
			results[who]!.push(best.round);
		}
	}
	return { rounds: results, noisy, repeated };
}

async function takeTurn(contestant: ContestantProcess, measure: Measure, length: number): Promise<Turn> {
	const foreignLoad = watchForeignLoad();
	const round = await contestant.round(measure, length);
	return { round, foreign: foreignLoad() };
}
