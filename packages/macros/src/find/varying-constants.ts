/** Finds the module-level constants that a thread cannot compute again, such as a random id or the result of a call. */
import type { CallExpression, Program } from "oxc-parser";
import { patternNames } from "../scope/find-binding.js";
import { forEachFreeReference } from "../scope/free-references.js";
import { calledMember } from "../slice/calls.js";
import { field, forEachChild, isFunction, type SyntaxNode } from "../source/syntax-node.js";
import { topLevelConstants } from "./top-level.js";

export interface VaryingConstant {
	/** Where the value comes from, for messages. */
	readonly source: string;
	/** True if it is plain data, which a closure can capture. A logger with a random id is not. */
	readonly isData: boolean;
}

/** A thread that awaits a call while it loads a module can hang. So such a value is captured, whatever it is. */
export const SPAWNED = "a spawned call";

const RANDOM = /^(?:random(?:UUID(?:v7)?|Bytes|Int)|getRandomValues|mkdtemp(?:Sync)?|nanoid|uuid(?:v[47])?|ulid)$/;
/** These return a random path together with a descriptor or a method, so their result is not plain data. */
const TEMPORARY = /^(?:mkstemp|mkdtempDisposable)(?:Sync)?$/;
const TEMPORAL_NOW = /^(?:instant|(?:plain|zoned)\w+ISO)$/;
const DATA_GLOBAL = /^(?:Array|BigInt|Boolean|Buffer|Date|JSON|Map|Math|Number|Object|Set|String|Temporal|Uint8Array)$/;
const DATA_FUNCTION = /^(?:readFile(?:Sync)?|text|json|join|tmpdir|parse(?:Int|Float))$/;

/** The search for closures and the check for unshared state both ask for the constants of a module. */
const cache = new WeakMap<Program, ReadonlyMap<string, VaryingConstant>>();

export function findVaryingConstants(program: Program): ReadonlyMap<string, VaryingConstant> {
	const cached = cache.get(program);
	if (cached !== undefined) return cached;
	const found = new Map<string, VaryingConstant>();
	for (const { id, init } of topLevelConstants(program)) {
		if (isFunction(init)) continue;
		let source = sourceIn(init);
		let isData = makesData(init, found);
		forEachFreeReference(init, ({ name, ancestors }) => {
			if (ancestors.some(isFunction)) return;
			source = worse(source, found.get(name)?.source);
			isData &&= found.get(name)?.isData !== false;
		});
		if (source !== undefined)
			for (const name of patternNames(id)) found.set(name, { source, isData: isData || source === SPAWNED });
	}
	cache.set(program, found);
	return found;
}

const isCall = (node: SyntaxNode): node is CallExpression => /^(?:Call|New)Expression$/.test(node.type);
const isCode = (node: SyntaxNode): boolean => isFunction(node) || node.type === "ClassExpression";

const worse = (a: string | undefined, b: string | undefined): string | undefined => (b === SPAWNED ? b : (a ?? b));

const isPromiseCall = (node: SyntaxNode): boolean => isCall(node) && calledMember(node.callee)?.root === "Promise";

/** @param isAwaited true inside `Promise.all(…)` and the like, whose callbacks run at once */
function sourceIn(node: SyntaxNode, isAwaited = false): string | undefined {
	let source = isCall(node) ? sourceOf(node) : undefined;
	if (!isCode(node))
		forEachChild(node, (child) => {
			const runsNow = isAwaited && isFunction(child) && isCall(node);
			source = worse(
				source,
				sourceIn(runsNow ? (field(child, "body") as SyntaxNode) : child, isAwaited || isPromiseCall(node)),
			);
		});
	return source;
}

function sourceOf({ callee, arguments: [first] }: CallExpression): string | undefined {
	const { root, name = "" } = calledMember(callee) ?? {};
	if (/^spawn(?:Fn|Blocking|Map)$/.test(name) || (root === "actorOf" && name !== root)) return SPAWNED;
	if (first?.type === "Literal" && name === "query" && /^\s*insert\b/i.test(String(first.value))) return "an INSERT";
	if (RANDOM.test(name) || TEMPORARY.test(name) || (root === "Math" && name === "random")) return "random numbers";
	if (root === "Temporal" && TEMPORAL_NOW.test(name)) return "the clock";
	if (first === undefined) return root === "Date" && /^(?:Date|now)$/.test(name) ? "the clock" : undefined;
	if (first.type === "Literal")
		return name.startsWith("readFile") && (first.value === 0 || first.value === "/dev/stdin") ? "stdin" : undefined;
	if (first.type !== "MemberExpression") return undefined;
	const stream = calledMember(field(first.property, "name") === "fd" ? first.object : first);
	return stream?.root === "process" && stream.name === "stdin" ? "stdin" : undefined;
}

function makesData(node: SyntaxNode, known: ReadonlyMap<string, VaryingConstant>): boolean {
	if (isCode(node)) return false;
	let isData = true;
	// In a chain of calls, the first one decides.
	if (isCall(node) && !isChained(node.callee)) {
		const { root = "", name = "" } = calledMember(node.callee) ?? {};
		isData = DATA_GLOBAL.test(root) || DATA_FUNCTION.test(name) || RANDOM.test(name) || known.has(root);
	}
	forEachChild(node, (child) => {
		isData &&= (isCall(node) && isFunction(child)) || makesData(child, known);
	});
	return isData;
}

const isChained = (callee: SyntaxNode): boolean =>
	callee.type === "MemberExpression" &&
	!/^(?:Identifier|MemberExpression)$/.test((field(callee, "object") as SyntaxNode).type);
