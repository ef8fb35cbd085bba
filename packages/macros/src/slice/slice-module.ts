/**
 * Reduces a module to its distributed functions and what they need. Worker threads load this slice of the program's
 * entry, so that they never run the program itself.
 *
 * Assignments and calls at the top level are dropped, even if they fill something that is retained (`cache.set(…)`,
 * `Foo.limit = 1`). Such a value must be given where the variable is declared.
 *
 * C1  every retained line keeps its number.
 * C2  every exported name can still be imported, so that modules which import the entry can be linked. In place of a
 *     dropped export there is undefined, or a function that explains the problem.
 */

import { basename } from "node:path";
import type MagicString from "magic-string";
import type { LiftRegistration } from "../find/found-function.js";
import { forEachFreeReference } from "../scope/free-references.js";
import { EFFECT_QUERY } from "../slice-query.js";
import type { ParsedModule } from "../source/parse-module.js";
import type { Span } from "../source/position.js";
import { statementStart } from "../source/syntax-node.js";
import { chooseUnits, listedExports } from "./choose-units.js";
import { guardArguments } from "./guard-arguments.js";
import { definingNames, type SliceUnit, sliceUnits } from "./slice-unit.js";

export interface SliceRoots {
	/** The positions where distributed functions and error classes are declared. */
	readonly offsets: readonly number[];
	/** Closures whose text has already been moved out of its statement. */
	readonly closures: readonly LiftRegistration[];
	/** The imported names that register functions, in a module that was transformed before. */
	readonly registering: ReadonlySet<string>;
	/** Whether the loader must know which modules the program imports without using a name from them. */
	readonly marksEffects: boolean;
}

export function sliceModule(module: ParsedModule, text: MagicString, roots: SliceRoots): void {
	const units = sliceUnits(module.program);
	const needs = closureNeeds(roots.closures);
	const registering = new Set([...roots.registering, ...definingNames(units)]);
	const kept = chooseUnits(units, { isRoot: rootTest({ ...roots, registering }), needs });
	guardArguments(module.code, { units, run: [...kept], isRoot: rootTest({ ...roots, registering }) }, text);
	const holes = outermost(roots.closures.map(({ node }) => node));
	const listed = listedExports(units);
	const stub = stubWriter(module, listed);
	if (roots.marksEffects) markEffects(units, text);
	const mentions = (word: string): boolean =>
		[...kept, ...holes].some(({ start, end }) => module.code.slice(start, end).includes(word));
	for (const group of byStatement(units)) {
		const dropped = group.filter((unit) => unit.kind !== "always" && unit.kind !== "export-list" && !kept.has(unit));
		if (dropped.length === 0) continue;
		const { statement } = group[0]!;
		const stubs = dropped.map((unit) => verbImport(unit, mentions) + stub(unit)).join("");
		if (dropped.length === group.length) {
			const by = stubs || (continuesLine(module, statement.end) ? ";" : "");
			replace(module, text, { start: statementStart(statement), end: statement.end, by, holes });
			continue;
		}
		dropDeclarators(module, text, { group, kept, holes });
		if (stubs !== "") text.appendLeft(statement.end, `;${stubs}`);
	}
}

/** Whether the next statement needs the semicolon of the one that ends here, because it could continue an earlier line. */
function continuesLine({ code, program }: ParsedModule, end: number): boolean {
	const next = program.body.find(({ start }) => start >= end);
	return next !== undefined && "([`<".includes(code[next.start]!);
}

/** Returns a test that says whether a part of the module contains a distributed function or an error class. */
export function rootTest({
	offsets,
	registering,
}: Pick<SliceRoots, "offsets" | "registering">): (unit: SliceUnit) => boolean {
	return (unit) =>
		unit.kind !== "import" &&
		(offsets.some((offset) => offset >= unit.start && offset < unit.end) ||
			[...unit.needs].some((name) => registering.has(name)));
}

/**
 * Entries of Skein that add a method to `place()` when they are imported. Code that uses the method need not use a name
 * from the entry.
 */
const VERBS: Readonly<Record<string, string>> = { "skein/process": ".spawnProcess(" };

