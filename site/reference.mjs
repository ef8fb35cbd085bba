// @ts-check
/** Makes the API reference with TypeDoc from the published types, so that it shows what an editor shows. */
import { readdirSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { Application, Converter, ReflectionKind, UnknownType } from "typedoc";
import ts from "typescript";
import { specifierOf } from "../tools/read-types.mjs";

/** The entries of this table have no docstrings, because each holds its own description. docs/ERRORS.md lists them. */
const SELF_DESCRIBING = "errorCodes";

/** Members without a docstring of their own. */
const EXEMPT = [
	// They come from a `Record`, and the docstring of the interface describes them.
	...["ok", "threw", "cancelled", "lost"].map((outcome) => `skein.FunctionFigures.${outcome}`),
	// The docstring of the method describes them.
	"skein.Runtime.missing.__type.uri",
	"skein.Runtime.missing.__type.error",
	// A second declaration only makes `strategy` required. Editors show the docstring of the first.
	"skein.SkeinConfig.cluster.__type.split",
	"skein.SkeinConfig.cluster.__type.split.__type.strategy",
	"skein/testing.TestClusterOptions.split.__type.strategy",
	// Only bundlers use the members of a plugin. The compiler copies their type without its comments.
	...["esbuild", "rolldown", "rollup", "vite"].map((bundler) => `skein/${bundler}.skein.__type.__type.name`),
	...["rspack", "webpack"].map((bundler) => `skein/${bundler}.skein.__type.__type.apply`),
	"skein/esbuild.skein.__type.__type.setup",
];

/**
 * Writes HTML pages. Throws if TypeDoc reports anything, such as an export or a member without a docstring.
 * @param {string} types the `dist/types` of a built package
 * @param {string} out
 */
export async function writeReference(types, out) {
	const app = await Application.bootstrap(
		{
			name: "Skein API",
			entryPoints: readdirSync(types).flatMap((file) => (file.endsWith(".d.ts") ? [join(types, file)] : [])),
			alwaysCreateEntryPointModule: true,
			readme: "none",
			logLevel: "Warn",
			// `npm run typecheck:tests` compiles against these types.
			skipErrorChecking: true,
			disableSources: true,
			// Leaves out what classes inherit from `Error` and `Promise`.
			externalPattern: ["**/node_modules/{typescript,@types}/**"],
			excludeExternals: true,
			// Types that only occur inside signatures are deliberately not exported.
			validation: { notDocumented: true, invalidLink: true, notExported: false },
			intentionallyNotDocumented: EXEMPT,
			groupOrder: ["Functions", "Variables", "Classes", "Interfaces", "Type Aliases", "*"],
			navigationLinks: { Manual: "/" },
		},
		[],
	);
	app.options.setCompilerOptions(
		app.options.getValue("entryPoints"),
		{
			strict: true,
			module: ts.ModuleKind.NodeNext,
			lib: ["lib.esnext.d.ts"],
			types: ["node"],
			typeRoots: [fileURLToPath(new URL("../node_modules/@types", import.meta.url))],
		},
		undefined,
	);
	app.converter.on(Converter.EVENT_RESOLVE_BEGIN, ({ project }) => {
		for (const entry of project.getChildrenByKind(ReflectionKind.Module)) {
			entry.name = specifierOf(entry.name);
			const table = entry.getChildByName(SELF_DESCRIBING);
			if (!table?.isDeclaration() || table.type?.type !== "reflection") continue;
			project.removeReflection(table.type.declaration);
			table.type = new UnknownType("Record<ErrorCode, { meaning; retryable }>");
		}
	});
	const project = await app.convert();
	if (project !== undefined) {
		app.validate(project);
		await app.generateDocs(project, out);
	}
	const { errorCount, warningCount } = app.logger;
	if (errorCount + warningCount > 0) throw new Error(`TypeDoc reported ${errorCount + warningCount} problems`);
}
