/**
 * Finds set-up that only the program runs, and that reaches its functions through another module, a package, a module of
 * Node.js or a global variable. `find-left-out.ts` finds what an entry's functions use directly.
 *
 * The set-up may be in the entry, or in a module that the program loads and threads do not. Most programs have none, and
 * then the code that functions use is not examined.
 */
import { dirname, relative } from "node:path";
import { findInstalled, withDependencies } from "../reach/installed-packages.js";
import { ModuleGraph } from "../reach/module-graph.js";
import { packageOf, SetUpTargets, type Target } from "../reach/set-up-targets.js";
import { CodeReader, type UsedCode } from "../reach/used-code.js";
import { mayConcernUs, rootOffsets } from "../scan-source.js";
import { chooseUnits } from "../slice/choose-units.js";
import { usedGlobals } from "../slice/globals.js";
import { findSetUps, type SetUp } from "../slice/set-up.js";
import { closureNeeds, rootTest } from "../slice/slice-module.js";
import { freeNames, importSource, type SliceUnit } from "../slice/slice-unit.js";
import type { Span } from "../source/position.js";
import { field, type SyntaxNode } from "../source/syntax-node.js";
import { type Diagnostic, formatDiagnostic } from "./diagnostic.js";
import { findLeftOut } from "./find-left-out.js";
import { runCheck } from "./run-check.js";

