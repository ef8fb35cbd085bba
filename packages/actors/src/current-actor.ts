/** `currentActor()`: the context of the running actor. */
import { type Duration, parseDuration, SkeinError } from "@skein/kernel";
import { requireActor } from "@skein/registry";
import { findCurrentTask } from "@skein/runtime/seam";
import { ActorTurn } from "./actor-cell.js";
import type { ActorRef } from "./actor-refs.js";
import { createRef, RemoteActor } from "./actor-refs.js";
import { ActorTimer } from "./actor-timer.js";
import { broadcast } from "./events/broadcast.js";
import { IdentityActor } from "./identity/actor-of.js";
import { identityOf } from "./identity/identity.js";
import { callLimits, withRestarts } from "./message-limits.js";
import {
	type RemindArguments,
	type Reminder,
	type ReminderSchedule,
	type RemindMethod,
	remind,
	remindersOf,
} from "./reminders/reminders.js";
import { onStart } from "./start-hooks.js";
import { type ActorState, findState } from "./state/actor-state.js";
import { streamsOf } from "./stream-methods.js";

/** The context of a running actor: its reference, key, timers and reminders. `currentActor()` returns it. */
export interface CurrentActor<T = unknown> {
	/** The reference that the actor gives to others. If it awaits a call to itself, that call fails with SKEIN_ACTOR_DEADLOCK. */
	readonly ref: ActorRef<T>;
	/** The key of a keyed actor. Undefined for an actor from `spawnActor`. */
	readonly key: string | undefined;
	/** The value of its field `actorState(…)`. Undefined if the actor has no such field. */
	readonly state: ActorState<unknown> | undefined;
	/** This signal fires when the instance has ended. */
	readonly signal: AbortSignal;
	/**
	 * Registers asynchronous initialization. Call it in the constructor. `run` starts after the constructor, and all
	 * messages and timers wait until it has finished. If it throws, the actor fails to start, as if its constructor had
	 * thrown. It has the `timeout` (default 30 s) and `stopGrace` of the class. Several callbacks run in order.
	 *
	 * @throws SKEIN_CONFIG_INVALID outside of the constructor
	 * @example currentActor().onStart(async () => { this.db = await connect(); });
	 */
	onStart(run: () => unknown): void;
	/**
	 * Runs `run` periodically as a message of the actor, so never concurrently with another message. Each period starts
	 * when the previous run has ended. The timer is not persisted.
	 *
	 * @example currentActor().every("5s", () => this.refresh());
	 */
	every(period: Duration, run: () => unknown): ActorTimer;
	/** Runs `run` once after `delay`, as a message of the actor. The timer is not persisted; see `remind`. */
	after(delay: Duration, run: () => unknown): ActorTimer;
	/**
	 * Schedules a call of one of this actor's methods that survives restarts of the actor and of the cluster. Resolves
	 * when the reminder is persisted. It replaces an earlier reminder for the same method. Only keyed actors have
	 * reminders.
	 *
	 * @param when a delay, or a schedule by which the call repeats until the reminder is cancelled
	 * @throws SKEIN_CONFIG_INVALID, SKEIN_FUNCTION_OPTIONS for an invalid `cron` or `timeZone`, SKEIN_ACTOR_STATE, SKEIN_ACTOR_METHOD, SKEIN_CODEC_UNSENDABLE
	 * @example await currentActor().remind("renew", "30d", "basic");
	 * @example await currentActor().remind("tidy", { every: "1d" });
	 */
	remind<M extends RemindMethod<T>>(
		method: M,
		when: Duration | ReminderSchedule,
		...args: RemindArguments<T, M>
	): Promise<Reminder>;
	/** Resolves with this actor's reminders whose methods have not finished, the earliest first. */
	reminders(): Promise<readonly Reminder[]>;
	/**
	 * Sends an event to all who listen with `eventsOf` or through the gateway. It copies the event and returns at once. An
	 * event that is broadcast while a save is pending, as inside `update()`, waits for it and is dropped if the save fails.
	 *
	 * @throws SKEIN_ACTOR_EVENTS if the actor is not keyed or has ended, or the event exceeds 1 MiB; SKEIN_CODEC_UNSENDABLE
	 * @example currentActor().broadcast({ by: "ann", text: "hello" });
	 */
	broadcast(event: unknown): void;
}

/**
 * Returns the actor whose method or constructor calls this function.
 * @throws SKEIN_TASK_NONE elsewhere
 */
export function currentActor<T = unknown>(): CurrentActor<T> {
	const task = findCurrentTask();
	const turn = task?.heir;
	if (task === undefined || !(turn instanceof ActorTurn))
		throw new SkeinError("SKEIN_TASK_NONE", "currentActor() was called outside of an actor method");
	const { cell } = turn;
	const start = (delay: Duration, name: string, repeats: boolean, run: () => unknown): ActorTimer =>
		new ActorTimer({ cell, task, delay: parseDuration(delay, name), repeats, run });
	return {
		get ref() {
			const { id, of, node, generation, stay } = cell;
			const options = { id, entry: requireActor(of).entry, streams: streamsOf(of), limits: callLimits(of) };
			if (identityOf(id) !== undefined) return createRef<T>(new IdentityActor(options));
			const remote = new RemoteActor({ ...options, limits: withRestarts(options.limits, cell.isReplaceable) });
			remote.settle({ node, key: stay.key, home: stay.home, generation });
			return createRef<T>(remote);
		},
		get key() {
			return identityOf(cell.id)?.key;
		},
		get state() {
			return findState(cell);
		},
		get signal() {
			return cell.signal;
		},
		onStart: (run) => onStart(cell, run),
		every: (period, run) => start(period, "every", true, run),
		after: (delay, run) => start(delay, "after", false, run),
		remind: (method, when, ...args) => remind(cell, method, when, args),
		reminders: () => remindersOf(cell),
		broadcast: (event) => broadcast(cell, task, event),
	};
}
