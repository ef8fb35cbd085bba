/**
 * Applies the macro to one file: it finds the distributed functions, gives them ids, and writes their registration.
 *
 * It sees only syntax, and gets what is known about types from its caller. The same text, package and options always
 * give the same result, wherever the file is.
 */

import { fileURLToPath } from "node:url";
import MagicString, { type SourceMap } from "magic-string";
import type { Diagnostic } from "./diagnose/diagnostic.js";
import { findUnsharedState } from "./diagnose/find-unshared-state.js";
import { runCheck } from "./diagnose/run-check.js";
import {
	type Additions,
	additionsOf,
	type Emission,
	emitRegistrations,
	type GeneratedTypes,
} from "./emit/emit-registrations.js";
import { sourceNameOf } from "./find/find-sendables.js";
import type { FunctionKind, LiftRegistration } from "./find/found-function.js";
import { createIdIndex, type IdIndex } from "./id-index.js";
import { DEFAULT_REGISTER_IMPORT, rootOffsets, type ScannedSource, scanSource } from "./scan-source.js";
import { guardProgram } from "./slice/guard-program.js";
import type { Change } from "./slice/left-out.js";
import { leftOut } from "./slice/left-out.js";
import { closureNeeds, rootTest, sliceModule } from "./slice/slice-module.js";
import { MAY_READ_ARGUMENTS } from "./slice-query.js";
import type { ParsedModule } from "./source/parse-module.js";
import { macroError } from "./source/position.js";

export interface TransformInput {
	readonly code: string;
	/** An absolute path or a file URL. A query is ignored. */
	readonly file: string;
	readonly packageName: string;
	/** The directory of the package. It is needed for the ids of default exports. */
	readonly packageDirectory?: string | undefined;
	/** Keeps only the distributed functions and what they need. Default false. */
	readonly slice?: boolean | undefined;
	/** True if the program's entry imports the file without using a name from it, and this is a thread. Default false. */
	readonly isForEffect?: boolean | undefined;
	/** True if only worker threads get the result. Default false. */
	readonly isInThread?: boolean;
	/** True for a bundler, which finds files itself and does not know Skein's queries. Default false. */
	readonly isBundled?: boolean;
	/** True for the file with which the program was started. Default false. */
	readonly isEntry?: boolean | undefined;
	/** The module that exports `registerFunction` and `registerErrorClass`. Default `"skein/register-function"`. */
	readonly registerImport?: string;
	/** Added to the URL under which worker threads load the module: `SLICE_QUERY`, or nothing, which is the default. */
	readonly moduleSuffix?: string;
	/**
	 * Returns source text for the URL or path under which worker threads load the module. It replaces `import.meta.url`
	 * and the suffix, and is called only if the module has functions to register. `isScript` is true for CommonJS.
	 */
	readonly moduleUrl?: ((isScript: boolean) => string) | undefined;
	/**
	 * What was generated from the types of the functions, by id. By default nothing, and values are sent in the generic
	 * encoding.
	 */
	readonly types?: ReadonlyMap<string, GeneratedTypes> | undefined;
	/** Finds the module that exports a codec. By default each module has its own. */
	readonly importOf?: Emission["importOf"];
	/** Ignores functions that cannot have a name, because the program is running already. By default they are refused. */
	readonly leavesStrays?: boolean;
	/** Finds equal ids in different files. By default only this file is checked. */
	readonly index?: IdIndex;
}

export interface TransformedFunction {
	readonly id: string;
	/** `fib`, `Images.thumbnail` or `default`. */
	readonly name: string;
	readonly line: number;
	readonly column: number;
	readonly kind: FunctionKind;
}

export interface TransformResult {
	readonly code: string;
	/** JavaScript that belongs after the code. Empty without `types`. */
	readonly codecs: string;
	readonly map: SourceMap;
	readonly functions: readonly TransformedFunction[];
	/** True if the file is CommonJS. */
	readonly isScript: boolean;
	/** Statements that threads do not run, although they change what the file's functions use. */
	readonly leftOut: readonly Change[];
	/** About the variables that datasets and maps use. Threads do not repeat them. */
	readonly warnings: readonly Diagnostic[];
}

