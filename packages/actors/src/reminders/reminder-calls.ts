/** The functions by which actors set and find their reminders on their node, and by which nodes notify each other of new ones. */
import { distributed } from "@skein/registry";
import { currentCaller, currentService, type NodeService } from "@skein/runtime/seam";
import { identityOf } from "../identity/identity.js";
import { type Page, pageOf, type StoredReminder } from "./reminder-record.js";
import type { StoredReminders } from "./stored-reminders.js";

/** Fires reminders on this node. */
export interface Waker {
	/** Stores the reminder, and notifies the node that will fire it. Resolves with the time at which it is due. */
	add(reminder: StoredReminder): Promise<number>;
	/** Reads a page that has changed. */
	poll(page: Page): void;
	/** Polls all shards of this node. */
	pollAll(): Promise<void>;
}

interface HasReminders extends NodeService {
	readonly reminders: StoredReminders;
	readonly waker: Waker;
}

/** All nodes that fire reminders offer this function. */
export const REMIND_ID = "skein/actors/remind";
/** The nodes that know version 2 offer this function. */
export const POLL_BUCKET_ID = "skein/actors/look-at-reminder-bucket";

const service = { module: import.meta.url, service: "actors" };

function here(actor: string): HasReminders {
	currentCaller().checkCall(identityOf(actor)!.entry);
	return currentService<HasReminders>();
}

/** Stores the reminder, which replaces another one for the same method. One that repeats is first due after its `due`. */
export const setReminder = distributed(
	{ id: REMIND_ID, ...service },
	(reminder: StoredReminder): Promise<number> => here(reminder.actor).waker.add(reminder),
);

/** Removes the reminder with that number. */
export const cancelReminder = distributed(
	{ id: "skein/actors/cancel-reminder", ...service },
	(actor: string, number: string): Promise<void> => here(actor).reminders.cancel(actor, number),
);

export const listReminders = distributed(
	{ id: "skein/actors/reminders", ...service },
	(actor: string): Promise<StoredReminder[]> => here(actor).reminders.list(actor),
);

/** Called on the node that fires the actor's reminders of version 1, when there is a new one. */
export const pollReminders = distributed({ id: "skein/actors/look-at-reminders", ...service }, (actor: string): void =>
	here(actor).waker.poll({ shard: pageOf(actor).shard }),
);

/** The same for version 2. */
export const pollBucket = distributed({ id: POLL_BUCKET_ID, ...service }, (actor: string): void =>
	here(actor).waker.poll(pageOf(actor)),
);

export const TAKE_SHARDS_ID = "skein/actors/take-reminder-shards";

/** Called on the other nodes when one starts to stop. Releases before 0.4.0 do not have it. */
export const takeShards = distributed(
	{ id: TAKE_SHARDS_ID, ...service },
	(): void => void currentService<HasReminders>().waker.pollAll(),
);
