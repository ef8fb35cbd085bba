/**
 * What one attempt at a run waits for. The function is called from the top in each attempt, and gets the outcomes that are
 * stored again, in their order. `test/run-journal.test.ts` ends it at each point.
 *
 * J1  an outcome, a value or an error, is stored before the function gets it.
 * J2  stored outcomes come in the order in which they were stored, one in a turn of the loop. So each race has its winner again.
 * J3  a step whose outcome is stored does not run again. Others run when all stored outcomes are delivered.
 * J4  a run waits if no step runs, a sleep, a signal or another run is open, and the function has no work of its own in flight or
 *     awaits a wait that it has asked for since its last outcome. Then it gives back its place, and soon it is parked.
 * J5  it is an error if the function ends well without having asked for an outcome that is stored, or asks for another one instead.
 * J6  when a later attempt has begun, this one stores nothing and gets nothing.
 * J7  when the function fails, what had the stored errors after which it has asked for nothing new is tried again.
 * J8  steps that run when the function fails end before it is tried again.
 */
import { AsyncResource } from "node:async_hooks";
import { nextTurn } from "@skein/kernel";
import { valueBytes } from "../stored-record.js";
import { changed, graceSecondsFor, LONG, readOutcome } from "./changed-code.js";
import type { OwnWork } from "./own-work.js";
import { RunWait, type WaitOptions, type WaitState } from "./run-wait.js";
import type { JournalReplay } from "./step-watch.js";
import { type EntryGroup, findOrder, isNote, type JournalEntry, type NewEntry } from "./stored-journal.js";

/** In milliseconds. */
const SECOND = 1_000;
/** The same for a run that is only shown again, so that nobody waits for a minute. */
const SECOND_OF_REPLAY = 50;
const NOTHING = new Uint8Array();

export interface JournalOptions extends WaitOptions {
	readonly open: () => Promise<readonly JournalEntry[]>;
	/** Returns undefined if a later attempt has begun. */
	readonly add: (entry: NewEntry, last: number) => Promise<number | undefined>;
	/** Ends this attempt although the function goes on. */
	readonly park: () => void;
	/** Whether an outcome exists and is still being read. A run that parked then would be woken at once, and might never get it. */
	readonly isOutcomeInFlight?: () => Promise<boolean>;
	/** Called instead if a later attempt has begun. */
	readonly lose: () => void;
	readonly fail: (error: unknown) => void;
	/** Undefined if the function is not followed. Then it counts as working after each outcome. */
	readonly own?: OwnWork | undefined;
	/** Whether the code that calls this belongs to a step. */
	readonly isInStep?: () => boolean;
	/** Set if the run is only shown again. */
	readonly replay?: JournalReplay | undefined;
}

interface Wait {
	readonly resolve: (value: unknown) => void;
	readonly reject: (error: unknown) => void;
}

const WAITS: ReadonlySet<EntryGroup> = new Set<EntryGroup>(["sleep", "signal", "run"]);
const nameOf = ({ group, name }: Pick<NewEntry, "group" | "name">): string => `${group} ${JSON.stringify(name)}`;
const isWait = (id: string): boolean => WAITS.has(id.slice(0, id.indexOf(" ")) as EntryGroup);
const turn = (): Promise<void> => new Promise((over) => void nextTurn(over));

export class RunJournal {
	readonly #options: JournalOptions;
	readonly #waits = new Map<string, Wait>();
	/** What begins when all stored outcomes are delivered. */
	readonly #starts = new Map<string, () => void>();
	readonly #asked = new Set<string>();
	/** What steps have asked for and have not got yet. */
	readonly #inner = new Set<string>();
	/** How much was asked for when the function got each error, and the entry of each of them. */
	readonly #errors = new Map<unknown, { readonly entry: JournalEntry; readonly asked: number }>();
	/** Outcomes without an order, by name. */
	readonly #unordered = new Map<string, JournalEntry>();
	readonly #all: JournalEntry[] = [];
	#count = 0;
	#replay: Promise<void> | undefined;
	#isReplaying = true;
	#isOver = false;
	#isLost = false;
	#asksToWait = false;
	/** The steps and calls that are in flight. Each resolves when its outcome is stored. */
	readonly #working = new Set<Promise<void>>();
	#last = 0;
	#stored: Promise<void> = Promise.resolve();
	readonly #wait: RunWait;
	/** Tells the replay that the function has asked for something or has ended. */
	#tell = (): void => undefined;