/**
 * `undefined` if there is nothing to do.
 * @throws SKEIN_MACRO_SYNTAX, SKEIN_MACRO_DECORATED_FUNCTION, SKEIN_MACRO_UNSUPPORTED, SKEIN_MACRO_CLOSURE,
 * SKEIN_MACRO_CLASH
 */
export function transformSource(input: TransformInput): TransformResult | undefined {
	const file = pathOf(input.file);
	const index = input.index ?? createIdIndex();
	const scanned = scanSource({ ...input, file, always: input.slice === true || input.isForEffect === true });
	if (scanned !== undefined)
		return rewrite(prepare(scanned, { ...input, index }), input.isInThread === true ? [] : checkState(scanned));
	// The file may have had functions before, and the index must forget them.
	index.record(file, []);
	if (input.isInThread !== true || !MAY_READ_ARGUMENTS.test(input.code)) return undefined;
	const imported = prepare(scanSource({ ...input, file, always: true })!, input, true);
	return imported.emission.text.hasChanged() ? rewrite(imported) : undefined;
}

/** Returns the warnings. @throws SKEIN_MACRO_CLOSURE */
function checkState(scanned: ScannedSource): Diagnostic[] {
	const found = runCheck(scanned.module.file, () => findUnsharedState(scanned)) ?? [];
	const error = found.find(({ severity }) => severity === "error");
	if (error === undefined) return found;
	const { start, end } = error.span;
	throw macroError("SKEIN_MACRO_CLOSURE", error.message, { ...scanned.module, offset: start, length: end - start });
}

/**
 * Adds only the conditions with which threads skip the program's work. This is for CommonJS, which needs no other change.
 * Lines keep their numbers.
 */
export function guardScript(code: string, file: string): string {
	if (!MAY_READ_ARGUMENTS.test(code)) return code;
	const scanned = scanSource({ code, file, packageName: "", always: true, leavesStrays: true })!;
	const text = new MagicString(code);
	const offsets = rootOffsets(scanned);
	guardProgram(scanned.module, text, {
		offsets,
		needs: new Set(),
		isForEffect: false,
		isImported: offsets.length === 0,
	});
	return text.toString();
}

type ScannedInput = Omit<TransformInput, "code" | "file">;

/**
 * Applies the macro to a file that was scanned already, for a compiler that has read it. Where it is enough to add code,
 * this returns only that, so that the compiler need not read the file again.
 * @param isScript whether the output is CommonJS
 */
export function transformForCompiler(
	scanned: ScannedSource,
	input: ScannedInput,
	isScript: boolean,
): Additions | TransformResult {
	const prepared = prepare(scanned, isScript ? { ...input, moduleUrl: () => "__filename" } : input);
	const { emission } = prepared;
	return (emission.text.hasChanged() ? undefined : additionsOf(emission, isScript)) ?? rewrite(prepared);
}

interface Prepared {
	readonly emission: Emission;
	readonly functions: ScannedSource["functions"];
	readonly findLeftOut: () => readonly Change[];
}

/**
 * Makes all changes to the text but the registrations.
 * @param isImported true for a module without functions that a thread loads
 */
function prepare(scanned: ScannedSource, input: ScannedInput, isImported = false): Prepared {
	const { module, errorClasses, registering } = scanned;
	const { types, importOf, index } = input;
	// The caller that has read the whole project has decided which functions need their full ids.
	const functions = scanned.functions.map((one) =>
		one.fullId !== undefined && types?.has(one.fullId) === true ? { ...one, id: one.fullId, fullId: undefined } : one,
	);
	index?.record(module.file, functions);
	const text = new MagicString(module.code);
	const closures = scanned.found.flatMap(({ registration }) => (registration.how === "lift" ? [registration] : []));
	// Closures must be moved out of their statements before a slice drops those.
	for (const closure of closures) liftClosure(module, text, closure);
	const offsets = rootOffsets(scanned);
	const sendables = registering.size > 0 ? [] : scanned.sendables;
	if (input.isBundled === true) keepClassNames(module, text, sendables);
	let skipped: readonly Change[] = [];
	if (input.slice !== true) {
		skipped = guardProgram(module, text, {
			offsets,
			needs: closureNeeds(closures),
			isForEffect: input.isForEffect === true,
			isImported,
		});
		// The main thread has warned of these.
		if (input.isInThread === true) skipped = skipped.filter(({ isWork }) => isWork !== true);
	} else {
		sliceModule(module, text, {
			offsets,
			closures,
			registering,
			marksEffects: input.isBundled !== true,
		});
	}
	const emission = {
		module,
		text,
		functions,
		errorClasses,
		hasSendables: sendables.length > 0,
		packageName: input.packageName,
		registerImport: input.registerImport ?? DEFAULT_REGISTER_IMPORT,
		moduleUrl: () =>
			input.moduleUrl?.(module.isScript) ?? (module.isScript ? "__filename" : moduleUrl(input.moduleSuffix ?? "")),
		types,
		importOf,
	};
	const findLeftOut = (): readonly Change[] =>
		input.isEntry === true
			? leftOut(module, { isRoot: rootTest({ offsets, registering }), needs: closureNeeds(closures) })
			: skipped;
	return { emission, functions, findLeftOut };
}

