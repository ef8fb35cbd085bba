/** The TypeScript project that a command works on, with its distributed functions. */
import { statSync } from "node:fs";
import { join, resolve } from "node:path";
import type { ProjectFile, ProjectFunction, TypeEngine } from "@skein/macros/project";

export interface OpenedProject {
	/** The path of the `tsconfig.json`. */
	readonly config: string;
	readonly engine: TypeEngine;
	readonly described: readonly ProjectFile[];
	/** The files of the projects that it refers to, also indirectly. */
	readonly referred: readonly ProjectFile[];
	/** The functions of the project and of those that it refers to. */
	readonly functions: readonly ProjectFunction[];
}

/**
 * Returns the project after all those that it refers to, in the order in which `tsc -b` builds them.
 * @param project the path of the `tsconfig.json`, or of its directory
 * @throws SKEIN_MACRO_PROJECT, SKEIN_MACRO_SYNTAX and the other errors of the macro
 */
export async function openProjects(project = "tsconfig.json"): Promise<[...OpenedProject[], OpenedProject]> {
	// Only the commands that need a TypeScript compiler load one.
	const { createTsMorphEngine, describeProject } = await import("@skein/macros/project");
	const opened = new Map<string, OpenedProject>();
	const begun = new Set<string>();
	const open = (config: string): OpenedProject => {
		begun.add(config);
		const engine = createTsMorphEngine({ config });
		const references = engine.references();
		for (const one of references) if (!begun.has(one)) open(one);
		const described = describeProject(engine);
		const others = references.flatMap((one) => opened.get(one) ?? []);
		const referred = [...new Set(others.flatMap((one) => [...one.referred, ...one.described]))];
		const functions = [...referred, ...described].flatMap((one) => one.functions);
		const made = { config, engine, described, referred, functions };
		opened.set(config, made);
		return made;
	};
	const path = resolve(project);
	const last = open(statSync(path, { throwIfNoEntry: false })?.isDirectory() ? join(path, "tsconfig.json") : path);
	return [...[...opened.values()].slice(0, -1), last];
}