/** A setting of one of these modules of Node.js matters to all that connect. */
const NETWORK = /^node:(?:dns|net|tls|https?)$/;
const AGENT_CLIENTS = ["node:http", "node:https", "axios", "got", "node-fetch", "superagent", "needle", "request"];
const FETCH_CLIENTS = ["global:fetch", "undici", "ky", "ofetch"];
/** A statement that runs only if its module is the entry. */
const IF_ENTRY = /^if\s*\(\s*.*(?:require\.main|module\.parent|import\.meta\.main|process\.argv\[1\])/;

/** @param entry an absolute path */
export const findSkippedSetUp = (entry: string): Diagnostic[] =>
	runCheck(entry, () => new SetUpCheck(entry).find()) ?? [];

export function warnOfSkippedSetUp(entry: string): void {
	const check = new SetUpCheck(entry);
	runCheck(entry, () => check.print(check.find()));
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
}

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
	readonly #entry: string;
	readonly #reader: CodeReader;
	readonly #targets: SetUpTargets;
	readonly #graph: ModuleGraph;

	constructor(entry: string) {
		this.#entry = entry;
		this.#reader = new CodeReader(new Set([entry]));
		this.#targets = new SetUpTargets(this.#reader);
		this.#graph = new ModuleGraph(this.#reader);
	}

	print(found: readonly Diagnostic[]): void {
		for (const one of found) console.warn(formatDiagnostic(one, this.#codeOf(one.file)));
	}

	findDirect(): Diagnostic[] {
		const scanned = this.#reader.read(this.#entry)?.scanned;
		return scanned === undefined ? [] : findLeftOut({ file: this.#entry, scanned });
	}

	find(): Diagnostic[] {
		const entry = this.#entry;
		if (this.#reader.read(entry) === undefined) return [];
		const program = this.#graph.loadedAtStart(entry);
		const candidates = program
			.filter((file) => file === entry || this.#graph.mayHaveStatements(file))
			.flatMap((file) => this.#candidatesIn(file))
			.filter(({ file }) => this.#graph.isLoaded(file, [entry], program));
		if (candidates.length === 0) return [];
		const reported = this.findDirect();
		const open = new Set(candidates.filter(({ file, setUp }) => file !== entry || !isInside(setUp, reported)));
		const files = this.#graph.reachedFrom([entry]).filter((file) => mayConcernUs(this.#codeOf(file)));
		const roots = files.filter((file) => this.#reader.read(file)?.scanned.found.length);
		// Every thread loads the modules that define a class that can be sent.
		const classModules = files.filter((file) => this.#reader.read(file)?.scanned.sendables.length);
		return roots.flatMap((root) => {
			const { slice, starts, modules } = this.#loadedWith([root, ...classModules]);
			const skipped = [...open].filter(({ file, setUp }) =>
				file === entry ? !slice.some((unit) => contains(unit, setUp)) : !this.#graph.isLoaded(file, starts, modules),
			);
			if (skipped.length === 0) return [];
			const loaded = modules.filter((file) => !skipped.some((one) => one.file === file));
			const missed = skipped.filter(this.#createTest(root, loaded));
			for (const one of missed) open.delete(one);
			return missed.map((one) => warning(one, root, root === entry));
		});
	}

	#codeOf(file: string): string {
		return this.#reader.codeOf(file)!;
	}

	#candidatesIn(file: string): Candidate[] {
		const units = this.#reader.read(file)?.units ?? [];
		const runs = (node: SyntaxNode): boolean => file === this.#entry || !IF_ENTRY.test(this.#textOf(file, node));
		const statements = units.flatMap(({ kind, node }) => (kind === "statement" && runs(node) ? [node] : []));
		const found = findSetUps(statements, units).map((setUp) => ({
			file,
			setUp,
			targets: this.#targets.of(file, setUp),
		}));
		// The module's own variables are the business of `findLeftOut`.
		const isOwn = (target: Target): boolean => units.some(({ node }) => node === target);
		return found.filter(({ targets }) => targets.some(([target]) => !isOwn(target)));
	}

	/** Returns a test that says whether the functions of the module miss a set-up that their threads skip. */
	#createTest(root: string, loaded: readonly string[]): (candidate: Candidate) => boolean {
		const entry = this.#entry;
		const code = this.#reader.usedBy(root, undefined, false);
		const used = usedTargets(code);
		const inEntry = code.flatMap(({ module, nodes }) => (module.file === entry ? nodes : []));
		const texts = [...loaded.map((file) => this.#codeOf(file)), ...inEntry.map((one) => this.#textOf(entry, one))];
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
		const slice = this.#graph.reachedFrom(files, entry).includes(entry) ? this.#sliceOfEntry() : [];
		const imported = this.#graph.importedIn(entry, slice.map((one) => this.#textOf(entry, one)).join("\n"));
		const starts = [...files, ...imported];
		return { slice, starts, modules: this.#graph.reachedFrom(starts, entry).filter((file) => file !== entry) };
	}

	#sliceOfEntry(): Span[] {
		const { scanned, units } = this.#reader.read(this.#entry)!;
		const closures = scanned.found.flatMap(({ registration: one }) => (one.how === "lift" ? [one] : []));
		const isRoot = rootTest({ offsets: rootOffsets(scanned), registering: scanned.registering });
		const kept = chooseUnits(units, { isRoot, needs: closureNeeds(closures) });
		return [...units.filter((unit) => kept.has(unit) || isAlwaysRun(unit)), ...closures.map(({ node }) => node)];
	}

	#textOf(file: string, { start, end }: Span): string {
		return this.#codeOf(file).slice(start, end).replace(/;$/, "");
	}
}

function usedTargets(code: readonly UsedCode[]): ReadonlySet<Target> {
	return new Set(
		code.flatMap(({ module, units, nodes }): Target[] => {
			const kept = units.filter(({ node }) => nodes.includes(node));
			const closures = nodes.filter((node) => !kept.some((unit) => unit.node === node));
			const text = nodes.map(({ start, end }) => module.code.slice(start, end)).join("\n");
			const onDemand = [...text.matchAll(/\b(?:import|require)\(\s*["']([^"']+)["']/g)].map((match) => match[1]!);
			const sources = [...kept.flatMap((unit) => importSource(unit) ?? []), ...onDemand];
			const globals = usedGlobals([...kept, ...closures.map(asUnit)], units);
			return [...nodes, ...sources.map(packageOf), ...[...globals].map((name) => `global:${name}`)];
		}),
	);
}

const isPackage = (target: Target): target is string => typeof target === "string" && /^[@\w][^:]*$/.test(target);

/** Returns a test that says whether a used package depends on the copy of a package that a file imports. */
function createDependencyTest(used: ReadonlySet<Target>, root: string): (target: Target, file: string) => boolean {
	let reached: ReadonlySet<string> | undefined;
	return (target, file) => {
		const copy = isPackage(target) ? findInstalled(target, dirname(file)) : undefined;
		if (copy === undefined) return false;
		reached ??= withDependencies([...used].filter(isPackage), dirname(root));
		return reached.has(copy);
	};
}

const asUnit = (node: SyntaxNode): Pick<SliceUnit, "node" | "needs"> => ({ node, needs: freeNames(node) });

/** @param name what the set-up calls or assigns */
function isUsed(target: Target, name: string, used: ReadonlySet<Target>): boolean {
	if (used.has(target)) return true;
	const usesAny = (clients: readonly string[]): boolean => clients.some((one) => used.has(one));
	if (name === "setGlobalDispatcher") return usesAny(FETCH_CLIENTS);
	if (typeof target !== "string" || !NETWORK.test(target)) return false;
	if (target.startsWith("node:http")) return usesAny(AGENT_CLIENTS);
	// Connections look names up through the system, not through these servers.
	return name !== "setServers" && usesAny(["node:net", "node:tls", ...AGENT_CLIENTS, ...FETCH_CLIENTS]);
}

function warning({ file, setUp: { start, end } }: Candidate, root: string, isEntry: boolean): Diagnostic {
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
