/**
 * Binds `step`, `sleep` and the like to the run whose function has them in a callback. A queue or a limiter may call that callback
 * in the async context of another run. Callbacks that look like such jobs are bound as a whole, because they may call helpers.
 */
import type MagicString from "magic-string";
import type { ArrowFunctionExpression, CallExpression, Expression } from "oxc-parser";
import type { FoundFunction } from "../find/found-function.js";
import { DURABLE, type ImportedNames, importedNames } from "../find/imported-names.js";
import { findBinding } from "../scope/find-binding.js";
import type { ParsedModule } from "../source/parse-module.js";
import { field, forEachChild, type SyntaxNode, unwrapExpression } from "../source/syntax-node.js";

/** `bind-to-run.ts` of `@skein/durable` gives each of them the method `__skein_bind`. */
const BOUND: ReadonlySet<string> = new Set([
	...["step", "sleep", "sleepUntil", "waitFor", "signalLink"],
	...["currentRun", "patched", "continueAsNew", "durable", "durableRun"],
]);
/** The methods with which p-queue, bottleneck and async-mutex take a job. */
const QUEUEING: ReadonlySet<unknown> = new Set(["add", "schedule", "runExclusive"]);
const FUNCTION = /Function(?:Expression|Declaration)$/;

interface Uses {
	readonly body: SyntaxNode;
	readonly callees: readonly { readonly node: SyntaxNode; readonly name: string }[];
	readonly jobs: readonly SyntaxNode[];
}

/** Undefined if no callback in the text of the function may use the workflow API. */
export function findRunUses(
	{ code, program }: ParsedModule,
	{ fn, kind }: FoundFunction,
	all: readonly FoundFunction[],
): Uses | undefined {
	if (kind === "closure" || kind === "actor" || kind === "method" || !code.includes("skein/durable")) return undefined;
	const imported = importedNames(program, DURABLE);
	const callees: Uses["callees"][number][] = [];
	const jobs: SyntaxNode[] = [];
	const path: SyntaxNode[] = [];
	const lifted = new Set(all.flatMap(({ registration }) => (registration.how === "lift" ? [registration.node] : [])));
	let body: SyntaxNode | undefined;
	/** @param depth the number of functions around the node, from the distributed one on */
	const visit = (node: SyntaxNode, depth: number): void => {
		// A spawned closure is moved out of the function.
		if (node.end <= fn.start || node.start >= fn.end || lifted.has(node)) return;
		const isFunction = FUNCTION.test(node.type) && node.start >= fn.start && node.end <= fn.end;
		if (isFunction && depth === 0) {
			const own = field(node, "body") as SyntaxNode | null;
			if (body !== undefined || own === null) return;
			body = own;
		}
		if (node.type === "CallExpression" && depth > 0 && node.start >= body!.start) {
			const { callee, arguments: given } = node as CallExpression;
			const name = nameOf(callee, imported, path);
			if (name === undefined) jobs.push(...given.filter((one) => !lifted.has(one) && isJob(one, callee)));
			else if (depth > 1 && BOUND.has(name)) callees.push({ node: callee, name });
		}
		path.push(node);
		forEachChild(node, (child) => visit(child, depth + (isFunction ? 1 : 0)));
		path.pop();
	};
	visit(program, 0);
	return body === undefined || callees.length + jobs.length === 0 ? undefined : { body, callees, jobs };
}

/** Most callbacks with parameters, such as those of `map`, are not jobs, and binding them would only cost time. */
function isJob(node: SyntaxNode, called: Expression): boolean {
	if (node.type !== "ArrowFunctionExpression" || !hasCall(node)) return false;
	const [first] = (node as ArrowFunctionExpression).params;
	if (first === undefined) return true;
	const callee = unwrapExpression(called);
	if (callee.type === "MemberExpression" && QUEUEING.has(field(callee.property, "name"))) return true;
	// p-queue gives each job its options.
	return (
		first.type === "ObjectPattern" &&
		first.properties.some((one) => one.type === "Property" && field(one.key, "name") === "signal")
	);
}

function hasCall(node: SyntaxNode): boolean {
	let found = node.type === "CallExpression";
	forEachChild(node, (child) => {
		found ||= hasCall(child);
	});
	return found;
}

/** Nothing inserted has a line break. */
export function bindRun({ code }: ParsedModule, text: MagicString, { body, callees, jobs }: Uses): void {
	for (const { start, end } of jobs) {
		// The function is missing in a thread that has not loaded `skein/durable`.
		text.appendLeft(start, "(globalThis.__skein_job ?? Object)(");
		text.prependRight(end, ")");
	}
	if (callees.length === 0) return;
	const sources = new Map<string, string>();
	for (const { node, name } of callees) {
		const source = code.slice(node.start, node.end);
		sources.set(name, source.replace(/\s*\n\s*/g, ""));
		text.update(node.start, node.end, `__skein_${name}${source.replace(/[^\n]+/g, "")}`);
	}
	// A test may have replaced the module by a mock.
	const bound = [...sources].map(([name, source]) => `__skein_${name} = ${source}.__skein_bind?.() ?? ${source}`);
	const declaration = ` const ${bound.join(", ")};`;
	if (body.type === "BlockStatement") text.appendLeft(body.start + 1, declaration);
	else {
		text.prependRight(body.start, `{${declaration} return (`);
		text.prependLeft(body.end, "); }");
	}
}

function nameOf(called: Expression, imported: ImportedNames, path: readonly SyntaxNode[]): string | undefined {
	const callee = unwrapExpression(called);
	if (callee.type === "SequenceExpression") return nameOf(callee.expressions.at(-1)!, imported, path);
	if (callee.type === "Identifier")
		return findBinding(callee.name, path) === undefined ? imported.members.get(callee.name) : undefined;
	if (callee.type !== "MemberExpression" || callee.computed || callee.object.type !== "Identifier") return undefined;
	const isModule = imported.namespaces.has(callee.object.name) && findBinding(callee.object.name, path) === undefined;
	return isModule ? callee.property.name : undefined;
}
