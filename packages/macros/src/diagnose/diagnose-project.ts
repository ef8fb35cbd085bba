/** Everything that the compiler can report about a project before it runs, in the order of files and positions. */
import type { ProjectFile } from "../project/describe-project.js";
import type { TypeEngine } from "../types/type-engine.js";
import type { Diagnostic } from "./diagnostic.js";
import { findCaptures } from "./find-captures.js";
import { findLeftOut } from "./find-left-out.js";
import { findRiskyRuns } from "./find-risky-runs.js";
import { findSkippedSetUp } from "./find-skipped-set-up.js";
import { findCopies, findUndistributed, findUnreachable } from "./find-unknown-functions.js";
import { findUnsharedState } from "./find-unshared-state.js";
import { findActorMethods, findUnsendable, findWrongOptions } from "./find-wrong-declarations.js";
import { runCheck } from "./run-check.js";

export interface DiagnoseInput {
	readonly engine: TypeEngine;
	readonly described: readonly ProjectFile[];
	/**
	 * Absolute paths of the modules from which programs and nodes start. If empty, they are unknown, and no function is
	 * reported as unreachable.
	 */
	readonly entries: readonly string[];
}

export function diagnoseProject(input: DiagnoseInput): Diagnostic[] {
	const { engine, described, entries } = input;
	const found = [
		...described.flatMap((file) => file.functions).flatMap(findUnsendable),
		...described.flatMap(findActorMethods),
		...described.flatMap(findWrongOptions),
		...described.flatMap((one) => runCheck(one.file, () => findCaptures(one)) ?? []),
		...described.flatMap((one) => runCheck(one.file, () => findUnsharedState(one.scanned)) ?? []),
		...described.filter(({ file }) => entries.includes(file)).flatMap(findLeftOut),
		...entries.flatMap(findSkippedSetUp),
		...findCopies(engine, described),
		...findRiskyRuns(engine, described),
		...findUndistributed(engine, described),
		...findUnreachable(engine, described, entries),
	];
	return found.sort((a, b) => (a.file === b.file ? a.span.start - b.span.start : a.file < b.file ? -1 : 1));
}
