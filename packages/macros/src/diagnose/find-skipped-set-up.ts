/**
 * Finds set-up that only the program runs, and that reaches its functions through another module, a package, a module of
 * Node.js or a global variable. `find-left-out.ts` finds what an entry's functions use directly.
 *
 * The set-up may be in the entry, in a module that the program loads and threads do not, or in the start-up code of a
 * framework. Most programs have none, and then the code that functions use is not examined.
 */
import { normalize, relative } from "node:path";
import { ModuleGraph } from "../reach/module-graph.js";
import type { ImportResolver } from "../reach/resolve-import.js";
import { SetUpTargets, type Target } from "../reach/set-up-targets.js";
import { CodeReader, type UsedCode } from "../reach/used-code.js";
import { createDependencyTest, isUsed, usedTargets } from "../reach/used-targets.js";
import { mayConcernUs, rootOffsets } from "../scan-source.js";
import { chooseUnits } from "../slice/choose-units.js";
import { findSetUps, type SetUp } from "../slice/set-up.js";
import { closureNeeds, rootTest } from "../slice/slice-module.js";
import type { SliceUnit } from "../slice/slice-unit.js";
import type { Span } from "../source/position.js";
import { field, type SyntaxNode } from "../source/syntax-node.js";
import { type Diagnostic, formatDiagnostic } from "./diagnostic.js";
import { findLeftOut } from "./find-left-out.js";
import { runCheck } from "./run-check.js";
import { findHook, findMounts, type StartUpCode, usesMount } from "./start-up-code.js";

