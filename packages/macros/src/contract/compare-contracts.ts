/**
 * Whether callers that were built with one contract may call a function with another one.
 *
 * Their arguments must fit its parameters, and its result must fit what they expect.
 */
import type {
	ItemModel,
	ObjectModel,
	SignatureModel,
	StreamModel,
	TupleModel,
	TypeModel,
} from "../types/type-model.js";
import { memberName, typeText } from "../types/type-text.js";
import { canonicalType } from "./contract-of.js";

/**
 * Returns one sentence, such as `argument 1, .width: callers give string, the function takes number`, or undefined if
 * they fit.
 */
export function compareContracts(callers: SignatureModel, callee: SignatureModel): string | undefined {
	const argument = compareTypes(callers.parameters, callee.parameters);
	if (argument !== undefined) return describeArgument(argument);
	const result = compareTypes(callee.result, callers.result);
	if (result === undefined) return undefined;
	const where = result.path === "" ? "result" : `result, ${result.path}`;
	return `${where}: the function returns ${result.given}, callers expect ${result.expected}`;
}

function describeArgument({ path, given, expected }: Misfit): string {
	const [, index, rest] = /^\[(\d*)\](.*)$/s.exec(path) ?? [];
	const where = index === undefined || index === "" ? "further arguments" : `argument ${Number(index) + 1}`;
	return `${where}${rest ? `, ${rest}` : ""}: callers pass ${given}, the function takes ${expected}`;
}

/** Why a value of one type cannot be used as the other: `.width: string is given where number is expected`. */
export interface Misfit {
	/** Empty for the type itself. */
	readonly path: string;
	readonly given: string;
	readonly expected: string;
}

/**
 * Whether every value of one type may be used where another type is expected. If not, it says where the types differ.
 *
 * C1  A type always fits itself. If A fits B and B fits C, then A fits C, except for an optional member that is left
 *     out in between and comes back with another type. TypeScript has the same gap.
 * C2  Members that the expected type does not name are ignored. A member that it names may be missing if it is
 *     optional.
 * C3  Recursive types are compared by assuming that they fit, until a difference is found.
 * Undefined if every value of `given` is a value of `expected`.
 */
export function compareTypes(given: TypeModel, expected: TypeModel): Misfit | undefined {
	const scoped = (type: TypeModel): Scoped => ({ type: canonicalType(type), around: [] });
	return new Comparison().compare(scoped(given), scoped(expected), "");
}

/** A type together with the recursive types around it, which `self` refers to. */
interface Scoped {
	readonly type: TypeModel;
	readonly around: readonly TypeModel[];
}

class Comparison {
	/** Undefined for a pair that is assumed to fit. The path of a misfit begins at its pair. */
	readonly #known = new Map<TypeModel, Map<TypeModel, Misfit | undefined>>();
	/** The pairs that are assumed to fit, the latest last. */
	readonly #assumed: (readonly [TypeModel, TypeModel])[] = [];

	compare(given: Scoped, expected: Scoped, path: string): Misfit | undefined {
		const from = unfold(given);
		const to = unfold(expected);
		if (to.type.kind === "any" || from.type.kind === "any") return undefined;
		if (from === given && to === expected) return this.#inside(from, to, path);
		const misfit = this.#assuming(from, to);
		return misfit && { ...misfit, path: path + misfit.path };
	}

	#assuming(from: Scoped, to: Scoped): Misfit | undefined {
		const known = this.#known.get(from.type) ?? new Map<TypeModel, Misfit | undefined>();
		if (known.has(to.type)) return known.get(to.type);
		this.#known.set(from.type, known.set(to.type, undefined));
		const count = this.#assumed.push([from.type, to.type]);
		const misfit = this.#inside(from, to, "");
		if (misfit === undefined) return undefined;
		// The pairs that seemed to fit since then may have relied on this one.
		for (const [a, b] of this.#assumed.splice(count - 1)) this.#known.get(a)!.delete(b);
		known.set(to.type, misfit);
		return misfit;
	}

	#inside(from: Scoped, to: Scoped, path: string): Misfit | undefined {
		if (from.type.kind === "union") return first(from.type.of, (type) => this.compare({ ...from, type }, to, path));
		if (to.type.kind === "union") return this.#oneOf(from, to, path);
		return this.#alike(from, to, path);
	}

	#oneOf(from: Scoped, to: Scoped, path: string): Misfit | undefined {
		const options = to.type.kind === "union" ? to.type.of : [];
		const misfits: Misfit[] = [];
		for (const type of options) {
			const misfit = this.compare(from, { ...to, type }, path);
			if (misfit === undefined) return undefined;
			misfits.push(misfit);
		}
		// If only one option is of the same kind, its reason says more than a list of all options.
		const deeper = misfits.filter((misfit) => misfit.path !== path);
		return deeper.length === 1 ? deeper[0] : misfitOf(from, to, path);
	}

	#alike(from: Scoped, to: Scoped, path: string): Misfit | undefined {
		const a = from.type;
		const b = to.type;
		const step = (type: TypeModel, other: TypeModel, at: string): Misfit | undefined =>
			this.compare({ ...from, type }, { ...to, type: other }, at);
		if (a.kind === "literal" && b.kind === typeof a.value && !(b.kind === "string" && b.template)) return undefined;
		if (a.kind === "string" && b.kind === "string" && b.template === undefined) return undefined;
		if (a.kind === "tuple" && b.kind === "array")
			return compareItems(a, { kind: "tuple", items: [], rest: b.item }, path, step);
		if (a.kind !== b.kind) return becameSendable(a, b) ? undefined : misfitOf(from, to, path);
		switch (a.kind) {
			case "array":
			case "set":
				return step(a.item, (b as typeof a).item, `${path}[]`);
			case "stream":
				return compareStreams(from, to, path, step);
			case "map":
				return step(a.key, (b as typeof a).key, `${path}[key]`) ?? step(a.value, (b as typeof a).value, `${path}[]`);
			case "tuple":
				return compareItems(a, b as TupleModel, path, step);
			case "object":
				return compareMembers(a, b as ObjectModel, path, step);
			default:
				return typeText(a) === typeText(b) ? undefined : misfitOf(from, to, path);
		}
	}
}

