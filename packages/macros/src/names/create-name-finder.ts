/**
 * Finds the ids of functions in a program that runs without the macro. It applies the syntactic pass to the file of
 * each `distributed` call, and so gets the same ids as the macro.
 *
 * N1  A function gets the name that belongs to its own call, or none. It never gets the name of another function,
 *     whatever a tool has done to the code.
 * N2  A file is read once, when the first of its functions is needed.
 */
import { existsSync, readFileSync } from "node:fs";
import { findSourceMap } from "node:module";
import { isAbsolute } from "node:path";
import { fileURLToPath, pathToFileURL } from "node:url";
import { decodeText, findGlobalFlag, isSkeinError, SkeinError } from "@skein/kernel";
import { formatDiagnostic } from "../diagnose/diagnostic.js";
import { findLeftOut } from "../diagnose/find-left-out.js";
import { warnOfSkippedSetUp } from "../diagnose/find-skipped-set-up.js";
import { createIdIndex } from "../id-index.js";
import { nearestPackage, type PackageCache } from "../project/nearest-package.js";
import { type NamedFunction, scanSource } from "../scan-source.js";
import { formatPosition } from "../source/position.js";

export interface UnnamedCall {
	/** The id from the function's options. */
	readonly id: string | undefined;
	/** The source text of the function, as it runs. */
	readonly text: string;
	readonly site: RunningCall;
}

export interface NamedCall {
	readonly id: string;
	readonly fullId?: string | undefined;
	/** The URL of the file. */
	readonly module: string;
	readonly line: number;
}

export type NameFinder = (calls: readonly UnnamedCall[]) => (NamedCall | SkeinError)[];

interface ScannedFile {
	readonly code: string;
	readonly functions: readonly NamedFunction[];
	/** The error if the file cannot be read. It applies to each function in the file. */
	readonly error?: SkeinError;
}

/**
 * The finder throws SKEIN_MACRO_CLASH if two functions have the same id.
 *
 * @param program the URLs of the files whose statements no thread runs. The finder warns of those that functions miss
 */
export function createNameFinder(program: ReadonlySet<string> = new Set()): NameFinder {
	const packages: PackageCache = new Map();
	const index = createIdIndex();
	const files = new Map<string, ScannedFile>();
	const scan = (file: string): ScannedFile => {
		const known = files.get(file) ?? scanFile(file, packages, program.has(pathToFileURL(file).href));
		index.record(file, known.functions);
		files.set(file, known);
		return known;
	};
	// The loader has checked the entry, if there is one.
	if (findGlobalFlag("skein.register") === undefined) for (const url of program) warnOfSkippedSetUp(fileURLToPath(url));
	return (calls) => calls.map((call) => nameCall(call, scan));
}

const NOTHING: ScannedFile = { code: "", functions: [] };

function scanFile(file: string, packages: PackageCache, isProgram: boolean): ScannedFile {
	if (!existsSync(file)) return NOTHING;
	const code = decodeText(readFileSync(file));
	try {
		const { name: packageName, folder: packageDirectory } = nearestPackage(file, packages);
		const scanned = scanSource({ code, file, packageName, packageDirectory, leavesStrays: true });
		for (const one of isProgram && scanned !== undefined ? findLeftOut({ file, scanned }) : []) {
			console.warn(formatDiagnostic(one, code));
		}
		return { code, functions: scanned?.functions ?? [] };
	} catch (error) {
		if (!isSkeinError(error)) throw error;
		return { ...NOTHING, error };
	}
}

function nameCall(call: UnnamedCall, scan: (file: string) => ScannedFile): NamedCall | SkeinError {
	const positions = runningPositions(call.site);
	for (const position of positions) {
		const scanned = scan(position.file);
		if (scanned.error !== undefined) return scanned.error;
		const found = callAt(scanned, position, call.text);
		if (found === undefined) continue;
		const { id, fullId, line } = found;
		return { id, fullId, module: pathToFileURL(position.file).href, line };
	}
	const [first] = positions;
	// A function with an id needs no name: a thread finds it by its id, wherever it is in the file.
	if (call.id !== undefined && first !== undefined && existsSync(first.file)) {
		return { id: call.id, module: pathToFileURL(first.file).href, line: first.line };
	}
	return unnamed(call.site);
}

function callAt({ code, functions }: ScannedFile, position: RunningPosition, text: string): NamedFunction | undefined {
	const offset = offsetOf(code, position);
	const found = functions.find(
		({ registration }) => registration.how === "wrap" && offset >= registration.start && offset < registration.end,
	);
	if (found === undefined || !position.isRaw || found.registration.how !== "wrap") return found;
	// A function that is passed by its name has no text here that could confirm the position.
	if (!found.registration.isWritten) return position.isMoved === true ? undefined : found;
	return isSameText(text, code.slice(found.fn.start, found.fn.end)) ? found : undefined;
}

