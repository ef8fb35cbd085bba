// Tests the docstrings of the packed product: editors show them, and the programs in them compile and print what they say.
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import ts from "typescript";
import { expect, it } from "vitest";
import { COMPILER_OPTIONS, userProject } from "../support/user-project.js";

const ROOT = fileURLToPath(new URL("../..", import.meta.url));
const TYPES = join(ROOT, "node_modules/skein/dist/types");

/** The examples that begin with an import are whole programs. Each is named after the declaration that it documents. */
const programs = readdirSync(TYPES, { recursive: true, encoding: "utf8" })
	.filter((file) => file.endsWith(".d.ts"))
	.flatMap((file) => [
		...readFileSync(join(TYPES, file), "utf8").matchAll(
			/\* ```ts\n(\s*\* import [\s\S]*?)\* ```[\s\S]*?\*\/\s*(?:(?:export|declare|function|const|class|interface) )*(\w+)/g,
		),
	])
	.map(([, comment = "", name = ""]) => ({ name, source: comment.replace(/^ *\* ?/gm, "") }));

it("the main exports have a whole program as their example", () => {
	const main = ["distributed", "spawnFn", "JoinHandle", "createRuntime", "spawnActor", "actorOf", "durable"];
	expect(programs.map(({ name }) => name)).toEqual(expect.arrayContaining(main));
});

it("every example parses", () => {
	const examples = ts.sys
		.readDirectory(join(ROOT, "packages"), [".ts"], [], ["*/src"])
		.flatMap((file) => [...readFileSync(file, "utf8").matchAll(/@example\b(.*?)(?=\* @\w+\s|\*\/)/gs)])
		.map(([, comment = ""]) => comment.replace(/^\s*\* ?|```(ts)?|…/gm, ""));
	const parses = (code: string) => ts.transpileModule(code, { reportDiagnostics: true }).diagnostics!.length === 0;
	expect(examples.length).toBeGreaterThan(100);
	// The example of an option may be an object literal.
	expect(examples.filter((code) => !parses(code) && !parses(`(${code})`))).toEqual([]);
});

it.each(programs)("the example of $name prints what its comments say", async ({ source }) => {
	using project = userProject({ "example.ts": source });
	const promised = [...source.matchAll(/\/\/ prints (.*)/g)].map(([, line]) => `${line}\n`);
	expect(promised).not.toEqual([]);
	const { code, stdout, stderr } = await project.node("--import", "skein/register", "example.ts");
	expect({ code, stdout }, stderr).toEqual({ code: 0, stdout: promised.join("") });
});

it("an editor finds no error in the examples, and describes the names in them", () => {
	const files = {
		...Object.fromEntries(programs.map(({ name, source }) => [`src/${name}.ts`, source])),
		"src/names.ts": 'import type { JoinHandle, Runtime } from "skein";\nimport { durable } from "skein/durable";',
	};
	using project = userProject(files);
	const paths = Object.keys(files).map((file) => join(project.folder, file));
	const editor = ts.createLanguageService({
		...ts.sys,
		useCaseSensitiveFileNames: () => true,
		getCurrentDirectory: () => project.folder,
		getCompilationSettings: () => ts.convertCompilerOptionsFromJson(COMPILER_OPTIONS, project.folder).options,
		getDefaultLibFileName: ts.getDefaultLibFilePath,
		getScriptFileNames: () => paths,
		getScriptVersion: () => "1",
		getScriptSnapshot: (file) => ts.ScriptSnapshot.fromString(readFileSync(file, "utf8")),
	});
	const errors = paths.flatMap((path) => editor.getSemanticDiagnostics(path));
	expect(errors.map(({ file, messageText }) => [file?.fileName, messageText])).toEqual([]);

	const hover = (name: string) =>
		ts.displayPartsToString(
			editor.getQuickInfoAtPosition(paths.at(-1)!, files["src/names.ts"].indexOf(name))?.documentation,
		);
	expect(hover("durable")).toContain("workflows");
	expect(hover("Runtime")).toContain("worker threads");
	expect(hover("JoinHandle")).toContain("SKEIN_TASK_LOST");
});
