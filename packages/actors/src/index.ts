import { type ActorHost, useActorHost } from "@skein/registry";
import "./actor-kind.js";
import { runActor } from "./run-actor.js";

useActorHost(() => runActor as ActorHost);

export { type ActorDecorator, type ActorOptions, actor } from "./actor.js";
export type { ActorEnd } from "./actor-call.js";
export type { ActorRef, ToldActor } from "./actor-refs.js";
export type { ActorTimer } from "./actor-timer.js";
export { actorsOf, type LivingActor } from "./actors-of.js";
export { type CurrentActor, currentActor } from "./current-actor.js";
export { type CurrentClient, currentClient } from "./current-client.js";
export { eventsOf } from "./events/events-of.js";
export { actorOf, type KeyedActorClass } from "./identity/actor-of.js";
export { mayHaveReminders } from "./reminders/reminder-record.js";
export type { RemindArguments, Reminder, ReminderSchedule, RemindMethod } from "./reminders/reminders.js";
export type { RestartRule } from "./restart-budget.js";
export { runActor } from "./run-actor.js";
export { killActor, spawnActor, stopActor, tell, watchActor } from "./spawn-actor.js";
export { type ActorLog, actorLog } from "./state/actor-log.js";
export { type ActorState, actorState } from "./state/actor-state.js";
export type { ActorStateOptions } from "./state/state-version.js";
export {
	type Child,
	type ChildOptions,
	type Children,
	type SupervisorOptions,
	type SupervisorRef,
	supervise,
} from "./supervise.js";
export { type Subscription, type Topic, topic } from "./topics/topic.js";
