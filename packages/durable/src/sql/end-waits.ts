/** Waits for the ends of runs. Change hints carry short results, and say which other runs to look up. Those are looked up together. */
import { InFlight, isSkeinError, nextTurn } from "@skein/kernel";
import { unknownRun } from "../run-records.js";
import type { RunEnd } from "../run-store.js";
import type { ChangeHints, ShortResult } from "./exchange.js";
import type { RunState } from "./reads.js";

const MAX_LOOKUPS = 500;
const MAX_FRESH_RUNS = 10_000;

interface Wait {
	readonly resolve: (end: RunEnd) => void;
	readonly reject: (error: unknown) => void;
}

export class EndWaits {
	readonly #lookUp: (ids: readonly string[]) => Promise<readonly RunState[]>;
	readonly #waits = new InFlight<readonly Wait[], string>();
	/** The runs that may have ended since they were last looked up. */
	readonly #stale = new Set<string>();
	/** The latest new runs of this process that no hint has named. They are open, and need no lookup. */
	readonly #fresh = new InFlight<true, string>();
	#isLooking = false;

	constructor(lookUp: (ids: readonly string[]) => Promise<readonly RunState[]>) {
		this.#lookUp = lookUp;
	}

	/** Called before a run is stored whose id no other has had. */
	expect(id: string): void {
		if (this.#fresh.size >= MAX_FRESH_RUNS) this.#fresh.takeAll();
		this.#fresh.set(id, true);
	}

	/** @param isKnown whether this process has stored the run */
	wait(id: string, signal: AbortSignal | undefined, isKnown: boolean): Promise<RunEnd> {
		return new Promise((resolve, reject) => {
			signal?.throwIfAborted();
			const wait: Wait = { resolve, reject };
			this.#waits.set(id, [...(this.#waits.get(id) ?? []), wait]);
			// The signal belongs to the call that waits, so its listener goes with that call.
			signal?.addEventListener("abort", () => {
				this.#remove(id, [wait]);
				reject(signal.reason);
			});
			if (!isKnown || !this.#fresh.get(id)) this.onChange([id]);
		});
	}

	resolve(results: readonly ShortResult[]): void {
		for (const [id, name, bytes] of results) {
			const waits = this.#waits.get(id);
			if (waits === undefined) continue;
			const end: RunEnd = { status: "completed", function: name, bytes };
			for (const { resolve } of this.#remove(id, waits)) resolve(end);
		}
	}

	onChange(changed: ChangeHints["changed"]): void {
		if (changed === "all") this.#fresh.takeAll();
		for (const id of changed === "all" ? this.#waits.keys() : changed) {
			this.#fresh.delete(id);
			if (this.#waits.get(id) !== undefined) this.#stale.add(id);
		}
		if (this.#isLooking || this.#stale.size === 0) return;
		this.#isLooking = true;
		nextTurn(() => void this.#lookUpAll());
	}

	rejectAll(error: unknown): void {
		for (const { reject } of this.#waits.takeAll().flat()) reject(error);
	}

	async #lookUpAll(): Promise<void> {
		while (this.#stale.size > 0) {
			const ids: string[] = [];
			for (const id of this.#stale) if (this.#stale.delete(id) && ids.push(id) === MAX_LOOKUPS) break;
			await this.#settle(ids);
		}
		this.#isLooking = false;
	}

	async #settle(ids: readonly string[]): Promise<void> {
		// A caller that begins to wait after this may have retried the run meanwhile, and needs a lookup of its own.
		const asked = new Map(ids.map((id) => [id, this.#waits.get(id) ?? []]));
		try {
			for (const { id, end } of await this.#lookUp(ids)) {
				if (end !== undefined) for (const { resolve } of this.#remove(id, asked.get(id)!)) resolve(end);
				asked.delete(id);
			}
			for (const [id, waits] of asked) for (const { reject } of this.#remove(id, waits)) reject(unknownRun(id));
		} catch (error) {
			// One damaged run may be the cause, and the others must not fail with it.
			if (ids.length > 1 && isSkeinError(error, "SKEIN_DURABLE_FORMAT")) {
				await this.#settle(ids.slice(0, ids.length >> 1));
				return this.#settle(ids.slice(ids.length >> 1));
			}
			for (const [id, waits] of asked) for (const { reject } of this.#remove(id, waits)) reject(error);
		}
	}

	/** Returns `waits`. */
	#remove(id: string, waits: readonly Wait[]): readonly Wait[] {
		const all = this.#waits.get(id);
		const others = all === waits ? undefined : all?.filter((wait) => !waits.includes(wait));
		if (others !== undefined && others.length > 0) this.#waits.set(id, others);
		else this.#waits.delete(id);
		return waits;
	}
}
