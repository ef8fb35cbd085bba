/**
 * Refuses a second copy of Skein in one program. Each copy would have a default runtime, threads and a version of its
 * own, and would not know the other one's state. Threads are not checked, because they import what the program
 * imports.
 */
import { fileURLToPath } from "node:url";
import { globalSlot, SkeinError } from "@skein/kernel";

const here = fileURLToPath(new URL("../..", import.meta.url));
const first: string = globalSlot("skein.copy", () => here);
if (first !== here) {
	throw new SkeinError(
		"SKEIN_RUNTIME_DUPLICATE",
		`this program loaded two copies of skein:\n  ${first}\n  ${here}\nInstall only one: \`npm ls skein\` shows which packages need which version; align them, then run \`npm dedupe\``,
		{ details: { copies: [first, here] } },
	);
}
