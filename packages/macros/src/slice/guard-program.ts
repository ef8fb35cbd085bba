/**
 * Makes threads skip the program's own work in a module whose functions they load. A condition is written before each
 * part of that work.
 *
 * The condition is on the same line as the part that it belongs to.
 */
import type MagicString from "magic-string";
import type { Class, Program, TSModuleDeclaration } from "oxc-parser";
import { runCheck } from "../diagnose/run-check.js";
import { findDatasetUses } from "../find/find-datasets.js";
import { findSpawnCalls } from "../find/imported-names.js";
import { isTypeScript } from "../project/nearest-package.js";
import { MAY_READ_ARGUMENTS } from "../slice-query.js";
import type { ParsedModule } from "../source/parse-module.js";
import { field, isNode, type SyntaxNode } from "../source/syntax-node.js";
import { type CallTest, calledBy, calls, isOnceOnly } from "./calls.js";
import { chooseUnits, neededUnits, type SliceChoice } from "./choose-units.js";
import { findCommandLine } from "./command-line.js";
import { guardArguments, IN_THREAD } from "./guard-arguments.js";
import { argumentWarnings, type Change, workWarnings } from "./left-out.js";
import { rootTest } from "./slice-module.js";
import { definingNames, freeNames, isEvaluated, isInert, type SliceUnit, sliceUnits } from "./slice-unit.js";

