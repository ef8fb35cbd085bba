/** The parts of a module that a slice keeps or drops as a whole. */
import type { ExpressionStatement, ImportDeclaration, Program, Statement, VariableDeclaration } from "oxc-parser";
import { statementNames } from "../scope/find-binding.js";
import { forEachFreeReference } from "../scope/free-references.js";
import { field, isNode, type SyntaxNode, statementStart } from "../source/syntax-node.js";
import { referredNames, scriptUnit } from "./script-unit.js";

/**
 * `always`: types, directives, imports without names, and exports from other modules. `statement`: anything that only
 * the program itself should run.
 */
export type UnitKind = "always" | "import" | "declaration" | "default" | "export-list" | "statement";

export interface SliceUnit {
	readonly kind: UnitKind;
	readonly start: number;
	readonly end: number;
	readonly statement: Statement;
	/** The declaration without `export`, or one declarator of a `const`. */
	readonly node: SyntaxNode;
	readonly names: ReadonlySet<string>;
	/** Whether the declaration has `export` before it. */
	readonly isExported: boolean;
	/** The names that it needs from other parts. */
	readonly needs: ReadonlySet<string>;
	/** True if it loads no module, and evaluating it runs no code of the user. */
	readonly isInert: boolean;
}

export const sliceUnits = (program: Program): SliceUnit[] => program.body.flatMap(unitsOf);

/** False for imports, export lists and the parts that always stay. */
export const isEvaluated = ({ kind }: SliceUnit): boolean => /^(?:statement|declaration|default)$/.test(kind);

function unitsOf(statement: Statement): SliceUnit[] {
	switch (statement.type) {
		case "ImportDeclaration":
			return [unit(statement, importKind(statement), statement)];
		case "ExportNamedDeclaration":
			if (statement.declaration !== null) return declarationUnits(statement, statement.declaration);
			if (statement.source !== null || statement.exportKind === "type") return [unit(statement, "always", statement)];
			return [unit(statement, "export-list", statement)];
		case "ExportDefaultDeclaration":
			if (statement.declaration.type === "Identifier") return [unit(statement, "export-list", statement)];
			return declarationUnits(statement, statement.declaration);
		case "ExportAllDeclaration":
		case "EmptyStatement":
			return [unit(statement, "always", statement)];
		case "ExpressionStatement":
			return [
				typeof statement.directive === "string" ? unit(statement, "always", statement) : expressionUnit(statement),
			];
		default:
			return declarationUnits(statement, statement);
	}
}

const DECLARATIONS = new Set(["FunctionDeclaration", "ClassDeclaration", "TSEnumDeclaration", "TSDeclareFunction"]);
const TYPES = new Set([
	"TSInterfaceDeclaration",
	"TSTypeAliasDeclaration",
	"TSGlobalDeclaration",
	"TSNamespaceExportDeclaration",
]);

function declarationUnits(statement: Statement, inner: SyntaxNode): SliceUnit[] {
	const node = inner as Statement;
	if (TYPES.has(node.type) || ("declare" in node && node.declare === true)) return [unit(statement, "always", node)];
	if (node.type === "VariableDeclaration") return variableUnits(statement, node);
	if (node.type === "TSModuleDeclaration" || DECLARATIONS.has(node.type)) return [unit(statement, "declaration", node)];
	if (node.type === "TSImportEqualsDeclaration") return [unit(statement, "import", node)];
	return [unit(statement, statement.type === "ExportDefaultDeclaration" ? "default" : "statement", node)];
}

/** The expression may be a declaration of CommonJS. */
function expressionUnit(statement: ExpressionStatement): SliceUnit {
	const declared = scriptUnit(statement);
	if (declared === undefined) return unit(statement, "statement", statement);
	const { kind, names, value } = declared;
	const isExported = kind === "declaration" && [...names].some((name) => name.startsWith("exports"));
	return { ...unit(statement, kind, statement), names, isExported, isInert: isInert(value) };
}

function variableUnits(statement: Statement, declaration: VariableDeclaration): SliceUnit[] {
	return declaration.declarations.map((node) => ({
		...unit(statement, "declaration", node),
		...(declaration.declarations.length > 1 ? { start: node.start, end: node.end } : {}),
		names: statementNames({ ...declaration, declarations: [node] } as VariableDeclaration),
		isInert: isInert(node),
	}));
}

function unit(statement: Statement, kind: UnitKind, node: SyntaxNode): SliceUnit {
	return {
		kind,
		start: statementStart(statement),
		end: statement.end,
		statement,
		node,
		names: kind === "import" ? importedNames(node) : statementNames(node),
		isExported: statement.type === "ExportNamedDeclaration" || statement.type === "ExportDefaultDeclaration",
		needs: kind === "import" || kind === "always" || kind === "export-list" ? new Set() : freeNames(node),
		isInert: kind === "declaration" || kind === "default" ? isInert(node) : false,
	};
}

const importKind = (statement: ImportDeclaration): UnitKind =>
	statement.importKind === "type" || statement.specifiers.length === 0 ? "always" : "import";

