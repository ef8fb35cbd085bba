/**
 * Compares the published types of two releases, and lists the changes after which a program would no longer compile.
 *
 * The compiler's assignability cannot decide this: to it, a class with private members differs from its own copy, and a new
 * method or error code is a break. So both sets of types are walked side by side, from the exports. Conditional and
 * mapped types that depend on a type parameter are not compared. Compiling the release's own programs covers those.
 */
import ts from "typescript";
import { readTypes, specifierOf } from "../../tools/read-types.mjs";

export interface Exceptions {
	/** Interfaces that programs pass on but never implement, so that they may get required members. */
	readonly madeBySkein: readonly string[];
	/** Interfaces whose members are not compared. */
	readonly opaque: readonly string[];
}

/** Who makes a value: Skein for a result, the program for an argument. */
type Maker = "skein" | "program";
type Pair = readonly [old: ts.Type, now: ts.Type];
type Export = { readonly name: string; readonly old: ts.Symbol; readonly now: ts.Symbol };

const other = (maker: Maker): Maker => (maker === "skein" ? "program" : "skein");
const isOptional = (symbol: ts.Symbol): boolean => (symbol.flags & ts.SymbolFlags.Optional) !== 0;
const variantsOf = (type: ts.Type): readonly ts.Type[] => (type.isUnion() ? type.types : [type]);
const isObject = (type: ts.Type): boolean => (type.flags & (ts.TypeFlags.Object | ts.TypeFlags.Intersection)) !== 0;
const targetOf = (type: ts.Type): ts.Type => (type as Partial<ts.TypeReference>).target ?? type;
/** The compiler numbers the members whose keys are symbols. */
const keyOf = ({ escapedName }: ts.Symbol): string =>
	String(escapedName)
		.replace(/@\d+$/, "")
		.replace(/\$\d+$/, "");

/**
 * @param earlier the `dist/types` of the earlier release
 * @param current that of the later one
 */
