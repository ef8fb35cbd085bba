/** Reads the options of `Runtime.shutdown`. */
import { type Duration, parseDuration, unknownOptionCheck } from "@skein/kernel";

/** In milliseconds. @throws SKEIN_CONFIG_INVALID */
export function shutdownGrace(options: { readonly grace?: Duration }): number {
	unknownOptionCheck<typeof options>({ grace: true })(options, "shutdown()");
	return parseDuration(options.grace ?? 0, "grace");
}
