/** These functions run work at the end of this turn of the event loop, or in the next one. */

/** This is Node's own function, taken before a test can replace it with a fake. */
const { setImmediate } = globalThis;

/** Runs `callback` in the next turn of the loop. */
export const nextTurn = (callback: () => void): unknown => setImmediate(callback);

/**
 * `then` on this promise creates a microtask without the resource object that `queueMicrotask` creates for each one.
 */
const resolved = Promise.resolve();

const { nextTick } = process;

/** Runs `callback` when no microtask is left, before the event loop continues. What is pending by then really waits. */
export function afterMicrotasks(callback: () => void): void {
	void resolved.then(() => nextTick(callback));
}

/** The waiting steps are the entries from `next` to `end`. The array is reused for later turns. */
const steps: ((() => void) | undefined)[] = [];
let next = 0;
let end = 0;

/**
 * Runs a step once the synchronous work of this turn is over, such as sending the frames that were written in it. One
 * microtask runs all steps, in the order in which they were scheduled, including steps that another step schedules. When a
 * step throws, the others still run.
 */
export function atTurnEnd(step: () => void): void {
	if (end === 0) void resolved.then(run);
	steps[end] = step;
	end += 1;
}

function run(): void {
	try {
		while (next < end) {
			const step = steps[next]!;
			steps[next] = undefined;
			next += 1;
			step();
		}
	} finally {
		if (next < end) void resolved.then(run);
		else next = end = 0;
	}
}
