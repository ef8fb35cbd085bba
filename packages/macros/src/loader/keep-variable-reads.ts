/** In a worker thread, Bun replaces `process.env.NAME` with the value from the launch of the process, but not `globalThis.process.env.NAME`. */
import { parseSync } from "oxc-parser";
import { hoistedNames, statementNames } from "../scope/find-binding.js";
import { forEachFreeReference } from "../scope/free-references.js";
import { field } from "../source/syntax-node.js";

/** Rewrites the JavaScript of an ES module so that it reads variables when it runs. Its lines stay. */
export function keepVariableReads(code: string): string {
	if (!/\bprocess\b/.test(code) || !/\benv\b/.test(code)) return code;
	const { program, errors } = parseSync("module.mjs", code, { lang: "jsx", preserveParens: false });
	// Bun reports the syntax error.
	if (errors.length > 0) return code;
	const declared = hoistedNames(program);
	for (const statement of program.body) {
		statementNames(statement, declared);
		if (statement.type === "ImportDeclaration") for (const { local } of statement.specifiers) declared.add(local.name);
	}
	if (declared.has("process")) return code;
	const starts: number[] = [];
	forEachFreeReference(program, ({ name, node, ancestors }) => {
		const parent = ancestors.at(-1)!;
		if (name === "process" && parent.type === "MemberExpression" && field(parent, "object") === node)
			starts.push(node.start);
	});
	starts.sort((one, other) => one - other);
	return [0, ...starts].map((start, at) => code.slice(start, starts[at])).join("globalThis.");
}
