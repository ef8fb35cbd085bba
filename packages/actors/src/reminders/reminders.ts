/** What an actor does with its reminders: `currentActor().remind(…)` and `reminders()`. */
import { randomUUID } from "node:crypto";
import { type Duration, parseDuration, realDate, SkeinError, temporalNameOf } from "@skein/kernel";
import { findFunction, requireActor } from "@skein/registry";
import { callHere, findCurrentTask } from "@skein/runtime/seam";
import { type ActorCell, ActorTurn } from "../actor-cell.js";
import { findMethod } from "../find-method.js";
import { identityOf } from "../identity/identity.js";
import { callLimits } from "../message-limits.js";
import { outliveReader } from "../outlive-abort.js";
import { stateError } from "../state/state-errors.js";
import { decodeState, encodeState } from "../state/state-record.js";
import { cancelReminder, listReminders, setReminder } from "./reminder-calls.js";
import type { Repetition, StoredReminder } from "./reminder-record.js";
import { withdraw } from "./withdrawn-reminders.js";

/** When a reminder repeats: at a fixed interval, or by a cron expression. */
export type ReminderSchedule =
	| {
			/** The interval. The first call is due one interval from now. */
			readonly every: Duration;
	  }
	| {
			/** Minute, hour, day of the month, month and day of the week, such as `"0 9 * * mon-fri"`. */
			readonly cron: string;
			/** The time zone of `cron`, such as `"Europe/Berlin"`. Default `"UTC"`. */
			readonly timeZone?: string;
	  };

/** A persisted call of an actor's method at a later time. `currentActor().remind()` creates it. */
export interface Reminder {
	/** The method that is called. */
	readonly method: string;
	/** When the method is due to be called. */
	readonly due: Date;
	/** How it repeats, with `every` in milliseconds. Absent if it is called once. */
	readonly schedule?: ReminderSchedule;
	/** The arguments that the method gets. */
	readonly args: readonly unknown[];
	/** Removes the reminder. A method that is already running continues. */
	cancel(): Promise<void>;
}

/** The names of the methods of `T`, or any name if the class is not known. */
export type RemindMethod<T> = unknown extends T
	? string
	: { [M in keyof T]: T[M] extends (...args: never) => unknown ? M : never }[keyof T] & string;

export type RemindArguments<T, M extends string> = T extends { readonly [_ in M]: (...args: infer A) => unknown }
	? A
	: unknown[];

/** @throws SKEIN_CONFIG_INVALID at once, if `when` is neither a duration nor a schedule */
export function remind(
	cell: ActorCell,
	method: string,
	when: Duration | ReminderSchedule,
	args: unknown[],
): Promise<Reminder> {
	return store(cell, method, timingOf(when, realDate()), args);
}

type Timing = Pick<StoredReminder, "due" | "repeat">;

async function store(cell: ActorCell, method: string, timing: Timing, args: unknown[]): Promise<Reminder> {
	const { id, of } = cell;
	checkIdentity(id);
	findMethod(of, method);
	// Code that sets a reminder at each start, or sets a schedule again, must not skip the call that is due.
	const turn = findCurrentTask()?.heir;
	const withdraws = turn instanceof ActorTurn && turn.method !== undefined && timing.repeat === undefined;
	const stored = {
		actor: id,
		method,
		number: randomUUID(),
		...timing,
		module: findFunction(requireActor(of).entry)?.module,
		limits: callLimits(of),
		...(withdraws && { withdraws }),
		args: encodeState(args),
	};
	if (withdraws) withdraw(cell, method, stored.number);
	return toReminder(cell, { ...stored, due: await outliveReader(() => callHere().spawnFn(setReminder, stored)) });
}

function timingOf(when: Duration | ReminderSchedule, now: number): Timing {
	if (typeof when !== "object" || when === null || temporalNameOf(when) !== undefined)
		return { due: now + parseDuration(when as Duration, "remind") };
	const { every, cron, timeZone, ...others } = when as Readonly<Record<string, unknown>>;
	const isPlain = Object.keys(others).length === 0;
	if (isPlain && every !== undefined && cron === undefined && timeZone === undefined) {
		const interval = Math.round(parseDuration(every as Duration, "remind: every"));
		if (interval === 0) throw new SkeinError("SKEIN_CONFIG_INVALID", "remind: every must be at least 1 ms");
		return { due: now, repeat: { every: interval, from: now } };
	}
	const zone = timeZone ?? "UTC";
	if (isPlain && every === undefined && typeof cron === "string" && typeof zone === "string")
		return { due: now, repeat: { cron, timeZone: zone } };
	const message = `remind: ${JSON.stringify(when)} is not a duration or a schedule; use "1h", { every: "1h" } or { cron: "0 9 * * *", timeZone: "Europe/Berlin" }`;
	throw new SkeinError("SKEIN_CONFIG_INVALID", message);
}

const scheduleOf = (repeat: Repetition): ReminderSchedule => ("every" in repeat ? { every: repeat.every } : repeat);

export async function remindersOf(cell: ActorCell): Promise<readonly Reminder[]> {
	const { id } = cell;
	checkIdentity(id);
	const all = await outliveReader(() => callHere().spawnFn(listReminders, id));
	return all.sort((one, other) => one.due - other.due).map((one) => toReminder(cell, one));
}

const toReminder = (cell: ActorCell, { actor, method, number, due, repeat, args }: StoredReminder): Reminder => ({
	method,
	due: new Date(due),
	...(repeat && { schedule: scheduleOf(repeat) }),
	args: decodeState(args) as unknown[],
	async cancel() {
		withdraw(cell, method);
		await outliveReader(() => callHere().spawnFn(cancelReminder, actor, number));
	},
});

function checkIdentity(id: string): void {
	if (identityOf(id) === undefined)
		throw stateError("only keyed actors can have reminders; get one with actorOf(Class, key)");
}
