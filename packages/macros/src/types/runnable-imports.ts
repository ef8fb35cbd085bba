/**
 * Makes the imports in the compiler's output run in Node. The compiler keeps them as they are written, although Node knows
 * no `paths` and no `baseUrl`, and ES modules need extensions, the names of files in directories, and the type of JSON.
 */
import { dirname, relative } from "node:path";
import { withSlashes } from "@skein/kernel";
import { ts } from "ts-morph";

export interface ImportedFiles {
	/** The file of the project to which an import leads. Undefined if it leads elsewhere. */
	readonly fileOf: (importer: string, specifier: string) => string | undefined;
	/** The compiled file of another project, to which an import leads that Node would not find. */
	readonly outputOf: (importer: string, specifier: string) => string | undefined;
	/** The directory into which a file of the project is compiled. */
	readonly directoryOf: (file: string) => string;
	/** Whether the output for a file is CommonJS. */
	readonly isScript: (file: ts.SourceFile) => boolean;
}

/** Without one of these in its text, an ES module names others only in its statements at the top level. */
const IMPORTS_INSIDE = /\brequire\b|\bimport\s*[(/.]/;

export function runnableImports({ fileOf, outputOf, directoryOf, isScript }: ImportedFiles): ts.CustomTransformers {
	const transform = (context: ts.TransformationContext, source: ts.SourceFile): ts.SourceFile => {
		const script = isScript(source);
		const isDeep = script || source.isDeclarationFile || IMPORTS_INSIDE.test(source.text);
		const visit = (node: ts.Node): ts.VisitResult<ts.Node> => {
			if (!isDeep && !namesModule(node)) return node;
			const changed = ts.visitEachChild(node, namesModule(node) ? visitName : visit, context);
			return !script && ts.isImportDeclaration(changed) && namedBy(changed).endsWith(".json")
				? importOfJson(changed)
				: changed;
		};
		const visitName = (node: ts.Node): ts.VisitResult<ts.Node> => {
			if (ts.isLiteralTypeNode(node)) return ts.visitEachChild(node, visitName, context);
			if (!ts.isStringLiteral(node)) return visit(node);
			const { fileName } = source;
			const output = outputOf(fileName, node.text);
			if (output !== undefined) return ts.factory.createStringLiteral(pathTo(output, directoryOf(fileName)));
			const file = isForNode(node.text, script) ? undefined : fileOf(fileName, node.text);
			return file === undefined ? node : ts.factory.createStringLiteral(pathTo(file, dirname(fileName)));
		};
		return ts.visitEachChild(source, visit, context);
	};
	return {
		after: [(context) => (file) => transform(context, file)],
		afterDeclarations: [(context) => (file) => (ts.isSourceFile(file) ? transform(context, file) : file)],
	};
}

const namesModule = (node: ts.Node): boolean =>
	ts.isImportDeclaration(node) ||
	ts.isExportDeclaration(node) ||
	ts.isExternalModuleReference(node) ||
	ts.isImportTypeNode(node) ||
	(ts.isCallExpression(node) &&
		(node.expression.kind === ts.SyntaxKind.ImportKeyword ||
			(ts.isIdentifier(node.expression) && node.expression.text === "require")));

/** Node finds `#imports` itself, and `require` also finds directories and files without their extension. */
const isForNode = (specifier: string, script: boolean): boolean =>
	specifier.startsWith("#") ||
	(/^\.{1,2}(?:\/|$)/.test(specifier) &&
		!/\.[cm]?tsx?$/.test(specifier) &&
		(script || /\.(?:[cm]?jsx?|json|node)$/.test(specifier)));

/** The specifier with which the output in a directory imports the output of a file. */
function pathTo(file: string, directory: string): string {
	const path = withSlashes(relative(directory, file));
	const written = path.replace(/\.([cm]?)tsx?$/, ".$1js");
	return written.startsWith(".") ? written : `./${written}`;
}

const namedBy = ({ moduleSpecifier }: ts.ImportDeclaration): string => (moduleSpecifier as ts.StringLiteral).text;

/** In Node, a JSON module must be imported as such, and its value is its only export. */
function importOfJson(node: ts.ImportDeclaration): ts.Statement[] {
	const { factory } = ts;
	const { modifiers, importClause, moduleSpecifier } = node;
	const type = factory.createImportAttribute(factory.createIdentifier("type"), factory.createStringLiteral("json"));
	const attributes = node.attributes ?? factory.createImportAttributes(factory.createNodeArray([type]));
	const names = importClause?.namedBindings;
	if (names === undefined || !ts.isNamedImports(names) || names.elements.some(isDefault)) {
		return [factory.updateImportDeclaration(node, modifiers, importClause, moduleSpecifier, attributes)];
	}
	const value = importClause?.name ?? factory.createUniqueName("json");
	const clause = factory.createImportClause(undefined, value, undefined);
	const members = names.elements.map((one) => factory.createBindingElement(undefined, one.propertyName, one.name));
	const pattern = factory.createObjectBindingPattern(members);
	const declared = factory.createVariableDeclaration(pattern, undefined, undefined, value);
	return [
		factory.updateImportDeclaration(node, modifiers, clause, moduleSpecifier, attributes),
		factory.createVariableStatement(undefined, factory.createVariableDeclarationList([declared], ts.NodeFlags.Const)),
	];
}

const isDefault = ({ propertyName }: ts.ImportSpecifier): boolean => propertyName?.text === "default";
