/** The type engine. It uses the TypeScript compiler in ts-morph. */
import { existsSync, readFileSync } from "node:fs";
import { createRequire } from "node:module";
import { dirname, join } from "node:path";
import { decodeText, isInside, nearestFileHint, SkeinError, withoutStack, withSlashes } from "@skein/kernel";
import { ts } from "ts-morph";
import {
	becomesScript,
	type Declarations,
	type EmitSettings,
	emitCode,
	emitDeclarations,
	outputDirectory,
	outputOptions,
	withRoot,
} from "./emit-project.js";
import { asInstalled, createProjectProgram } from "./project-program.js";
import { maySend } from "./sendable-types.js";
import { declarationAt, describeSignature, describeValue, nodeAt } from "./signature-reader.js";
import type { DeclaredValue, InheritedMethod, ProjectProblem, TypeEngine } from "./type-engine.js";
import { withNativePaths } from "./with-native-paths.js";

export interface TsMorphOptions {
	/** The path of the `tsconfig.json`. */
	readonly config: string;
	/**
	 * The files to start with, in place of those that the project names. The project file then need not exist, and
	 * mistakes in it are ignored.
	 */
	readonly files?: readonly string[];
}

/** Used for a project that does not set these options. */
const DEFAULTS: ts.CompilerOptions = {
	module: ts.ModuleKind.NodeNext,
	target: ts.ScriptTarget.ESNext,
	strict: true,
	types: ["*"],
};

/** @throws SKEIN_MACRO_PROJECT */
export const createTsMorphEngine = ({ config, files }: TsMorphOptions): TypeEngine =>
	withNativePaths(createEngine({ config: withSlashes(config), ...(files && { files: files.map(withSlashes) }) }));

function createEngine({ config, files: given }: TsMorphOptions): TypeEngine {
	const parsed = given === undefined ? parseConfig(config) : parseLoosely(config, given);
	const project = createProjectProgram(config, parsed);
	const program = (): ts.Program => project.get();
	const files = (): string[] =>
		program()
			.getSourceFiles()
			.filter((file) => isOwn(program(), file))
			.map(({ fileName }) => fileName);
	const ofProject = (file: string): boolean => {
		const found = program().getSourceFile(file);
		return found !== undefined && isOfProject(program(), found);
	};
	const source = (file: string): ts.SourceFile => {
		const found = program().getSourceFile(file);
		if (found === undefined) throw projectError(`${file} is not part of ${config}; does it still exist?`);
		return found;
	};
	const fileOf = (importer: string, specifier: string): string | undefined => {
		const path = project.resolve(importer, specifier);
		const found = path === undefined ? undefined : program().getSourceFile(path);
		return found !== undefined && isOwn(program(), found) ? path : undefined;
	};
	const outputOf = (importer: string, specifier: string): string | undefined => {
		if (parsed.projectReferences === undefined) return undefined;
		const path = project.resolve(importer, specifier);
		const found = path === undefined ? undefined : program().getSourceFile(path);
		return found === undefined || isInstalled(specifier, importer) ? undefined : outputOfReferred(program(), found);
	};
	const settings = outputOptions(parsed.options, dirname(config));
	const how = (): EmitSettings => ({ settings: withRoot(settings, files()), fileOf, outputOf });
	// To find the problems of declarations is most of the work of writing them, so both are done at once.
	const declared = new WeakMap<ts.Program, Declarations>();
	const declarations = (): Declarations => {
		const made = declared.get(program()) ?? emitDeclarations(program(), how());
		declared.set(program(), made);
		return made;
	};
	return {
		references: () => (program().getResolvedProjectReferences() ?? []).flatMap((one) => one?.sourceFile.fileName ?? []),
		files,
		read: (file) => source(file).text,
		signatures: (file, functions) =>
			functions.map((span) => describeSignature(program(), declarationAt(source(file), span))),
		inheritedMethods: (file, of) =>
			inheritedMethods(program(), declarationAt(source(file), of), (declared) => isOwn(program(), declared)),
		valueTypes: (file, expressions) => expressions.map((span) => describeValue(program(), nodeAt(source(file), span))),
		declarationOf: (file, expression) => declarationOf(program().getTypeChecker(), nodeAt(source(file), expression)),
		imports: (file) => project.imports(file).filter(ofProject),
		ambient: () =>
			program()
				.getSourceFiles()
				.filter((file) => isOfProject(program(), file) && (declaresForAll(file) || maySend(file)))
				.map(({ fileName }) => fileName),
		resolve: (file, specifier) => project.resolve(file, specifier),
		refresh: (file) => project.refresh(file),
		problems: () => problemsOf(program(), declarations),
		becomesScript: (file) => becomesScript(source(file), settings),
		emit: (textOf, added) => [...emitCode(program(), how(), { textOf, added }), ...declarations().files],
	};
}

