/**
 * What the compiler needs from a TypeScript compiler. Only one implementation uses TypeScript's own interface, so
 * that it can be replaced.
 */
import type { Additions } from "../emit/emit-registrations.js";
import type { Span } from "../source/position.js";
import type { SignatureModel, TypeModel } from "./type-model.js";

export interface DescribedParameter {
	readonly name: string;
	/** The position of the written type, or of the name if no type is written. */
	readonly span: Span;
}

export interface DescribedSignature extends SignatureModel {
	readonly names: readonly DescribedParameter[];
	/** The position of the written result type, or else of the function's name or first character. */
	readonly resultSpan: Span;
	/** The signature as TypeScript shows it: `(n: number) => Promise<Image>`. */
	readonly text: string;
	/** The doc comment without its tags. Empty if there is none. */
	readonly documentation: string;
}

export interface EmittedFile {
	readonly path: string;
	readonly text: string;
}

export interface ProjectProblem {
	/** `file:line:column: what`, or only `what` for a problem of the whole project. */
	readonly message: string;
}

export interface InheritedMethod {
	readonly name: string;
	readonly signature: DescribedSignature;
}

export interface DeclaredValue {
	readonly file: string;
	readonly span: Span;
	/** True if its own syntax is a function: a declaration, a method, or a constant with a function expression. */
	readonly isFunction: boolean;
}

export interface TypeEngine {
	/** The paths of the `tsconfig.json` of each project that this one refers to. */
	references(): readonly string[];
	/** The source files of the project, without declaration files and installed packages. */
	files(): readonly string[];
	read(file: string): string;
	/** The signature of each function. The span is the range of the function's own syntax. */
	signatures(file: string, functions: readonly Span[]): readonly DescribedSignature[];
	/** The public methods that a class inherits from classes of the project. The span is the range of the class. */
	inheritedMethods(file: string, of: Span): readonly InheritedMethod[];
	/** The type of each expression at its position. */
	valueTypes(file: string, expressions: readonly Span[]): readonly TypeModel[];
	/** Where the value that an expression names is declared. Undefined if unknown. */
	declarationOf(file: string, expression: Span): DeclaredValue | undefined;
	/** The files of the project that a file imports or re-exports from, including declaration files. */
	imports(file: string): readonly string[];
	/**
	 * The files of the project that any other file may depend on without importing them, because they have global
	 * declarations or call `sendable`.
	 */
	ambient(): readonly string[];
	/** The file that an import leads to. Undefined if there is none. */
	resolve(file: string, specifier: string): string | undefined;
	/** Reads the text of one file again from the disk. Only what depends on it is computed again. */
	refresh(file: string): void;
	/** The problems that TypeScript itself reports. */
	problems(): readonly ProjectProblem[];
	/** Whether the output for a file is CommonJS. */
	becomesScript(file: string): boolean;
	/**
	 * Returns JavaScript, declarations and source maps. `textOf` may give another text for a file, or code to add.
	 * @param added JavaScript with paths among the sources. It comes first, unchanged, at the same places in the output.
	 */
	emit(textOf: SourceOf, added: readonly EmittedFile[]): readonly EmittedFile[];
}

export type SourceOf = (file: string) => EmitSource | Additions | undefined;

export interface EmitSource {
	readonly code: string;
	/** JavaScript that is written after the compiled code, and that the compiler need not read. */
	readonly codecs: string;
	/** The source map from the file's own text to this code. */
	readonly map: object;
}
