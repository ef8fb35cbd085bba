/** Reads what a `distributed(…)` call says about the identity of its function, as far as the syntax shows it. */
import type { Argument, CallExpression, Expression, ObjectMethodProperty, ObjectProperty } from "oxc-parser";
import type { ParsedModule } from "../source/parse-module.js";
import type { Span } from "../source/position.js";
import { macroError } from "../source/position.js";
import { unwrapExpression } from "../source/syntax-node.js";

type Property = ObjectProperty | ObjectMethodProperty;

export interface StatedIdentity {
	/** The `id`, if it is a string literal. */
	readonly literalId: string | undefined;
	readonly hasId: boolean;
	/** The position of the value of `module`, if an id is given, too. Such a function registers itself. */
	readonly module?: Span | undefined;
}

const NOTHING: StatedIdentity = { literalId: undefined, hasId: false };

export function statedIdentity(options: Argument | undefined): StatedIdentity {
	const id = findOption(options, "id");
	if (id === undefined) return NOTHING;
	return { literalId: literalText(id.value), hasId: true, module: findOption(options, "module")?.value };
}

/** True for `checkpoints: true`. If another expression gives the value, registration refuses the function. */
export function wantsCheckpoints(options: Argument | undefined): boolean {
	const value = findOption(options, "checkpoints")?.value;
	return value?.type === "Literal" && value.value === true;
}

function findOption(options: Argument | undefined, name: string): Property | undefined {
	if (options === undefined || options.type === "SpreadElement") return undefined;
	const object = unwrapExpression(options);
	if (object.type !== "ObjectExpression") return undefined;
	return object.properties.find((one): one is Property => one.type === "Property" && keyName(one) === name);
}

/** The function that a call marks. Undefined for `distributed()` and `distributed({…})`, which create decorators. */
export function markedFunction(call: CallExpression): Argument | undefined {
	const [first, second] = call.arguments;
	if (second !== undefined) return second;
	if (first === undefined || first.type === "SpreadElement") return undefined;
	return unwrapExpression(first).type === "ObjectExpression" ? undefined : first;
}

/** The options of a call that marks a function. */
export const callOptions = (call: CallExpression): Argument | undefined =>
	call.arguments.length > 1 ? call.arguments[0] : undefined;

function keyName({ key, computed }: Property): string | undefined {
	if (key.type === "Literal") return String(key.value);
	return !computed && key.type === "Identifier" ? key.name : undefined;
}

function literalText(value: Expression): string | undefined {
	const expression = unwrapExpression(value);
	if (expression.type === "Literal" && typeof expression.value === "string") return expression.value;
	if (expression.type !== "TemplateLiteral" || expression.expressions.length > 0) return undefined;
	return expression.quasis[0]?.value.cooked ?? undefined;
}

/**
 * Refuses an id that is known only at run time, because ids must be known from the syntax alone.
 * @throws SKEIN_MACRO_UNSUPPORTED
 */
export function refuseHiddenId(module: ParsedModule, at: Span, identity: StatedIdentity): void {
	if (!identity.hasId || identity.literalId !== undefined || identity.module !== undefined) return;
	throw macroError(
		"SKEIN_MACRO_UNSUPPORTED",
		"the id of a distributed function must be a string literal, so that it is known without running the program; write the string here, or add `module: import.meta.url` to the options",
		{ ...module, offset: at.start, length: at.end - at.start },
	);
}