/** Whether a file is source text of the project itself. */
const isOwn = (program: ts.Program, file: ts.SourceFile): boolean =>
	!file.isDeclarationFile && isOfProject(program, file) && !isReferred(program, file);

/** Whether a file belongs to a project that this one refers to. The compiler's declarations do not have this method. */
const isReferred = (program: ts.Program, { fileName }: ts.SourceFile): boolean =>
	(
		program as unknown as { isSourceOfProjectReferenceRedirect(file: string): boolean }
	).isSourceOfProjectReferenceRedirect(fileName);

/** The compiled file, for a source of a project that this one refers to, also indirectly. */
function outputOfReferred(program: ts.Program, { fileName }: ts.SourceFile): string | undefined {
	const seen = new Set<ts.ResolvedProjectReference>();
	const visit = (references: readonly (ts.ResolvedProjectReference | undefined)[] = []): string | undefined => {
		for (const one of references) {
			if (one === undefined || seen.has(one)) continue;
			seen.add(one);
			const { commandLine, sourceFile, references: further } = one;
			const outDir = outputDirectory(commandLine.options, dirname(sourceFile.fileName));
			const built = { ...commandLine, options: { ...commandLine.options, outDir } };
			const isThere = commandLine.fileNames.includes(fileName);
			const output = isThere ? ts.getOutputFileNames(built, fileName, false)[0] : visit(further);
			if (output !== undefined) return output;
		}
		return undefined;
	};
	return visit(program.getResolvedProjectReferences());
}

/** Whether Node finds the package of a specifier in a directory `node_modules`. */
function isInstalled(specifier: string, importer: string): boolean {
	const name = /^(?:@[^/]+\/)?[^/]+/.exec(specifier)?.[0] ?? specifier;
	const paths = createRequire(importer).resolve.paths(name) ?? [];
	return !specifier.startsWith(".") && paths.some((directory) => existsSync(join(directory, name)));
}

const isOfProject = (program: ts.Program, file: ts.SourceFile): boolean =>
	!program.isSourceFileFromExternalLibrary(file) &&
	!program.isSourceFileDefaultLibrary(file) &&
	!INSTALLED.test(file.fileName);

/**
 * Whether a file is a script, whose declarations are global, or a module that extends global declarations or another
 * module.
 */
const declaresForAll = (file: ts.SourceFile): boolean =>
	!ts.isExternalModule(file) || file.statements.some((one) => ts.isModuleDeclaration(one) && augments(one));

const augments = ({ name, flags }: ts.ModuleDeclaration): boolean =>
	ts.isStringLiteral(name) || (flags & ts.NodeFlags.GlobalAugmentation) !== 0;

const INSTALLED = /[\\/]node_modules[\\/]/;

function parseConfig(config: string): ts.ParsedCommandLine {
	if (!existsSync(config))
		throw projectError(`there is no ${config}${nearestFileHint(config)}; name another with --project`);
	const read = (path: string): string => decodeText(readFileSync(path));
	const { error } = ts.readConfigFile(config, read);
	if (error !== undefined) throw projectError(formatProblem(error).message, positionOf(error));
	const parsed = ts.parseJsonSourceFileConfigFileContent(
		ts.readJsonConfigFile(config, read),
		ts.sys,
		dirname(config),
		undefined,
		config,
	);
	const [broken] = parsed.errors;
	if (broken !== undefined) throw projectError(inConfig(formatProblem(broken).message, config), positionOf(broken));
	// The compiler leaves out only an output directory that the project names.
	const isOutput = (file: string): boolean =>
		parsed.options.outDir === undefined && isInside(file, outputDirectory(parsed.options, dirname(config)));
	const fileNames = parsed.fileNames.filter((file) => !isOutput(file));
	return { ...parsed, fileNames, options: asInstalled(config, parsed.options) };
}

function parseLoosely(config: string, files: readonly string[]): ts.ParsedCommandLine {
	const read = (path: string): string => decodeText(readFileSync(path));
	const written = existsSync(config) ? ts.readConfigFile(config, read).config : undefined;
	const { options } = ts.parseJsonConfigFileContent({ ...written, files }, ts.sys, dirname(config), {}, config);
	return { fileNames: [...files], errors: [], options: { ...DEFAULTS, ...options, allowJs: true } };
}