function importedNames(node: SyntaxNode): ReadonlySet<string> {
	if (node.type !== "ImportDeclaration") return statementNames(node);
	return new Set((node as ImportDeclaration).specifiers.map((specifier) => specifier.local.name));
}

export function freeNames(node: SyntaxNode): Set<string> {
	const names = new Set<string>();
	forEachFreeReference(node, (reference) => {
		for (const name of referredNames(reference)) names.add(name);
	});
	return names;
}

const EVALUATED_LATER = new Set([
	"FunctionDeclaration",
	"TSDeclareFunction",
	"FunctionExpression",
	"ArrowFunctionExpression",
	"Literal",
	"Identifier",
	"ThisExpression",
	"MetaProperty",
	"TSAbstractMethodDefinition",
	"TSAbstractPropertyDefinition",
	"TSIndexSignature",
]);

/** A node of these kinds is inert if its parts are. The lists name the fields with the parts. */
const MADE_OF: Readonly<Record<string, readonly string[]>> = {
	VariableDeclarator: ["init"],
	ObjectExpression: ["properties"],
	ArrayExpression: ["elements"],
	UnaryExpression: ["argument"],
	BinaryExpression: ["left", "right"],
	LogicalExpression: ["left", "right"],
	ConditionalExpression: ["test", "consequent", "alternate"],
	TemplateLiteral: ["expressions"],
	ParenthesizedExpression: ["expression"],
	TSAsExpression: ["expression"],
	TSSatisfiesExpression: ["expression"],
	TSNonNullExpression: ["expression"],
	TSTypeAssertion: ["expression"],
	ClassDeclaration: ["decorators", "superClass", "body"],
	ClassExpression: ["decorators", "superClass", "body"],
	ClassBody: ["body"],
	TSEnumDeclaration: ["body"],
	TSEnumBody: ["members"],
	TSEnumMember: ["initializer"],
};

const INERT_CONSTRUCTORS = new Set(["Map", "Set", "WeakMap", "WeakSet"]);

/** Whether evaluating a declaration or an expression runs no code except the engine's own. */
export function isInert(node: SyntaxNode): boolean {
	if (EVALUATED_LATER.has(node.type)) return true;
	const parts = MADE_OF[node.type] ?? partsOf(node);
	return parts?.every((name) => isInertPart(field(node, name))) ?? false;
}

const isInertPart = (part: unknown): boolean =>
	Array.isArray(part) ? part.every(isInertPart) : !isNode(part) || isInert(part);

/** The parts of a node for which its kind alone does not decide. Undefined if the node is not inert. */
function partsOf(node: SyntaxNode): readonly string[] | undefined {
	switch (node.type) {
		case "Property":
			return field(node, "computed") === true ? ["key", "value"] : ["value"];
		case "MethodDefinition":
			return field(node, "computed") === true ? ["decorators", "key"] : ["decorators"];
		case "PropertyDefinition":
			// The initial value of an instance property is evaluated only when an instance is created.
			return field(node, "static") === true ? ["decorators", "key", "value"] : ["decorators", "key"];
		case "NewExpression": {
			const callee = field(node, "callee") as SyntaxNode;
			const isKnown = callee.type === "Identifier" && INERT_CONSTRUCTORS.has(field(callee, "name") as string);
			return isKnown ? ["arguments"] : undefined;
		}
		default:
			return undefined;
	}
}

/**
 * The module from which a part of a module is imported, if any. This includes `const x = require("x")`, also inside the
 * wrappers of compilers.
 */
export function importSource({ kind, node }: SliceUnit): string | undefined {
	if (node.type === "ImportDeclaration") return field(field(node, "source") as SyntaxNode, "value") as string;
	if (node.type === "TSImportEqualsDeclaration") return requiredSource(field(node, "moduleReference"));
	return kind === "declaration" && node.type === "VariableDeclarator" ? requiredSource(field(node, "init")) : undefined;
}

/**
 * The local names of the functions that `skein/extend` offers for defining something. Threads need what they define as
 * much as the program does.
 */
export function definingNames(units: readonly SliceUnit[]): ReadonlySet<string> {
	const imports = units.filter((unit) => importSource(unit) === "skein/extend");
	return new Set(imports.flatMap(({ names }) => [...names]).filter((name) => /^define[A-Z]/.test(name)));
}

function requiredSource(value: unknown): string | undefined {
	if (!isNode(value)) return undefined;
	if (value.type === "TSExternalModuleReference")
		return field(field(value, "expression") as SyntaxNode, "value") as string;
	if (value.type === "MemberExpression") return requiredSource(field(value, "object"));
	if (value.type !== "CallExpression") return undefined;
	const [first] = field(value, "arguments") as SyntaxNode[];
	const callee = field(value, "callee") as SyntaxNode;
	if (callee.type !== "Identifier" || field(callee, "name") !== "require") return requiredSource(first);
	const source = first?.type === "Literal" ? field(first, "value") : undefined;
	return typeof source === "string" ? source : undefined;
}
