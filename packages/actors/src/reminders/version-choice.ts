/**
 * Chooses the version in which a reminder that does not repeat is stored. An actor on a node of 0.3.0 can list, cancel and replace only
 * reminders of version 1, and any actor may move to such a node.
 */
import type { Clock } from "@skein/kernel";

/** A node of 0.3.0 that has left may return, after a crash or in a rollback. Version 1 is only slower, so it stays in use for this long. */
const ROLLBACK_WINDOW_MS = 3_600_000;

export class VersionChoice {
	readonly #clock: Pick<Clock, "now">;
	readonly #findOldNodes: () => readonly string[];
	#hasOldNodes = false;
	#oldNodesLeftAt = Number.NEGATIVE_INFINITY;
	#hasChosenNew = false;

	/** @param findOldNodes returns the names of the members that know only version 1 */
	constructor(clock: Pick<Clock, "now">, findOldNodes: () => readonly string[]) {
		this.#clock = clock;
		this.#findOldNodes = findOldNodes;
	}

	/** Call this whenever the members may have changed. */
	update(): void {
		const [old] = this.#findOldNodes();
		if (old === undefined && this.#hasOldNodes) this.#oldNodesLeftAt = this.#clock.now();
		this.#hasOldNodes = old !== undefined;
		if (old === undefined || !this.#hasChosenNew) return;
		this.#hasChosenNew = false;
		process.emitWarning(
			`node ${old} runs Skein 0.3, which cannot read some of the stored reminders. They still fire, but an actor on that node can neither list, cancel nor replace them; upgrade the node`,
			{ type: "SkeinWarning", code: "SKEIN_ACTOR_STATE_FORMAT" },
		);
	}

	choose(): 1 | 2 {
		this.update();
		if (this.#hasOldNodes || this.#clock.now() - this.#oldNodesLeftAt < ROLLBACK_WINDOW_MS) return 1;
		this.#hasChosenNew = true;
		return 2;
	}
}
