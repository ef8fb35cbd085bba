/**
 * Describes what was generated for a function: which parts have an encoding of their own, which use the generic one and
 * why, and how many bytes they take.
 */
import type { SignatureModel, TypeModel } from "../types/type-model.js";
import { memberName } from "../types/type-text.js";
import { resolve, type Scoped } from "./code-writer.js";
import { hasText, minSize, type StreamPosition, streamPositions, whyGeneric, whyGenericValues } from "./wire-facts.js";

export function explainCodec({ parameters, result }: SignatureModel): string[] {
	const args = { type: parameters, scope: [] };
	const value = { type: result, scope: [] };
	const streams = streamPositions({ parameters, result });
	if (streams.length > 0) return explainStreamed(streams);
	const fallen = [
		...parameters.items.flatMap(({ type }, i) => fallbacks({ type, scope: [] }, `argument ${i + 1}`)),
		...(parameters.rest === undefined ? [] : fallbacks({ type: parameters.rest, scope: [] }, "further arguments")),
		...fallbacks(value, "result"),
	];
	return [
		`arguments: ${sizeOf(args)}; result: ${sizeOf(value)}`,
		...(fallen.length === 0
			? ["every part has a specialized encoding"]
			: fallen.map(({ where, why }) => `${where}: generic encoding (${why})`)),
	];
}

/** If a call has streams, its other arguments, and a result that is not a stream, are sent in the generic encoding. */
function explainStreamed(positions: readonly StreamPosition[]): string[] {
	const isResult = positions.some(({ at }) => at === 0);
	const nameOf = ({ at, isRest }: StreamPosition): string =>
		at === 0 ? "result" : isRest ? "further arguments" : `argument ${at}`;
	return [
		...positions.map((position) => `stream, ${nameOf(position)}: ${explainValues(position.item)}`),
		`arguments${isResult ? "" : " and result"}: generic encoding, except for streams`,
		"the receiver validates everything against its type, and stream values one by one",
	];
}

function explainValues(item: TypeModel): string {
	const why = whyGenericValues(item);
	if (why !== undefined) return `values in the generic encoding (${why})`;
	const value = { type: item, scope: [] };
	const fallen = fallbacks(value, "value").map(({ where, why }) => `; ${where}: generic encoding (${why})`);
	return `values of ${sizeOf(value)}${fallen.join("")}`;
}

function sizeOf(scoped: Scoped): string {
	const least = minSize(scoped) + (hasText(scoped) ? 4 : 0);
	return isFixed(scoped) ? `${least} bytes` : `${least} bytes or more`;
}

function isFixed({ type, scope }: Scoped): boolean {
	if (whyGeneric({ type, scope }) !== undefined) return false;
	switch (type.kind) {
		case "number":
		case "boolean":
		case "undefined":
		case "null":
		case "literal":
			return true;
		case "built-in":
			return type.name === "Date";
		case "tuple":
			return (
				type.rest === undefined && type.items.every((item) => !item.optional && isFixed({ type: item.type, scope }))
			);
		case "object":
			// If there are several members, their order is sent with the first object.
			return (
				type.index === undefined &&
				type.members.length < 2 &&
				type.members.every((one) => !one.optional && isFixed({ type: one.type, scope }))
			);
		default:
			return false;
	}
}

function fallbacks(scoped: Scoped, where: string): { where: string; why: string }[] {
	const why = whyGeneric(scoped);
	if (why !== undefined) return [{ where, why }];
	if (scoped.type.kind === "self") return [];
	const { type, scope } = resolve(scoped);
	const inner = (one: TypeModel, step: string): { where: string; why: string }[] =>
		fallbacks({ type: one, scope }, where.includes(", ") ? where + step : `${where}, ${step}`);
	switch (type.kind) {
		case "array":
		case "set":
			return inner(type.item, "[]");
		case "map":
			return [...inner(type.key, "[key]"), ...inner(type.value, "[]")];
		case "tuple":
			return [
				...type.items.flatMap((item, i) => inner(item.type, `[${i}]`)),
				...(type.rest === undefined ? [] : inner(type.rest, "[]")),
			];
		case "object":
			return [
				...type.members.flatMap((member) => inner(member.type, `.${memberName(member.name)}`)),
				...(type.index === undefined ? [] : inner(type.index, "[]")),
			];
		case "union":
			return type.of.flatMap((one) => fallbacks({ type: one, scope }, where));
		default:
			return [];
	}
}
