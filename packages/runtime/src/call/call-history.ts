/**
 * A time series of one function's calls over the last half hour, in steps of ten seconds: when they were spawned, when a node accepted
 * them, and when they ended.
 *
 * From this, a reader can derive how many calls were waiting and running at any time, so no periodic sampling is needed.
 */
const STEP = 10_000;
const STEPS = 180;
/** The columns of a step. The first is the step's own number, from 1. */
const [NUMBER, MADE, TAKEN, ENDED, FAILED, RAN, MAX_RAN, COLUMNS] = [0, 1, 2, 3, 4, 5, 6, 7];
/** A scratch row that takes the counts of expired steps. It is never read. */
const SPARE = STEPS * COLUMNS;

/** The times of a call, by the runtime's clock. */
export interface CallTimes {
	readonly made: number;
	/** The time at which a node got the call. Undefined if none did. */
	readonly taken: number | undefined;
}

/** Each list has one number per step. The last step is still in progress. */
export interface HistoryView {
	/** In milliseconds. */
	readonly step: number;
	/** Calls that ended, with any outcome. */
	readonly ended: readonly number[];
	/** Those of them that threw, were lost, or timed out. */
	readonly failed: readonly number[];
	/** How many calls waited for a node at the end of the step. */
	readonly waiting: readonly number[];
	/** How many calls a node had at the end of the step. */
	readonly running: readonly number[];
	/** For how many milliseconds nodes had the calls that ended: all together, and the longest. */
	readonly ran: readonly number[];
	readonly longest: readonly number[];
}

export class CallHistory {
	readonly #rows = new Float32Array((STEPS + 1) * COLUMNS);

	/** Adds calls that had the same outcome. */
	add({ made, taken }: CallTimes, ended: number, failed: boolean, calls: number): void {
		const rows = this.#rows;
		const row = this.#rowOf(ended);
		rows[row + ENDED]! += calls;
		if (failed) rows[row + FAILED]! += calls;
		rows[this.#rowOf(made) + MADE]! += calls;
		rows[this.#rowOf(taken ?? ended) + TAKEN]! += calls;
		if (taken === undefined) return;
		rows[row + RAN]! += (ended - taken) * calls;
		if (ended - taken > rows[row + MAX_RAN]!) rows[row + MAX_RAN] = ended - taken;
	}

	/** @param open the pending calls */
	read(now: number, open: readonly CallTimes[]): HistoryView {
		const last = numberOf(now);
		const columns = Array.from({ length: COLUMNS }, () => new Array<number>(STEPS).fill(0));
		for (let row = 0; row < SPARE; row += COLUMNS) {
			const at = this.#rows[row]! - last + STEPS - 1;
			if (at < 0 || at >= STEPS) continue;
			for (let column = MADE; column < COLUMNS; column += 1) columns[column]![at] = this.#rows[row + column]!;
		}
		const note = (column: number, time: number): void => {
			const at = numberOf(time) - last + STEPS - 1;
			if (at >= 0) columns[column]![at]! += 1;
		};
		for (const { made, taken } of open) {
			note(MADE, made);
			if (taken !== undefined) note(TAKEN, taken);
		}
		const [made, taken, ended] = [columns[MADE]!, columns[TAKEN]!, columns[ENDED]!];
		const running = new Array<number>(STEPS).fill(open.filter((one) => one.taken !== undefined).length);
		const waiting = new Array<number>(STEPS).fill(open.length - running[0]!);
		for (let at = STEPS - 1; at > 0; at -= 1) {
			waiting[at - 1] = waiting[at]! - made[at]! + taken[at]!;
			running[at - 1] = running[at]! - taken[at]! + ended[at]!;
		}
		return {
			step: STEP,
			ended,
			failed: columns[FAILED]!,
			waiting,
			running,
			ran: columns[RAN]!,
			longest: columns[MAX_RAN]!,
		};
	}

	#rowOf(time: number): number {
		const rows = this.#rows;
		const number = numberOf(time);
		const row = (number % STEPS) * COLUMNS;
		if (rows[row] === number) return row;
		if (rows[row]! > number) return SPARE;
		rows.fill(0, row, row + COLUMNS);
		rows[row + NUMBER] = number;
		return row;
	}
}

const numberOf = (time: number): number => Math.floor(time / STEP) + 1;
