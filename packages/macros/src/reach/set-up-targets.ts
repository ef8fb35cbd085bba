/** Finds what a set-up changes, by following its names through the program's imports. */
import { isBuiltin } from "node:module";
import type { ImportDeclaration } from "oxc-parser";
import { findSetUps, type SetUp } from "../slice/set-up.js";
import { importSource, isInert, type SliceUnit } from "../slice/slice-unit.js";
import { FILLS } from "../slice/without-arguments.js";
import { field, isFunction, isSignature, type SyntaxNode } from "../source/syntax-node.js";
import { type CodeReader, reexportSource } from "./used-code.js";

/** A declaration of the program, or else `global:NAME`, `node:MODULE` or the name of a package. */
export type Target = SyntaxNode | string;

/** The names of calls that change how later ones behave. `set` alone may also store a value in a service. */
const CONFIGURES =
	/^(?:(?:init(?:iali[sz]e)?|setup|config(?:ure)?|register|connect|enable|disable)(?![a-z])|set(?!Timeout$|Interval$|Immediate$)[A-Z]|(?:extend|use|locale|defs|install|plugin|mixin|seed)$)/;

/** These change their arguments or the environment, or have checks of their own. */
const STATELESS = /^(?:skein$|lodash|underscore$|ramda$|remeda$|@?dotenv|commander$|yargs$|cac$|node:process$)/;

/** `dayjs/plugin/utc` belongs to `dayjs`, and `dns/promises` to `node:dns`. */
export function packageOf(source: string): string {
	if (isBuiltin(source)) return `node:${source.replace(/^node:/, "").split("/")[0]}`;
	return source.split("/", source.startsWith("@") ? 2 : 1).join("/");
}

interface Declared {
	readonly file: string;
	readonly unit: SliceUnit;
	/** The members that follow the declared name. */
	readonly members: readonly string[];
}

export class SetUpTargets {
	readonly #reader: CodeReader;

	constructor(reader: CodeReader) {
		this.#reader = reader;
	}

	/**
	 * @param callers the functions through which the set-up is reached
	 * @returns each target with the functions that lead to it
	 */
	of(file: string, setUp: SetUp, callers: readonly SyntaxNode[] = []): [Target, readonly SyntaxNode[]][] {
		const { kind, path } = setUp;
		if (kind === "global") return [[`global:${path[0]}`, callers]];
		const name = path.at(-1)!;
		// The name of a call decides only if its code cannot be searched.
		const mayChange = kind !== "call" || CONFIGURES.test(name) || FILLS.test(name) || /^load(?![a-z])/.test(name);
		const found = this.#find(file, path, new Set());
		if (typeof found === "string") return mayChange && changesPackage(found, setUp) ? [[found, callers]] : [];
		if (found === undefined || callers.includes(found.unit.node)) return [];
		const { node } = found.unit;
		const value = declaredValue(node);
		if (kind === "assign" || found.members.length > 0) {
			const changes = kind === "assign" || CONFIGURES.test(name) || isInert(value);
			return mayChange && changes ? [[node, callers]] : [];
		}
		// `findSetUps` has searched the functions of its own module.
		if (found.file === file || !isFunction(value)) return [];
		const inner = findSetUps([value], this.#reader.read(found.file)!.units);
		return inner.flatMap((one) => this.of(found.file, one, [...callers, node]));
	}

	/** The program's file for an import, if it is one. */
	#fileOf(source: string, from: string, kind: "import" | "require" = "import"): string | undefined {
		const file = this.#reader.resolve(source, from, kind);
		return file !== undefined && this.#reader.read(file) !== undefined ? file : undefined;
	}

	/** Returns the name of a package, or the declaration. */
	#find(file: string, [name = "", ...members]: readonly string[], seen: Set<string>): Declared | string | undefined {
		if (seen.has(`${file} ${name}`)) return undefined;
		seen.add(`${file} ${name}`);
		const units = this.#reader.read(file)!.units.filter(({ node }) => !isSignature(node));
		const unit =
			units.find(({ names }) => names.has(name)) ??
			units.find((one) => one.names.has(`exports.${name}`) || (name === "default" && isDefault(one)));
		if (unit === undefined) {
			const files = units.flatMap((one) => this.#reexported(one, file) ?? []);
			return files.map((one) => this.#find(one, [name, ...members], seen)).find((one) => one !== undefined);
		}
		if (unit.kind === "export-list") {
			const local = field(field(unit.statement, "declaration") as SyntaxNode, "name") as string;
			return this.#find(file, [local, ...members], seen);
		}
		const source = importSource(unit);
		if (source === undefined) return { file, unit, members };
		const imported = this.#fileOf(source, file, unit.node.type === "ImportDeclaration" ? "import" : "require");
		if (imported === undefined) return /^[./#]/.test(source) ? undefined : packageOf(source);
		return this.#find(imported, [...exportedName(unit, name), ...members], seen);
	}

	#reexported(unit: SliceUnit, file: string): string | undefined {
		const source = reexportSource(unit);
		return source === undefined ? undefined : this.#fileOf(source, file);
	}
}

function changesPackage(name: string, { kind, path }: SetUp): boolean {
	if (STATELESS.test(name)) return false;
	if (kind === "assign") return path.length > 1;
	const called = path.at(-1)!;
	if (name.startsWith("node:")) return /^set(?:Default(?!Encoding)|Servers$|GlobalProxy)/.test(called);
	// In CommonJS, compilers write `Decimal.set` as `decimal_1.default.set`.
	return CONFIGURES.test(called) || (called === "set" && path.filter((one) => one !== "default").length === 2);
}

const isDefault = ({ statement }: SliceUnit): boolean => statement.type === "ExportDefaultDeclaration";

const declaredValue = (node: SyntaxNode): SyntaxNode =>
	(node.type === "VariableDeclarator" && (field(node, "init") as SyntaxNode | null)) || node;

/** Empty for a name that stands for the whole module. */
function exportedName({ node }: SliceUnit, local: string): string[] {
	if (node.type !== "ImportDeclaration") {
		return (field(node, "id") as SyntaxNode | undefined)?.type === "ObjectPattern" ? [local] : [];
	}
	const specifier = (node as ImportDeclaration).specifiers.find((one) => one.local.name === local)!;
	if (specifier.type !== "ImportSpecifier") return specifier.type === "ImportDefaultSpecifier" ? ["default"] : [];
	return [specifier.imported.type === "Identifier" ? specifier.imported.name : specifier.imported.value];
}
