/** Counts what operators watch of a node's actors. `skein_actors_…` in the metrics of Prometheus has these numbers. */
import type { Runtime } from "@skein/runtime";
import { callAt } from "@skein/runtime/seam";
import { listActors } from "./list-actors.js";

/** A busy thread has 1 s to respond. */
const TIMEOUT_MS = 2_000;

export class ActorMetrics {
	readonly counts = {
		activationsTotal: 0,
		activationFailuresTotal: 0,
		mailboxMessages: 0,
		mailboxMaxMessages: 0,
		savesTotal: 0,
		saveFailuresTotal: 0,
		saveConflictsTotal: 0,
		saveSecondsTotal: 0,
	};
	readonly #runtime: Runtime;

	constructor(runtime: Runtime) {
		this.#runtime = runtime;
	}

	countActivation(activation: Promise<unknown>): void {
		activation.then(
			() => (this.counts.activationsTotal += 1),
			() => (this.counts.activationFailuresTotal += 1),
		);
	}

	/** @param save resolves with undefined after a conflict */
	async countSave(save: Promise<number | undefined>): Promise<number | undefined> {
		const { clock } = this.#runtime;
		const start = clock.now();
		try {
			const revision = await save;
			if (revision === undefined) this.counts.saveConflictsTotal += 1;
			return revision;
		} catch (error) {
			this.counts.saveFailuresTotal += 1;
			throw error;
		} finally {
			this.counts.savesTotal += 1;
			this.counts.saveSecondsTotal += (clock.now() - start) / 1_000;
		}
	}

	/** Mailboxes are in the threads, and are counted only on request. While a thread does not respond, the numbers do not fall. */
	async measureMailboxes(hasActors: boolean): Promise<void> {
		const { counts } = this;
		if (!hasActors) return void Object.assign(counts, { mailboxMessages: 0, mailboxMaxMessages: 0 });
		const node = this.#runtime.nodes()[0]!.name;
		const here = callAt({ node }, { timeout: TIMEOUT_MS, background: true }, this.#runtime.place());
		const { messages, actors, silent } = await here.spawnFn(listActors);
		const isComplete = silent.length === 0;
		counts.mailboxMessages = Math.max(isComplete ? 0 : counts.mailboxMessages, messages);
		counts.mailboxMaxMessages = Math.max(
			isComplete ? 0 : counts.mailboxMaxMessages,
			...actors.map((one) => one.messages),
		);
	}
}
