/**
 * Measures for how long a large buffer that moves to a thread blocks the event loops of the caller and of the thread.
 */
import { type Runtime, transfer } from "skein";
import { activeTime, lastByteOf } from "../functions.js";

/** The number of calls that do not count, because code is interpreted at first. */
const WARM = 200;
const MARK = 7;

export interface HeldLoops {
	/**
	 * The milliseconds for which the loop was busy in each call, in ascending order. Those of the thread include a
	 * small call.
	 */
	readonly caller: readonly number[];
	readonly thread: readonly number[];
}

/** @throws if the buffer did not arrive */
export async function holdLoops(runtime: Runtime, bytes: number, calls: number): Promise<HeldLoops> {
	const caller: number[] = [];
	const thread: number[] = [];
	for (let call = -WARM; call < calls; call += 1) {
		const buffer = new ArrayBuffer(bytes);
		new Uint8Array(buffer)[bytes - 1] = MARK;
		const before = await runtime.spawnFn(activeTime);
		const { active } = performance.eventLoopUtilization();
		const response = await runtime.spawnFn(lastByteOf, transfer(buffer));
		const held = performance.eventLoopUtilization().active - active;
		const after = await runtime.spawnFn(activeTime);
		if (response !== MARK) throw new Error("a wrong answer");
		if (call < 0) continue;
		caller.push(held);
		thread.push(after - before);
	}
	const ascending = (a: number, b: number): number => a - b;
	return { caller: caller.sort(ascending), thread: thread.sort(ascending) };
}
