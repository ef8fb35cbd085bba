/** What an actor does with its reminders: `currentActor().remind(…)` and `reminders()`. */
import { randomUUID } from "node:crypto";
import { realDate } from "@skein/kernel";
import { findFunction, requireActor } from "@skein/registry";
import { callHere } from "@skein/runtime/seam";
import type { ActorCell } from "../actor-cell.js";
import { findMethod } from "../find-method.js";
import { identityOf } from "../identity/identity.js";
import { callLimits } from "../message-limits.js";
import { refusal } from "../state/saved-fields.js";
import { decodeState, encodeState } from "../state/state-record.js";
import { cancelReminder, listReminders, setReminder } from "./reminder-calls.js";
import type { StoredReminder } from "./reminder-record.js";

/** A persisted call of an actor's method at a later time. `currentActor().remind()` creates it. */
export interface Reminder {
	/** The method that is called. */
	readonly method: string;
	/** When the method is due to be called. */
	readonly due: Date;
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

export async function remind(cell: ActorCell, method: string, delay: number, args: unknown[]): Promise<Reminder> {
	const { id, of } = cell;
	checkIdentity(id);
	findMethod(of, method);
	const stored = {
		actor: id,
		method,
		number: randomUUID(),
		due: realDate() + delay,
		module: findFunction(requireActor(of).entry)?.module,
		limits: callLimits(of),
		args: encodeState(args),
	};
	await callHere().spawnFn(setReminder, stored);
	return readable(stored);
}

export async function remindersOf({ id }: ActorCell): Promise<readonly Reminder[]> {
	checkIdentity(id);
	const all = await callHere().spawnFn(listReminders, id);
	return all.sort((one, other) => one.due - other.due).map(readable);
}

const readable = ({ actor, method, number, due, args }: StoredReminder): Reminder => ({
	method,
	due: new Date(due),
	args: decodeState(args) as unknown[],
	cancel: async () => void (await callHere().spawnFn(cancelReminder, actor, number)),
});

function checkIdentity(id: string): void {
	if (identityOf(id) === undefined)
		throw refusal("only keyed actors can have reminders; get one with actorOf(Class, key)");
}
