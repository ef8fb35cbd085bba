/**
 * Refuses a second copy of Skein in one program. Each copy would have a default runtime, threads and a version of its
 * own, and would not know what the other one was told. Threads are not checked, because they import what the program
 * imports.
 */
import { fileURLToPath } from "node:url";
import { SkeinError } from "@skein/kernel";

const KEY = Symbol.for("skein.copy");
const realm = globalThis as unknown as Record<symbol, string | undefined>;

const here = fileURLToPath(new URL("../..", import.meta.url));
realm[KEY] ??= here;
if (realm[KEY] !== here) {
	throw new SkeinError(
		"SKEIN_RUNTIME_DUPLICATE",
		`this program loaded two copies of skein:\n  ${realm[KEY]}\n  ${here}\nInstall only one: \`npm ls skein\` shows which packages need which version; align them, then run \`npm dedupe\``,
		{ details: { copies: [realm[KEY], here] } },
	);
}
