/** `currentClient()`: the client of the gateway that has sent the running message. */
import { findCurrentTask } from "@skein/runtime/seam";
import { ActorTurn } from "./actor-cell.js";

/** The client on whose behalf the gateway calls an actor. */
export interface CurrentClient<Identity = unknown> {
	/** What `gateway.authorize` has returned for this client and this actor. */
	readonly identity: Identity;
}

/**
 * Returns the client whose call the actor is handling, or undefined if the call did not come through the gateway. Only that
 * one message has it: the constructor, the actor's timers and reminders, and the actors and tasks that it calls do not. Nor
 * does code that runs after the method has ended, so read it first, and do not treat undefined as trusted.
 *
 * @typeParam Identity what `gateway.authorize` returns, which is not checked
 * @example const name = currentClient<User>()?.identity.name;
 */
export function currentClient<Identity = unknown>(): CurrentClient<Identity> | undefined {
	const turn = findCurrentTask()?.heir;
	if (!(turn instanceof ActorTurn)) return undefined;
	// A callback that outlives its message, such as that of a shared connection, may be working for another client by now.
	return turn.task.isOver ? undefined : (turn.client as CurrentClient<Identity> | undefined);
}
