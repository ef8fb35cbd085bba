/** Retries one run for `skein durable`, and applies a command to all runs that match its filters. */
import { type FoundRun, isRefusal, nameEffectsAfter, type RunStore, requireRun } from "@skein/durable/service";
import { isSkeinError, realDate } from "@skein/kernel";
import { UsageError } from "./parse-flags.js";
import { printError } from "./terminal.js";

/** A run that is refused does not keep the later ones from being changed. Returns how many were refused. */
export async function changeEach(runs: readonly FoundRun[], change: (id: string) => Promise<unknown>): Promise<number> {
	let refused = 0;
	for (const { id } of runs) {
		try {
			await change(id);
		} catch (error) {
			if (!(error instanceof UsageError || isRefusal(error))) throw error;
			const { message } = error;
			printError(`skein: ${message.includes(id) ? message : `${id}: ${message}`}`);
			refused += 1;
		}
	}
	return refused;
}

/** @param step a step that runs again, even if the function has handled its error */
export async function retryRun(store: RunStore, id: string, step: string | undefined): Promise<void> {
	if (step !== undefined) await removeStepErrors(store, id, step);
	try {
		await store.retry(id, realDate(), {});
	} catch (cause) {
		if (step === undefined || !isSkeinError(cause, "SKEIN_DURABLE_UNKNOWN")) throw cause;
		const { status } = await requireRun(store, id);
		// It is in the queue already, and its next attempt runs the step.
		if (status === "waiting") return;
		const problem = `${id}: the errors of step ${JSON.stringify(step)} were removed, but the run has changed meanwhile, and is ${status}`;
		throw new UsageError(`${problem}; \`skein durable show\` says whether the step has run again`, { cause });
	}
}

async function removeStepErrors(store: RunStore, id: string, step: string): Promise<void> {
	const effects = nameEffectsAfter((await store.history(id))?.journal ?? [], step);
	if (!(await store.retryStep(id, step)))
		throw new UsageError(`${id} has no failed step ${JSON.stringify(step)}, or has completed or been cancelled`);
	if (effects.length > 0)
		printError(
			`skein: ${id}: what the run did after the failure stays recorded: ${effects.join(", ")}. If that undid earlier steps, the run continues without their effects, because they are not repeated; in that case cancel it, or restore those effects`,
		);
}
