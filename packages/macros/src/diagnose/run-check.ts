/** Keeps an internal error of a check that only warns from stopping a program or a build. */
import { errorMessage } from "@skein/kernel";

const reported = new Set<string>();

/** Returns undefined if the check throws. The first such error for a file becomes a warning. */
export function runCheck<T>(file: string, check: () => T): T | undefined {
	try {
		return check();
	} catch (error) {
		if (!reported.has(file)) {
			console.warn(
				`${file}: warning: Skein could not check this file, so warnings may be missing: ${errorMessage(error)}`,
			);
		}
		reported.add(file);
		return undefined;
	}
}
