/** The keyed actor of the benchmarks, and the entry of their nodes. */
import { actor, actorState, currentTask } from "skein";
import { liveBytes } from "./heap-probe.js";

export class Player {
	readonly score = actorState(0);
	/** Changes the state without saving it. */
	play(): void {
		this.score.value += 1;
	}
	async playAndSave(): Promise<number> {
		await this.score.update((score) => score + 1);
		return this.score.value;
	}
	read(): { score: number; node: string } {
		return { score: this.score.value, node: currentTask().node };
	}
	heapOfThread(): number {
		return liveBytes();
	}
}
actor(Player, { id: "skein-benchmarks/Player", module: import.meta.url });
