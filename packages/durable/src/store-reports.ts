/** Stores the progress that the function of a run reports. */
import { errorMessage } from "@skein/kernel";
import type { ClaimedRun } from "./run-store.js";
import { valueBytes } from "./stored-record.js";

/** Resolves when the last report is stored. If reports come faster than they can be stored, only the latest one counts. */
export async function storeReports(
	run: ClaimedRun,
	reports: AsyncIterable<unknown>,
	node: { warn(problem: string): void },
): Promise<void> {
	let latest: Uint8Array | undefined;
	let storing: Promise<void> | undefined;
	const warn = (error: unknown): void => node.warn(`could not store the progress of ${run.id}: ${errorMessage(error)}`);
	const storeLatest = async (): Promise<void> => {
		for (let next = latest; next !== undefined; next = latest) {
			latest = undefined;
			await run.report(next).catch(warn);
		}
		storing = undefined;
	};
	try {
		for await (const report of reports) {
			latest = valueBytes.ofResult(report);
			storing ??= storeLatest();
		}
	} catch (error) {
		warn(error);
	}
	await storing;
}
