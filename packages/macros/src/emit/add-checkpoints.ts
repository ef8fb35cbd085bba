/** Writes checkpoints into the loops of a function. */
import type MagicString from "magic-string";
import type { FoundFunction } from "../find/found-function.js";
import type { ParsedModule } from "../source/parse-module.js";
import { macroError } from "../source/position.js";
import { field, forEachChild, isNode, type SyntaxNode } from "../source/syntax-node.js";

export const CHECKPOINT = "__skein_checkpoint";

const FUNCTION = /Function(?:Expression|Declaration)$|^MethodDefinition$/;
const LOOP = /^(?:For|ForIn|ForOf|While|DoWhile)Statement$/;

/**
 * Puts a checkpoint at the beginning of every loop of a function that has the option `checkpoints: true`, so that the
 * function can be aborted while it lets nothing else run. Nothing inserted has a line break.
 * @throws SKEIN_MACRO_UNSUPPORTED if the function is written elsewhere
 */
export function addCheckpoints(module: ParsedModule, text: MagicString, { fn }: FoundFunction): void {
	let isWritten = false;
	const visit = (node: SyntaxNode, isInside: boolean): void => {
		if (node.end <= fn.start || node.start >= fn.end) return;
		const inside = isInside || (node.start >= fn.start && node.end <= fn.end && FUNCTION.test(node.type));
		isWritten ||= inside;
		if (inside && LOOP.test(node.type)) guard(text, field(node, "body"));
		forEachChild(node, (child) => visit(child, inside));
	};
	visit(module.program, false);
	if (isWritten) return;
	throw macroError(
		"SKEIN_MACRO_UNSUPPORTED",
		"checkpoints: true needs the function to be written inline, because checkpoints are inserted into its loops; write it in this call, or call checkpoint() in its loops",
		{ ...module, offset: fn.start, length: fn.end - fn.start },
	);
}

function guard(text: MagicString, body: unknown): void {
	if (!isNode(body)) return;
	if (body.type === "BlockStatement") {
		text.appendLeft(body.start + 1, ` ${CHECKPOINT}();`);
		return;
	}
	text.appendRight(body.start, `{ ${CHECKPOINT}(); `);
	text.appendLeft(body.end, " }");
}
