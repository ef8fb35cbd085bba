/** Measures `share` of 100 MB of numbers, which are freed again. With the option `read`, a call gets them in between. */
import { createRuntime } from "skein";
import { share } from "skein/objects";
import { LENGTH } from "../actors/workloads.js";
import { lastOf } from "../functions.js";
import type { Caller, ContestantOptions } from "../harness/contestant.js";

export async function open({ read }: ContestantOptions): Promise<Caller> {
	const runtime = await createRuntime({ pool: { threads: 1 } });
	const numbers = new Float64Array(LENGTH).fill(3);
	return {
		kind: "calls",
		async call() {
			await using shared = await runtime.run(() => share(numbers));
			return read === true ? (await runtime.spawnFn(lastOf, shared)) === 3 : shared.byteLength > numbers.byteLength;
		},
		accepts: (response) => response === true,
		close: () => runtime.shutdown(),
	};
}