/** A bundler may rename a class, and differently in the program and in the file for threads. */
function keepClassNames({ program }: ParsedModule, text: MagicString, calls: ScannedSource["sendables"]): void {
	for (const call of calls) {
		const name = sourceNameOf(call, program);
		const { length } = call.arguments;
		if (name === undefined || length > 2) continue;
		text.appendLeft(call.arguments.at(-1)!.end, `${length === 1 ? ", undefined" : ""}, ${JSON.stringify(name)}`);
	}
}

/** The same for a module that `skein build` has written. Lines keep their numbers. */
export function withClassNames(code: string, file: string): string {
	const scanned = code.includes("registerClasses") ? scanSource({ code, file, packageName: "" }) : undefined;
	if (scanned === undefined || scanned.registering.size === 0) return code;
	const text = new MagicString(code);
	keepClassNames(scanned.module, text, scanned.sendables);
	return text.toString();
}

function rewrite({ emission, functions, findLeftOut }: Prepared, warnings: Diagnostic[] = []): TransformResult {
	const { module, text } = emission;
	const codecs = emitRegistrations(emission);
	return {
		code: text.toString(),
		codecs,
		map: text.generateMap({ source: module.file, includeContent: true, hires: "boundary" }),
		isScript: module.isScript,
		leftOut: findLeftOut(),
		warnings,
		functions: functions.map(({ id, name, line, column, kind }) => ({ id, name, line, column, kind })),
	};
}

const moduleUrl = (suffix: string): string =>
	suffix === "" ? "import.meta.url" : `new URL(${JSON.stringify(suffix)}, import.meta.url).href`;

function pathOf(file: string): string {
	if (!file.startsWith("file:")) return file.replace(/\?.*$/, "");
	const url = new URL(file);
	url.search = "";
	url.hash = "";
	return fileURLToPath(url);
}

const ARGUMENTS = "__skein_arguments";

/**
 * Moves a closure out of the call that spawns it, into a function at the end of the module that gets the captured
 * values as arguments: `spawnFn(() => f(a))` becomes `spawnFn(lifted, a)`, with `function lifted(a) { return (() =>
 * f(a))(); }`. `spawnMap` gets the function and the values as one argument.
 *
 * The closure's own text is moved, so that stack traces show the user's lines. Its line breaks also remain in the
 * original position, so that later lines keep their numbers.
 */
function liftClosure({ code }: ParsedModule, text: MagicString, closure: LiftRegistration): void {
	const { node, local, captures, argumentEnd, isMapped, takesArguments } = closure;
	const names = captures.map(({ name }) => name);
	const given = takesArguments ? [`...${ARGUMENTS}`] : [];
	const isBundled = isMapped && names.length > 0;
	const lifted = isBundled ? `{ skeinClosure: ${local}, captured: [${names.join(", ")}] }` : local;
	text.appendLeft(node.start, lifted + code.slice(node.start, node.end).replace(/[^\n]+/g, ""));
	text.move(node.start, node.end, code.length);
	if (names.length > 0 && !isBundled) text.appendRight(argumentEnd, `, ${names.join(", ")}`);
	text.appendRight(node.start, `\nfunction ${local}(${[...names, ...given].join(", ")}) { return (`);
	text.appendLeft(node.end, `)(${given.join("")}); }`);
}
