/** Asks the home of a spawned actor why calls do not reach it. Calls that ask at the same time share one request. */
import type { Placer } from "@skein/runtime";
import { type AddressedSpawns, type AddressFinder, callAt } from "@skein/runtime/seam";
import { actorGone } from "./actor-call.js";
import { endedAgo, isStalled } from "./home-calls.js";

/** Limits how long a call waits for the response. */
const QUERY = { timeout: 1_000 };
const STALLED = "its actor cannot restart, because only a cordoned node could take it; uncordon that node, or add one";

export class HomeQueries {
	readonly #id: string;
	readonly #home: AddressedSpawns;
	#end: ReturnType<AddressFinder["findEnd"]>;
	#stall: Promise<Error | undefined> | undefined;

	constructor(id: string, home: string, by: Placer | undefined) {
		this.#id = id;
		this.#home = callAt({ node: home }, QUERY, by);
	}

	findEnd(): ReturnType<AddressFinder["findEnd"]> {
		this.#end ??= this.#home
			.spawnFn(endedAgo, this.#id)
			.outcome()
			.then((response) => {
				this.#end = undefined;
				const ago = response.status === "ok" ? response.value : undefined;
				return ago === undefined ? undefined : { ago, error: actorGone(this.#id) };
			});
		return this.#end;
	}

	findStall(): Promise<Error | undefined> {
		this.#stall ??= this.#home
			.spawnFn(isStalled, this.#id)
			.outcome()
			.then((response) => {
				this.#stall = undefined;
				return response.status === "ok" && response.value ? new Error(STALLED) : undefined;
			});
		return this.#stall;
	}
}