/**
 * When Node removes types from a text, nothing moves: it writes spaces in their place, and sometimes a bracket or an
 * arrow.
 */
function isSameText(running: string, written: string): boolean {
	if (running === written) return true;
	if (running.length !== written.length) return false;
	for (let at = 0; at < running.length; at += 1) {
		if (running[at] !== written[at] && !" ;()=>\t\r\n".includes(running[at]!)) return false;
	}
	return true;
}

const LINE_END = /\r\n|[\n\r\u2028\u2029]/g;

function offsetOf(code: string, { line, column }: RunningPosition): number {
	LINE_END.lastIndex = 0;
	for (let at = 1; at < line; at += 1) if (LINE_END.exec(code) === null) return -1;
	return LINE_END.lastIndex + column - 1;
}

/** What Node calls the text of `node -e`, of its standard input, and of its prompt. */
const TYPED = /(?:^|[\\/])(?:\[(?:eval|stdin)\d*\]|REPL\d+)$/;

function unnamed(site: RunningCall): SkeinError {
	if (TYPED.test(site.file)) {
		const advice = "write the program to a file, because threads load functions from files";
		return new SkeinError(
			"SKEIN_FUNCTION_UNNAMED",
			`a distributed function was created in code that does not come from a file; ${advice}`,
		);
	}
	const position = formatPosition({ ...site, file: runningPositions(site)[0]?.file ?? site.file });
	return new SkeinError(
		"SKEIN_FUNCTION_UNNAMED",
		[
			`a distributed function has no name: it was created at ${position}, but the file on disk has no declaration with distributed(…) there. Three ways to fix it:`,
			"  1. declare it at the top level of its module: export const f = distributed((…) => …)",
			"  2. if a tool changed the code before it ran, add Skein to that tool: skein/esbuild, skein/vite, skein/vitest, skein/rollup, skein/rolldown, skein/webpack and skein/rspack are plugins; or run the program with node --import skein/register",
			`  3. give it an id, and say which file declares it, because threads load it from there: distributed({ id: "my-app/f", module: \`\${process.cwd()}/jobs.js\` }, fn)`,
		].join("\n"),
		{ details: { file: site.file, line: site.line, column: site.column } },
	);
}

export interface RunningCall {
	/** A path or a URL. The query of a URL is ignored. */
	readonly file: string;
	/** Both count from 1. */
	readonly line: number;
	readonly column: number;
	/** `file:line:column`, as another tool reports it. */
	readonly told: string | undefined;
}

export interface RunningPosition {
	readonly file: string;
	readonly line: number;
	readonly column: number;
	/** True if this is the engine's own position, which is right only if the file was not changed while loading. */
	readonly isRaw: boolean;
	/** True for a raw position if a tool gives another one in the same file, which it has therefore changed. */
	readonly isMoved?: boolean;
}

/**
 * Finds where in a file on disk a call of the running program may be.
 *
 * The engine reports the position in the code that it runs. That is the file itself, unless a tool such as tsx or a
 * test runner has changed it while loading. Then a source map gives the original position, or the tool writes it into
 * stacks.
 * Returns candidates. The first one that contains a call is the right one.
 */
function runningPositions({ file, line, column, told }: RunningCall): RunningPosition[] {
	const path = pathOf(file);
	const original = [...mapped(file, line, column), ...parsed(told)];
	const isMoved = original.some((one) => one.file === path && (one.line !== line || one.column !== column));
	return path === undefined ? original : [{ file: path, line, column, isRaw: true, isMoved }, ...original];
}

/** Undefined for anything that is not a file, such as `node:…` or `evalmachine.<anonymous>`. */
function pathOf(file: string): string | undefined {
	if (file.startsWith("file:")) return fileURLToPath(file.replace(/[?#].*$/, ""));
	return isAbsolute(file) ? file : undefined;
}

function mapped(file: string, line: number, column: number): RunningPosition[] {
	const entry = findSourceMap(file)?.findEntry(line - 1, column - 1);
	if (entry === undefined || !("originalSource" in entry)) return [];
	const source = pathOf(new URL(entry.originalSource, file.startsWith("file:") ? file : pathToFileURL(file)).href);
	if (source === undefined) return [];
	return [{ file: source, line: entry.originalLine + 1, column: entry.originalColumn + 1, isRaw: false }];
}

function parsed(told: string | undefined): RunningPosition[] {
	const [, file = "", line, column] = /^(.*):(\d+):(\d+)$/.exec(told ?? "") ?? [];
	const path = pathOf(file);
	return path === undefined ? [] : [{ file: path, line: Number(line), column: Number(column), isRaw: false }];
}
