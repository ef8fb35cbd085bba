/**
 * Decides whether threads get the program's arguments. In 0.3.0 they had none, so a module could act on the arguments at its top
 * level without being repeated. If threads cannot skip such an action, they get none here either.
 */
import { existsSync, readFileSync } from "node:fs";
import { createRequire } from "node:module";
import type * as Names from "@skein/macros/names";
import { findingsOfMarks, readArgumentsMarks } from "@skein/macros/slice-query";
import { copyParsedCommands, type ProgramArgs } from "@skein/pool";
import { classModules, realmFunctions } from "@skein/registry";
import { filesForThreads } from "../config/extensions.js";

const require = createRequire(import.meta.url);

const ADVICE = "Move the action to a statement of the entry, or put it inside `if (isMainThread)`";

export class ThreadArguments {
	readonly #program: ReadonlySet<string>;
	readonly #examined = new Set<string>();
	readonly #unparsed = new Set<string>();
	#hasArguments = false;
	#check: Names.ArgumentCheck | undefined;

	/** @param program the URLs of the files whose statements no thread runs */
	constructor(program: ReadonlySet<string>) {
		this.#program = program;
	}

	/** Called before the threads start. It reads the program's files only if there are arguments. */
	allow(args: readonly string[]): ProgramArgs {
		if (args.length === 0) return { args };
		const modules = realmFunctions.list.flatMap(({ module, service }) => (service === undefined && module) || []);
		for (const module of [...modules, ...classModules, ...filesForThreads()]) this.#examined.add(module);
		let why: string;
		try {
			const found = this.#examine([...this.#examined], "inProgram");
			const { repeated, unparsed, uncopied, needsLoader } = found;
			this.#hasArguments = repeated.length === 0;
			const needsCopy = this.#hasArguments && uncopied !== undefined && unparsed.some((one) => !uncopied.includes(one));
			const commands = needsCopy ? copyParsedCommands() : undefined;
			this.#warnOfUnparsed(commands === undefined ? unparsed : uncopied!);
			if (this.#hasArguments) return { args, needsLoader, commands };
			why = `${repeated.slice(0, 3).join(", ")} may act on them at the top level, and each thread would repeat that. ${ADVICE}`;
		} catch (error) {
			why = `its files ${notChecked(error)}`;
		}
		warn(`worker threads do not get the program's arguments, so functions see the default of each flag: ${why}`);
		return { args: [] };
	}

	/** Called before a thread loads a module. The program may have imported it by a computed name after the threads started. */
	noteModule(module: string): void {
		if (!this.#hasArguments || !isOwn(module) || this.#examined.has(module)) return;
		this.#examined.add(module);
		try {
			const { repeated, unparsed } = this.#examine([module], "inModules");
			this.#warnOfUnparsed(unparsed);
			const [place] = repeated;
			if (place !== undefined)
				warn(`${place} may act on the program's arguments, and each thread repeats that. ${ADVICE}`);
		} catch (error) {
			warn(`${module} ${notChecked(error)}`);
		}
	}

	#warnOfUnparsed(places: readonly string[]): void {
		const fresh = places.filter((place) => !this.#unparsed.has(place));
		if (fresh.length === 0) return;
		for (const place of fresh) this.#unparsed.add(place);
		const why = "only the main thread parses the command line, so functions see no flags there";
		const advice =
			"Read the options in the handler of the command, and pass them to the function: spawnFn(fn, options)";
		warn(`${fresh.join(", ")} reads parsed command-line options, but ${why}. ${advice}`);
	}

	#examine(modules: readonly string[], how: "inProgram" | "inModules"): Names.ArgumentFindings {
		// A bundle was examined when it was built, and may run without the parser.
		const marks = findMarks(modules.filter(isOwn));
		if (marks.length > 0) return { ...findingsOfMarks(marks), needsLoader: false };
		const { ArgumentCheck } = require("@skein/macros/names") as typeof Names;
		this.#check ??= new ArgumentCheck([...this.#program]);
		return this.#check[how](modules);
	}
}

/** Installed packages are not examined. */
const isOwn = (module: string): boolean => module !== "" && !/[\\/]node_modules[\\/]/.test(module);

/** Empty unless each of the modules has marks. */
function findMarks(modules: readonly string[]): string[] {
	const all: string[] = [];
	for (const module of modules) {
		const file = module.startsWith("file:") ? new URL(module) : module;
		const marks = existsSync(file) ? readArgumentsMarks(readFileSync(file, "utf8")) : [];
		if (marks.length === 0) return [];
		all.push(...marks);
	}
	return all;
}

const notChecked = (error: unknown): string =>
	`could not be checked for actions on the arguments that each thread would repeat (${String(error).split("\n")[0]})`;

const warn = (message: string): void =>
	process.emitWarning(message, { type: "SkeinWarning", code: "SKEIN_NODE_SURROUNDINGS" });
