/** Creates the errors with the code SKEIN_ACTOR_STATE. */
import { SkeinError } from "@skein/kernel";

export const stateError = (message: string): SkeinError => new SkeinError("SKEIN_ACTOR_STATE", message);

export const unnamedError = ({ name }: { readonly name: string }): SkeinError =>
	stateError(
		`${name}: an actor with several states saves them under their field names, so each must be an instance field that is set during construction and does not start with #`,
	);
