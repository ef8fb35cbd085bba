/**
 * Calls the methods of actors whose reminders are due. Each node does it for a share of the tables.
 *
 * R1  a reminder is in the store until its method has ended. So the method is called at least once, whatever restarts meanwhile.
 * R2  a node says in the store that it calls the method, and repeats that as long as the method runs. So no other node calls it, also not
 *     one that sees another cluster. If the node is gone, another one calls the method after `LEASE`.
 * R3  a reminder that was replaced or cancelled is not in the store any more, and no method is called for it.
 * R4  if a method throws an error, it is called again after growing pauses. If it was not reached, this goes on for ever.
 */
import { type Clock, errorMessage, isSkeinError, realDate, type Timer, wait } from "@skein/kernel";
import { findFunctionById } from "@skein/registry";
import type { Runtime } from "@skein/runtime";
import { type AddressedSpawns, callAt } from "@skein/runtime/seam";
import { learnClass } from "../actor-call.js";
import { createRef } from "../actor-refs.js";
import { IdentityActor } from "../identity/actor-of.js";
import { identityOf } from "../identity/identity.js";
import { NodeNames, ownersAmong } from "../identity/node-names.js";
import { decodeState } from "../state/state-record.js";
import { REMIND, type Waker } from "./reminder-calls.js";
import { nameOfTable, type StoredReminder, TABLES } from "./reminder-record.js";
import type { StoredReminders } from "./stored-reminders.js";

/** For so many milliseconds no other node calls the method, unless the node says it again. */
const LEASE = 60_000;
/** Milliseconds until a table is read again although nobody has told of a change. */
const LOOK_AGAIN = 20_000;
/** Milliseconds until the next attempt if the store or the actor was not reached. */
const RETRY = 5_000;
/** The pause after the first error of a method, in milliseconds. It is four times as long after each further one: 6 hours together. */
const PAUSE = 1_000;
const MAX_FAILURES = 8;
/** Milliseconds until the table is read again when a method has ended and others still run. */
const SOON = 50;
/** How many methods of one table are called at the same time. */
const AT_ONCE = 100;

/** After these events, the cluster has the same nodes as before. */
const NO_CHANGE: ReadonlySet<string> = new Set(["suspected", "changed", "replaced", "moved"]);

/** The errors after which nobody knows that the method has begun. */
const NOT_REACHED =
	/^SKEIN_(ACTOR_GONE|CLUSTER_SPLIT|FUNCTION_UNKNOWN|LINK_.*|RUNTIME_CLOSED|TASK_EVICTED|TASK_LOST|UNSCHEDULABLE)$/;

type AnyActor = Readonly<Record<string, (...args: unknown[]) => PromiseLike<unknown>>>;

interface Table {
	/** The reminders whose methods this node calls now, by their numbers. */
	readonly calls: Map<string, Promise<void>>;
	/** The table is read once at a time. */
	read: Promise<void>;
	timer: Timer | undefined;
}

