/** Finds every distributed function of a module, in the order of the source. */

import type { CallExpression, Expression } from "oxc-parser";
import { forEachFreeReference, type Reference } from "../scope/free-references.js";
import type { ParsedModule } from "../source/parse-module.js";
import { macroError } from "../source/position.js";
import type { SyntaxNode } from "../source/syntax-node.js";
import { statementStart } from "../source/syntax-node.js";
import { callOptions, markedFunction, statedIdentity } from "./distributed-options.js";
import { findActors } from "./find-actors.js";
import { findCallForms, findStaticMethods } from "./find-call-forms.js";
import { findClosures } from "./find-closures.js";
import { findTagForms } from "./find-tag-forms.js";
import type { FoundFunction } from "./found-function.js";
import { type DistributedNames, distributedNames, isDistributed, namesOf } from "./imported-names.js";

/**
 * @param leavesStrays whether `distributed` may be used where the function gets no name. Default false.
 * @throws SKEIN_MACRO_UNSUPPORTED, SKEIN_MACRO_CLOSURE
 */
export function findFunctions(module: ParsedModule, leavesStrays = false): FoundFunction[] {
	const names = distributedNames(module.program);
	const found = [
		...findCallForms(module, names),
		...findTagForms(module, names),
		...findStaticMethods(module, names),
		...findActors(module, namesOf(module.program, "actor")),
		...findClosures(module),
	].sort((a, b) => a.start - b.start);
	if (!leavesStrays) refuseStrayUse(module, names, found);
	return found;
}

/** Finds the functions and actors that register themselves, because they have an id and a module. */
export const findOwnRegistrations = (module: ParsedModule): FoundFunction[] =>
	[
		...findCallForms(module, distributedNames(module.program)),
		...findActors(module, namesOf(module.program, "actor")),
	].filter(({ registration }) => registration.how === "itself");

const TOP_LEVEL_ONLY =
	"a distributed function must be declared at the top level of a module (`export const f = distributed(…)`, `static f = distributed(…)` in a top-level class), where every thread finds it; move it there, or give it `id` and `module: import.meta.url`";
const FACTORY =
	"distributed(…) without a function creates a decorator, which Skein's source transform finds only directly on a method; write `@distributed({ … }) static method(…)`, or pass the function: distributed(options, fn)";
const STRAY_DECORATOR =
	"@distributed() can only decorate a static method of a class declared at the top level of a module; move the class there, or write `static f = distributed(…)` or `const f = distributed(…)`";

/**
 * Refuses `distributed` where the function gets no name that works in every thread: in another function, in an object,
 * or in an argument.
 * @throws SKEIN_MACRO_UNSUPPORTED
 */
function refuseStrayUse(module: ParsedModule, names: DistributedNames, found: readonly FoundFunction[]): void {
	if (names.direct.size + names.namespaces.size === 0) return;
	const accepted = new Set(found.map(usedAt));
	const check = (reference: Reference): void => {
		const use = useOf(reference, names);
		if (use === undefined || accepted.has(use.at.start)) return;
		const what = complaint(use);
		if (what === undefined) return;
		const { start, end } = use.at;
		throw macroError("SKEIN_MACRO_UNSUPPORTED", what, { ...module, offset: start, length: end - start });
	};
	const searched = [...names.direct, ...names.namespaces];
	for (const statement of module.program.body) {
		// Most statements do not contain the word. Searching the text is much faster than walking the syntax tree.
		const text = module.code.slice(statementStart(statement), statement.end);
		if (searched.some((word) => text.includes(word))) forEachFreeReference(statement, check);
	}
}

interface Use {
	readonly at: SyntaxNode;
	readonly call: CallExpression | undefined;
	readonly isDecorator: boolean;
}

/** Where an accepted form uses `distributed`: the start of its call or of its decorator. */
function usedAt({ registration }: FoundFunction): number {
	if (registration.how === "wrap") return registration.start;
	return registration.how === "method" ? registration.decorator.start : -1;
}

function useOf({ name, node, ancestors }: Reference, names: DistributedNames): Use | undefined {
	if (!names.direct.has(name) && !names.namespaces.has(name)) return undefined;
	const around = [...ancestors].reverse();
	let callee = node;
	if (names.namespaces.has(name)) {
		const member = around.shift();
		if (member === undefined || !isDistributed(member as Expression, names)) return undefined;
		callee = member;
	}
	let parent = around.shift();
	// This is the form `(0, skein_1.distributed)(…)`.
	while (parent?.type === "SequenceExpression" || parent?.type === "ParenthesizedExpression") {
		callee = parent;
		parent = around.shift();
	}
	if (parent?.type === "Decorator") return { at: parent, call: undefined, isDecorator: true };
	if (parent?.type !== "CallExpression" || (parent as CallExpression).callee.start !== callee.start) return undefined;
	const call = parent as CallExpression;
	const holder = around.shift();
	if (holder?.type === "Decorator") return { at: holder, call, isDecorator: true };
	return { at: parent, call, isDecorator: false };
}

function complaint({ call, isDecorator }: Use): string | undefined {
	if (isDecorator) return STRAY_DECORATOR;
	if (call === undefined) return undefined;
	if (markedFunction(call) === undefined) return FACTORY;
	return statedIdentity(callOptions(call)).module === undefined ? TOP_LEVEL_ONLY : undefined;
}
