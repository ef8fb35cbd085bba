/**
 * Reads the few compiler options that change what code does at run time, from the nearest `tsconfig.json` and the files
 * that it extends.
 */
import { existsSync, readFileSync } from "node:fs";
import { createRequire } from "node:module";
import { dirname, isAbsolute, join, resolve } from "node:path";
import { decodeText } from "@skein/kernel";
import { type Expression, parseSync } from "oxc-parser";
import { macroError } from "../source/position.js";

export interface CompilerOptions {
	readonly experimentalDecorators?: boolean;
	readonly emitDecoratorMetadata?: boolean;
	readonly useDefineForClassFields?: boolean;
	readonly verbatimModuleSyntax?: boolean;
	readonly target?: string;
	readonly paths?: Readonly<Record<string, readonly string[]>>;
	readonly jsx?: string;
	readonly jsxImportSource?: string;
	readonly jsxFactory?: string;
	readonly jsxFragmentFactory?: string;
}

export type CompilerOptionsCache = Map<string, CompilerOptions>;

/** No real project has such a long chain, so a longer one must be circular. */
const MAX_CHAIN_LENGTH = 20;

/** @throws SKEIN_MACRO_PROJECT */
export function compilerOptionsFor(file: string, cache: CompilerOptionsCache = new Map()): CompilerOptions {
	return inDirectory(dirname(file), cache);
}

function inDirectory(directory: string, cache: CompilerOptionsCache): CompilerOptions {
	const known = cache.get(directory);
	if (known !== undefined) return known;
	const path = join(directory, "tsconfig.json");
	const parent = dirname(directory);
	const found = existsSync(path) ? readConfig(path) : parent === directory ? {} : inDirectory(parent, cache);
	cache.set(directory, found);
	return found;
}

/** A `tsconfig.json`, or a file that one extends. */
interface ConfigFile {
	readonly path: string;
	/** As `extends` has it. */
	readonly name: string;
	readonly from: string;
}

/** The path of the nearest `tsconfig.json`. */
export function findConfigFile(file: string): string | undefined {
	const path = join(dirname(file), "tsconfig.json");
	if (existsSync(path)) return path;
	return dirname(file) === file ? undefined : findConfigFile(dirname(file));
}

/** The nearest `tsconfig.json` and the files that it extends. */
export function configFilesOf(file: string): ConfigFile[] {
	const path = findConfigFile(file);
	if (path === undefined) return [];
	const files = [{ path, name: path, from: file }];
	readConfig(path, 0, files);
	return files;
}

function readConfig(path: string, depth = 0, extended: ConfigFile[] = []): CompilerOptions {
	const config = parseJsonc(readText(path), path) as
		| { extends?: unknown; compilerOptions?: CompilerOptions }
		| undefined;
	const parents = [config?.extends ?? []].flat().filter((one): one is string => typeof one === "string");
	const files =
		depth < MAX_CHAIN_LENGTH ? parents.map((name) => ({ path: parentPath(name, path), name, from: path })) : [];
	extended.push(...files);
	const inherited = files.map((one) => readConfig(one.path, depth + 1, extended));
	return Object.assign({}, ...inherited, config?.compilerOptions);
}

function readText(path: string): string {
	try {
		return decodeText(readFileSync(path));
	} catch {
		return "{}";
	}
}

function parentPath(name: string, from: string): string {
	if (isAbsolute(name) || /^\.\.?(?:$|[\\/])/.test(name)) {
		const path = resolve(dirname(from), name);
		return existsSync(path) && path.endsWith(".json") ? path : `${path}.json`;
	}
	const require = createRequire(from);
	for (const candidate of [name, `${name}.json`, `${name}/tsconfig.json`]) {
		try {
			const path = require.resolve(candidate);
			if (path.endsWith(".json")) return path;
		} catch {
			// The next way to write the path is tried.
		}
	}
	return name;
}

/**
 * Reads JSON with comments and trailing commas, as in `tsconfig.json`. It uses the JavaScript parser that is loaded
 * anyway.
 * Returns `undefined` for an empty file.
 * @throws SKEIN_MACRO_PROJECT for text that is not such JSON, with line and column
 */
export function parseJsonc(text: string, file: string): unknown {
	const code = text.replace(/^\uFEFF/, "");
	if (code.trim() === "") return undefined;
	const refuse = (start: number, end = start + 1): Error => {
		// The parser got one more character, a bracket before the text.
		const offset = Math.min(Math.max(0, start - 1), code.length);
		return macroError("SKEIN_MACRO_PROJECT", "this is not valid JSON with comments; fix the syntax here", {
			file,
			code,
			offset,
			length: Math.min(end - start, code.length - offset),
		});
	};
	const { program, errors } = parseSync("config.js", `(${code}\n)`, { lang: "js", preserveParens: false });
	const [statement, further] = program.body;
	if (errors.length > 0) throw refuse(errors[0]!.labels[0]?.start ?? 1);
	if (statement?.type !== "ExpressionStatement") throw refuse(1);
	if (further !== undefined) throw refuse(statement.end);
	return evaluate(statement.expression, refuse);
}

type Refuse = (start: number, end: number) => Error;

/** Each literal is checked against JSON's own rules, which do not allow single quotes or hexadecimal numbers. */
function evaluate(node: Expression, refuse: Refuse): unknown {
	if (node.type === "ArrayExpression") {
		return node.elements.map((item, index) => {
			const before = node.elements[index - 1]?.end ?? node.start;
			if (item === null) throw refuse(before + 1, before + 2);
			if (item.type === "SpreadElement") throw refuse(item.start, item.end);
			return evaluate(item, refuse);
		});
	}
	if (node.type === "ObjectExpression") {
		return Object.fromEntries(
			node.properties.map((one) => {
				if (one.type !== "Property" || one.computed || one.key.type !== "Literal") throw refuse(one.start, one.end);
				return [readKey(one.key, refuse), evaluate(one.value, refuse)];
			}),
		);
	}
	if (node.type === "UnaryExpression" && node.operator === "-" && node.argument.type === "Literal") {
		const value = readLiteral(node.argument, refuse);
		if (typeof value === "number") return -value;
	}
	if (node.type === "Literal") return readLiteral(node, refuse);
	throw refuse(node.start, node.end);
}

type Literal = Extract<Expression, { type: "Literal" }>;

function readLiteral({ raw, start, end }: Literal, refuse: Refuse): unknown {
	try {
		return JSON.parse(raw ?? "");
	} catch {
		throw refuse(start, end);
	}
}

function readKey(key: Literal, refuse: Refuse): string {
	const value = readLiteral(key, refuse);
	if (typeof value !== "string") throw refuse(key.start, key.end);
	return value;
}
