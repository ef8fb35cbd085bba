/** Finds the distributed functions of one file and gives them their ids. Every pass over a file starts with this. */
import { dirname, relative } from "node:path";
import type { CallExpression } from "oxc-parser";
import { DATA_ENTRY } from "./find/find-datasets.js";
import { findFunctions, findOwnRegistrations } from "./find/find-functions.js";
import { findSendables } from "./find/find-sendables.js";
import type { FoundFunction } from "./find/found-function.js";
import { importedNames, mayHaveSpawnCalls, SOURCES } from "./find/imported-names.js";
import { defaultNames, type FoundErrorClass, findErrorClasses } from "./find/top-level.js";
import { requiredName } from "./slice/script-unit.js";
import { type ParsedModule, parseModule } from "./source/parse-module.js";
import { headSpan, positionsIn } from "./source/position.js";

export const DEFAULT_REGISTER_IMPORT = "skein/register-function";

export interface ScanInput {
	readonly code: string;
	/** An absolute path. */
	readonly file: string;
	readonly packageName: string;
	/** The directory of the package. Without it, no function gets a `fullId`. */
	readonly packageDirectory?: string | undefined;
	readonly registerImport?: string | undefined;
	/** Whether a result is needed even if nothing is found in the file. Default false. */
	readonly always?: boolean;
	/**
	 * For a program that is running already: a function without a name is then an error only when it is spawned.
	 * Default false.
	 */
	readonly leavesStrays?: boolean | undefined;
}

export type NamedFunction = FoundFunction & {
	readonly id: string;
	/** For a default export: the id that it has if other files of the package have one, too. */
	readonly fullId: string | undefined;
	readonly line: number;
	readonly column: number;
	/** The length of the first line of the declaration, from that column on. */
	readonly length: number;
};

export interface ScannedSource {
	readonly module: ParsedModule;
	/** `found` has every declaration, and `functions` those with a known id. */
	readonly found: readonly FoundFunction[];
	readonly functions: readonly NamedFunction[];
	readonly errorClasses: readonly (FoundErrorClass & { readonly fullId: string })[];
	/** The calls of `sendable` that run when the module is loaded. */
	readonly sendables: readonly CallExpression[];
	/** The imported names that register functions, in a module that was transformed before. */
	readonly registering: ReadonlySet<string>;
}

const EXTENDS_ERROR = /extends\s+[\w.$]*Error\b/;

const DECLARING = /\b(?:actor|spawnActor|actorOf|sendable)\b/;

const TAG = /@(?:distributed|actor)\b/;

/** Most files have nothing to do with Skein, and are not even parsed. */
export const mayConcernUs = (code: string): boolean =>
	code.includes("distributed") ||
	DECLARING.test(code) ||
	mayHaveSpawnCalls(code) ||
	code.includes(DATA_ENTRY) ||
	(code.includes("Error") && EXTENDS_ERROR.test(code));

/**
 * `undefined` for a file without functions, error classes and calls of `sendable`.
 * @throws SKEIN_MACRO_SYNTAX, SKEIN_MACRO_DECORATED_FUNCTION, SKEIN_MACRO_UNSUPPORTED, SKEIN_MACRO_CLOSURE
 */
export function scanSource(input: ScanInput): ScannedSource | undefined {
	const { code, file, always = false } = input;
	if (!always && !mayConcernUs(code)) return undefined;
	const module = parseModule({ file, code });
	const registerImport = input.registerImport ?? DEFAULT_REGISTER_IMPORT;
	// Other CommonJS files have nothing to do with Skein, even if they have classes of errors.
	const isOurs =
		TAG.test(code) || importedNames(module.program, new Set([...SOURCES, DATA_ENTRY, registerImport])).isImported;
	if (!always && module.isScript && !isOurs) return undefined;
	const registering = registeringNames(module, registerImport);
	const isTransformed = registering.size > 0;
	const found = isTransformed ? findOwnRegistrations(module) : findFunctions(module, input.leavesStrays);
	const errorClasses = (isTransformed ? [] : findErrorClasses(module.program)).map((one) => ({
		...one,
		fullId: `${input.packageName}/${placeOf(file, input.packageDirectory ?? dirname(file))}/${one.name}`,
	}));
	const sendables = findSendables(module.program);
	if (!always && found.length + errorClasses.length + sendables.length === 0) return undefined;
	const defaults = defaultNames(module.program);
	const positionAt = positionsIn(code);
	const functions = found.flatMap((one): NamedFunction[] => {
		const ids = idsOf(input, one, defaults);
		const { start, end } = headSpan(code, one.start);
		return ids === undefined ? [] : [{ ...one, ...ids, ...positionAt(start), length: end - start }];
	});
	return { module, found, functions, errorClasses, sendables, registering };
}

/** The methods of the actor classes that register themselves. They are at the position of their class. */
export const unregisteredMethods = ({ functions }: ScannedSource): NamedFunction[] =>
	functions.flatMap(({ methods = [], ...of }) => methods.map((one) => ({ ...of, ...one, id: one.explicitId! })));

/** The positions of what every slice of the module keeps. */
export const rootOffsets = ({ found, errorClasses, sendables }: ScannedSource): number[] =>
	[...found.filter(({ kind }) => kind !== "closure"), ...errorClasses, ...sendables].map(({ start }) => start);

/** Undefined for a function that registers itself under an id which is known only at run time. */
function idsOf(
	{ file, packageName, packageDirectory }: ScanInput,
	found: FoundFunction,
	defaults: ReadonlySet<string>,
): Pick<NamedFunction, "id" | "fullId"> | undefined {
	if (found.registration.how === "itself" && found.explicitId === undefined) return undefined;
	const id = found.explicitId ?? `${packageName}/${found.name}`;
	// The static methods and closures of a default export belong to it. Actors keep their id, by which their state is saved.
	const isDefault = defaults.has(found.name.replace(/[.~].*/, "")) && found.kind !== "actor" && found.kind !== "method";
	const hasFullId =
		found.explicitId === undefined && packageDirectory !== undefined && (isDefault || found.isStep === true);
	const fullId = hasFullId ? `${packageName}/${placeOf(file, packageDirectory)}/${found.name}` : undefined;
	return { id, fullId };
}

/** The directories of sources and of what compilers write. A function has one id, whichever of them a program runs. */
const ROOTS = /^(?:(?:src|source|lib|dist|build|out|output)\/)+/;

/** The path of a file in its package, without the extension. */
const placeOf = (file: string, packageDirectory: string): string =>
	relative(packageDirectory, file)
		.replaceAll("\\", "/")
		.replace(ROOTS, "")
		.replace(/\.[^./]+$/, "");

/** The names that a module imports to register functions, if it was transformed before. */
export function registeringNames(module: ParsedModule, source: string = DEFAULT_REGISTER_IMPORT): Set<string> {
	const { members, namespaces } = importedNames(module.program, new Set([source]));
	const names = new Set([...members.keys(), ...namespaces]);
	// Some bundlers import no name and write `require("skein/register-function").registerFunction(…)`.
	if (module.isScript && /\brequire\((["'`])([^"'`]+)\1\)\./.test(module.code) && module.code.includes(source)) {
		names.add(requiredName(source));
	}
	return names;
}
