/** Decides whether one piece of a program's syntax changes something that the program's functions use. */
import type { CallExpression, Expression } from "oxc-parser";
import { assignedNames } from "../scope/find-assignments.js";
import { field, type SyntaxNode, unwrapExpression } from "../source/syntax-node.js";
import { type CalledMember, calledMember, type EffectCall, effectCalls, prototypeOwner } from "./calls.js";
import { assignedGlobals } from "./globals.js";
import { leadingExport } from "./script-unit.js";

/** Names that a program's functions use. */
export interface UsedNames {
	/** Everything that can have a state: variables, classes and imports. */
	readonly state: ReadonlySet<string>;
	/** The imports from packages. */
	readonly libraries: ReadonlySet<string>;
	/** Imports that no method changes: modules of Node and of Skein. */
	readonly fixed: ReadonlySet<string>;
	/** What the functions themselves mention, also if it has no state. */
	readonly mentioned: ReadonlySet<string>;
	/** The declarations that threads run. Functions and classes are among them, whose members and prototypes are their state. */
	readonly declared: ReadonlySet<string>;
	/** The global variables that the functions use. */
	readonly globals: ReadonlySet<string>;
}

/** These change their object, also if the program waits for them. */
const CHANGES =
	/^(?:set(?!Timeout$|Interval$|Immediate$)|add|push|unshift|splice|fill|sort|reverse|delete|clear(?!Timeout$|Interval$|Immediate$)|append|assign|define|enable|disable|locale|init|load|install|use|extend|config|configure|connect|register|mixin|plugin|import|seed|parseAsync)(?![a-z])/;

/** These only read, print, send, write, or start and stop something. */
const CHANGES_NOTHING = new RegExp(
	`^(?:(?:${[
		"then|catch|finally|forEach|map|filter|reduce|some|every|find|has|get|keys|values|entries|test|assert|describe",
		"log|info|notice|warn|warning|error|debug|trace|fatal|verbose|silly|success|table|dir|print|render",
		"head|post|put|patch|request|fetch|query|emit|send|publish|notify|write|save|pipe|to|flush",
		"listen|serve|start|run|exec|execute|spawn|schedule|open|ref|unref",
		"stop|end|close|quit|exit|disconnect|destroy|dispose|terminate|abort|kill",
	].join("|")})(?![a-z])|(?!load|init)\\w*[sS]ync$)`,
);

/**
 * Finds out whether a piece of a program changes something that the program's functions use.
 *
 * C1  an assignment changes its target.
 * C2  a call whose result nobody uses was made for its effect. It changes the object whose method it is, unless the
 *     method's name says that it does something else: it prints, sends or writes, for example.
 * C3  a call that is awaited is the program's work, unless the method's name says that it changes its object.
 * C4  `inherits`, and what assigns to a prototype, change the constructor.
 * C5  an assignment to a member of the global object changes that global variable.
 */
export function changedName(node: SyntaxNode, used: UsedNames): string | undefined {
	const global = assignedGlobals(node).find((name) => used.globals.has(name));
	if (global !== undefined) return global;
	const owner = prototypeOwner(node);
	if (owner !== undefined && used.declared.has(owner) && used.mentioned.has(owner)) return owner;
	if (owner !== undefined && !used.state.has(owner)) return undefined;
	const variable = [...(assignedNames(node) ?? [])].find((name) => used.state.has(name));
	if (variable !== undefined) return variable;
	if (node.type === "AssignmentExpression") return changedMember(field(node, "left") as Expression, used);
	if (node.type === "UpdateExpression" || (node.type === "UnaryExpression" && field(node, "operator") === "delete")) {
		return changedMember(field(node, "argument") as Expression, used);
	}
	return effectCalls(node).flatMap((call) => changedByCall(call, used) ?? [])[0];
}

const changedByCall = ({ call, isAwaited }: EffectCall, used: UsedNames): string | undefined =>
	changedByName(call, used) ?? changedBySetUp(call, used) ?? (isAwaited ? undefined : changedByEffect(call, used));

function changedMember(target: Expression, { state, declared }: UsedNames): string | undefined {
	const root = unwrapExpression(target).type === "MemberExpression" ? variableOf(target) : undefined;
	return root !== undefined && (state.has(root) || declared.has(root)) ? root : undefined;
}

/** The variable with which a chain of members begins. An export of CommonJS counts as one. */
const variableOf = (chain: Expression): string | undefined => leadingExport(chain) ?? calledMember(chain)?.root;

/** As `calledMember`, but the root of `exports.cache.set` is `exports.cache`. */
function calledOn(callee: Expression): CalledMember | undefined {
	const [called, inner] = [calledMember(callee), unwrapExpression(callee)];
	const root = inner.type === "MemberExpression" ? leadingExport(inner.object as Expression) : undefined;
	return called === undefined || root === undefined ? called : { ...called, root };
}

/** Examples: `cache.set("a", 1)`, `await settings.load()`, `Object.assign(settings, …)`, `addFormats(ajv)` */
function changedByName({ callee, arguments: [first] }: CallExpression, used: UsedNames): string | undefined {
	const called = calledOn(callee);
	if (called === undefined || used.fixed.has(called.root) || !CHANGES.test(called.name)) return undefined;
	const changesFirst = called.root === "Object" || called.root === called.name;
	const changed = changesFirst ? first && variableOf(first as Expression) : called.root;
	return changed !== undefined && used.state.has(changed) ? changed : undefined;
}

const SETS_UP = /^(?:init(?:iali[sz]e)?|setup|set|config(?:ure)?|register|load|connect)(?![a-z])/;

/**
 * An imported function with such a name changes its module, unless the functions call it themselves.
 * Examples: `await initDatabase()`, `setGlobalDispatcher(proxy)`
 */
function changedBySetUp({ callee }: CallExpression, used: UsedNames): string | undefined {
	const called = calledMember(callee);
	if (called?.name === "setGlobalDispatcher" && used.mentioned.has("fetch")) return "fetch";
	if (called === undefined || called.root !== called.name || !SETS_UP.test(called.name)) return undefined;
	const { name } = called;
	return used.state.has(name) && !used.fixed.has(name) && !used.mentioned.has(name) ? name : undefined;
}

/** Examples: `proj4.defs("EPSG:28992", …)`, `formatDefaultLocale({ … })`, `axiosRetry(axios)` */
function changedByEffect({ callee, arguments: [first] }: CallExpression, used: UsedNames): string | undefined {
	const called = calledOn(callee);
	if (called === undefined || used.fixed.has(called.root) || CHANGES_NOTHING.test(called.name)) return undefined;
	if (first?.type === "Identifier" && used.libraries.has(first.name)) return first.name;
	if (unwrapExpression(callee).type === "Identifier") {
		// A function that prepares others is not called by these.
		return used.libraries.has(called.root) && !used.mentioned.has(called.root) ? called.root : undefined;
	}
	return isMemberOf(callee) && used.state.has(called.root) ? called.root : undefined;
}

/** True for `moment.tz.setDefault`, but not for `sharp(file).rotate`, which belongs to a new object. */
function isMemberOf(callee: Expression): boolean {
	const inner = unwrapExpression(callee);
	if (inner.type !== "MemberExpression") return false;
	const object = unwrapExpression(inner.object as Expression);
	if (object.type === "CallExpression") return isMemberOf(object.callee);
	return object.type === "Identifier" || isMemberOf(object);
}