function verbImport({ statement }: SliceUnit, mentions: (word: string) => boolean): string {
	const source = statement.type === "ImportDeclaration" ? statement.source.value : "";
	const verb = Object.hasOwn(VERBS, source) ? VERBS[source] : undefined;
	return verb !== undefined && mentions(verb) ? `import ${JSON.stringify(source)};` : "";
}

/** Modules of the program that it imports without using a name from them may do some of its work. */
function markEffects(units: readonly SliceUnit[], text: MagicString): void {
	for (const { statement } of units) {
		if (statement.type !== "ImportDeclaration" || statement.specifiers.length > 0) continue;
		if (/^\.[^?]*$/.test(statement.source.value)) text.appendLeft(statement.source.end - 1, EFFECT_QUERY);
	}
}

function byStatement(units: readonly SliceUnit[]): SliceUnit[][] {
	const groups = new Map<unknown, SliceUnit[]>();
	for (const unit of units) groups.set(unit.statement, [...(groups.get(unit.statement) ?? []), unit]);
	return [...groups.values()];
}

/** Leaves out spans that are inside another one. */
const outermost = (spans: readonly Span[]): Span[] =>
	spans.filter(({ start, end }) => !spans.some((other) => other.start < start && other.end > end));

interface Cut {
	readonly start: number;
	readonly end: number;
	readonly by: string;
	/** Text that was moved elsewhere, and must not be cut there. */
	readonly holes: readonly Span[];
}

function replace({ code }: ParsedModule, text: MagicString, { start, end, by, holes }: Cut): void {
	const breaks = code.slice(start, end).replace(/[^\n]+/g, "");
	let from = start;
	for (const hole of [...holes.filter((one) => one.start >= start && one.end <= end), { start: end, end }]) {
		if (hole.start > from) text.overwrite(from, hole.start, from === start ? `${by}${breaks}` || " " : " ");
		from = hole.end;
	}
}

interface Dropping {
	readonly group: readonly SliceUnit[];
	readonly kept: ReadonlySet<SliceUnit>;
	readonly holes: readonly Span[];
}

/** Removes some of several declarators, each with one of the commas next to it. */
function dropDeclarators(module: ParsedModule, text: MagicString, { group, kept, holes }: Dropping): void {
	let hasKept = false;
	group.forEach((unit, i) => {
		if (kept.has(unit)) hasKept = true;
		else if (hasKept) replace(module, text, { start: group[i - 1]!.end, end: unit.end, by: "", holes });
		else replace(module, text, { start: unit.start, end: group[i + 1]!.start, by: "", holes });
	});
}

/** Writes what replaces the exported names of a dropped part (C2). */
function stubWriter({ file }: ParsedModule, listed: ReadonlySet<string>): (unit: SliceUnit) => string {
	const written = new Set<string>();
	return (unit) => {
		// The implementation after the overloads replaces all of them.
		if (unit.node.type === "TSDeclareFunction") return "";
		// A CommonJS module needs no replacement, because nothing has to be linked.
		if (unit.node.type === "ExpressionStatement") return "";
		const isDefault = unit.statement.type === "ExportDefaultDeclaration";
		const prefix = unit.isExported ? (isDefault ? "export default " : "export ") : "";
		const names = [...unit.names].filter((name) => (unit.isExported || listed.has(name)) && !written.has(name));
		for (const name of names) written.add(name);
		if (unit.node.type === "FunctionDeclaration" && names[0] !== undefined) {
			return `${prefix}function ${names[0]}() { throw new Error(${JSON.stringify(explain(names[0], file))}); }`;
		}
		if (isDefault) return "export default undefined;";
		return names.length === 0 ? "" : `${prefix}let ${names.join(", ")};`;
	};
}

const explain = (name: string, file: string): string =>
	`"${name}" belongs to the program in ${basename(file)}, which threads and nodes do not run: it needs imports or values that no distributed function needs; move it to a module of its own`;

/** The names of the module that lifted closures need. What they get as arguments is not included. */
export function closureNeeds(closures: readonly LiftRegistration[]): ReadonlySet<string> {
	const needs = new Set<string>();
	for (const { node, captures } of closures) {
		const captured = new Set(captures.map(({ name }) => name));
		forEachFreeReference(node, ({ name }) => void (captured.has(name) || needs.add(name)));
	}
	return needs;
}
