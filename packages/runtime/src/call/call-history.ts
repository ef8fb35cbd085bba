/**
 * A time series of one function's calls over the last half hour, in steps of ten seconds: when they were spawned, when a node accepted
 * them, and when they ended.
 *
 * From this, a reader can derive how many calls were waiting and running at any time, so no periodic sampling is needed.
 */
const STEP_MS = 10_000;
const STEP_COUNT = 180;
/** The columns of a step. The first is the step's own number, from 1. */
const [NUMBER, SPAWNED, ACCEPTED, ENDED, FAILED, RAN, MAX_RAN, COLUMNS] = [0, 1, 2, 3, 4, 5, 6, 7];
/** A scratch row that takes the counts of expired steps. It is never read. */
const SCRATCH_ROW = STEP_COUNT * COLUMNS;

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
	/** The ended calls that threw, were lost, or timed out. */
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
	readonly #rows = new Float32Array((STEP_COUNT + 1) * COLUMNS);

	/** Adds calls that had the same outcome. */
	add({ made, taken }: CallTimes, ended: number, failed: boolean, calls: number): void {
		const rows = this.#rows;
		const row = this.#rowOf(ended);
		rows[row + ENDED]! += calls;
		if (failed) rows[row + FAILED]! += calls;
		rows[this.#rowOf(made) + SPAWNED]! += calls;
		rows[this.#rowOf(taken ?? ended) + ACCEPTED]! += calls;
		if (taken === undefined) return;
		rows[row + RAN]! += (ended - taken) * calls;
		if (ended - taken > rows[row + MAX_RAN]!) rows[row + MAX_RAN] = ended - taken;
	}

	/** @param open the pending calls */
	read(now: number, open: readonly CallTimes[]): HistoryView {
		const last = numberOf(now);
		const columns = Array.from({ length: COLUMNS }, () => new Array<number>(STEP_COUNT).fill(0));
		for (let row = 0; row < SCRATCH_ROW; row += COLUMNS) {
			const at = this.#rows[row]! - last + STEP_COUNT - 1;
			if (at < 0 || at >= STEP_COUNT) continue;
			for (let column = SPAWNED; column < COLUMNS; column += 1) columns[column]![at] = this.#rows[row + column]!;
		}
		const note = (column: number, time: number): void => {
			const at = numberOf(time) - last + STEP_COUNT - 1;
			if (at >= 0) columns[column]![at]! += 1;
		};
		for (const { made, taken } of open) {
			note(SPAWNED, made);
			if (taken !== undefined) note(ACCEPTED, taken);
		}
		const [made, taken, ended] = [columns[SPAWNED]!, columns[ACCEPTED]!, columns[ENDED]!];
		const running = new Array<number>(STEP_COUNT).fill(open.filter((one) => one.taken !== undefined).length);
		const waiting = new Array<number>(STEP_COUNT).fill(open.length - running[0]!);
		for (let at = STEP_COUNT - 1; at > 0; at -= 1) {
			waiting[at - 1] = waiting[at]! - made[at]! + taken[at]!;
			running[at - 1] = running[at]! - taken[at]! + ended[at]!;
		}
		return {
			step: STEP_MS,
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
		const row = (number % STEP_COUNT) * COLUMNS;
		if (rows[row] === number) return row;
		if (rows[row]! > number) return SCRATCH_ROW;
		rows.fill(0, row, row + COLUMNS);
		rows[row + NUMBER] = number;
		return row;
	}
}

const numberOf = (time: number): number => Math.floor(time / STEP_MS) + 1;