	constructor(options: JournalOptions) {
		this.#options = options;
		this.#wait = new RunWait(options, { state: () => this.#state(), park: () => void this.#parkWhenStored() });
		if (options.own !== undefined) options.own.onChange = () => this.#wait.look();
	}

	/** What is stored about the run. */
	async entries(): Promise<readonly JournalEntry[]> {
		this.#replay ??= this.#replayAll();
		await this.#loaded;
		return this.#all;
	}

	/** @param start is called if there is no stored outcome. Then somebody stores one with `store`. */
	ask(group: EntryGroup, name: string | number, start: () => void): Promise<unknown> {
		const id = nameOf({ group, name });
		const { replay } = this.#options;
		const begin = replay === undefined ? start : () => replay.asks(id);
		this.#asked.add(id);
		this.#count += 1;
		if (this.#options.isInStep?.()) this.#inner.add(id);
		else if (WAITS.has(group)) this.#asksToWait = true;
		const outcome = new Promise((resolve, reject) => this.#waits.set(id, { resolve, reject }));
		if (this.#unordered.has(id)) nextTurn(() => this.#deliverUnordered());
		else if (this.#isReplaying) this.#starts.set(id, AsyncResource.bind(begin));
		// A branch that nobody waits for any more begins nothing.
		else if (!this.#isOver) begin();
		this.#replay ??= this.#replayAll();
		this.#tell();
		this.#wait.reset();
		return outcome;
	}

	/** Does the work, and stores how it ended. */
	async work(group: EntryGroup, name: string | number, body: () => unknown): Promise<void> {
		const stored = outcomeOf(body).then((outcome) => this.store({ group, name, ...outcome }));
		this.#working.add(stored);
		await stored;
		this.#working.delete(stored);
		this.#wait.reset();
	}

	/** Resolves when the entry is stored, and the function has got it. */
	store(entry: NewEntry): Promise<void> {
		this.#stored = this.#stored.then(async () => {
			if (this.#isLost) return;
			try {
				const beside = this.#waits.size - this.#inner.size - (this.#waits.has(nameOf(entry)) ? 1 : 0);
				const place = this.#inner.has(nameOf(entry)) ? { isInner: true as const } : { beside };
				const number = await this.#options.add(isNote(entry) ? entry : { ...entry, ...place }, this.#last);
				if (number === undefined) {
					this.#isLost = true;
					this.#options.lose();
					return;
				}
				this.#last = number;
				const stored = { ...entry, number };
				this.#all.push(stored);
				this.#deliver(stored);
			} catch (error) {
				this.#isLost = true;
				this.#options.fail(error);
			}
		});
		return this.#stored;
	}

	/**
	 * Called when the function has ended. Returns true if it would end with the same error again.
	 * @throws SKEIN_DURABLE_CHANGED
	 */
	async end(hasFailed: boolean, error?: unknown): Promise<boolean> {
		this.#isOver = true;
		this.#wait.reset();
		this.#tell();
		// A function that has failed on its way to a stored outcome is only tried again.
		await this.#replay?.catch((error: unknown) => {
			if (!hasFailed) throw error;
		});
		if (!hasFailed) return false;
		await Promise.all(this.#working);
		await this.#stored;
		const last = this.#errors.get(error);
		const stays = (of: { readonly asked: number } | undefined): boolean => of !== undefined && of.asked < this.#count;
		const seen = new Map([...this.#errors.values()].map((one) => [one.entry.number, one]));
		// What this attempt has not asked for is as an earlier one has left it.
		const isAgain = (entry: JournalEntry): boolean =>
			entry.failed === true && this.#asked.has(nameOf(entry)) && !stays(seen.get(entry.number));
		const again = this.#all.filter(isAgain);
		if (again.length > 0) {
			const bytes = valueBytes.ofResult(again.map(({ number }) => number));
			await this.store({ group: "again", name: again[0]!.number, bytes });
		}
		return stays(last);
	}

	/** Returns false if nobody waits for it. */
	#deliver(entry: JournalEntry): boolean {
		const id = nameOf(entry);
		const wait = this.#waits.get(id);
		if (wait === undefined) return false;
		this.#waits.delete(id);
		this.#starts.delete(id);
		this.#inner.delete(id);
		if (this.#isOver) return true;
		this.#options.replay?.gets(entry);
		this.#asksToWait = false;
		this.#options.own?.forgetWaits();
		const value = readOutcome(entry);
		if (entry.failed === true) {
			this.#errors.set(value, { entry, asked: this.#count });
			wait.reject(value);
		} else wait.resolve(value);
		this.#wait.reset();
		return true;
	}

	/** Delivers the oldest one that is waited for, so that races have their winners again as far as that is possible. */
	#deliverUnordered(): void {
		try {
			for (const [id, entry] of this.#unordered) if (this.#deliver(entry)) return void this.#unordered.delete(id);
		} catch (error) {
			this.#isLost = true;
			this.#options.fail(error);
		}
	}

	#open: (entries: readonly JournalEntry[]) => void = () => undefined;
	readonly #loaded = new Promise<readonly JournalEntry[]>((loaded) => {
		this.#open = loaded;
	});

	async #replayAll(): Promise<void> {
		try {
			const entries = await this.#options.open();
			this.#all.push(...entries);
			this.#last = Math.max(0, ...entries.map(({ number }) => number));
			this.#open(entries);
			const isOrdered = findOrder(entries);
			for (const entry of entries) if (!isNote(entry)) await this.#replayOne(entry, isOrdered(entry));
			await turn();
			this.#isReplaying = false;
			const starts = [...this.#starts.values()];
			this.#starts.clear();
			if (!this.#isOver) for (const begin of starts) begin();
			this.#wait.reset();
		} catch (error) {
			this.#isLost = true;
			if (this.#isOver) throw error;
			this.#options.fail(error);
		}
	}

	async #replayOne(entry: JournalEntry, isOrdered: boolean): Promise<void> {
		const { clock, replay } = this.#options;
		// Seconds are counted one by one, so the time in which the process stands still does not count.
		for (let seconds = 0; ; ) {
			await turn();
			if (this.#deliver(entry) || (this.#isOver && this.#asked.has(nameOf(entry)))) return;
			if (!isOrdered) return void this.#unordered.set(nameOf(entry), entry);
			const asked = [...this.#starts.keys()];
			if (this.#isOver) throw changed(nameOf(entry), asked);
			const grace = replay === undefined ? graceSecondsFor(entry, asked.length, this.#all) : LONG;
			if (asked.length > 0 && seconds >= grace) {
				await this.store({ group: "changed", name: entry.number, bytes: NOTHING });
				throw changed(nameOf(entry), asked);
			}
			// Runs whose code has changed must not keep others from their places.
			if (asked.length > 0 && replay === undefined) this.#wait.stay();
			await new Promise<void>((told) => {
				const timer = clock.schedule(replay === undefined ? SECOND : SECOND_OF_REPLAY, () => {
					seconds += 1;
					told();
				});
				this.#tell = () => {
					timer.cancel();
					told();
				};
			});
		}
	}

	#state(): WaitState {
		const { own, replay } = this.#options;
		if (this.#isOver || this.#isLost || this.#isReplaying || replay !== undefined) return "busy";
		// A step is never cut off, but what it waits for may need its place.
		if (this.#working.size > 0) return [...this.#inner].some(isWait) ? "works" : "busy";
		if (this.#waits.size === 0) return "busy";
		return (this.#asksToWait && own?.awaitsNewWait !== false) || own?.isWorking === false ? "waits" : "works";
	}

	async #parkWhenStored(): Promise<void> {
		if (await this.#options.isOutcomeInFlight?.()) return this.#wait.reset();
		// When a sleep was stored late, it may be over, and its end is stored next.
		for (let stored: unknown; stored !== this.#stored; ) {
			stored = this.#stored;
			await stored;
		}
		if (!this.#wait.isDue || this.#state() !== "waits") return this.#wait.reset();
		this.#isLost = true;
		this.#options.park();
	}
}

async function outcomeOf(body: () => unknown): Promise<Pick<NewEntry, "failed" | "bytes">> {
	try {
		return { bytes: valueBytes.ofResult(await body()) };
	} catch (error) {
		return { failed: true, bytes: valueBytes.ofError(error) };
	}
}