/** A statement that runs only if its module is the entry. */
const IF_ENTRY = /^if\s*\(\s*.*(?:require\.main|module\.parent|import\.meta\.main|process\.argv\[1\])/;

/** @param entry an absolute path */
export const findSkippedSetUp = (entry: string): Diagnostic[] =>
	runCheck(entry, () => new SetUpCheck(entry).find()) ?? [];

/**
 * @param printed the source locations that other checks of the same build have reported. This adds its own
 * @param resolve by default, imports are resolved as by the loader
 */
export function warnOfSkippedSetUp(entry: string, printed?: Set<string>, resolve?: ImportResolver): void {
	const check = new SetUpCheck(entry, resolve);
	runCheck(entry, () => check.print(check.find(), printed));
}

export function warnOfSkippedStartUp(code: StartUpCode, printed?: Set<string>): void {
	if (code.modules.length === 0 || code.functions.length === 0) return;
	const check = new SetUpCheck(undefined);
	runCheck(code.modules[0]!, () => check.print(check.findInStartUp(code), printed));
}

/** Also reports what the entry's functions use directly. For a program the loader does that, but no loader runs the entry of a node. */
export function warnOfSkippedStatements(entry: string): void {
	const check = new SetUpCheck(entry);
	runCheck(entry, () => check.print([...check.findDirect(), ...check.find()]));
}

interface Candidate {
	readonly file: string;
	readonly setUp: SetUp;
	readonly targets: ReturnType<SetUpTargets["of"]>;
	/** True if it is in a function that a framework calls, so that loading its module does not run it. */
	readonly isInHook?: boolean;
}

type LoadedWith = (file: string) => readonly string[];

/** What a thread loads. */
interface ThreadCode {
	/** The parts of the entry. */
	readonly slice: readonly Span[];
	/** The files with which it begins, and those that the slice imports. */
	readonly starts: readonly string[];
	/** All files that these reach, except for the entry. */
	readonly modules: readonly string[];
}

class SetUpCheck {
	/** Undefined if the entry is that of a framework. */
	readonly #entry: string | undefined;
	readonly #reader: CodeReader;
	readonly #targets: SetUpTargets;
	readonly #graph: ModuleGraph;

	constructor(entry: string | undefined, resolve?: ImportResolver) {
		this.#entry = entry;
		this.#reader = new CodeReader(new Set(entry === undefined ? [] : [entry]), resolve);
		this.#targets = new SetUpTargets(this.#reader);
		this.#graph = new ModuleGraph(this.#reader);
	}

	print(found: readonly Diagnostic[], printed: Set<string> = new Set()): void {
		for (const one of found) {
			const place = `${normalize(one.file)}:${one.span.start}`;
			if (!printed.has(place)) console.warn(formatDiagnostic(one, this.#codeOf(one.file)));
			printed.add(place);
		}
	}

	findDirect(): Diagnostic[] {
		const file = this.#entry!;
		const scanned = this.#reader.read(file)?.scanned;
		return scanned === undefined ? [] : findLeftOut({ file, scanned });
	}

	find(): Diagnostic[] {
		const entry = this.#entry!;
		if (this.#reader.read(entry) === undefined) return [];
		const program = this.#graph.loadedAtStart(entry);
		const candidates = program
			.filter((file) => file === entry || this.#graph.mayHaveStatements(file))
			.flatMap((file) => this.#candidatesIn(file))
			.filter(({ file }) => this.#graph.isLoaded(file, [entry], program));
		if (candidates.length === 0) return [];
		const reported = this.findDirect();
		const open = new Set(candidates.filter(({ file, setUp }) => file !== entry || !isInside(setUp, reported)));
		return this.#findMissed(open, [entry]);
	}

	findInStartUp({ modules, hooks, functions, loadedWith = () => [] }: StartUpCode): Diagnostic[] {
		// Vite writes the paths of Windows with slashes.
		const own = (files: readonly string[]): string[] =>
			files.map(normalize).filter((file) => this.#reader.codeOf(file) !== undefined);
		const called = [...hooks].flatMap(([path, name]) =>
			own([path]).flatMap((file) =>
				findHook(this.#reader.read(file)?.units ?? [], name).map((node) => ({ file, node })),
			),
		);
		const onDemand = called.flatMap(({ file, node }) => this.#graph.importedIn(file, this.#textOf(file, node)));
		const starts = [...own(modules), ...onDemand];
		const program = [...new Set(starts.flatMap((file) => this.#graph.loadedAtStart(file)))];
		const atTopLevel = program
			.filter((file) => this.#graph.mayHaveStatements(file))
			.flatMap((file) => this.#candidatesIn(file))
			.filter(({ file }) => this.#graph.isLoaded(file, starts, program));
		const inHooks = called.flatMap(({ file, node }) =>
			this.#setUpsIn(file, [node]).map((one) => ({ ...one, isInHook: true })),
		);
		const open = new Set([...atTopLevel, ...inHooks.filter(({ targets }) => targets.length > 0)]);
		const bundled = new Map(functions.map((file) => [normalize(file), file]));
		const alsoLoaded = (file: string): string[] => own(loadedWith(bundled.get(file) ?? file));
		return [
			...(open.size === 0 ? [] : this.#findMissed(open, own(functions), alsoLoaded)),
			...called.flatMap(({ file }) => this.#findMissedMounts(file, own(functions), alsoLoaded)),
		];
	}

	#findMissedMounts(file: string, roots: readonly string[], alsoLoaded: LoadedWith): Diagnostic[] {
		return findMounts(this.#codeOf(file)).flatMap((mount) => {
			const uses = ({ module, nodes }: UsedCode): boolean =>
				usesMount(nodes.map((node) => this.#textOf(module.file, node)).join("\n"), mount);
			const mounts = (other: string): boolean =>
				findMounts(this.#codeOf(other)).some(({ base }) => base === mount.base);
			const root = roots.find(
				(one) => this.#reader.usedBy(one, undefined, false).some(uses) && !alsoLoaded(one).some(mounts),
			);
			return root === undefined ? [] : [warning(file, mount, root, false)];
		});
	}

	/** @param from the modules from which the functions are reached */
	#findMissed(open: Set<Candidate>, from: readonly string[], alsoLoaded: LoadedWith = () => []): Diagnostic[] {
		const entry = this.#entry;
		const files = this.#graph.reachedFrom(from).filter((file) => mayConcernUs(this.#codeOf(file)));
		const roots = files.filter((file) => this.#reader.read(file)?.scanned.found.length);
		// Every thread loads the modules that define a class that can be sent.
		const classModules = files.filter((file) => this.#reader.read(file)?.scanned.sendables.length);
		return roots.flatMap((root) => {
			const { slice, starts, modules } = this.#loadedWith([root, ...classModules, ...alsoLoaded(root)]);
			const isRun = ({ file, setUp }: Candidate): boolean =>
				file === entry ? slice.some((unit) => contains(unit, setUp)) : this.#graph.isLoaded(file, starts, modules);
			const skipped = [...open].filter((one) => one.isInHook === true || !isRun(one));
			if (skipped.length === 0) return [];
			const loaded = modules.filter((file) => !skipped.some((one) => one.file === file));
			const missed = skipped.filter(this.#createTest(root, loaded));
			for (const one of missed) open.delete(one);
			return missed.map(({ file, setUp }) => warning(file, setUp, root, root === entry));
		});
	}

	#codeOf(file: string): string {
		return this.#reader.codeOf(file)!;
	}

	#candidatesIn(file: string): Candidate[] {
		const units = this.#reader.read(file)?.units ?? [];
		const runs = (node: SyntaxNode): boolean => file === this.#entry || !IF_ENTRY.test(this.#textOf(file, node));
		const statements = units.flatMap(({ kind, node }) => (kind === "statement" && runs(node) ? [node] : []));
		// The module's own variables are the business of `findLeftOut`.
		const isOwn = (target: Target): boolean => units.some(({ node }) => node === target);
		return this.#setUpsIn(file, statements).filter(({ targets }) => targets.some(([target]) => !isOwn(target)));
	}

	#setUpsIn(file: string, nodes: readonly SyntaxNode[]): Candidate[] {
		const found = findSetUps(nodes, this.#reader.read(file)?.units ?? []);
		return found.map((setUp) => ({ file, setUp, targets: this.#targets.of(file, setUp) }));
	}

	/** Returns a test that says whether the functions of the module miss a set-up that their threads skip. */
	#createTest(root: string, loaded: readonly string[]): (candidate: Candidate) => boolean {
		const entry = this.#entry;
		const code = this.#reader.usedBy(root, undefined, false);
		const used = usedTargets(code);
		const inEntry = code.flatMap(({ module, nodes }) => (module.file === entry ? nodes : []));
		const texts = [...loaded.map((file) => this.#codeOf(file)), ...inEntry.map((one) => this.#textOf(entry!, one))];
		const run = compact(texts.join(""));
		const isDependency = createDependencyTest(used, root);
		return ({ file, setUp, targets }) => {
			// Threads may do the same by themselves.
			if ((setUp.kind !== "call" || setUp.path.length > 1) && run.includes(compact(this.#textOf(file, setUp))))
				return false;
			const name = setUp.path.at(-1)!;
			if (setUp.path.length > 1 && /^(?:connect|init)/.test(name) && run.includes(`${setUp.path.join(".")}(`))
				return false;
			return targets.some(
				([target, callers]) =>
					!callers.some((one) => used.has(one)) && (isUsed(target, name, used) || isDependency(target, file)),
			);
		};
	}

	#loadedWith(files: readonly string[]): ThreadCode {
		const entry = this.#entry;
		if (entry === undefined) return { slice: [], starts: files, modules: this.#graph.reachedFrom(files) };
		const slice = this.#graph.reachedFrom(files, entry).includes(entry) ? this.#sliceOf(entry) : [];
		const imported = this.#graph.importedIn(entry, slice.map((one) => this.#textOf(entry, one)).join("\n"));
		const starts = [...files, ...imported];
		return { slice, starts, modules: this.#graph.reachedFrom(starts, entry).filter((file) => file !== entry) };
	}

	#sliceOf(entry: string): Span[] {
		const { scanned, units } = this.#reader.read(entry)!;
		const closures = scanned.found.flatMap(({ registration: one }) => (one.how === "lift" ? [one] : []));
		const isRoot = rootTest({ offsets: rootOffsets(scanned), registering: scanned.registering });
		const kept = chooseUnits(units, { isRoot, needs: closureNeeds(closures) });
		return [...units.filter((unit) => kept.has(unit) || isAlwaysRun(unit)), ...closures.map(({ node }) => node)];
	}

	#textOf(file: string, { start, end }: Span): string {
		return this.#codeOf(file).slice(start, end).replace(/;$/, "");
	}
}

function warning(file: string, { start, end }: Span, root: string, isEntry: boolean): Diagnostic {
	const name = relative("", root);
	const how = isEntry ? 'and import that for its effect: import "./set-up.js"' : `and import that in ${name}`;
	return {
		code: "SKEIN_MACRO_LEFT_OUT",
		severity: "warning",
		file,
		span: { start, end },
		message: `this set-up runs only on the main thread, so the functions of ${name} do not see its effect in worker threads; put it at the top level of a module of its own, ${how}, or pass the values as arguments`,
	};
}

const contains = (outer: Span, inner: Span): boolean => outer.start <= inner.start && inner.end <= outer.end;
const isInside = (span: Span, found: readonly Diagnostic[]): boolean => found.some((one) => contains(one.span, span));
const isAlwaysRun = ({ kind, statement }: SliceUnit): boolean =>
	kind === "always" && (field(statement, "importKind") ?? field(statement, "exportKind")) !== "type";
const compact = (text: string): string => text.replace(/\s+/g, "").replaceAll("'", '"');