export class ReminderWaker implements Waker {
	readonly #runtime: Runtime;
	readonly #clock: Clock;
	readonly #stored: StoredReminders;
	readonly #nodes: NodeNames;
	readonly #mayOpen: () => boolean;
	readonly #tables = Array.from(
		{ length: TABLES },
		(): Table => ({ calls: new Map(), read: Promise.resolve(), timer: undefined }),
	);
	#isOver = false;

	/** @param mayOpen whether the store costs nothing. A program without nodes opens another one only when an actor needs it */
	constructor(runtime: Runtime, stored: StoredReminders, mayOpen: () => boolean) {
		this.#runtime = runtime;
		this.#clock = runtime.clock;
		this.#stored = stored;
		this.#mayOpen = mayOpen;
		this.#nodes = new NodeNames(runtime, REMIND);
		this.#clock.schedule(0, () => void this.#watch());
	}

	callsTo(table: number): AddressedSpawns | undefined {
		const node = this.#nodes.nameOf(ownersAmong(this.#nodes.members())(nameOfTable(table)) ?? "");
		return node === undefined
			? undefined
			: callAt({ node }, { timeout: RETRY, background: true }, this.#runtime.place());
	}

	look(table: number): void {
		const own = this.#tables[table]!;
		own.read = own.read
			.then(() => this.#look(table))
			.then(
				(pause) => this.#lookIn(table, pause),
				() => this.#lookIn(table, RETRY),
			);
	}

	/** Reads all tables of this node. */
	async lookAtAll(): Promise<void> {
		const isAlone = this.#runtime.address === "";
		if (this.#isOver || !this.#ownsAny() || (isAlone && !this.#mayOpen())) return;
		try {
			if (await this.#stored.areThere()) for (const table of this.#owned()) this.look(table);
		} catch {
			this.#clock.schedule(RETRY, () => void this.lookAtAll());
		}
	}

	/** Resolves when the methods that were called have ended. No others are called any more. */
	async drain(): Promise<void> {
		this.close();
		// A read in flight may have leased reminders already. Those leases must not outlive the node.
		await Promise.all(this.#tables.map(({ read }) => read));
		await Promise.all(this.#tables.flatMap(({ calls }) => [...calls.values()]));
	}

	close(): void {
		this.#isOver = true;
		for (const { timer } of this.#tables) timer?.cancel();
	}

	/** Another node may have taken over a table, or this one. */
	async #watch(): Promise<void> {
		await this.#runtime.settled;
		void this.lookAtAll();
		for await (const { kind } of this.#runtime.events()) if (!NO_CHANGE.has(kind)) void this.lookAtAll();
	}

	#owned(): readonly number[] {
		return [...this.#tables.keys()].filter(this.#isOwn());
	}

	#ownsAny(): boolean {
		return [...this.#tables.keys()].some(this.#isOwn());
	}

	#isOwn(): (table: number) => boolean {
		const { self } = this.#nodes;
		const ownerOf = ownersAmong(this.#nodes.members());
		return (table) => ownerOf(nameOfTable(table)) === self;
	}

	#lookIn(table: number, pause: number | undefined): void {
		const own = this.#tables[table]!;
		own.timer?.cancel();
		if (pause !== undefined && !this.#isOver) own.timer = this.#clock.schedule(pause, () => this.look(table));
	}

	/** Resolves with the milliseconds until the table must be read again, or with undefined if this node has no part in it. */
	async #look(table: number): Promise<number | undefined> {
		const { calls } = this.#tables[table]!;
		const isOwner = this.#owned().includes(table);
		if (this.#isOver || (!isOwner && calls.size === 0)) return undefined;
		const isNext = ({ call, due, actor }: StoredReminder, now: number): boolean =>
			isOwner && due <= now && (call === undefined || call.until <= now) && this.#isKnown(actor);
		const before = await this.#stored.read(table);
		if (calls.size > 0 || before.some((one) => isNext(one, realDate()))) {
			const by = this.#nodes.self;
			const after = await this.#stored.change(table, (all) => {
				const now = realDate();
				let free = AT_ONCE - calls.size;
				return all.map((one) => {
					const isCalled = calls.has(one.number) && one.call?.by === by;
					if (!isCalled && (free <= 0 || !isNext(one, now))) return one;
					if (!isCalled) free -= 1;
					return { ...one, call: { by, until: now + LEASE } };
				});
			});
			for (const one of after)
				if (one.call?.by === by && !calls.has(one.number)) calls.set(one.number, this.#wake(table, one));
		}
		const now = realDate();
		const next = before.filter(({ due }) => due > now).map(({ due }) => due - now);
		return Math.min(LOOK_AGAIN, ...next);
	}

	/** A program without nodes does not wake actors of other programs that have the same store. */
	#isKnown(actor: string): boolean {
		return this.#runtime.address !== "" || findFunctionById(identityOf(actor)!.entry) !== undefined;
	}

	async #wake(table: number, reminder: StoredReminder): Promise<void> {
		// If the node began to stop while it stored the lease, it releases the reminder to the other nodes.
		const next = this.#isOver ? { ...reminder, call: undefined } : await this.#call(reminder);
		const change = (all: readonly StoredReminder[]): readonly StoredReminder[] =>
			all.flatMap((one) => (one.number !== reminder.number ? [one] : next === undefined ? [] : [next]));
		let isStored = false;
		while (!isStored) {
			try {
				await this.#stored.change(table, change);
				isStored = true;
			} catch {
				if (this.#isOver) break;
				await wait(this.#clock, RETRY);
			}
		}
		const { calls } = this.#tables[table]!;
		calls.delete(reminder.number);
		// Many methods may end together.
		this.#lookIn(table, calls.size === 0 ? 0 : SOON);
	}

	/** Resolves with the reminder for the next attempt, or with undefined if there is none. */
	async #call(reminder: StoredReminder): Promise<StoredReminder | undefined> {
		const { actor: id, method, module, limits, args, failures = 0 } = reminder;
		const { entry, key } = identityOf(id)!;
		const again = (pause: number, more: number) => ({
			...reminder,
			due: realDate() + pause,
			failures: failures + more,
			call: undefined,
		});
		try {
			const { fn } = learnClass(entry, module);
			const options = { id, entry: fn, streams: [], limits, by: this.#runtime.place() };
			await (createRef(new IdentityActor(options)) as AnyActor)[method]!(...(decodeState(args) as unknown[]));
			return undefined;
		} catch (error) {
			if (isSkeinError(error) && NOT_REACHED.test(error.code)) return again(RETRY, 0);
			const isLast = failures >= MAX_FAILURES;
			const why = errorMessage(error);
			const then = isLast ? "it will not be retried" : "it will be retried later";
			process.emitWarning(`${entry} ${JSON.stringify(key)}: the reminder for ${method} failed: ${why}; ${then}`, {
				type: "SkeinWarning",
			});
			return isLast ? undefined : again(PAUSE * 4 ** failures, 1);
		}
	}
}
