/** The error for a wrong option or argument. */
import { SkeinError } from "@skein/kernel";

/** @param asked the function that has got the value */
export const refusal = (option: string, wanted: string, value: unknown, asked = "durable()"): SkeinError =>
	new SkeinError(
		"SKEIN_FUNCTION_OPTIONS",
		`${asked}: ${option} must be ${wanted}, not ${value === "" ? '""' : String(value)}`,
		{ details: { option } },
	);
