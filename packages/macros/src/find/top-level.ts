/** Finds what a module declares at its top level, also in the forms that compilers make of it. */
import type {
	BindingPattern,
	Class,
	Declaration,
	ExportDefaultDeclarationKind,
	Expression,
	MethodDefinition,
	Program,
	PropertyDefinition,
	Statement,
} from "oxc-parser";
import { unwrapExpression } from "../source/syntax-node.js";

export interface TopLevel {
	readonly statement: Statement;
	readonly declaration: Statement | Declaration | ExportDefaultDeclarationKind;
	readonly isDefault: boolean;
}

/** The declarations at the top level of a module, exported or not, with their statements. */
export function topLevel(program: Program): TopLevel[] {
	return program.body.map((statement): TopLevel => {
		if (statement.type === "ExportDefaultDeclaration") {
			return { statement, declaration: statement.declaration, isDefault: true };
		}
		if (statement.type === "ExportNamedDeclaration" && statement.declaration !== null) {
			return { statement, declaration: statement.declaration, isDefault: false };
		}
		return { statement, declaration: statement, isDefault: false };
	});
}

/** The constants at the top level of a module that have a value, in their order. */
export function topLevelConstants(program: Program): { readonly id: BindingPattern; readonly init: Expression }[] {
	return topLevel(program)
		.flatMap(({ declaration: one }) =>
			one.type === "VariableDeclaration" && one.kind === "const" ? one.declarations : [],
		)
		.flatMap(({ id, init }) => (init === null ? [] : [{ id, init }]));
}

/**
 * The class that a top-level item declares, if any. `declare class` does not count, because it does not exist at run
 * time.
 */
export function declaredClass({ declaration }: TopLevel): Class | undefined {
	return declaration.type === "ClassDeclaration" && declaration.declare !== true ? declaration : undefined;
}

/** The name of a class member if other code can use it, which means that it is neither private nor computed. */
export function memberName({ key, computed }: MethodDefinition | PropertyDefinition): string | undefined {
	if (key.type === "Literal" && typeof key.value === "string") return key.value;
	return !computed && key.type === "Identifier" ? key.name : undefined;
}

export interface AssignedValue {
	/** `f`, `Images.f`, or `default` for the whole of `module.exports`. */
	readonly name: string;
	readonly start: number;
	readonly value: Expression;
	/** Source text of the object that gets a static property. */
	readonly owner: string | undefined;
}

/**
 * Finds assignments that declare something: `exports.f = …` and `module.exports = { f: … }` in CommonJS, and `Images.f
 * = …`, which compilers write for a static property.
 * `classes` has the names of the classes at the top level of the module.
 */
export function assignedValues(statement: Statement, classes: ReadonlySet<string>): AssignedValue[] {
	if (statement.type !== "ExpressionStatement") return [];
	const assignment = unwrapExpression(statement.expression);
	if (assignment.type !== "AssignmentExpression" || assignment.operator !== "=") return [];
	const target = targetOf(assignment.left as Expression, classes);
	if (target === undefined) return [];
	const { start } = statement;
	const value = finalValue(assignment);
	if (target.name === "default" && value.type === "ObjectExpression") {
		return value.properties.flatMap((property) => {
			if (property.type !== "Property" || property.computed || property.key.type !== "Identifier") return [];
			return [
				{ name: property.key.name, start: property.start, value: property.value as Expression, owner: undefined },
			];
		});
	}
	return [{ ...target, start, value }];
}

/** For `exports.a = exports.b = value` this is `value`. */
export function finalValue(expression: Expression): Expression {
	const inner = unwrapExpression(expression);
	return inner.type === "AssignmentExpression" && inner.operator === "=" ? finalValue(inner.right) : inner;
}

function targetOf(target: Expression, classes: ReadonlySet<string>): Pick<AssignedValue, "name" | "owner"> | undefined {
	if (target.type !== "MemberExpression" || target.computed) return undefined;
	const { object, property } = target;
	if (isExports(target)) return { name: "default", owner: undefined };
	if (isExports(object)) return { name: property.name, owner: undefined };
	if (object.type !== "Identifier" || !classes.has(object.name)) return undefined;
	return { name: `${object.name}.${property.name}`, owner: object.name };
}

/** True for `exports` and `module.exports`. */
function isExports(expression: Expression): boolean {
	if (expression.type === "Identifier") return expression.name === "exports";
	if (expression.type !== "MemberExpression" || expression.computed) return false;
	const { object, property } = expression;
	return object.type === "Identifier" && object.name === "module" && property.name === "exports";
}

/**
 * Finds the declarations of a module that are its default export, also in what compilers make of one.
 * With `default` itself, which is the name of an expression that has none.
 */
export const defaultNames = (program: Program): ReadonlySet<string> =>
	new Set(["default", ...program.body.flatMap(namesIn)]);

function namesIn(statement: Statement): string[] {
	switch (statement.type) {
		case "ExportDefaultDeclaration": {
			const { declaration } = statement;
			const isDeclared = declaration.type === "FunctionDeclaration" || declaration.type === "ClassDeclaration";
			return nameOf((isDeclared ? declaration.id : declaration) as Expression | null);
		}
		case "ExportNamedDeclaration":
			return statement.specifiers.flatMap(({ exported, local }) =>
				exported.type === "Identifier" && exported.name === "default" ? nameOf(local as Expression) : [],
			);
		case "TSExportAssignment":
			return nameOf(statement.expression);
		case "VariableDeclaration":
			// Babel and SWC write `_default`, and esbuild `resize_default` for a file `resize.js`.
			return statement.declarations.flatMap(({ id, init }) =>
				id.type === "Identifier" && id.name.endsWith("_default") ? [id.name, ...nameOf(init)] : [],
			);
		default:
			return assignedValues(statement, new Set()).flatMap(({ name, value }) =>
				name === "default" ? nameOf(value) : [],
			);
	}
}

function nameOf(expression: Expression | null): string[] {
	const value = expression === null ? undefined : finalValue(unwrapExpression(expression));
	return value?.type === "Identifier" ? [value.name] : [];
}

export interface FoundErrorClass {
	readonly name: string;
	readonly start: number;
	/** The end of the statement that declares the class. */
	readonly end: number;
}

/**
 * Finds the top-level classes that extend something whose name ends in "Error". Their instances keep their class across
 * threads.
 */
export function findErrorClasses(program: Program): FoundErrorClass[] {
	return topLevel(program).flatMap((item) => {
		const node = declaredClass(item);
		if (node === undefined || node.id === null || !extendsError(node)) return [];
		return [{ name: node.id.name, start: node.start, end: item.statement.end }];
	});
}

function extendsError({ superClass }: Class): boolean {
	if (superClass === null) return false;
	const parent = unwrapExpression(superClass);
	if (parent.type === "Identifier") return parent.name.endsWith("Error");
	return parent.type === "MemberExpression" && !parent.computed && parent.property.name.endsWith("Error");
}
