/** Creates the errors with the codes SKEIN_ACTOR_STATE and SKEIN_ACTOR_STATE_CONFLICT. */
import { SkeinError } from "@skein/kernel";
import type { Identity } from "../identity/identity.js";

export const stateError = (message: string): SkeinError => new SkeinError("SKEIN_ACTOR_STATE", message);

export const unnamedError = ({ name }: { readonly name: string }): SkeinError =>
	stateError(
		`${name}: an actor with several states saves them under their field names, so each must be an instance field that is set during construction and does not start with #`,
	);

export const conflictError = ({ entry, key }: Identity): SkeinError =>
	new SkeinError(
		"SKEIN_ACTOR_STATE_CONFLICT",
		`${entry} "${key}": another activation has saved the state in the meantime, or the store has lost a save; this activation stops, and the next call loads the saved state. Programs that share an actor store must be nodes of one cluster`,
	);
