// @ts-check
/**
 * Keeps what is tagged as internal out of the published types. The compiler's `stripInternal` would also hide it from the
 * other packages of this repository. What is tagged as deprecated, too, stays, because a release has published it.
 */
import ts from "typescript";

/**
 * Removes the internal members of classes, interfaces and object types, and internal names in export lists.
 * @param {string} declarations the text of a `.d.ts` file
 */
export function stripInternal(declarations) {
	let text = declarations;
	for (const node of findInternal(declarations).reverse()) {
		if (!ts.isClassElement(node) && !ts.isTypeElement(node) && !ts.isExportSpecifier(node)) continue;
		// A class without a constructor would seem to have a public one without parameters.
		const replacement = ts.isConstructorDeclaration(node) ? " protected constructor();" : "";
		text = text.slice(0, node.pos) + replacement + text.slice(node.end).replace(/^,/, "");
	}
	return text;
}

/**
 * Whole declarations are not stripped, because the bundler drops those that no entry needs. This throws if one is left.
 * @param {string} declarations the text of a published `.d.ts` file
 */
export function refuseInternal(declarations) {
	const [node] = findInternal(declarations);
	if (node === undefined) return;
	const [firstLine] = node.getText().split("\n");
	throw new Error(`an entry exports or refers to this @internal declaration: ${firstLine}`);
}

/** Returns the outermost internal nodes, in the order of the text. @param {string} declarations */
function findInternal(declarations) {
	/** @type {ts.Node[]} */
	const found = [];
	if (!declarations.includes("@internal")) return found;
	const visit = (/** @type {ts.Node} */ node) => {
		// Not the parsed tags: those miss a comment that shares its line with code.
		const comment = declarations.slice(node.pos, node.getStart()).split("/**").slice(1).at(-1) ?? "";
		if (/(?:^|\s)@internal\b/.test(comment) && !/(?:^|\s)@deprecated\b/.test(comment)) found.push(node);
		else ts.forEachChild(node, visit);
	};
	ts.forEachChild(ts.createSourceFile("types.d.ts", declarations, ts.ScriptTarget.Latest, true), visit);
	return found;
}