export function findBreaks(earlier: string, current: string, { madeBySkein, opaque }: Exceptions): string[] {
	const { checker, releases, isOurs } = readTypes(earlier, current);
	const seen = {
		skein: new Map<ts.Type, Map<ts.Type, string[]>>(),
		program: new Map<ts.Type, Map<ts.Type, string[]>>(),
	};
	/** False for classes and interfaces of TypeScript and Node, such as `Promise`. `Readonly<Ours>` is walked like one of ours. */
	const isOwn = (type: ts.Type): boolean =>
		!targetOf(type).isClassOrInterface() || (type.symbol?.declarations?.some(isOurs) ?? true);
	const show = (type: ts.Type): string => checker.typeToString(type);

	const breaks: string[] = [];
	const kept: Export[] = [];
	for (const [entry, exports] of releases[0]!) {
		if (!releases[1]!.has(entry)) breaks.push(`the entry ${specifierOf(entry)} is gone`);
		for (const [name, old] of exports) {
			const now = releases[1]!.get(entry)?.get(name);
			if (now === undefined) breaks.push(`${specifierOf(entry)} no longer exports ${name}`);
			else kept.push({ name, old, now });
		}
	}
	return [...new Set([...breaks, ...kept.flatMap(compareValue), ...kept.flatMap(compareType)])];

	function compareValue({ name, old, now }: Export): string[] {
		if (!(old.flags & ts.SymbolFlags.Value)) return [];
		if (!(now.flags & ts.SymbolFlags.Value)) return [`${name} is no longer a value`];
		return compare([checker.getTypeOfSymbol(old), checker.getTypeOfSymbol(now)], "skein", name);
	}

	/** The values that use a type say who makes it. Here, a change counts only if it is a break whoever does. */
	function compareType({ name, old, now }: Export): string[] {
		if (!(old.flags & ts.SymbolFlags.Type)) return [];
		if (!(now.flags & ts.SymbolFlags.Type)) return [`${name} is no longer a type`];
		const pair = [checker.getDeclaredTypeOfSymbol(old), checker.getDeclaredTypeOfSymbol(now)] as const;
		const found = compare(pair, "program", name).length > 0 ? compare(pair, "skein", name) : [];
		return [...found, ...compareTypeParameters(typeParametersOf(old), typeParametersOf(now), name)];
	}

	function compare(pair: Pair, maker: Maker, path: string): string[] {
		const [old, now] = pair;
		if (old === now) return [];
		const known = seen[maker].get(old) ?? new Map<ts.Type, string[]>();
		seen[maker].set(old, known);
		if (!known.has(now)) {
			// A type that refers to itself counts as compatible while it is compared.
			known.set(now, []);
			known.set(now, compareOnce(pair, maker, path));
		}
		return known.get(now)!;
	}

	function compareOnce([old, now]: Pair, maker: Maker, path: string): string[] {
		const changed = [`${path} was ${show(old)}, and is ${show(now)}`];
		if (old.isUnion() || now.isUnion()) return compareUnions([old, now], maker, path);
		if (old.flags & now.flags & (ts.TypeFlags.Instantiable | ts.TypeFlags.UniqueESSymbol)) return [];
		if (isObject(old) && isObject(now)) {
			const isGeneric = targetOf(old) !== old && targetOf(now) !== now && [old, now].every(isReference);
			if (isGeneric && (targetOf(old) === targetOf(now) || (old.symbol && now.symbol && isOwn(old) && isOwn(now)))) {
				const [olds, nows] = [old, now].map((type) =>
					checker
						.getTypeArguments(type as ts.TypeReference)
						.slice(0, (targetOf(type) as ts.InterfaceType).typeParameters?.length),
				);
				return [
					...compare([targetOf(old), targetOf(now)], maker, path),
					...olds!.flatMap((type, i) => (nows![i] === undefined ? changed : compare([type, nows![i]], maker, path))),
				];
			}
			if (isOwn(old) || isOwn(now)) return compareObjects([old, now], maker, path);
		}
		const fits = maker === "skein" ? checker.isTypeAssignableTo(now, old) : checker.isTypeAssignableTo(old, now);
		return fits ? [] : changed;
	}

	function isReference(type: ts.Type): boolean {
		return ((type as ts.ObjectType).objectFlags & ts.ObjectFlags.Reference) !== 0;
	}

	/** What a program passed must still be accepted. A result may get more names and variants, as a new error code is one. */
	function compareUnions([old, now]: Pair, maker: Maker, path: string): string[] {
		const [olds, nows] = [variantsOf(old), variantsOf(now)];
		const attempts = (one: ts.Type) => nows.map((next) => compare([one, next], maker, path));
		// A program that compares a result with a name no longer compiles when the name is gone.
		const needed = olds.filter((one) => maker === "program" || one.isLiteral() || isObject(one));
		const lost = needed.flatMap((one) => {
			if (nows.includes(one) || attempts(one).some(({ length }) => length === 0)) return [];
			const [only, ...more] = nows.filter(isObject);
			return isObject(one) && only && more.length === 0
				? compare([one, only], maker, path)
				: [`${path} can no longer be ${show(one)}`];
		});
		if (maker === "program") return lost;
		const isFamiliar = (next: ts.Type): boolean =>
			olds.includes(next) ||
			(next.isStringLiteral() && olds.some((one) => one.isStringLiteral())) ||
			(isObject(next) && olds.filter(isObject).length > 1) ||
			olds.some((one) => compare([one, next], maker, path).length === 0);
		return lost.length > 0
			? lost
			: nows.filter((next) => !isFamiliar(next)).map((next) => `${path} can now be ${show(next)}`);
	}

	function compareObjects([old, now]: Pair, maker: Maker, from: string): string[] {
		const name =
			[old.aliasSymbol, old.symbol].find((one) => one?.declarations?.some(isOurs))?.name.replace(/\$\d+$/, "") ?? "__";
		const path = name.startsWith("__") ? from : name;
		if (opaque.includes(name)) return [];
		if (maker === "program" && (madeBySkein.includes(name) || old.isClass())) return compare([old, now], "skein", path);
		const [olds, nows] = [publicMembersOf(old), publicMembersOf(now)];
		const found = [...olds].flatMap(([key, member]) => {
			const next = nows.get(key);
			if (next === undefined) return [`${path}.${key} is gone`];
			if (maker === "program" && isOptional(member) && !isOptional(next)) return [`${path}.${key} is now required`];
			if (maker === "skein" && !isReadonly(member) && isReadonly(next)) return [`${path}.${key} is now read-only`];
			// What both releases inherit from Error or Promise is covered by their type arguments.
			if (
				member.declarations?.[0] === next.declarations?.[0] &&
				member.declarations !== undefined &&
				!member.declarations.some(isOurs)
			)
				return [];
			return compare([checker.getTypeOfSymbol(member), checker.getTypeOfSymbol(next)], maker, `${path}.${key}`);
		});
		for (const [key, member] of maker === "program" ? nows : [])
			if (!olds.has(key) && !isOptional(member)) found.push(`${path}.${key} is new and required`);
		for (const { keyType, type } of checker.getIndexInfosOfType(old)) {
			const next = checker.getIndexInfosOfType(now).find((info) => info.keyType === keyType);
			found.push(...(next ? compare([type, next.type], maker, `${path}[]`) : [`${path} has no index signature`]));
		}
		for (const kind of [ts.SignatureKind.Call, ts.SignatureKind.Construct]) {
			for (const signature of checker.getSignaturesOfType(old, kind)) {
				const attempts = checker
					.getSignaturesOfType(now, kind)
					.map((next) => compareSignatures(signature, next, maker, path));
				found.push(...(attempts.sort((a, b) => a.length - b.length)[0] ?? [`${path} can no longer be called`]));
			}
		}
		return found;
	}

	function compareSignatures(old: ts.Signature, now: ts.Signature, maker: Maker, path: string): string[] {
		if (isPublic(old.declaration) !== isPublic(now.declaration))
			return isPublic(old.declaration) ? [`${path} is no longer public`] : [];
		const required = ({ parameters }: ts.Signature): number =>
			parameters.filter(
				({ valueDeclaration: node }) => node && ts.isParameter(node) && !node.questionToken && !node.dotDotDotToken,
			).length;
		const found = maker === "skein" && required(now) > required(old) ? [`${path} needs more arguments`] : [];
		for (const [i, parameter] of old.parameters.entries()) {
			const next = now.parameters[i];
			const place = `${path}(${parameter.name})`;
			if (next === undefined) found.push(`${place} is gone`);
			else
				found.push(
					...compare([checker.getTypeOfSymbol(parameter), checker.getTypeOfSymbol(next)], other(maker), place),
				);
		}
		if (!(old.getReturnType().flags & ts.TypeFlags.Void) || maker === "program")
			found.push(...compare([old.getReturnType(), now.getReturnType()], maker, `${path}()`));
		const [olds, nows] = [old, now].map(({ declaration }) =>
			declaration ? ts.getEffectiveTypeParameterDeclarations(declaration) : [],
		);
		return [...found, ...compareTypeParameters(olds!, nows!, path)];
	}

	function compareTypeParameters(
		olds: readonly ts.TypeParameterDeclaration[],
		nows: readonly ts.TypeParameterDeclaration[],
		path: string,
	): string[] {
		const required = (list: typeof olds): number => list.filter((one) => one.default === undefined).length;
		if (nows.length < olds.length || (olds.length > 0 && required(nows) > required(olds)))
			return [`${path} takes other type arguments`];
		const boundOf = ({ constraint }: ts.TypeParameterDeclaration) =>
			constraint ? checker.getTypeFromTypeNode(constraint) : checker.getUnknownType();
		return olds.flatMap((one, i) => compare([boundOf(one), boundOf(nows[i]!)], "program", `${path}<${one.name.text}>`));
	}

	function publicMembersOf(type: ts.Type): Map<string, ts.Symbol> {
		const members = checker
			.getPropertiesOfType(type)
			.filter((one) => !one.name.startsWith("#") && isPublic(one.valueDeclaration));
		return new Map(members.map((member) => [keyOf(member), member]));
	}
}

function isPublic(declaration: ts.Declaration | undefined): boolean {
	return (
		declaration === undefined ||
		!(ts.getCombinedModifierFlags(declaration) & ts.ModifierFlags.NonPublicAccessibilityModifier)
	);
}

function isReadonly({ valueDeclaration, flags }: ts.Symbol): boolean {
	if (flags & ts.SymbolFlags.Accessor) return !(flags & ts.SymbolFlags.SetAccessor);
	return (
		valueDeclaration !== undefined && (ts.getCombinedModifierFlags(valueDeclaration) & ts.ModifierFlags.Readonly) !== 0
	);
}

function typeParametersOf({ declarations = [] }: ts.Symbol): readonly ts.TypeParameterDeclaration[] {
	return declarations.map((one) => (one as Partial<ts.InterfaceDeclaration>).typeParameters).find(Boolean) ?? [];
}
