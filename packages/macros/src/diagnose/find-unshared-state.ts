/**
 * Finds the functions of datasets and maps that treat a variable as if all threads shared it. They look like the
 * callbacks of an array, so this mistake is easy to make. Calls are followed within the module.
 */
import type { Expression, Program } from "oxc-parser";
import { findDatasetUses } from "../find/find-datasets.js";
import { findSpawnCalls, type SpawnCall } from "../find/imported-names.js";
import { topLevel } from "../find/top-level.js";
import { findVaryingConstants, SPAWNED } from "../find/varying-constants.js";
import type { ScannedSource } from "../scan-source.js";
import { findBinding } from "../scope/find-binding.js";
import { forEachFreeReference, type Reference } from "../scope/free-references.js";
import { constructorOf, memberOf, mutationAt } from "../scope/mutations.js";
import type { Span } from "../source/position.js";
import { field, forEachChild, isFunction, isNode, type SyntaxNode, unwrapExpression } from "../source/syntax-node.js";
import type { Diagnostic } from "./diagnostic.js";

type Severity = Diagnostic["severity"];

/** `scope` declares the variable. */
type Use = Reference & { readonly scope: SyntaxNode };

export function findUnsharedState(scanned: ScannedSource): Diagnostic[] {
	if (scanned.registering.size > 0) return [];
	const { code, file, program } = scanned.module;
	const maps = code.includes("spawnMap") ? findSpawnCalls(program, new Set(["spawnMap"])) : [];
	const calls = [...maps, ...findDatasetUses(scanned.module).functions];
	const varying = findVaryingConstants(program);
	const found = new Map<number, Diagnostic>();
	const report = ({ node: { start, end } }: Use, severity: Severity, message: string): void => {
		const code = severity === "error" ? "SKEIN_MACRO_CLOSURE" : "SKEIN_MACRO_CAPTURE";
		found.set(start, { code, severity, file, span: { start, end }, message });
	};
	for (const call of calls) {
		for (const uses of findUses(call, scanned)) {
			const { name, scope } = uses[0]!;
			const constant = scope === program ? varying.get(name) : undefined;
			const uncaptured = constant && uses.find(({ node }) => !constant.isData || !isWithin(node, call.spawned));
			if (uncaptured !== undefined) report(uncaptured, "warning", differs(name, constant!.source));
			const change = uses.find((use) => changeAt(use) !== undefined);
			const severity = change && judgeChange(change, uses, call);
			if (severity !== undefined) report(change!, severity, isLost(name, call));
		}
	}
	// The closures of single calls do not capture these constants.
	if ([...varying.values()].some(({ source }) => source === SPAWNED))
		for (const call of findSpawnCalls(program).filter(({ spawner }) => spawner !== "spawnMap"))
			for (const [use] of findUses(call, scanned))
				if (use?.scope === program && varying.get(use.name)?.source === SPAWNED)
					report(use, "warning", differs(use.name, SPAWNED));
	return [...found.values()];
}

const differs = (name: string, source: string): string =>
	source === SPAWNED
		? `"${name}" depends on ${source}, which each thread repeats while it loads this module, so the program can hang; declare it inside a function, or pass it as an argument`
		: `"${name}" depends on ${source}, and each thread computes its own, so it can differ from the program's and between rows; declare it inside a function, and let the closure pass it on as an argument. If each thread should have its own, use threadLocal()`;

const isLost = (name: string, { spawner }: SpawnCall): string =>
	`the function of ${spawner} changes only a copy of "${name}", which the program and other threads do not see; ${
		spawner === "spawnMap"
			? "return the value instead"
			: "collect rows with filter() and toArray(), totals with reduce(), and distinct values with groupBy()"
	}. For a cache in each thread, use threadLocal()`;

const isWithin = (inner: Span, outer: Span): boolean => inner.start >= outer.start && inner.end <= outer.end;

