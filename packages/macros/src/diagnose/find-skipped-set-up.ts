/**
 * Finds set-up that only the program runs, and that reaches its functions through another module, a package, a module of
 * Node.js or a global variable. `find-left-out.ts` finds what an entry's functions use directly.
 *
 * Most entries have no set-up, and then no other file is parsed.
 */
import { readFileSync, statSync } from "node:fs";
import { dirname, join, relative } from "node:path";
import { isUserFile } from "../project/nearest-package.js";
import { findInstalled, withDependencies } from "../reach/installed-packages.js";
import { importsOf } from "../reach/known-functions.js";
import { packageOf, SetUpTargets, type Target } from "../reach/set-up-targets.js";
import { CodeReader, type UsedCode } from "../reach/used-code.js";
import { rootOffsets } from "../scan-source.js";
import { chooseUnits } from "../slice/choose-units.js";
import { usedGlobals } from "../slice/globals.js";
import { findSetUps, type SetUp } from "../slice/set-up.js";
import { closureNeeds, rootTest } from "../slice/slice-module.js";
import { freeNames, importSource, type SliceUnit } from "../slice/slice-unit.js";
import type { Span } from "../source/position.js";
import type { SyntaxNode } from "../source/syntax-node.js";
import { type Diagnostic, formatDiagnostic } from "./diagnostic.js";
import { findLeftOut } from "./find-left-out.js";
import { runCheck } from "./run-check.js";

/** A setting of one of these modules of Node.js matters to all that connect. */
const NETWORK = /^node:(?:dns|net|tls|https?)$/;
const AGENT_CLIENTS = ["node:http", "node:https", "axios", "got", "node-fetch", "superagent", "needle", "request"];
const FETCH_CLIENTS = ["global:fetch", "undici", "ky", "ofetch"];
/** A line such as `Decimal.set(` or `axios.defaults.timeout = `. */
const SET_UP_LINE = /(?:^|; ?)(\w+)(?:\.\w+)*\.(?:(?:config|extend|register|set|use)\w*\(|\w+ = )/gm;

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

class SetUpCheck {
	readonly #entry: string;
	readonly #reader: CodeReader;
	readonly #targets: SetUpTargets;

	constructor(entry: string) {
		this.#entry = entry;
		this.#reader = new CodeReader(new Set([entry]));
		this.#targets = new SetUpTargets(this.#reader);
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
		const candidates = [entry, ...this.#importsOf(entry, true)].flatMap((file) => this.#candidatesIn(file));
		if (candidates.length === 0) return [];
		const reported = this.findDirect();
		const open = new Set(candidates.filter(({ file, setUp }) => file !== entry || !isInside(setUp, reported)));
		const roots = this.#reach([entry]).filter((file) => this.#reader.read(file)!.scanned.found.length > 0);
		return roots.flatMap((root) => {
			const missed = [...open].filter(this.#createTest(root));
			for (const one of missed) open.delete(one);
			return missed.map((one) => warning(one, root, root === entry));
		});
	}

	#codeOf(file: string): string {
		return this.#reader.read(file)!.scanned.module.code;
	}

	#candidatesIn(file: string): Candidate[] {
		const { units } = this.#reader.read(file)!;
		const statements = units.flatMap(({ kind, node }) => (kind === "statement" ? [node] : []));
		const found = findSetUps(statements, units).map((setUp) => ({
			file,
			setUp,
			targets: this.#targets.of(file, setUp),
		}));
		// The module's own variables are the business of `findLeftOut`.
		const isOwn = (target: Target): boolean => units.some(({ node }) => node === target);
		return found.filter(({ targets }) => targets.some(([target]) => !isOwn(target)));
	}

	/** Returns a test that says whether the functions of the module miss a set-up. */
	#createTest(root: string): (candidate: Candidate) => boolean {
		const entry = this.#entry;
		const code = this.#reader.usedBy(root, undefined, false);
		const used = usedTargets(code);
		const { scanned } = this.#reader.read(entry)!;
		// Every thread loads the entry's slice if that defines a class that can be sent.
		const slice = root === entry || scanned.sendables.length > 0 ? this.#sliceOfEntry() : undefined;
		const imported = slice?.flatMap((unit) => this.#targets.fileOf(importSource(unit) ?? "", entry) ?? []) ?? [];
		const loaded = this.#reach([root, ...imported], entry).filter((file) => file !== entry);
		const inEntry = code.flatMap(({ module, nodes }) => (module.file === entry ? nodes : []));
		const texts = [...loaded.map((file) => this.#codeOf(file)), ...inEntry.map((one) => this.#textOf(entry, one))];
		const run = compact(texts.join(""));
		const isDependency = createDependencyTest(used, root);
		return ({ file, setUp, targets }) => {
			if (loaded.includes(file) || (file === entry && slice?.some((unit) => contains(unit, setUp)))) return false;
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

	#sliceOfEntry(): SliceUnit[] {
		const { scanned, units } = this.#reader.read(this.#entry)!;
		const closures = scanned.found.flatMap(({ registration: one }) => (one.how === "lift" ? [one] : []));
		const isRoot = rootTest({ offsets: rootOffsets(scanned), registering: scanned.registering });
		const kept = chooseUnits(units, { isRoot, needs: closureNeeds(closures) });
		return units.filter((unit) => kept.has(unit) || isForEffect(unit));
	}

	#textOf(file: string, { start, end }: Span): string {
		return this.#codeOf(file).slice(start, end).replace(/;$/, "");
	}

	/** @param leaf a file whose imports are not followed */
	#reach(from: readonly string[], leaf?: string): string[] {
		const files = new Set(from);
		for (const file of files) if (file !== leaf) for (const one of this.#importsOf(file, false)) files.add(one);
		return [...files];
	}

	#importsOf(file: string, isOnlySetUp: boolean): string[] {
		return importsOf(file, this.#codeOf(file))
			.filter((one) => !isOnlySetUp || one.isForEffect === true || seemsToSetUp(one.specifier, file))
			.flatMap(({ specifier, kind }) => this.#targets.fileOf(specifier, file, kind) ?? []);
	}
}

/** Whether the text of a module changes one of its imports. The parser and the resolver would delay each start. */
function seemsToSetUp(specifier: string, from: string): boolean {
	if (!specifier.startsWith(".")) return false;
	const path = join(dirname(from), specifier);
	const file = [path.replace(/js$/, "ts"), path, `${path}.ts`, `${path}.js`].find(
		(one) => isUserFile(one) && statSync(one, { throwIfNoEntry: false })?.isFile(),
	);
	const code = file === undefined ? "" : readFileSync(file, "utf8");
	const imported = new Set(code.match(/\bimport [^"']+/g)?.flatMap((line) => line.split(/\W+/)));
	return [...code.matchAll(SET_UP_LINE)].some((match) => imported.has(match[1]!));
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
const isForEffect = ({ statement }: SliceUnit): boolean =>
	statement.type === "ImportDeclaration" && statement.specifiers.length === 0;
const compact = (text: string): string => text.replace(/\s+/g, "").replaceAll("'", '"');
