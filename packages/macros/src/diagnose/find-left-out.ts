/**
 * Finds statements of an entry that change something which its functions use. Threads do not run these statements, so
 * the change has no effect there.
 */
import type { ProjectFile } from "../project/describe-project.js";
import { rootOffsets } from "../scan-source.js";
import type { Change } from "../slice/left-out.js";
import { leftOut } from "../slice/left-out.js";
import { closureNeeds, rootTest } from "../slice/slice-module.js";
import type { Diagnostic } from "./diagnostic.js";

export function findLeftOut({ file, scanned }: Pick<ProjectFile, "file" | "scanned">): Diagnostic[] {
	const { module, found, registering } = scanned;
	const closures = found.flatMap(({ registration }) => (registration.how === "lift" ? [registration] : []));
	const offsets = rootOffsets(scanned);
	const choice = { isRoot: rootTest({ offsets, registering }), needs: closureNeeds(closures) };
	return leftOut(module, choice).map((one) => leftOutWarning(file, one));
}

export const leftOutWarning = (file: string, change: Change): Diagnostic => ({
	code: "SKEIN_MACRO_LEFT_OUT",
	severity: "warning",
	file,
	span: change.span,
	message: `this statement runs only on the main thread, so functions that use "${change.name}" do not see its effect in worker threads; ${adviceFor(change)}`,
});

function adviceFor({ name, runsCommands, isWork, isHoisted }: Change): string {
	if (runsCommands === true) return "pass the options to the function as an argument: spawnFn(fn, options)";
	if (isHoisted === true)
		return "this var belongs to the module, so closures do not capture it: declare it with let or const, or pass it as an argument";
	return `${isWork === true ? "" : "move both to a separate module, or "}initialize "${name}" where it is declared`;
}
