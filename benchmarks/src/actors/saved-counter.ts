/** A keyed actor that saves at every call. */
import { actor, actorState } from "skein";

export class SavedCounter {
	readonly count = actorState(0);
	async increment(): Promise<number> {
		await this.count.update((count) => count + 1);
		return this.count.value;
	}
}
actor(SavedCounter, { id: "skein-benchmarks/SavedCounter", module: import.meta.url });
