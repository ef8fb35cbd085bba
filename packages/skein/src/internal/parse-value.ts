/** Reads a value that a user has typed on a command line or into the dashboard. */
import { parseUntypedJson } from "@skein/gateway/json";

/**
 * Returns the value of JSON, and any other string as it is.
 * @throws SKEIN_CONTRACT_VIOLATION for an integer that a number would round
 */
export function parseValue(text: string): unknown {
	try {
		return parseUntypedJson(text);
	} catch (error) {
		if (error instanceof SyntaxError) return text;
		throw error;
	}
}
