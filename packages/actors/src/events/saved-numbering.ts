/**
 * Carries the numbering of events, but not the events, from the last node that stops to the next one that starts. It is one JSON record in
 * the actor store. A node deletes the record before it uses it, so a series has one writer, and does not continue after a crash.
 */
import { errorMessage, isClusterNode, type StateStore } from "@skein/kernel";
import type { Runtime } from "@skein/runtime";

export interface Numbering {
	/** Undefined if these are not all logs of the node. */
	readonly epoch: string | undefined;
	readonly logs: readonly (readonly [id: string, series: string, last: number])[];
}

/** Below the largest value of every store. */
const MAX_RECORD_BYTES = 900_000;

export class SavedNumbering {
	/** True once a record was found, or an actor has saved its state. Otherwise the node leaves no trace in the store. */
	#shouldSave = false;
	#hasFailed = false;
	#hasWarned = false;
	readonly #runtime: () => Runtime;
	readonly #store: () => Promise<StateStore>;

	constructor(runtime: () => Runtime, store: () => Promise<StateStore>) {
		this.#runtime = runtime;
		this.#store = store;
	}

	/** Called when an actor saves its state. A record that could not be taken is outdated by now, so it is removed. */
	noteSave(): void {
		this.#shouldSave = true;
		if (this.#hasFailed) void this.take();
	}

	async take(): Promise<Numbering | undefined> {
		this.#hasFailed = false;
		try {
			const store = await this.#store();
			const saved = await store.load(this.#name);
			if (saved === undefined || !(await store.delete(this.#name, saved.revision))) return undefined;
			this.#shouldSave = true;
			const record = JSON.parse(Buffer.from(saved.bytes).toString()) as Numbering & { version: number };
			return record.version === 1 ? record : undefined;
		} catch (error) {
			this.#hasFailed = true;
			return this.#warn("read", error);
		}
	}

	/** Of several nodes that stop together, the first one succeeds. */
	async save({ epoch, logs }: Numbering): Promise<void> {
		if (!this.#shouldSave) return;
		const bytes = Buffer.from(JSON.stringify({ version: 1, epoch, logs }));
		if (bytes.length > MAX_RECORD_BYTES)
			return this.save({ epoch: undefined, logs: logs.slice(Math.ceil(logs.length / 4)) });
		try {
			await (await this.#store()).save(this.#name, bytes, 0);
		} catch (error) {
			this.#warn("saved", error);
		}
	}

	/** A program is the only member while its only node restarts, and must not take that node's record. */
	get #name(): string {
		return isClusterNode(this.#runtime().nodes()[0]!) ? "numbering" : "programnumbering";
	}

	#warn(what: string, error: unknown): undefined {
		if (this.#hasWarned) return;
		this.#hasWarned = true;
		const message = `the numbering of actors' events could not be ${what}, so listeners may report a gap: ${errorMessage(error)}`;
		process.emitWarning(message, "SkeinWarning");
	}
}