/** The uses of each outer variable in the function, and in the module's functions that it names. */
function findUses({ spawned, ancestors }: SpawnCall, { module: { program }, found }: ScannedSource): Use[][] {
	const variables = new Map<string, Use[]>();
	const visit = (root: SyntaxNode, around: readonly SyntaxNode[]): void =>
		forEachFreeReference(root, (reference) => {
			const { name } = reference;
			const scope = findBinding(name, around)?.scope ?? program;
			const key = `${name} ${scope === program}`;
			const earlier = variables.get(key) ?? [];
			variables.set(key, [...earlier, { ...reference, ancestors: [...reference.ancestors], scope }]);
			const value = earlier.length === 0 && scope === program ? declaredValue(name, scope) : undefined;
			if (value !== undefined && (isFunction(value) || found.some((one) => one.name === name))) visit(value, []);
		});
	if (isFunction(spawned) || spawned.type === "Identifier") visit(spawned, ancestors);
	return [...variables.values()];
}

function declaredValue(name: string, scope: SyntaxNode): Expression | undefined {
	if (!Array.isArray(field(scope, "body"))) return undefined;
	for (const { declaration } of topLevel(scope as Program)) {
		if (declaration.type === "FunctionDeclaration" && declaration.id?.name === name) return declaration;
		if (declaration.type !== "VariableDeclaration") continue;
		const init = declaration.declarations.find(({ id }) => field(id, "name") === name)?.init;
		if (isNode(init)) return unwrapExpression(init);
	}
	return undefined;
}

/** A cache is changed and read by the function, and the program does not read it. That is not reported. */
function judgeChange(first: Use, uses: readonly Use[], call: SpawnCall): Severity | undefined {
	const changes = uses.flatMap((use) => changeAt(use) ?? []);
	const isInline = isWithin(first.node, call.spawned);
	const isOnlyWritten = uses.every(({ node }) => changes.some((one) => one.isStatement && isWithin(node, one.node)));
	const methods = uses.map(({ ancestors }) => memberOf(ancestors.at(-1)));
	const tracksSeen = methods.includes("has") && !methods.includes("get");
	if (tracksSeen && call.spawner === "filter") return isInline ? "error" : "warning";
	// A map compares its captured values at run time, which needs no guess.
	const guess = call.spawner === "spawnMap" && first.scope.type !== "Program" ? undefined : "warning";
	if (isReadLater(first, call)) return isInline && isOnlyWritten ? "error" : guess;
	const counts = changes.some(({ node }) => /^[+-]/.test(String(field(node, "operator"))));
	return isInline && (isOnlyWritten || tracksSeen || counts) ? guess : undefined;
}

const ADDING_METHODS = /^(?:push|unshift|add|set)$/;

function changeAt({ name, node, ancestors, scope }: Use): { node: SyntaxNode; isStatement: boolean } | undefined {
	const isMember = ancestors.length > 0 && field(ancestors.at(-1)!, "object") === node;
	const [target, change, parent] = [node, ...ancestors.slice(-3).reverse()].slice(isMember ? 1 : 0);
	if (change === undefined) return undefined;
	const mutation = mutationAt(change, ADDING_METHODS);
	if (mutation === undefined || mutation.target !== target) return undefined;
	const isCalled = mutation.method !== undefined;
	// Clients of databases and views of shared memory are changed in the same way.
	const value = declaredValue(name, scope);
	const isCollection = value?.type === "ArrayExpression" || /^(?:Array|Map|Set)$/.test(constructorOf(value));
	if (isMember && !isCollection && (isCalled || value?.type !== "ObjectExpression")) return undefined;
	return { node: change, isStatement: parent?.type === "ExpressionStatement" };
}

/** Other functions do not count, because they may run in the same thread. */
function isReadLater({ name, scope }: Use, { call, ancestors: around }: SpawnCall): boolean {
	let isRead = false;
	forEachChild(scope, (statement) =>
		forEachFreeReference(statement, (other) => {
			if (other.name !== name || other.node.start < call.end || statement.type === "ExportNamedDeclaration") return;
			isRead ||= other.ancestors.every((one) => !isFunction(one) || around.includes(one));
		}),
	);
	return isRead;
}
