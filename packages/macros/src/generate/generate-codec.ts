/** Writes the source text of the codec for one function: an expression that creates it from the runtime's codec kit. */
import { ENCODING_VERSION } from "../contract/contract-of.js";
import type { SignatureModel, TypeModel } from "../types/type-model.js";
import { CheckerEmitter } from "./emit-checker.js";
import { DecoderEmitter } from "./emit-decoder.js";
import { EncoderEmitter } from "./emit-encoder.js";
import { MemberOrders } from "./member-orders.js";
import { type StreamPosition, streamPositions, whyGenericValues } from "./wire-facts.js";

/** `signature` must be in canonical form. The text depends on nothing else. */
export function generateCodec({ parameters, result }: SignatureModel): string {
	const settled = settledBy(result);
	const checker = new CheckerEmitter();
	const orders = [new MemberOrders("written"), new MemberOrders("read")] as const;
	const encoder = new EncoderEmitter(orders[0]);
	const decoder = new DecoderEmitter(checker, orders[1]);
	const main = [
		encoder.emitMain("encodeArguments", parameters, true),
		encoder.emitMain("encodeResult", settled),
		decoder.emitMain("decodeArguments", parameters),
		decoder.emitMain("decodeResult", settled),
		checker.emitArguments("checkArguments", parameters),
		checker.emitMain("checkResult", settled),
	];
	const positions = streamPositions({ parameters, result });
	const values = emitValues(positions, { checker, encoder, decoder });
	const recursive = encoder.functions.length > 0 ? ['let text = "", depth = 0;'] : [];
	const source = [
		"(k) => {",
		"let message = 0;",
		...orders.flatMap((one) => one.text()),
		...recursive,
		...encoder.functions,
		...decoder.functions,
		...checker.functions,
		...main,
		...values,
		`return { version: ${ENCODING_VERSION}, encodeArguments, decodeArguments, checkArguments, encodeResult, decodeResult, checkResult${values.length === 0 ? "" : ", valuesOf"} };`,
		"}",
	].join("\n");
	return inLatin(source);
}

/**
 * Writes the codec for calls of an actor's method. Such a call has one argument before those of the method. It says
 * which actor is meant.
 */
export function generateMethodCodec({ parameters, result }: SignatureModel): string {
	const actor = { type: { kind: "any", why: "it says which actor is meant" }, optional: false } as const;
	const codec = generateCodec({ parameters: { ...parameters, items: [actor, ...parameters.items] }, result });
	return `(k) => ({ ...(${codec})(k), ahead: 1 })`;
}

/**
 * Escapes characters beyond Latin-1. Because of a single one, V8 would store the text of the whole module with two
 * bytes per character.
 */
const inLatin = (source: string): string =>
	source.replace(/[^\0-\xff]/g, (unit) => `\\u${unit.charCodeAt(0).toString(16).padStart(4, "0")}`);

interface Emitters {
	readonly checker: CheckerEmitter;
	readonly encoder: EncoderEmitter;
	readonly decoder: DecoderEmitter;
}

/** Writes a function `valuesOf(at)` that returns the codec for the values of a stream. Undefined if those may be anything. */
function emitValues(positions: readonly StreamPosition[], { checker, encoder, decoder }: Emitters): string[] {
	const code: string[] = [];
	const cases: string[] = [];
	for (const { at, isRest, item } of positions) {
		const check = checker.functionFor({ type: item, scope: [] });
		if (check === undefined) continue;
		const parts = [`check: ${check}`];
		if (whyGenericValues(item) === undefined) {
			code.push(encoder.emitMain(`encodeValue${at}`, item), decoder.emitMain(`decodeValue${at}`, item));
			parts.push(`encode: encodeValue${at}`, `decode: decodeValue${at}`);
		}
		code.push(`const values${at} = { ${parts.join(", ")} };`);
		cases.push(`if (at ${isRest ? ">=" : "==="} ${at}) return values${at};`);
	}
	return cases.length === 0 ? [] : [...code, "function valuesOf(at) {", ...cases, "}"];
}

/** The type of a call's final result. For a stream, it is what comes after its values. */
function settledBy(result: TypeModel): TypeModel {
	if (result.kind === "stream") return result.returns ?? { kind: "any", why: "a stream" };
	return result.kind === "union" && result.of.some(({ kind }) => kind === "stream")
		? { kind: "any", why: "a stream, or another value" }
		: result;
}