const inConfig = (message: string, config: string): string =>
	message.startsWith(config) ? message : `${config}: ${message}`;

const projectError = (what: string, details: Readonly<Record<string, unknown>> = {}): SkeinError =>
	withoutStack(new SkeinError("SKEIN_MACRO_PROJECT", what, { details }));

/** Installed declarations may need a newer compiler than this one, which is that of the project. It checks them, too. */
function problemsOf(program: ts.Program, declarations: () => Declarations): ProjectProblem[] {
	const isOfUser = ({ file }: ts.Diagnostic): boolean => file === undefined || !INSTALLED.test(file.fileName);
	const { declaration, composite } = program.getCompilerOptions();
	const all = [
		...program.getOptionsDiagnostics(),
		...program.getSyntacticDiagnostics(),
		...program.getGlobalDiagnostics(),
		...program.getSemanticDiagnostics(),
		...(declaration === true || composite === true ? declarations().diagnostics : []),
	];
	return ts.sortAndDeduplicateDiagnostics(all).filter(isOfUser).map(formatProblem);
}

function formatProblem({ file, start, messageText, code }: ts.Diagnostic): ProjectProblem {
	const text = `${ts.flattenDiagnosticMessageText(messageText, "\n")} (TS${code})`;
	if (file === undefined || start === undefined) return { message: text };
	const { line, character } = file.getLineAndCharacterOfPosition(start);
	return { message: `${file.fileName}:${line + 1}:${character + 1}: ${text}` };
}

/** The position in the same form as in the errors of the syntactic pass. */
function positionOf({ file, start, length }: ts.Diagnostic): Readonly<Record<string, unknown>> {
	if (file === undefined || start === undefined) return {};
	const { line, character } = file.getLineAndCharacterOfPosition(start);
	return { file: file.fileName, line: line + 1, column: character + 1, length: length ?? 0 };
}

function declarationOf(checker: ts.TypeChecker, node: ts.Node | undefined): DeclaredValue | undefined {
	if (node === undefined) return undefined;
	let symbol = checker.getSymbolAtLocation(ts.isPropertyAccessExpression(node) ? node.name : node);
	if (symbol !== undefined && symbol.flags & ts.SymbolFlags.Alias) symbol = checker.getAliasedSymbol(symbol);
	// The first declaration of a function with overloads is only a signature.
	const declaration =
		symbol?.declarations?.find((one) => ts.isFunctionLike(one) && "body" in one && one.body) ??
		symbol?.valueDeclaration;
	if (declaration === undefined) return undefined;
	return {
		file: declaration.getSourceFile().fileName,
		span: { start: declaration.getStart(), end: declaration.end },
		isFunction: isFunction(declaration),
	};
}

function isFunction(declaration: ts.Declaration): boolean {
	if (ts.isFunctionDeclaration(declaration) || ts.isMethodDeclaration(declaration)) return true;
	if (!ts.isVariableDeclaration(declaration) && !ts.isPropertyDeclaration(declaration)) return false;
	const { initializer } = declaration;
	return initializer !== undefined && (ts.isArrowFunction(initializer) || ts.isFunctionExpression(initializer));
}

/**
 * Finds the public methods that a class inherits, with their types as this class has them.
 * @param isOwn whether a file is source text of the project. Methods that others declare are left out.
 */
function inheritedMethods(
	program: ts.Program,
	node: ts.Node | undefined,
	isOwn: (file: ts.SourceFile) => boolean,
): InheritedMethod[] {
	if (node === undefined || !ts.isClassLike(node)) return [];
	const checker = program.getTypeChecker();
	return checker.getPropertiesOfType(checker.getTypeAtLocation(node)).flatMap((property): InheritedMethod[] => {
		const declared = property.valueDeclaration;
		if (declared === undefined || !ts.isMethodDeclaration(declared)) return [];
		if (declared.parent === node || !isPublic(declared) || !isOwn(declared.getSourceFile())) return [];
		const signatures = checker.getTypeOfSymbolAtLocation(property, node).getCallSignatures();
		const documentation = ts.displayPartsToString(property.getDocumentationComment(checker));
		return [{ name: property.name, signature: { ...describeSignature(program, node, signatures), documentation } }];
	});
}

const isPublic = (method: ts.MethodDeclaration): boolean =>
	(ts.isIdentifier(method.name) || ts.isStringLiteral(method.name)) &&
	(ts.getCombinedModifierFlags(method) & (ts.ModifierFlags.Private | ts.ModifierFlags.Protected)) === 0;
