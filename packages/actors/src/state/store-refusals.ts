/** How a node refuses an actor because it has another store. Only a constructor shows whether a class saves. */
import { isSkeinError, SkeinError } from "@skein/kernel";

/** What a node passes to the thread of an actor that must not save there. */
export interface Refusal {
	readonly message: string;
	/** The instance of the node. */
	readonly refusedBy: string;
}

export const refusalError = ({ message, refusedBy }: Refusal): SkeinError =>
	new SkeinError("SKEIN_CONFIG_INVALID", message, { details: { key: "actors.store", refusedBy } });

/** Returns the instance of the node that has refused an actor with this error. */
export const refuserOf = (error: unknown): string | undefined =>
	isSkeinError(error, "SKEIN_CONFIG_INVALID") ? (error.details.refusedBy as string | undefined) : undefined;
