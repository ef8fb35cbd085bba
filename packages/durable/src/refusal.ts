/** The error for a wrong option or argument. */
import { SkeinError } from "@skein/kernel";

/** @param caller the function that has got the value */
export const refusal = (option: string, wanted: string, value: unknown, caller = "durable()"): SkeinError =>
	new SkeinError(
		"SKEIN_FUNCTION_OPTIONS",
		`${caller}: ${option} must be ${wanted}, not ${value === "" ? '""' : String(value)}`,
		{ details: { option } },
	);
