/** `skein build` and `skein check` read a project with a TypeScript compiler. */
import { existsSync, readFileSync } from "node:fs";
import { relative, resolve } from "node:path";
import { decodeText, SkeinError } from "@skein/kernel";
import {
	buildProject,
	compareLock,
	type Diagnostic,
	diagnoseProject,
	explainCodec,
	formatDiagnostic,
	formatLock,
	type Lock,
	lockFileOf,
	type ProjectFunction,
	parseLock,
	readLockOf,
	type TypeEngine,
	writeFiles,
} from "@skein/macros/project";
import { loadConfig } from "@skein/runtime/config";
import { openProjects } from "./open-project.js";
import { type FlagValues, listOf } from "./parse-flags.js";
import { print, printError } from "./terminal.js";

/** More problems than this would not tell the user more. */
const MAX_SHOWN_PROBLEMS = 20;

/** `skein build` writes JavaScript with the macro applied, declarations, and `skein.manifest.json`. */
export async function compileProject(flags: FlagValues): Promise<number> {
	const projects = await openProjects(flags.project as string | undefined);
	const problems = new Set(projects.flatMap(({ engine }) => engine.problems().map(({ message }) => message)));
	for (const message of [...problems].slice(0, MAX_SHOWN_PROBLEMS)) printError(message);
	if (problems.size > 0) return refuse(problems.size);
	const entries = await entriesOf(flags.entry);
	let wrong = 0;
	for (const { engine, described } of projects) {
		// Which functions nobody reaches is known only for the project of an entry.
		const isKnown = projects.length === 1 || entries.some((file) => engine.files().includes(file));
		wrong += report(engine, diagnoseProject({ engine, described, entries: isKnown ? entries : [] }));
	}
	if (wrong > 0) return refuse(wrong);
	const { config, functions } = projects.at(-1)!;
	if (flags.explain === true) for (const one of functions) explain(one);
	const lock = readLockOf(config);
	const files = projects.flatMap((one) => buildProject({ ...one, lock: readLockOf(one.config) ?? lock }));
	const written = writeFiles(files);
	print(`${functions.length} distributed functions; ${written} of ${files.length} files written`);
	return 0;
}

function refuse(errors: number): number {
	printError(`${errors} ${errors === 1 ? "error" : "errors"}; nothing was written`);
	return 1;
}

/** Returns how many of them are errors. */
function report(engine: TypeEngine, diagnostics: readonly Diagnostic[]): number {
	for (const one of diagnostics) printError(`${formatDiagnostic(one, engine.read(one.file))}\n`);
	return diagnostics.filter(({ severity }) => severity === "error").length;
}

/** The modules from which nodes start, as the flags say, or else the configuration. */
async function entriesOf(flag: FlagValues[string]): Promise<string[]> {
	const named = flag === undefined ? (await loadConfig({})).entry : listOf(flag);
	return named.map((file) => resolve(file));
}

function explain({ id, file, line, signature, contract }: ProjectFunction): void {
	print(`${id}  ${relative("", file)}:${line}`);
	print(`  ${signature.text}`);
	print(`  contract ${contract.hash}`);
	for (const text of explainCodec(contract.signature)) print(`  ${text}`);
	print();
}

/** `skein check` compares the distributed functions of a project with `skein.lock`. `--accept` writes the lock. */
export async function checkProject(flags: FlagValues): Promise<number> {
	const opened = await openProjects(flags.project as string | undefined);
	const { config, functions } = opened.at(-1)!;
	const file = lockFileOf(config);
	if (flags.durable === true) {
		const { checkStoredRuns } = await import("./check-stored-runs.js");
		for (const warning of await checkStoredRuns(opened, readLockOf(config) ?? { functions: [] })) printError(warning);
	}
	if (flags.accept === true) {
		const before = existsSync(file) ? readOrEmpty(file) : { functions: [] };
		const { accepted } = compareLock(before, functions);
		const written = writeFiles([{ path: file, text: formatLock(accepted) }]) > 0;
		print(`${relative("", file)}: ${accepted.functions.length} functions${written ? "" : ", nothing changed"}`);
		return 0;
	}
	const lock = readLockOf(config);
	if (lock === undefined) {
		print(`there is no ${relative("", file)} yet: \`skein check --accept\` records ${functions.length} functions`);
		return 0;
	}
	const { problems, added, changed } = compareLock(lock, functions);
	const kept = lock.functions.length - problems.length;
	for (const { message } of problems) printError(`${message}\n`);
	for (const id of changed) print(`${id}: changed, but still compatible with its callers`);
	for (const id of added) print(`${id}: new`);
	if (added.length + changed.length > 0) print("record this with `skein check --accept`");
	print(`${kept} of ${lock.functions.length} recorded functions keep their contract`);
	return problems.length === 0 ? 0 : 1;
}

/** With `--accept` a damaged lock is replaced, but the history in it is lost. */
function readOrEmpty(file: string): Lock {
	try {
		return parseLock(decodeText(readFileSync(file)), file);
	} catch (error) {
		if (!(error instanceof SkeinError)) throw error;
		printError(`${error.message}\nregenerated, without the earlier contracts`);
		return { functions: [] };
	}
}
