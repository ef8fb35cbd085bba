/**
 * Finds the lines at which distributed functions read what only their own program has: its arguments, and the variables that its
 * entry sets. A node that the program has not started has neither.
 */
import type { CallExpression } from "oxc-parser";
import { CodeReader, pathOf, type UsedCode } from "../reach/used-code.js";
import { calledMember } from "../slice/calls.js";
import { isOfProcess, keyOf, namesFrom, patternKeys, readsArguments } from "../slice/process-reads.js";
import type { SliceUnit } from "../slice/slice-unit.js";
import { codeFrame, positionAt } from "../source/position.js";
import { field, forEachChild, type SyntaxNode } from "../source/syntax-node.js";

export interface ProgramReadsCheck {
	/**
	 * Warns if the function reads the command line. Each line is reported once.
	 * @param module a path or a URL
	 * @param id one function of the module. Default: all of them
	 */
	arguments(node: string, module: string, id?: string): void;
	/** Warns if functions of these modules read variables that this process lacks, and that an entry may set. */
	environment(node: string, modules: readonly string[]): void;
}

/** @param entries the paths or URLs of the files whose statements no thread runs */
export function createProgramReadsCheck(entries: readonly string[]): ProgramReadsCheck {
	const files = entries.map(pathOf);
	const reader = new CodeReader(new Set(files));
	const reported = new Set<SyntaxNode>();
	return {
		arguments(node, module, id) {
			for (const code of reader.usedBy(pathOf(module), id)) {
				const [read] = findIn(code.nodes, readsArguments(code.units));
				if (read === undefined || reported.has(read)) continue;
				reported.add(read);
				const advice =
					"Parse the command line in the program's entry, and pass the values to the function: spawnFn(fn, file, options)";
				warn(code, read, `reads the command line, but node ${node} does not have the program's arguments. ${advice}`);
			}
		},
		environment(node, modules) {
			const setters = files.flatMap((file) => findSetters(reader.read(file)?.units ?? []));
			if (setters.length === 0) return;
			const isMissing = (name: string | undefined): boolean =>
				name !== undefined && process.env[name] === undefined && setters.some((sets) => sets(name));
			const reads = modules
				.flatMap((module) => reader.usedBy(pathOf(module)))
				.flatMap((code) => findIn(code.nodes, (one) => variablesOf(one).some(isMissing)).map((at) => ({ code, at })));
			const [first] = reads;
			if (first === undefined) return;
			const names = [...new Set(reads.flatMap(({ at }) => variablesOf(at).filter(isMissing)))].join(", ");
			const advice = "Set them where the node is started, for example with `node --env-file=.env`";
			const why = `node ${node} does not run the statements of the entry that set variables, and lacks ${names}`;
			warn(first.code, first.at, `reads the environment, but ${why}. ${advice}`);
		},
	};
}

function warn({ module: { file, code } }: UsedCode, { start }: SyntaxNode, message: string): void {
	const position = positionAt(code, start);
	process.emitWarning(`${file}:${position.line}:${position.column} ${message}`, {
		type: "SkeinWarning",
		code: "SKEIN_NODE_SURROUNDINGS",
		detail: codeFrame(code, position),
	});
}

/** The outermost nodes that pass the test, in source order. */
function findIn(roots: readonly SyntaxNode[], test: (node: SyntaxNode, parent?: SyntaxNode) => boolean): SyntaxNode[] {
	const found: SyntaxNode[] = [];
	const visit = (node: SyntaxNode, parent?: SyntaxNode): void => {
		if (test(node, parent)) found.push(node);
		else forEachChild(node, (child) => visit(child, node));
	};
	for (const root of roots) if (root.type !== "ImportDeclaration") visit(root);
	return found.sort((one, other) => one.start - other.start);
}

/** For each statement of an entry that sets variables: whether it may set the one with this name. */
function findSetters(units: readonly SliceUnit[]): ((name: string) => boolean)[] {
	const loaders = namesFrom(units, /dotenv/);
	const loadsFile = (node: SyntaxNode): boolean => {
		if (node.type !== "CallExpression") return false;
		const { callee } = node as CallExpression;
		const { root = "", name = "" } = calledMember(callee) ?? {};
		const isRequired = findIn([callee], (one) => /dotenv/.test(String(field(one, "value") ?? ""))).length > 0;
		return name === "loadEnvFile" || loaders.has(root) || (name === "config" && isRequired);
	};
	const assigned = (node: SyntaxNode): string[] =>
		node.type === "AssignmentExpression" ? variablesOf(field(node, "left") as SyntaxNode) : [];
	const statements = units.filter(({ kind }) => kind === "statement").map(({ node }) => node);
	return findIn(statements, (node) => loadsFile(node) || assigned(node).length > 0).map(
		(node) => (name) => loadsFile(node) || assigned(node).includes(name),
	);
}

/** The names in `process.env.NAME`, `process.env["NAME"]` and `const { NAME } = process.env`. */
function variablesOf(node: SyntaxNode): string[] {
	if (node.type === "VariableDeclarator") return isOfProcess(field(node, "init"), "env") ? patternKeys(node) : [];
	const name = node.type === "MemberExpression" && isOfProcess(field(node, "object"), "env") ? keyOf(node) : undefined;
	return name === undefined ? [] : [name];
}
