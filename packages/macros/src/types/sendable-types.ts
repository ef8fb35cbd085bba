/** Finds the classes for which a project calls `sendable`, so that contracts can name them. */
import { CLASS_KIND, isTemporalName } from "@skein/kernel";
import { ts } from "ts-morph";
import type { TypeModel } from "./type-model.js";

interface SendableType {
	/** The type of the instances. */
	readonly type: ts.Type;
	readonly model: TypeModel;
}

const SOURCE = /^(?:skein|@skein\/registry)$/;
const cache = new WeakMap<ts.Program, readonly SendableType[]>();

/** Whether a file may call `sendable`. Types in every other file depend on such a file without importing it. */
export const maySend = (file: ts.SourceFile): boolean => !file.isDeclarationFile && /\bsendable\b/.test(file.text);

/**
 * The models of the sendable classes whose instances a type stands for: the class itself, or else those that extend or
 * implement it. The classes of Temporal are sendable without a call.
 */
export function sendableModels(program: ts.Program, type: ts.Type): TypeModel[] {
	const checker = program.getTypeChecker();
	const all = cache.get(program) ?? findAll(program);
	cache.set(program, all);
	const own = all.findLast((one) => one.type.symbol === type.symbol);
	const name = type.symbol && checker.getFullyQualifiedName(type.symbol);
	if (own === undefined && isTemporalName(name)) return [{ kind: "built-in", name }];
	const found = own === undefined ? all.filter((one) => checker.isTypeAssignableTo(one.type, type)) : [own];
	return found.map(({ model }) => model);
}

function findAll(program: ts.Program): SendableType[] {
	const checker = program.getTypeChecker();
	const found: SendableType[] = [];
	const visit = (node: ts.Node): void => {
		if (ts.isCallExpression(node) && isSendable(checker, node.expression)) found.push(...describeCall(checker, node));
		ts.forEachChild(node, visit);
	};
	for (const file of program.getSourceFiles()) if (maySend(file)) visit(file);
	return found;
}

/** True for `sendable` as it is imported from Skein, also under another name or as a member of the namespace. */
function isSendable(checker: ts.TypeChecker, callee: ts.Expression): boolean {
	const isMember = ts.isPropertyAccessExpression(callee);
	const root = isMember ? callee.expression : callee;
	if (!ts.isIdentifier(root) || (isMember && callee.name.text !== "sendable")) return false;
	const [declaration] = checker.getSymbolAtLocation(root)?.declarations ?? [];
	if (declaration === undefined) return false;
	if (
		!isMember &&
		(declaration as ts.ImportSpecifier).propertyName?.getText() !== "sendable" &&
		root.text !== "sendable"
	) {
		return false;
	}
	const from = ts.findAncestor(declaration, ts.isImportDeclaration)?.moduleSpecifier;
	if (from !== undefined) return ts.isStringLiteral(from) && SOURCE.test(from.text);
	return /\brequire\(\s*["']skein["']\s*\)/.test(ts.findAncestor(declaration, ts.isStatement)?.getText() ?? "");
}

function describeCall(checker: ts.TypeChecker, call: ts.CallExpression): SendableType[] {
	const [of, options] = call.arguments;
	if (of === undefined) return [];
	const given = options && checker.getPropertyOfType(checker.getTypeAtLocation(options), "id");
	const id = given && idOf(checker, given);
	return classesOf(checker, of).flatMap((one): SendableType[] => {
		const type = instanceOf(checker, one);
		if (type?.symbol === undefined) return [];
		const name = given === undefined ? nameOf(type.symbol) : id;
		const model: TypeModel =
			name === undefined
				? { kind: "any", why: "a sendable class whose id is not a literal" }
				: { kind: "value-kind", tag: `${CLASS_KIND}${name}` };
		return [{ type, model }];
	});
}

/** The variable of a loop stands for several classes. Its type has only one of those that are subtypes of each other. */
function classesOf(checker: ts.TypeChecker, argument: ts.Expression): readonly ts.Type[] {
	const type = checker.getTypeAtLocation(argument);
	const declaration = checker.getSymbolAtLocation(argument)?.valueDeclaration;
	const around = declaration?.parent?.parent;
	let list: ts.Expression | undefined;
	if (around !== undefined && ts.isForOfStatement(around)) list = around.expression;
	else if (around !== undefined && ts.isCallExpression(around) && ts.isPropertyAccessExpression(around.expression)) {
		list = around.expression.expression;
	}
	if (list !== undefined && ts.isArrayLiteralExpression(list)) {
		return list.elements.map((one) => checker.getTypeAtLocation(one));
	}
	return type.isUnion() ? type.types : [type];
}

function instanceOf(checker: ts.TypeChecker, of: ts.Type): ts.Type | undefined {
	const prototype = checker.getPropertyOfType(of, "prototype");
	const type = prototype && checker.getTypeOfSymbol(prototype);
	if (type?.symbol !== undefined) return type;
	// Some libraries, such as dayjs, export a function that creates the instances.
	return (of.getConstructSignatures()[0] ?? of.getCallSignatures()[0])?.getReturnType();
}

function idOf(checker: ts.TypeChecker, { valueDeclaration: written }: ts.Symbol): string | undefined {
	const type =
		written !== undefined && ts.isPropertyAssignment(written) && checker.getTypeAtLocation(written.initializer);
	return type !== false && type.isStringLiteral() ? type.value : undefined;
}

/** The symbol of a default export is called `default`, and that of a class expression has no name. */
function nameOf({ valueDeclaration, name }: ts.Symbol): string {
	return (valueDeclaration && ts.getNameOfDeclaration(valueDeclaration)?.getText()) ?? name;
}
