/**
 * Turns TypeScript into JavaScript that this version of Node can run. Types and decorators are handled as the project's
 * compiler options say.
 */

import { createRequire } from "node:module";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import remapping from "@jridgewell/remapping";
import { SkeinError, withoutStack } from "@skein/kernel";
import type { Options as SwcOptions, transformSync } from "@swc/core";
import type { JsxOptions, TransformOptions, transformSync as transform } from "oxc-transform";
import type TypeScript from "typescript";
import type { CompilerOptions } from "../project/compiler-options.js";
import { parseModule } from "../source/parse-module.js";
import { macroError, type SourceText } from "../source/position.js";
import { field, forEachChild, type SyntaxNode } from "../source/syntax-node.js";
import type { Step, StripInput } from "./to-commonjs.js";
import { toCommonJs } from "./to-commonjs.js";

interface Oxc {
	readonly transformSync: typeof transform;
}

/** Only `using` is translated, so that a program also starts on an engine that lacks it. */
const TARGET = "es2025";
const HELPER = /"@oxc-project\/runtime\/helpers\/(\w+)"/g;

const require = createRequire(import.meta.url);

/**
 * Functions that translated code calls. Only legacy decorators and `using` need them with this target. In `dist` they are
 * files of Skein.
 */
const HELPERS: Readonly<Record<string, () => string>> = {
	decorate: () => require.resolve("@oxc-project/runtime/helpers/decorate"),
	decorateMetadata: () => require.resolve("@oxc-project/runtime/helpers/decorateMetadata"),
	decorateParam: () => require.resolve("@oxc-project/runtime/helpers/decorateParam"),
	usingCtx: () => require.resolve("@oxc-project/runtime/helpers/usingCtx"),
};

/** @throws SKEIN_MACRO_SYNTAX, SKEIN_MACRO_DECORATOR */
export function stripTypes(input: StripInput): string {
	const steps = [withoutTypes(input)];
	const next = (step: Step | undefined): void => void (step !== undefined && steps.unshift(step));
	if (input.compilerOptions.experimentalDecorators !== true) next(lowerDecorators(steps[0]!.code, input));
	if (input.format === "commonjs") next(toCommonJs(steps[0]!.code));
	return steps[0]!.code + mapComment(steps, input);
}

function withoutTypes(input: StripInput): Step {
	// This is loaded at the first use, because a program in JavaScript never needs it.
	const { transformSync } = require("oxc-transform") as Oxc;
	const { code, map, errors } = transformSync(input.file, input.code, optionsFor(input));
	if (errors[0] !== undefined) throw syntaxError(input, errors[0].message);
	// The user's modules cannot import Skein's dependencies by name.
	const specifierOf = (path: string): string => (input.format === "commonjs" ? path : pathToFileURL(path).href);
	return { code: code.replace(HELPER, (_, name: string) => JSON.stringify(specifierOf(HELPERS[name]!()))), map };
}

function optionsFor({ file, format, compilerOptions }: StripInput): TransformOptions {
	const defines = definesFields(compilerOptions);
	const { experimentalDecorators, emitDecoratorMetadata, verbatimModuleSyntax } = compilerOptions;
	return {
		lang: file.endsWith("x") ? "tsx" : "ts",
		sourceType: format === "module" ? "module" : "unambiguous",
		target: TARGET,
		sourcemap: true,
		assumptions: { setPublicClassFields: !defines },
		typescript: {
			onlyRemoveTypeImports: verbatimModuleSyntax === true,
			removeClassFieldsWithoutInitializer: !defines,
		},
		decorator: {
			legacy: experimentalDecorators === true,
			emitDecoratorMetadata: emitDecoratorMetadata === true,
			// `lowerDecorators` translates standard decorators with the program's own compiler.
			...(experimentalDecorators === true ? {} : { lower: false }),
		},
		jsx: jsxOf(compilerOptions),
	};
}

function jsxOf({ jsx, jsxImportSource, jsxFactory, jsxFragmentFactory }: CompilerOptions): JsxOptions {
	return {
		runtime: jsx === "react" ? "classic" : "automatic",
		development: jsx === "react-jsxdev",
		...(jsxImportSource === undefined ? {} : { importSource: jsxImportSource }),
		...(jsxFactory === undefined ? {} : { pragma: jsxFactory }),
		...(jsxFragmentFactory === undefined ? {} : { pragmaFrag: jsxFragmentFactory }),
	};
}

