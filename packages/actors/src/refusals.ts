/** Tells a node's refusal from its loss. */
import { isSkeinError, type SkeinError, warnOnce } from "@skein/kernel";

/** True for an error that a retry would only repeat. All others mean that the node has gone or is stopping. */
export const isRefusal = (error: unknown): error is SkeinError =>
	isSkeinError(error) && /^SKEIN_(ACCESS_DENIED|NODE_OVERLOADED|CODEC_\w+)$/.test(error.code);

/** For a request whose caller does not learn its outcome. */
export function warnOfRefusal(what: string, error: unknown): void {
	if (isRefusal(error)) warnOnce(`${what} was refused: ${error.message}`, error.code, what);
}
