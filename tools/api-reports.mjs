// @ts-check
/**
 * `node tools/api-reports.mjs [root]` writes `api/NAME.api.md` for each entry of the built package: its exports, and the types
 * that they refer to. With `--check` it writes nothing, and exits with 1 if a report differs.
 *
 * Reports are sorted by name, and have no comments, private members or file names. So they change only when the API does.
 * API Extractor cannot do this job: it crashes on `declare module`, with which entries add methods to `place()`.
 */
import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { basename, join, resolve } from "node:path";
import { fileURLToPath } from "node:url";
import { parseArgs } from "node:util";
import ts from "typescript";
import { readTypes, specifierOf, targetOf } from "./read-types.mjs";

const { values, positionals } = parseArgs({ options: { check: { type: "boolean" } }, allowPositionals: true });
const root = resolve(positionals[0] ?? fileURLToPath(new URL("..", import.meta.url)));
const directory = join(root, "api");
const { checker, releases, isOurs } = readTypes(join(root, "dist/types"));
const [entries] = /** @type {[import("./read-types.mjs").Entries]} */ (releases);
const exported = new Set([...entries.values()].flatMap((exports) => [...exports.values()]));
const printer = ts.createPrinter({ removeComments: true, newLine: ts.NewLineKind.LineFeed });

const reports = new Map([...entries].map(([entry, exports]) => [`${entry}.api.md`, reportOf(entry, exports)]));
mkdirSync(directory, { recursive: true });
const stale = [...new Set([...reports.keys(), ...readdirSync(directory)])].filter((file) => {
	const path = join(directory, file);
	return reports.get(file) !== (existsSync(path) ? readFileSync(path, "utf8").replaceAll("\r\n", "\n") : undefined);
});
for (const file of stale) {
	const report = reports.get(file);
	if (values.check)
		console.error(`api/${file} does not match the built package. Run \`npm run api\`, and review the diff`);
	else if (report === undefined) rmSync(join(directory, file));
	else writeFileSync(join(directory, file), report);
}
console.log(`public API: ${reports.size} reports, ${stale.length} ${values.check ? "out of date" : "changed"}`);
if (values.check && stale.length > 0) process.exitCode = 1;

/**
 * @param {string} entry
 * @param {Map<string, ts.Symbol>} exports
 */
function reportOf(entry, exports) {
	const reached = new Set(exports.values());
	// What another entry exports is in that entry's report.
	for (const symbol of reached) for (const next of referencesOf(symbol)) if (!exported.has(next)) reached.add(next);
	const own = [...exports.keys()].sort().map((name) => textOf(/** @type {ts.Symbol} */ (exports.get(name)), name));
	const others = [...reached]
		.filter((symbol) => !exported.has(symbol))
		.map((symbol) => `${withoutSuffix(symbol.name)}\0${textOf(symbol)}`)
		.sort()
		.map((text) => text.slice(text.indexOf("\0") + 1));
	const section = (/** @type {string} */ title, /** @type {string[]} */ texts) =>
		texts.length === 0 ? [] : [`## ${title}`, `\`\`\`ts\n${texts.join("\n\n")}\n\`\`\``];
	const parts = [
		`# ${specifierOf(entry)}`,
		`\`npm run api\` writes this file.${own.length === 0 ? " The entry has no exports." : ""}`,
		...section("Exports", own),
		...section("Referenced types that no entry exports", others),
	];
	return `${parts.join("\n\n")}\n`;
}

/** Returns our top-level declarations that those of `symbol` name. @param {ts.Symbol} symbol */
function referencesOf(symbol) {
	/** @type {ts.Symbol[]} */
	const found = [];
	const visit = (/** @type {ts.Node} */ node) => {
		const named = ts.isIdentifier(node) ? checker.getSymbolAtLocation(node) : undefined;
		const target = named && targetOf(checker, named);
		if (target?.declarations?.some((one) => isOurs(one) && ts.isSourceFile(statementOf(one).parent ?? one)))
			found.push(target);
		ts.forEachChild(node, visit);
	};
	symbol.declarations?.forEach(visit);
	return found;
}

/**
 * Prints all declarations of a name: overloads in their order, and then what entries add with `declare module`.
 * @param {ts.Symbol} symbol
 * @param {string} [name] under which it is exported
 */
function textOf(symbol, name) {
	const statements = (symbol.declarations ?? []).map(statementOf);
	const added = statements
		.filter((one) => ts.isModuleBlock(one.parent))
		.map((one) => `// Added by ${ownerOf(one)}\n${print(one)}`);
	const isRenamed = name !== undefined && name !== withoutSuffix(symbol.name);
	return [
		...(isRenamed ? [`// Exported as ${name}`] : []),
		...statements.filter((one) => !ts.isModuleBlock(one.parent)).map(print),
		...added.sort(),
	].join("\n");
}

/** @param {ts.Node} node */
function ownerOf(node) {
	const { fileName } = node.getSourceFile();
	return /\/internal\/[^/]+$/.test(fileName) ? "several entries" : specifierOf(basename(fileName, ".d.ts"));
}

/** @param {ts.Node} statement */
function print(statement) {
	const isDeprecated = (/** @type {ts.Node} */ node) => ts.getJSDocDeprecatedTag(node) !== undefined;
	const text = printer.printNode(ts.EmitHint.Unspecified, statement, statement.getSourceFile());
	const members = "members" in statement ? /** @type {readonly ts.NamedDeclaration[]} */ (statement.members) : [];
	const deprecated = members.filter(isDeprecated).map((member) => member.name?.getText() ?? "constructor");
	return [
		...(isDeprecated(statement) ? ["// Deprecated"] : []),
		...(deprecated.length > 0 ? [`// Deprecated members: ${deprecated.join(", ")}`] : []),
		withoutSuffix(text)
			.replace(/^(?:export )?(?:declare )?/, "")
			.replace(/^ +(?:#private|private (?!constructor).*);\n/gm, ""),
	].join("\n");
}

/** @param {ts.Node} declaration */
function statementOf(declaration) {
	return ts.isVariableDeclaration(declaration) ? declaration.parent.parent : declaration;
}

/** The bundler tells equal names in one file apart by `$1`. @param {string} text */
function withoutSuffix(text) {
	return text.replace(/(?<=\w)\$\d+\b/g, "");
}