/** TypeScript's own default: if the target is older than class fields, fields are assigned and not defined. */
function definesFields({ useDefineForClassFields, target }: CompilerOptions): boolean {
	if (useDefineForClassFields !== undefined) return useDefineForClassFields;
	const year = /^es(\d{4})$/i.exec(target ?? "")?.[1];
	return year === undefined ? !/^es[356]$/i.test(target ?? "") : Number(year) >= 2022;
}

/** Writes a source map from what Node runs back to the user's text, whose name there is a URL. */
function mapComment(steps: readonly Step[], { file, map, original }: StripInput): string {
	const maps = [...steps.map((step) => step.map), map].filter((one) => one !== undefined);
	const joined = remapping(maps as never, () => null);
	const text = JSON.stringify({ ...joined, sources: [pathToFileURL(file).href], sourcesContent: [original] });
	return `\n//# sourceMappingURL=data:application/json;charset=utf-8;base64,${Buffer.from(text).toString("base64")}`;
}

/**
 * The position comes from the parser that reports positions. The message of the other one is used only if there is no
 * such position.
 */
function syntaxError({ file, original }: StripInput, message: string): Error {
	parseModule({ file, code: original });
	return withoutStack(new SkeinError("SKEIN_MACRO_SYNTAX", `${file}: ${message}`, { details: { file } }));
}

/**
 * Turns standard decorators into JavaScript that Node can run, because no version of Node supports them yet. This needs
 * a compiler, and compilers are large. So one is searched among the packages of the program and of Skein.
 * `undefined` if there is no compiler. @throws SKEIN_MACRO_COMPILER
 */
function lowerDecorators(code: string, { file, original, ...input }: StripInput): Step | undefined {
	if (!code.includes("@") || findDecorators({ file: `${file}.js`, code }).length === 0) return undefined;
	const lower = findCompiler([file, join(process.cwd(), "app.js"), import.meta.url]);
	if (lower !== undefined) return lower(code);
	// The macro has removed the decorators of Skein, so any that are left belong to the user.
	const textsIn = (text: string): string[] =>
		findDecorators({ file, code: text }).map(({ start, end }) => text.slice(start, end));
	const left = new Set(textsIn(input.code));
	const found = findDecorators({ file, code: original });
	const { start, end } = found.find((one) => left.has(original.slice(one.start, one.end))) ?? found[0]!;
	throw macroError(
		"SKEIN_MACRO_COMPILER",
		"Node cannot parse standard decorators, and no compiler that transpiles them is installed: `npm install @swc/core`. For legacy decorators, set `experimentalDecorators` in tsconfig.json",
		{ file, code: original, offset: start, length: end - start },
	);
}

function findDecorators(source: SourceText): SyntaxNode[] {
	const found: SyntaxNode[] = [];
	const visit = (node: SyntaxNode): void => {
		found.push(...((field(node, "decorators") as SyntaxNode[] | undefined) ?? []));
		forEachChild(node, visit);
	};
	visit(parseModule(source).program);
	return found;
}

type Lower = (code: string) => Step;

function findCompiler(files: readonly string[]): Lower | undefined {
	for (const file of files) {
		const swc = load<{ transformSync: typeof transformSync }>("@swc/core", file);
		if (swc !== undefined) return (code) => withSwc(code, swc.transformSync);
		const typescript = load<typeof TypeScript>("typescript", file);
		// TypeScript 7 can compile, but offers no interface for that to other programs.
		if (typescript?.transpileModule !== undefined) return (code) => withTypeScript(code, typescript);
	}
	return undefined;
}

function load<T>(name: string, from: string): T | undefined {
	const require = createRequire(from);
	try {
		require.resolve(name);
	} catch {
		return undefined;
	}
	return require(name) as T;
}

const SWC: SwcOptions = {
	configFile: false,
	swcrc: false,
	sourceMaps: true,
	isModule: "unknown",
	jsc: {
		target: "es2022",
		keepClassNames: true,
		parser: { syntax: "ecmascript", decorators: true },
		transform: { decoratorVersion: "2023-11" },
	},
};

function withSwc(code: string, transform: typeof transformSync): Step {
	const result = transform(code, SWC);
	return { code: result.code, map: JSON.parse(result.map!) as object };
}

function withTypeScript(code: string, { transpileModule, ScriptTarget, ModuleKind }: typeof TypeScript): Step {
	const { outputText, sourceMapText } = transpileModule(code, {
		fileName: "module.mjs",
		compilerOptions: {
			allowJs: true,
			target: ScriptTarget.ES2022,
			module: ModuleKind.ESNext,
			verbatimModuleSyntax: true,
			sourceMap: true,
		},
	});
	const map = JSON.parse(sourceMapText!) as object;
	return { code: outputText.replace(/\n\/\/# sourceMappingURL=.*\s*$/, "\n"), map };
}