/** Most modules do no such work, and are not examined further. */
const MAY_WORK = /spawn(?:Fn|Blocking|Stream|Group|Map)|skein\/data|\.listen\s*\(/;

export interface GuardOptions {
	/** The positions where distributed functions and error classes are declared. */
	readonly offsets: readonly number[];
	/** The names that closures of the module need. Their text has been moved already. */
	readonly needs: ReadonlySet<string>;
	/**
	 * Whether the program's entry imports the module without using a name from it. Then work that is done once for the
	 * whole program gets a condition, too.
	 */
	readonly isForEffect: boolean;
	/** True for a module without functions. Only what it does because of the arguments gets a condition. */
	readonly isImported: boolean;
}

/** Returns the statements that threads skip although functions need their effect. */
export function guardProgram(
	module: ParsedModule,
	text: MagicString,
	{ offsets, needs, isForEffect, isImported }: GuardOptions,
): Change[] {
	if (!isForEffect && !MAY_WORK.test(module.code) && !MAY_READ_ARGUMENTS.test(module.code)) return [];
	const units = sliceUnits(module.program);
	const isRoot = rootTest({ offsets, registering: definingNames(units) });
	const commandLine = findCommandLine(units);
	const parses = [...(commandLine?.parses ?? [])];
	const work = findProgramWork(module, units, { isRoot, needs, isForEffect, isImported });
	const guarded = { units, run: units.filter((unit) => !work.has(unit)), isRoot };
	const found = guardArguments(module.code, guarded, text);
	for (const { node, kind } of work) {
		if (kind === "statement") text.appendRight(node.start, `if (!${IN_THREAD}) `);
		else guardValue(module, text, node);
	}
	const usedUnits = neededUnits(units, { isRoot: isImported ? ({ isExported }) => isExported : isRoot, needs });
	const used = [...usedUnits].flatMap((unit) => [...unit.needs]).concat([...needs]);
	const unparsed = parses
		.filter((unit) => !usedUnits.has(unit))
		.flatMap(({ start, end, needs: mentioned }) => {
			const name = used.find((one) => commandLine!.parsers.has(one) && mentioned.has(one));
			return name === undefined ? [] : [{ name, span: { start, end }, runsCommands: true }];
		});
	const skipped = [...work].filter((unit) => unit.kind === "statement" && !parses.includes(unit));
	const findChanges = (): Change[] => [
		...argumentWarnings(found, guarded, usedUnits),
		...workWarnings(skipped, { ...guarded, needs }, usedUnits),
	];
	return [...unparsed, ...(runCheck(module.file, findChanges) ?? [])];
}

/** The statements and variables of a module that threads skip as a whole. */
export function findProgramWork(
	module: ParsedModule,
	units: readonly SliceUnit[],
	{ isRoot, needs, isForEffect, isImported }: SliceChoice & Pick<GuardOptions, "isForEffect" | "isImported">,
): ReadonlySet<SliceUnit> {
	const parses = findCommandLine(units)?.parses ?? new Set();
	if (isImported) return new Set([...parses].filter(({ kind }) => kind === "statement"));
	const spawning = [...findSpawnCalls(module.program).map(({ call }) => call.start), ...findDatasetUses(module).runs];
	const works = (unit: SliceUnit): boolean =>
		parses.has(unit) ||
		spawning.some((offset) => offset >= unit.start && offset < unit.end) ||
		(isForEffect && isOnceOnly(unit.node));
	return programUnits({ units, needed: chooseUnits(units, { isRoot, needs }), isRoot, works });
}

function guardValue(module: ParsedModule, text: MagicString, node: SyntaxNode): void {
	const value = node.type === "VariableDeclarator" ? field(node, "init") : node;
	if (!isNode(value)) return;
	const pattern = node.type === "VariableDeclarator" ? (field(node, "id") as SyntaxNode) : value;
	text.appendRight(value.start, `${IN_THREAD} ? ${standIn(module, pattern)} : (`);
	text.appendLeft(value.end, ")");
}

/** An empty value that the destructuring pattern can take apart. */
function standIn(module: ParsedModule, pattern: SyntaxNode): string {
	if (pattern.type === "ArrayPattern") {
		const parts = (field(pattern, "elements") as (SyntaxNode | null)[]).filter((part) => part?.type !== "RestElement");
		return `[${parts.map((part) => (part === null ? "undefined" : standIn(module, part))).join(", ")}]`;
	}
	if (pattern.type === "ObjectPattern") {
		const parts = (field(pattern, "properties") as SyntaxNode[]).flatMap((part) => {
			const inner = part.type === "Property" ? (field(part, "value") as SyntaxNode) : part;
			if (!/^(?:Array|Object)Pattern$/.test(inner.type)) return [];
			return [`${module.code.slice(part.start, inner.start)}${standIn(module, inner)}`];
		});
		return `{ ${parts.join(", ")} }`;
	}
	// If other modules can use the declaration, the variable keeps the type of its value.
	return isTypeScript(module.file) ? "undefined!" : "undefined";
}

export interface ProgramInput {
	readonly units: readonly SliceUnit[];
	/** The functions of the module and what they need. */
	readonly needed: ReadonlySet<SliceUnit>;
	readonly isRoot: (unit: SliceUnit) => boolean;
	/** Whether a unit does the program's work, whatever names it uses. */
	readonly works: (unit: SliceUnit) => boolean;
}

/**
 * Finds the parts of a module that belong to the program itself, although threads load the module: those that spawn or
 * listen on a port, and those that use these parts.
 *
 * P1  a part that a function needs is never one of them.
 * P2  a part that only declares something is not one of them, because other modules may use it.
 * P3  a class, a namespace or an enum is always declared. What runs inside it when it is declared may be one of them.
 * The statements and variables whose evaluation is the program's work.
 */
function programUnits({ units, needed, isRoot, works }: ProgramInput): ReadonlySet<SliceUnit> {
	const work = new Set<SliceUnit>();
	// Names that belong to the program. Every part that uses one belongs to the program, too.
	const names = new Set<string>();
	const state = new Set([...needed].filter(isState).flatMap((unit) => [...unit.names]));
	const candidates = new Set(units.filter((unit) => isEvaluated(unit) && !isRoot(unit)));
	for (let before = -1; before !== names.size + work.size;) {
		before = names.size + work.size;
		for (const unit of candidates) {
			const isWork = works(unit) || mentions(unit, names) || (calls(unit.node, LISTENS) && !mentions(unit, state));
			if (!isWork) continue;
			for (const name of unit.names) names.add(name);
			if (unit.isInert || needed.has(unit)) continue;
			if (ALWAYS_DECLARED.test(unit.node.type)) {
				candidates.delete(unit);
				for (const one of innerUnits(unit)) candidates.add({ ...one, names: new Set([...unit.names, ...one.names]) });
				continue;
			}
			work.add(unit);
			// Everything that is called on a server belongs to the program, and so do later calls on it.
			const root = calledBy(unit.node)?.root;
			if (root !== undefined && isLocal(root, units) && !state.has(root)) names.add(root);
		}
	}
	return work;
}

const ALWAYS_DECLARED = /^(?:Class|TSModule|TSEnum)Declaration$/;

/** The statements of a namespace, or the static values and the statements of the static blocks of a class (P3). */
function innerUnits(unit: SliceUnit): SliceUnit[] {
	const declared = unit.node as Class | TSModuleDeclaration;
	const unitsIn = (block: unknown): SliceUnit[] => sliceUnits(block as Program).filter(isEvaluated);
	if (declared.body?.type === "TSModuleBlock") return unitsIn(declared.body);
	if (declared.body?.type !== "ClassBody") return [];
	return declared.body.body.flatMap((member) => {
		if (member.type === "StaticBlock") return unitsIn(member);
		const node = member.type === "PropertyDefinition" && member.static ? member.value : null;
		if (node === null) return [];
		return [{ ...unit, node, start: node.start, end: node.end, needs: freeNames(node), isInert: isInert(node) }];
	});
}

const isState = ({ kind, node }: SliceUnit): boolean => kind === "declaration" && node.type === "VariableDeclarator";

const mentions = (unit: SliceUnit, names: ReadonlySet<string>): boolean =>
	[...unit.needs].some((name) => names.has(name) && !unit.names.has(name));

const isLocal = (name: string, units: readonly SliceUnit[]): boolean =>
	units.some((unit) => unit.kind === "declaration" && unit.names.has(name));

/** Such as `server.listen(80)`. */
const LISTENS: CallTest = ({ root, name }) => name === "listen" && root !== name;
