/** Finds the changes that the body of a step makes to variables of its workflow. A replay skips the body, and so loses them. */
import { findBinding } from "../scope/find-binding.js";
import { constructorOf, mutationAt } from "../scope/mutations.js";
import { field, forEachChild, type SyntaxNode } from "../source/syntax-node.js";
import type { Risk } from "./find-risks.js";

const MUTATING_METHODS = /^(?:push|unshift|pop|shift|splice|set|add|delete|clear)$/;
/** Clients of databases have such methods, too, so these count only for a Map or a Set. */
const OF_COLLECTION = /^(?:set|add|delete|clear)$/;

const child = (node: SyntaxNode, name: string): SyntaxNode => field(node, name) as SyntaxNode;
const nameOf = (node: SyntaxNode): string => String(field(node, "name"));

/** @param around the nodes from the module to the call of `step` */
export function findLostChanges(file: string, body: SyntaxNode, around: readonly SyntaxNode[]): Risk[] {
	const risks: Risk[] = [];
	const path = [...around];
	const visit = (node: SyntaxNode): void => {
		const change = changeIn(node);
		const scope = change && findBinding(change.name, path)?.scope;
		if (scope !== undefined && around.includes(scope) && isLost(change!, scope, body))
			risks.push({
				file,
				span: { start: node.start, end: node.end },
				message: `this change of ${change!.name} is lost when the run is replayed, because the step does not run again; return the value from the step`,
			});
		path.push(node);
		forEachChild(node, visit);
		path.pop();
	};
	if (/Function/.test(body.type)) visit(body);
	return risks;
}

interface Change {
	readonly name: string;
	readonly needsCollection: boolean;
}

function changeIn(node: SyntaxNode): Change | undefined {
	const mutation = mutationAt(node, MUTATING_METHODS);
	return mutation && changeOf(mutation.target, OF_COLLECTION.test(mutation.method ?? ""));
}

function changeOf(target: SyntaxNode, needsCollection: boolean): Change | undefined {
	if (target.type === "MemberExpression") return changeOf(child(target, "object"), needsCollection);
	return target.type === "Identifier" ? { name: nameOf(target), needsCollection } : undefined;
}

/** A variable that no later code names serves only this step, as a count of its attempts does. */
function isLost({ name, needsCollection }: Change, scope: SyntaxNode, body: SyntaxNode): boolean {
	const isLaterUse = (node: SyntaxNode): boolean =>
		node.type === "Identifier" && node.start >= body.end && nameOf(node) === name;
	const declaresCollection = (node: SyntaxNode): boolean =>
		node.type === "VariableDeclarator" &&
		nameOf(child(node, "id")) === name &&
		/^(?:Map|Set)$/.test(constructorOf(child(node, "init")));
	return contains(scope, isLaterUse) && (!needsCollection || contains(scope, declaresCollection));
}

function contains(node: SyntaxNode, matches: (node: SyntaxNode) => boolean): boolean {
	let isFound = matches(node);
	forEachChild(node, (inner) => {
		isFound ||= contains(inner, matches);
	});
	return isFound;
}
