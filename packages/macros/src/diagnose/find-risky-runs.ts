/** Finds durable functions that are non-deterministic on replay, or that lose work when they are suspended. */
import type { ProjectFile, ProjectFunction } from "../project/describe-project.js";
import { type ParsedModule, parseModule } from "../source/parse-module.js";
import type { TypeEngine } from "../types/type-engine.js";
import { readWorkflow, type Workflow } from "../workflow/read-workflow.js";
import type { Diagnostic } from "./diagnostic.js";
import { runCheck } from "./run-check.js";

export function findRiskyRuns(engine: TypeEngine, described: readonly ProjectFile[]): Diagnostic[] {
	const found = new Map<string, Diagnostic>();
	const read = createWorkflowReader(engine, described);
	for (const { name, workflow } of described.flatMap((one) => runCheck(one.file, () => read(one)) ?? [])) {
		// Without a step or a wait, nothing is stored that could differ.
		if (workflow.asks.length === 0) continue;
		for (const { file, span, message } of workflow.risks)
			found.set(`${file} ${span.start}`, {
				code: "SKEIN_MACRO_REPLAY",
				severity: "warning",
				file,
				span,
				message: `${name}: ${message}`,
			});
	}
	return [...found.values()];
}

export interface ProjectWorkflow extends Pick<ProjectFunction, "id" | "name" | "options"> {
	readonly workflow: Workflow;
}

/** The steps, signals and sleeps of a project's functions as durable calls. Only idempotent functions can be such calls. */
export function projectWorkflows(engine: TypeEngine, described: readonly ProjectFile[]): readonly ProjectWorkflow[] {
	return described.flatMap(createWorkflowReader(engine, described));
}

function createWorkflowReader(
	engine: TypeEngine,
	described: readonly ProjectFile[],
): (file: ProjectFile) => ProjectWorkflow[] {
	// Most projects have no such functions, and then nothing is read.
	if (!engine.files().some((file) => /skein\/durable/.test(engine.read(file)))) return () => [];
	const modules = new Map<string, ParsedModule>(described.map(({ file, scanned }) => [file, scanned.module]));
	const moduleOf = (file: string): ParsedModule => {
		const known = modules.get(file) ?? parseModule({ file, code: engine.read(file) });
		modules.set(file, known);
		return known;
	};
	return ({ functions }) =>
		functions
			.filter(({ kind, options }) => kind !== "method" && options.idempotent === true)
			.map((fn) => ({
				id: fn.id,
				name: fn.name,
				options: fn.options,
				workflow: readWorkflow({ engine, moduleOf }, fn),
			}));
}
