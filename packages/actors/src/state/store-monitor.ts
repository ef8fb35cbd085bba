/**
 * Knows whether this node can reach the actor store. It reads one record on demand, so a node that nobody probes sends
 * nothing. Failed saves do not count, because their cause may be the value.
 */
import { type Clock, errorMessage, type StateStore } from "@skein/kernel";

/** A store that has not responded to a check for this long counts as unreachable. */
const TIMEOUT_MS = 3_000;
/** The minimum time between two checks. */
const INTERVAL_MS = 1_000;
/** Nothing is stored under this name. */
const PROBE = "probe";

export class StoreMonitor {
	readonly #open: () => Promise<Pick<StateStore, "load">>;
	readonly #clock: Pick<Clock, "now">;
	/** When the last check started. Undefined while the node has not used the store. */
	#checkedAt: number | undefined;
	#isChecking = false;
	#failure: string | undefined;

	constructor(open: () => Promise<Pick<StateStore, "load">>, clock: Pick<Clock, "now">) {
		this.#open = open;
		this.#clock = clock;
	}

	/** Called when the node opens the store. From then on it depends on the store. */
	noteOpening(opening: Promise<unknown>): void {
		this.#checkedAt ??= Number.NEGATIVE_INFINITY;
		opening.catch((error: unknown) => {
			this.#failure = errorMessage(error);
		});
	}

	get isUp(): boolean {
		return this.#failure === undefined;
	}

	/** Why the store was unreachable at the last check. Starts the next check. */
	findProblem(): string | undefined {
		if (this.#checkedAt === undefined) return undefined;
		const age = this.#clock.now() - this.#checkedAt;
		if (!this.#isChecking && age >= INTERVAL_MS) void this.#check();
		else if (this.#isChecking && age >= TIMEOUT_MS) this.#failure ??= `no response within ${TIMEOUT_MS / 1_000} s`;
		return this.#failure;
	}

	async #check(): Promise<void> {
		this.#isChecking = true;
		this.#checkedAt = this.#clock.now();
		try {
			await (await this.#open()).load(PROBE);
			this.#failure = undefined;
		} catch (error) {
			this.#failure = errorMessage(error);
		}
		this.#isChecking = false;
	}
}
