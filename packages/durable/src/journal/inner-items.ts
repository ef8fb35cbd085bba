/** Finds what a finished inner step has written to the stream, so that the retry of the step around it can move that (P6 of `RunOutput`). */
import { spawnBlocking } from "@skein/runtime/seam";
import { durableCalls } from "../durable-calls.js";
import type { OutputItem } from "../run-store.js";
import { NOTHING, readWrote } from "./stored-journal.js";
import type { WaitHost } from "./wait-host.js";

export class InnerItems {
	readonly #execution: WaitHost;
	/** For each inner step: which of itself and the steps inside it have written. */
	readonly #writers = new Map<string, Set<string>>();
	/**
	 * The items and marks of inner steps before `#next`. They are retained, so that a retry around many steps reads the
	 * stream once.
	 */
	readonly #read = new Map<string, OutputItem[]>();
	#next: number | undefined;
	#cursor = 0;

	/** The journal must be loaded. */
	constructor(execution: WaitHost) {
		this.#execution = execution;
		for (const entry of execution.journal.entries!) {
			if (entry.group !== "wrote") continue;
			const [offset, ...around] = readWrote(entry);
			this.add(String(entry.name), offset, around);
		}
	}

	/** Called with the first item of each attempt. @param around the steps around this one, the outermost first */
	add(step: string, offset: number, around: readonly string[]): void {
		if (around.length === 0) return;
		this.#next ??= offset;
		if (!this.#read.has(step)) this.#read.set(step, []);
		for (const name of [...around.slice(1), step])
			this.#writers.set(name, (this.#writers.get(name) ?? new Set<string>()).add(step));
	}

	has(step: string): boolean {
		return this.#writers.has(step);
	}

	/**
	 * Returns marks for the items of the step and of those inside it, and then their copies.
	 * @param last the offset of the last stored item
	 */
	async move(movedBy: string, last: number): Promise<readonly Omit<OutputItem, "offset" | "position">[]> {
		await this.#readUpTo(last);
		const lists = [...this.#writers.get(movedBy)!].map((step) => this.#validItems(step, movedBy));
		const marks = lists.flatMap(([first]) =>
			first ? [{ step: first.step!, bytes: NOTHING, discardFrom: first.offset, movedBy }] : [],
		);
		const items = lists.flat().sort((one, other) => one.offset - other.offset);
		return [...marks, ...items.map(({ step, bytes }) => ({ step: step!, bytes, movedBy }))];
	}

	/** Ignores earlier moves by the same step, because a lost attempt may have stored only a part of one. */
	#validItems(step: string, movedBy: string): readonly OutputItem[] {
		let valid: OutputItem[] = [];
		for (const item of this.#read.get(step)!) {
			if (item.movedBy === movedBy) continue;
			if (item.discardFrom === undefined) valid.push(item);
			else valid = valid.filter(({ offset }) => offset < item.discardFrom!);
		}
		return valid;
	}

	async #readUpTo(last: number): Promise<void> {
		const execution = this.#execution;
		while (this.#next! <= last) {
			const page = await execution.request(() =>
				spawnBlocking(durableCalls.output, execution.run, this.#next!, this.#cursor),
			);
			// The run has ended, so the store refuses the move.
			if (page === undefined) return;
			this.#cursor = page.cursor;
			for (const item of page.items) {
				this.#next = item.offset + 1;
				if (item.step !== undefined) this.#read.get(item.step)?.push(item);
			}
		}
	}
}
