/** Finds code in a durable function that is non-deterministic on replay, or that is interrupted when the run is suspended. */
import type { CallExpression, Expression, NewExpression, Program } from "oxc-parser";
import { importedNames } from "../find/imported-names.js";
import { findBinding } from "../scope/find-binding.js";
import type { Span } from "../source/position.js";
import { field, type SyntaxNode, unwrapExpression } from "../source/syntax-node.js";

export interface Risk {
	readonly file: string;
	readonly span: Span;
	/** What is wrong, and after a semicolon what to do about it. */
	readonly message: string;
}

export interface RiskSource {
	readonly file: string;
	readonly program: Program;
	/** The name of the `skein/durable` function that is called. */
	readonly durableApiOf: (callee: Expression) => string | undefined;
	/** Whether the call leads to a function of the project that itself calls such functions. */
	readonly usesDurableApi: (call: CallExpression) => boolean;
}

const TIME: ReadonlySet<string> = new Set(["Date.now", "performance.now", "process.hrtime", "process.uptime"]);
const TEMPORAL_TIME = /^Temporal\.Now\.(?:instant|\w+ISO)$/;
const RANDOMNESS: ReadonlySet<string> = new Set(["Math.random", "crypto.randomUUID", "crypto.getRandomValues"]);
const OF_CRYPTO = /^random/;
const CRYPTO: ReadonlySet<string> = new Set(["node:crypto", "crypto"]);
/** Any call into these modules sends a request. */
const CLIENTS: ReadonlySet<string> = new Set([
	...["node:http", "http", "node:https", "https", "undici", "node-fetch", "axios", "got", "ky", "superagent"],
]);
const SYNC: ReadonlySet<string> = new Set(["skein/sync", "@skein/sync"]);
const LOOP = /^(?:For|While|DoWhile)/;
const FUNCTION = /Function/;

/** Returns what finds the risks of one node. Its `path` are the nodes around it in the function, the innermost last. */
export function findRisks({ file, program, durableApiOf, usesDurableApi }: RiskSource) {
	const crypto = importedNames(program, CRYPTO);
	const clients = importedNames(program, CLIENTS);
	const defaults = defaultsOf(program, CLIENTS);
	const sync = importedNames(program, SYNC);
	const differs = (callee: Expression, path: readonly SyntaxNode[]): string | undefined => {
		const name = nameOf(callee);
		const [first = ""] = name.split(".");
		if (name === "" || findBinding(first, [program, ...path]) !== undefined) return undefined;
		if (TIME.has(name) || TEMPORAL_TIME.test(name)) return `${name}() returns a different time`;
		const isRandom = RANDOMNESS.has(name) || OF_CRYPTO.test(crypto.members.get(name) ?? "");
		if (isRandom || (crypto.namespaces.has(first) && OF_CRYPTO.test(name.slice(first.length + 1))))
			return `${name}() returns a different value`;
		const isClient = clients.members.has(first) || clients.namespaces.has(first) || defaults.has(first);
		return name === "fetch" || isClient ? `${name}() sends its request again` : undefined;
	};
	const risk = (node: SyntaxNode, message: string): Risk => ({
		file,
		span: { start: node.start, end: node.end },
		message,
	});
	return (node: SyntaxNode, path: readonly SyntaxNode[]): readonly Risk[] => {
		if (node.type === "NewExpression") {
			const { callee, arguments: given } = node as NewExpression;
			if (nameOf(callee) !== "Date" || given.length > 0) return [];
			return [risk(node, `new Date() returns a different time when the run is replayed; ${STORE}`)];
		}
		if (node.type !== "CallExpression") return [];
		const callee = unwrapExpression((node as CallExpression).callee);
		const name = nameOf(callee);
		if (sync.members.get(name) === "sleep")
			return [
				risk(
					callee,
					"this sleep is not stored, so it never wakes a suspended run, and starts over at a replay; import sleep from skein/durable",
				),
			];
		const how = differs(callee, path);
		if (how !== undefined) return [risk(node, `${how} when the run is replayed; ${STORE}`)];
		if (name !== "Promise.race" && name !== "Promise.any") return [];
		return racers(node as CallExpression, durableApiOf, usesDurableApi).flatMap(({ racer, word }, _, all) => {
			const isParked = all.some((one) => one.word === "waitFor" || one.word === "sleep" || one.word === "sleepUntil");
			if (!isParked) return [];
			if (word === undefined) return [risk(racer, `this work is interrupted when the run is suspended; ${STORE}`)];
			const isInLoop = path.some(
				({ type }, at) => LOOP.test(type) && !path.slice(at).some((one) => FUNCTION.test(one.type)),
			);
			const isKept = word !== "waitFor" || hasTimeout(racer) || !isInLoop;
			return isKept
				? []
				: [
						risk(
							racer,
							`each iteration of the loop starts a new wait, so a signal may go to a wait that has lost its race; write \`const signal = waitFor(…)\` before the loop`,
						),
					];
		});
	};
}

const STORE = "move it into a step, whose result is stored";

interface Racer {
	readonly racer: SyntaxNode;
	/** Undefined if it is not a call of `skein/durable`. */
	readonly word: string | undefined;
}

/** The calls that are written in the list. A promise in a variable was started elsewhere. */
function racers(
	race: CallExpression,
	durableApiOf: RiskSource["durableApiOf"],
	usesDurableApi: RiskSource["usesDurableApi"],
): Racer[] {
	const [list] = race.arguments;
	if (list?.type !== "ArrayExpression") return [];
	return list.elements.flatMap((element) => {
		let racer = element === null || element.type === "SpreadElement" ? undefined : unwrapExpression(element);
		// Whatever follows with `then` belongs to the call before it.
		while (racer?.type === "CallExpression") {
			const callee = unwrapExpression(racer.callee);
			if (callee.type !== "MemberExpression" || !/\.(?:then|catch|finally)$/.test(`.${memberOf(callee)}`)) break;
			racer = unwrapExpression(callee.object);
		}
		if (racer?.type !== "CallExpression") return [];
		const callee = unwrapExpression(racer.callee);
		// The result of another durable run.
		if (callee.type === "MemberExpression" && memberOf(callee) === "result") return [{ racer, word: "result" }];
		return [{ racer, word: durableApiOf(callee) ?? (usesDurableApi(racer) ? "own" : undefined) }];
	});
}

const memberOf = (node: SyntaxNode): string => String(field(field(node, "property") as SyntaxNode, "name"));
const hasTimeout = (wait: SyntaxNode): boolean => (field(wait, "arguments") as readonly unknown[]).length > 1;

/** `Date.now` for that expression, and an empty string for one that is neither a name nor a member of one. */
function nameOf(expression: Expression): string {
	if (expression.type === "Identifier") return expression.name;
	if (expression.type !== "MemberExpression" || expression.computed) return "";
	const { object, property } = expression;
	if (object.type === "Identifier" && /^(?:globalThis|window)$/.test(object.name)) return property.name;
	const before = nameOf(object);
	return before === "" ? "" : `${before}.${property.name}`.replace(/^globalThis\./, "");
}

/** The names of `import axios from "axios"`. */
function defaultsOf(program: Program, sources: ReadonlySet<string>): ReadonlySet<string> {
	return new Set(
		program.body.flatMap((statement) =>
			statement.type === "ImportDeclaration" && sources.has(statement.source.value)
				? statement.specifiers.flatMap(({ type, local }) => (type === "ImportDefaultSpecifier" ? [local.name] : []))
				: [],
		),
	);
}
