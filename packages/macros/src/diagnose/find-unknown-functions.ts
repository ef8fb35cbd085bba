/** Finds functions that a node would not know when they are called. */
import { findSpawnCalls, mayHaveSpawnCalls } from "../find/imported-names.js";
import type { ProjectFile } from "../project/describe-project.js";
import { isUserFile } from "../project/nearest-package.js";
import { type ScannedSource, scanSource } from "../scan-source.js";
import { parseModule } from "../source/parse-module.js";
import { headSpan } from "../source/position.js";
import type { DeclaredValue, TypeEngine } from "../types/type-engine.js";
import type { Diagnostic } from "./diagnostic.js";

/**
 * Finds calls of `spawnFn` and similar functions with a function of the project that is not distributed. Such a call
 * would fail at run time.
 */
export function findUndistributed(engine: TypeEngine, described: readonly ProjectFile[]): Diagnostic[] {
	const known = new Map(described.map((one) => [one.file, one]));
	// A package of the workspace does not belong to this project, but its functions are distributed anyway.
	const neighbours = new Map<string, ScannedSource | undefined>();
	const scanWorkspaceFile = (file: string): ScannedSource | undefined => {
		if (!neighbours.has(file)) neighbours.set(file, scanSource({ file, code: engine.read(file), packageName: "" }));
		return neighbours.get(file);
	};
	const isDistributed = ({ file, span }: DeclaredValue): boolean =>
		(known.get(file)?.scanned ?? scanWorkspaceFile(file))?.found.some(
			({ fn, kind }) => kind !== "closure" && fn.start >= span.start && fn.end <= span.end,
		) === true;
	return engine.files().flatMap((file) => {
		if (!isUserFile(file)) return [];
		const code = engine.read(file);
		if (!mayHaveSpawnCalls(code)) return [];
		const { program } = known.get(file)?.scanned.module ?? parseModule({ file, code });
		return findSpawnCalls(program).flatMap(({ spawned: expression }): Diagnostic[] => {
			if (!/^(?:Identifier|MemberExpression)$/.test(expression.type)) return [];
			const declared = engine.declarationOf(file, expression);
			// For a parameter or the result of a call, only running the program shows what it is.
			if (declared === undefined || !declared.isFunction || !isUserFile(declared.file)) return [];
			if (declared.file.endsWith(".d.ts") || isDistributed(declared)) return [];
			const name = code.slice(expression.start, expression.end);
			return [
				{
					code: "SKEIN_MACRO_NOT_DISTRIBUTED",
					severity: "error",
					file,
					span: { start: expression.start, end: expression.end },
					message: `${name} is not a distributed function, so other threads cannot find it; write \`const ${name.split(".").at(-1)} = distributed(…)\` or put /** @distributed */ before its declaration`,
				},
			];
		});
	});
}

/** Finds distributed functions in modules that no entry imports. No node would know them. */
export function findUnreachable(
	engine: TypeEngine,
	described: readonly ProjectFile[],
	entries: readonly string[],
): Diagnostic[] {
	const files = new Set(engine.files());
	// If none of the entries is in this project, it is built elsewhere from these files, and nothing is known about its
	// imports.
	if (!entries.some((entry) => files.has(entry))) return [];
	const reached = new Set<string>();
	const visit = (file: string): void => {
		if (reached.has(file)) return;
		reached.add(file);
		for (const imported of engine.imports(file)) visit(imported);
	};
	for (const entry of entries) visit(entry);
	return described
		.filter(({ file }) => !reached.has(file))
		.flatMap(({ file, scanned }) =>
			scanned.functions
				.filter(({ kind }) => kind !== "method")
				.map(({ name, start }): Diagnostic => {
					return {
						code: "SKEIN_MACRO_UNREACHABLE",
						severity: "warning",
						file,
						span: headSpan(scanned.module.code, start),
						message: `no entry imports this module, so no node will know ${name}; import it from an entry, or list it as one: \`entry\` in skein.config`,
					};
				}),
		);
}

const NAME = "skein";

/** Finds modules of a project that use another copy of `skein` than the rest. A program that imports both does not start. */
export function findCopies(engine: TypeEngine, described: readonly ProjectFile[]): Diagnostic[] {
	let first: string | undefined;
	// The copy of the project is the one that its outermost files use. A package inside may have another one.
	const outermostFirst = [...described].sort((a, b) => depthOf(a.file) - depthOf(b.file));
	return outermostFirst.flatMap(({ file, scanned }) =>
		scanned.module.program.body.flatMap((statement): Diagnostic[] => {
			if (statement.type !== "ImportDeclaration" || statement.source.value !== NAME) return [];
			const entry = engine.resolve(file, NAME);
			if (entry === undefined) return [];
			const copy = directoryOfCopy(entry);
			first ??= copy;
			if (copy === first) return [];
			const { start, end } = statement.source;
			return [
				{
					code: "SKEIN_RUNTIME_DUPLICATE",
					severity: "error",
					file,
					span: { start, end },
					message: `this is the copy of skein in ${copy}, but other modules of the project use the copy in ${first}; install it once: \`npm ls skein\` shows which packages require which version; align them, then run \`npm dedupe\``,
				},
			];
		}),
	);
}

/** The types of a copy are somewhere in its `dist` directory. */
const directoryOfCopy = (entry: string): string => entry.replace(/^(.*)[\\/]dist[\\/].*$/, "$1");

const depthOf = (file: string): number => file.split(/[\\/]/).length;