/**
 * Earlier releases could not send files, values of Temporal, and what a plain `function*` gives. Nobody can rely on values
 * that never travelled.
 */
const becameSendable = (a: TypeModel, b: TypeModel): boolean =>
	[a, b].some(({ kind }) => kind === "unsendable") &&
	[a, b].some(({ kind }) => kind === "value-kind" || kind === "stream" || kind === "built-in");

/** Every `ReadableStream` is an async iterable, but not every async iterable is a `ReadableStream`. */
function compareStreams(from: Scoped, to: Scoped, path: string, step: Step): Misfit | undefined {
	const a = from.type as StreamModel;
	const b = to.type as StreamModel;
	if (b.isReadable && !a.isReadable) return misfitOf(from, to, path);
	const misfit = step(a.item, b.item, `${path}[]`);
	if (misfit !== undefined || a.returns === undefined || b.returns === undefined) return misfit;
	return step(a.returns, b.returns, `${path}.return`);
}

type Step = (given: TypeModel, expected: TypeModel, path: string) => Misfit | undefined;

const UNDEFINED: TypeModel = { kind: "undefined" };

function compareItems(a: TupleModel, b: TupleModel, path: string, step: Step): Misfit | undefined {
	const count = Math.max(a.items.length, b.items.length);
	for (let i = 0; i < count; i++) {
		const at = `${path}[${i}]`;
		const given = itemAt(a, i);
		const expected = itemAt(b, i);
		if (expected === undefined) return { path: at, given: typeText(given!.type), expected: "nothing" };
		if (given === undefined) {
			if (expected.optional) continue;
			return { path: at, given: "nothing", expected: typeText(expected.type) };
		}
		if (given.optional && !expected.optional) return { path: at, given: "nothing", expected: typeText(expected.type) };
		// A rest item may be missing, but it may not be undefined.
		const misfit =
			i < b.items.length ? compareOptional(given, expected, at, step) : step(valuesAt(given), expected.type, at);
		if (misfit !== undefined) return misfit;
	}
	if (a.rest === undefined) return undefined;
	if (b.rest === undefined) return { path: `${path}[${count}]`, given: typeText(a.rest), expected: "nothing" };
	return step(a.rest, b.rest, `${path}[]`);
}

function itemAt({ items, rest }: TupleModel, at: number): ItemModel | undefined {
	return items[at] ?? (rest === undefined ? undefined : { type: rest, optional: true });
}

function compareMembers(a: ObjectModel, b: ObjectModel, path: string, step: Step): Misfit | undefined {
	const given = new Map(a.members.map((member) => [member.name, member]));
	for (const expected of b.members) {
		const at = `${path}.${memberName(expected.name)}`;
		const member = given.get(expected.name) ?? (a.index && { type: a.index, optional: true });
		const mayLack = expected.optional || admitsUndefined(expected.type);
		if (!mayLack && (member === undefined || member.optional)) {
			return { path: at, given: "nothing", expected: typeText(expected.type) };
		}
		if (member === undefined) continue;
		const misfit = compareOptional(member, expected, at, step);
		if (misfit !== undefined) return misfit;
	}
	if (b.index === undefined) return undefined;
	const index = b.index;
	const named = new Set(b.members.map(({ name }) => name));
	const further = a.members.filter(({ name }) => !named.has(name));
	const misfit = first(further, (member) => step(valuesAt(member), index, `${path}.${memberName(member.name)}`));
	return misfit ?? (a.index === undefined ? undefined : step(a.index, index, `${path}[]`));
}

function compareOptional(given: ItemModel, expected: ItemModel, path: string, step: Step): Misfit | undefined {
	if (!expected.optional) return step(given.type, expected.type, path);
	return step(given.type, valuesAt(expected), path);
}

/** An optional item may also be undefined. */
const valuesAt = ({ type, optional }: ItemModel): TypeModel =>
	optional && type.kind !== "any" ? { kind: "union", of: [type, UNDEFINED] } : type;

const admitsUndefined = (type: TypeModel): boolean =>
	type.kind === "undefined" || type.kind === "any" || (type.kind === "union" && type.of.some(admitsUndefined));

/** Replaces `recursive` and `self` by the type that they stand for. */
function unfold(scoped: Scoped): Scoped {
	const { type, around } = scoped;
	if (type.kind === "recursive") return unfold({ type: type.of, around: [type, ...around] });
	if (type.kind !== "self") return scoped;
	const target = around[type.up];
	if (target === undefined) return { type: { kind: "any", why: "a reference to nothing" }, around: [] };
	return unfold({ type: target, around: around.slice(type.up + 1) });
}

const misfitOf = (given: Scoped, expected: Scoped, path: string): Misfit => ({
	path,
	given: typeText(given.type),
	expected: typeText(expected.type),
});

function first<T>(list: readonly T[], check: (one: T) => Misfit | undefined): Misfit | undefined {
	for (const one of list) {
		const misfit = check(one);
		if (misfit !== undefined) return misfit;
	}
	return undefined;
}
