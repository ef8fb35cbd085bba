/** Finds the paths that a module builds from its own location, by the usual spellings. */
import { join } from "node:path";

const OWN_DIRECTORY = String.raw`\b__dirname|\bimport\.meta\.dirname|\bdirname\(\s*(?:[\w.]+\(import\.meta\.url\)|import\.meta\.filename|__filename)\s*\)|\bfileURLToPath\(new URL\(["']\./?["'],\s*import\.meta\.url\)\)`;
const ALIAS = new RegExp(String.raw`\b(\w+)\s*=\s*(?:\w+\.)?(?:${OWN_DIRECTORY})(?!\s*[+.])`, "g");
const LITERAL = /(["'`])([^"'`\n]+)\1/g;
const IN_URL = /\bnew URL\(\s*["'`]([^"'`\n]+)["'`],\s*import\.meta\.url/g;

/**
 * Relative to the module's directory. Of a computed path, it returns the directories before the computed part. A path may
 * be a glob, and a search of the module's own directory counts as `*`.
 */
export function findNamedPaths(code: string): string[] {
	const start = [OWN_DIRECTORY, ...[...code.matchAll(ALIAS)].map(([, name]) => `\\b${name}`)].join("|");
	const joined = new RegExp(`(?:${start})((?:\\s*[,+]\\s*["'\`][^"'\`\\n]+["'\`])+)`, "g");
	const inTemplate = new RegExp(`(?:${start})\\}(/[^\`\\n]+)\``, "g");
	const searched = new RegExp(String.raw`(?:\bcwd\s*:|\b(?:read|open)dir(?:Sync)?\()\s*(?:${start})\s*[,)}]`);
	return [
		...(searched.test(code) ? ["*"] : []),
		...[...code.matchAll(IN_URL), ...code.matchAll(inTemplate)].map(([, path]) => path!),
		...[...code.matchAll(joined)].map(([, parts]) => join(...[...parts!.matchAll(LITERAL)].map((part) => part[2]!))),
	].map((path) => path.replace(/[^\\/]*\$\{.*/, ""));
}
