// @ts-check
/**
 * Reports retired terms (CONTRIBUTING.md, "Words") in new text, and exits with 1 if there are any. It checks the working
 * tree of the current directory, including untracked files: `node tools/check-words.mjs [baseline]`.
 *
 * A term is not new if the baseline commit has it between the same words, in any file. So text can be moved, indented
 * and quoted. A name is not new if the baseline has the same name. Retired constants are reported in any line,
 * and so are the words of `RETIRED_IN_SOURCE` in the source of packages.
 */
import { spawnSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { parseSync } from "oxc-parser";

/** The last commit before the word list. A clone that lacks it is compared with its own HEAD. */
const BASELINE = process.argv[2] ?? "47bd0e7cffa0a24bafb74f698ff719e6009f5e12";

/**
 * Each retired term, with what to write instead. Patterns are matched against lower-case words, into which names are
 * split, too. A term belongs here only if it has almost no ordinary use.
 * @type {[pattern: string, standard: string][]}
 */
const RETIRED = [
	["patience", "timeout"],
	["anew", "again, restart, retry or replay"],
	["(?:begins?|began|begun) again", "restart or replay"],
	["(?:calls?|steps?|attempts?|is|are|be|not) made again", "retry"],
	["under way", "in flight or in progress"],
	["pauses? that doubles?", "exponential backoff"],
	["cut network|network (?:is|was) cut", "network partition"],
	["program s own thread", "main thread"],
	["waiting room", "pending queue"],
	["holdings|(?:node s|its) books", "resource ledger"],
	["desks?", "handler or registry"],
	["wishes", "options or preferences"],
	["troubles", "problems"],
	[
		"(?<!there )is no (?:folder|file|text|number|list|function|name|node|link|socket|option|method|address)",
		"is not a …",
	],
];
const RETIRED_CONSTANT = /^(?:MOST|LONGEST)(?:_|$)/;

/**
 * Words that tests, examples and docs may use in their ordinary meaning, but the source of packages may not.
 * @type {[pattern: string, standard: string][]}
 */
const RETIRED_IN_SOURCE = [
	["lanes?", "worker channel or queue"],
	["(?:un)?hear(?:s|d|ing|ers?)?", "receive, subscribe or listener"],
	["news", "event, update or hint"],
	["doors?", "listener"],
	["greet(?:s|ed|ings?)?", "handshake or preamble"],
];
/**
 * Names that contain those words and stay, each with the paths in which it may occur.
 * @type {[path: RegExp, name: RegExp][]}
 */
const FIXED_NAMES = [
	// The public method `IdleTimer.heard`, a word in the specification of rings, and the lanes of SIMD.
	[/\/(?:file-source|source-conformance|descriptor-slots)\.ts$|\/files\/src\/|\/channels\/src\/ring\//, /\bheard\b/gi],
	[/\/arithmetic\//, /lanes?\b/gi],
	// A function id, a NATS subject, a field of PART frames, and a table.
	[/./, /\bhear-topic\b/g],
	[/\/transport-nats\//, /"door"|`door\./g],
	[/\/link-(?:in|out)put\.ts$/, /\blanes?\b/gi],
	[/\/durable\/src\/sqlite\//, /(?:TABLE |FROM |INTO |`)news\b/g],
	// What a server of another protocol sends first.
	[/\/preamble\.ts$/, /NATS greeting/g],
];

/** Files that may contain retired terms, each with the reason. */
const EXCEPTIONS = {
	"CONTRIBUTING.md": "has the word list",
	"tools/check-words.mjs": "has the patterns",
	"tests/house/words.test.ts": "tests the patterns",
	"package-lock.json": "has the names of other people's packages",
};

/** How many words on each side of a term must be unchanged. */
const CONTEXT_WORDS = 3;

/** Lets git find the few lines that can contain a term, so that only those are split into words. */
const CANDIDATE = `(?i:${RETIRED.map(([pattern]) => pattern.replace("(?<!there )", "").replaceAll(" ", ".?")).join("|")})|MOST|LONGEST`;
const TERMS = RETIRED.map(([pattern, standard]) => ({ pattern: new RegExp(`\\b(?:${pattern})\\b`, "g"), standard }));
const NAME = /[\w$]+(?:[-./][\w$]+)*/g;

const hasBaseline = git("rev-parse", "--quiet", "--verify", `${BASELINE}^{commit}`) !== "";
const oldLines = grep("-h", hasBaseline ? BASELINE : "HEAD");
const oldLineSet = new Set(oldLines.map((line) => line.trim()));
const oldPhrases = oldLines.map((line) => ` ${words(withoutNames(line))} `).join("\n");
const oldNames = new Set(oldLines.flatMap((line) => line.match(/[\w$]+/g) ?? []));

const problems = grep("--untracked", "--line-number", "--null").flatMap((found) => {
	const [path = "", number = "", line = ""] = found.split("\0");
	const terms = oldLineSet.has(line.trim()) ? [] : newTerms(line, proseOf(path, Number(number)));
	return [...new Set([...retiredConstants(line), ...terms])].map((problem) => `${path}:${number}: ${problem}`);
});
problems.push(...retiredInSource());

for (const problem of problems) console.error(problem);
if (problems.length > 0)
	console.error('See "Words" in CONTRIBUTING.md. Exceptions are listed in tools/check-words.mjs.');
const scope = hasBaseline ? "new text" : `uncommitted text (this clone lacks commit ${BASELINE.slice(0, 8)})`;
console.log(`words: ${problems.length} retired terms in ${scope}`);
process.exitCode = problems.length > 0 ? 1 : 0;

/** @param {string} line @param {string[]} prose the comments and strings in that line */
function newTerms(line, prose) {
	const names = (line.match(/[\w$]+/g) ?? []).filter((name) => !oldNames.has(name));
	const inNames = names.flatMap((name) => termsIn(words(name)));
	const inProse = prose
		.flatMap((text) => termsIn(words(withoutNames(text))))
		.filter(({ phrase }) => !oldPhrases.includes(` ${phrase} `));
	return [...inNames, ...inProse].map(({ term, standard }) => advice(term, standard));
}

/** @param {string} line */
function retiredConstants(line) {
	const names = (line.match(/[\w$]+/g) ?? []).filter((name) => RETIRED_CONSTANT.test(name));
	return names.map((name) => advice(name, "MAX_…, with a unit"));
}

function retiredInSource() {
	const candidate = RETIRED_IN_SOURCE.map(([pattern]) => pattern).join("|");
	const paths = [":(glob)packages/*/src/**"];
	const options = ["-I", "--no-color", "--perl-regexp", "--ignore-case", "--untracked", "--line-number", "--null"];
	const lines = git("grep", ...options, "-e", candidate, "--", ...paths).split("\n");
	return lines.flatMap((found) => {
		const [path = "", number = "", line = ""] = found.split("\0");
		const fixed = FIXED_NAMES.filter(([where]) => where.test(path));
		const text = words(fixed.reduce((rest, [, name]) => rest.replace(name, " "), line));
		return RETIRED_IN_SOURCE.flatMap(([pattern, standard]) => {
			const term = new RegExp(`\\b(?:${pattern})\\b`).exec(text)?.[0];
			return term === undefined ? [] : [`${path}:${number}: ${advice(term, standard)}`];
		});
	});
}

/** @param {string} term @param {string} standard */
function advice(term, standard) {
	return `"${term}" is retired. Write: ${standard}`;
}

/** Finds the retired terms, each with the words around it. @param {string} text the result of `words` */
function termsIn(text) {
	return TERMS.flatMap(({ pattern, standard }) =>
		[...text.matchAll(pattern)].map(({ 0: term, index }) => {
			const before = text.slice(0, index).trim().split(" ").slice(-CONTEXT_WORDS);
			const after = text
				.slice(index + term.length)
				.trim()
				.split(" ")
				.slice(0, CONTEXT_WORDS);
			return { term, standard, phrase: [...before, term, ...after].join(" ").trim() };
		}),
	);
}

/** Replaces what prose only mentions: `code`, one "quoted" word, camelCase, CONSTANTS and paths. @param {string} text */
function withoutNames(text) {
	return text
		.replace(/`[\w$.()]+`|"\w+"/g, "name")
		.replace(NAME, (word) => (/.[A-Z]|[-_./]/.test(word) ? "name" : word));
}

/** `node's WaitingRoom` becomes `node s waiting room`. @param {string} text */
function words(text) {
	const split = text.replace(/([a-z0-9])([A-Z])/g, "$1 $2").toLowerCase();
	return (split.match(/[a-z0-9]+/g) ?? []).join(" ");
}

/**
 * Returns the parts of a line that are prose. In JavaScript and TypeScript these are the comments and strings, and in
 * any other file the whole line.
 * @param {string} path @param {number} number
 */
function proseOf(path, number) {
	const source = readFileSync(path, "utf8");
	const lines = source.split("\n");
	const line = lines[number - 1] ?? "";
	if (!/\.[cm]?[jt]sx?$/.test(path)) return [line];
	const from = lines.slice(0, number - 1).reduce((length, earlier) => length + earlier.length + 1, 0);
	const to = from + line.length;
	const { comments, program } = parseSync(path, source);
	return [...comments, ...stringsIn(program)]
		.filter(({ start, end }) => start < to && end > from)
		.map(({ start, end }) => source.slice(Math.max(start, from), Math.min(end, to)));
}

/** @param {any} node @returns {{ start: number, end: number }[]} */
function stringsIn(node) {
	if (node === null || typeof node !== "object") return [];
	if (node.type === "Literal" || node.type === "TemplateElement") return [node];
	return Object.values(node).flatMap(stringsIn);
}

/** @param {string[]} options */
function grep(...options) {
	const excluded = Object.keys(EXCEPTIONS).map((path) => `:!${path}`);
	const lines = git("grep", "-I", "--no-color", "--perl-regexp", "-e", CANDIDATE, ...options, "--", ...excluded);
	return lines.split("\n").filter((line) => line !== "");
}

/** Exit code 1 means that git found nothing. @param {string[]} args */
function git(...args) {
	const { status, stdout, stderr, error } = spawnSync("git", args, { encoding: "utf8", maxBuffer: 2 ** 28 });
	if (status !== 0 && status !== 1) throw new Error(`git ${args[0]} failed: ${error?.message ?? stderr}`);
	return stdout;
}
