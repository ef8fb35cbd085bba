/** Finds functions and methods that cannot be called as they are declared, because of their types or their options. */

import { checkOptions, type DistributedOptions, isSkeinError } from "@skein/kernel";
import type { ProjectFile, ProjectFunction } from "../project/describe-project.js";
import type { NamedFunction } from "../scan-source.js";
import { isLiteral } from "../source/literals.js";
import type { Span } from "../source/position.js";
import { headSpan } from "../source/position.js";
import { unwrapExpression } from "../source/syntax-node.js";
import type { DescribedSignature } from "../types/type-engine.js";
import type { TypeModel } from "../types/type-model.js";
import { memberName } from "../types/type-text.js";
import type { Diagnostic } from "./diagnostic.js";

interface Culprit {
	readonly path: string;
	readonly what: string;
	readonly advice: string | undefined;
	/** True if some values do not have this part, because it is optional or one of several types. */
	readonly avoidable: boolean;
}

/**
 * Finds argument and result types that cannot be sent to another thread, with the path to the part that prevents it.
 * Returns the first such part of each argument and of the result. The others appear when that one is corrected.
 */
export function findUnsendable({ file, signature, captured }: ProjectFunction): Diagnostic[] {
	const { parameters, names, result, resultSpan } = signature;
	const found: Diagnostic[] = [];
	const report = (type: TypeModel, where: string, span: Span): void => {
		const culprits = culpritsOf(type, "", false);
		const culprit = culprits.find(({ avoidable }) => !avoidable) ?? culprits[0];
		if (culprit === undefined) return;
		const place = culprit.path === "" ? where : `${where}, ${culprit.path}`;
		const verb = culprit.avoidable
			? "cannot cross threads; only values without it can be sent"
			: "cannot cross threads";
		const [what, plain] = culprit.what.split("; ");
		const advice = culprit.advice ?? plain;
		found.push({
			code: "SKEIN_MACRO_UNSENDABLE",
			severity: culprit.avoidable ? "warning" : "error",
			file,
			span,
			message: `${place}: ${what} ${verb}${advice === undefined ? "" : `; ${advice}`}`,
		});
	};
	names.forEach(({ name, span }, at) => {
		const type = parameters.items[at]?.type ?? parameters.rest;
		const where = at < captured ? `the captured "${name}"` : `argument ${at - captured + 1} (${name})`;
		if (type !== undefined) report(type, where, span);
	});
	report(result, "result", resultSpan);
	return found;
}

function culpritsOf(type: TypeModel, path: string, avoidable: boolean): Culprit[] {
	switch (type.kind) {
		case "unsendable":
			return [{ path, what: type.what, advice: type.advice, avoidable }];
		case "array":
		case "set":
			return culpritsOf(type.item, `${path}[]`, avoidable);
		case "map":
			return [...culpritsOf(type.key, `${path}[key]`, avoidable), ...culpritsOf(type.value, `${path}[]`, avoidable)];
		case "tuple":
			return [
				...type.items.flatMap((item, i) => culpritsOf(item.type, `${path}[${i}]`, avoidable || item.optional)),
				...(type.rest === undefined ? [] : culpritsOf(type.rest, `${path}[]`, avoidable)),
			];
		case "object":
			return [
				...type.members.flatMap(({ name, type: member, optional }) =>
					culpritsOf(member, `${path}.${memberName(name)}`, avoidable || optional),
				),
				...(type.index === undefined ? [] : culpritsOf(type.index, `${path}[]`, avoidable)),
			];
		case "union": {
			const parts = type.of.map((one) => culpritsOf(one, path, avoidable));
			const some = parts.some((culprits) => culprits.every((one) => one.avoidable));
			return parts.flat().map((one) => ({ ...one, avoidable: one.avoidable || some }));
		}
		case "stream":
			return [
				...culpritsOf(type.item, `${path}[]`, avoidable),
				...(type.returns === undefined ? [] : culpritsOf(type.returns, `${path}.return`, avoidable)),
			];
		case "recursive":
			return culpritsOf(type.of, path, avoidable);
		default:
			return [];
	}
}

/** A reference to an actor does not have these, because JavaScript looks them up on every object. */
const NEVER_CALLED: ReadonlySet<string> = new Set(["then", "toJSON"]);

/** Finds public methods of actors that callers cannot use as they are declared. */
export function findActorMethods({ file, scanned, functions }: ProjectFile): Diagnostic[] {
	return functions.flatMap(({ id, kind, name, span, signature }): Diagnostic[] => {
		if (kind !== "method") return [];
		const problem = problemOf(id.slice(id.lastIndexOf("#") + 1), signature);
		if (problem === undefined) return [];
		return [
			{
				code: "SKEIN_MACRO_ACTOR",
				severity: "warning",
				file,
				span: headSpan(scanned.module.code, span.start),
				message: `${name.replace("#", ".")} ${problem}`,
			},
		];
	});
}

function problemOf(method: string, { result, text }: DescribedSignature): string | undefined {
	if (NEVER_CALLED.has(method))
		return "cannot be called, because actor references reserve this name; rename the method";
	if (result.kind === "any" && result.why === "the function is overloaded")
		return "has overloads, and callers see only the last one; give each overload its own name";
	if (text.startsWith("<")) return "has type parameters, which callers see as `unknown`; declare concrete types";
	return undefined;
}

/** Finds options that registration would refuse when the program starts. It uses the same check. */
export function findWrongOptions({ file, scanned, functions }: ProjectFile): Diagnostic[] {
	const byId = new Map(functions.map((one) => [one.id, one]));
	return scanned.functions.flatMap((found) => {
		const described = byId.get(found.id);
		if (found.options === undefined || described === undefined) return [];
		const { id, options } = described;
		const spans = propertySpans(found);
		// If only running the program shows a part of an option, the option is assumed to be right.
		const known = Object.entries(options).filter(([name]) => spans.get(name)?.isLiteral);
		const checked: Record<string, unknown> = Object.fromEntries(known);
		if (spans.get("idempotent")?.isLiteral === false || hasSpread(found)) checked.idempotent = true;
		try {
			checkOptions(id, checked as DistributedOptions);
			return [];
		} catch (error) {
			if (!isSkeinError(error)) throw error;
			const name = String(error.details.option ?? String(error.details.where ?? "").replace(/^.*: |\..*$/g, ""));
			const { start, end } = spans.get(name) ?? found.options;
			const message = error.message.startsWith(`${id}: `) ? error.message.slice(id.length + 2) : error.message;
			return [
				{ code: "SKEIN_MACRO_OPTIONS", severity: "error", file, span: { start, end }, message } satisfies Diagnostic,
			];
		}
	});
}

type PropertySpan = Span & { readonly isLiteral: boolean };

function propertySpans({ options }: NamedFunction): Map<string, PropertySpan> {
	const spans = new Map<string, PropertySpan>();
	if (options === undefined || options.type === "SpreadElement") return spans;
	const object = unwrapExpression(options);
	if (object.type !== "ObjectExpression") return spans;
	for (const one of object.properties) {
		if (one.type !== "Property" || one.computed) continue;
		const { key } = one;
		const name = key.type === "Literal" ? String(key.value) : key.type === "Identifier" ? key.name : undefined;
		if (name !== undefined) spans.set(name, { start: one.start, end: one.end, isLiteral: isLiteral(one.value) });
	}
	return spans;
}

function hasSpread({ options }: NamedFunction): boolean {
	if (options === undefined || options.type === "SpreadElement") return false;
	const object = unwrapExpression(options);
	return object.type !== "ObjectExpression" || object.properties.some((one) => one.type !== "Property");
}
