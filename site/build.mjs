// @ts-check
/**
 * `npm run docs` builds the docs site into `site/dist`, from the Markdown of this repository and the published types. It
 * needs no network. It exits with 1 for a dead link, a page that the navigation lacks, or an export without a docstring.
 */
import { cpSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { parseArgs } from "node:util";
import { navigation, pagesOf, pathInSite } from "./navigation.mjs";

const site = fileURLToPath(new URL(".", import.meta.url));
const { positionals } = parseArgs({ allowPositionals: true });
/** Tests pass a directory with other pages. */
const root = positionals[0] ?? join(site, "..");
const staged = join(site, "pages");
const out = join(site, "dist");

const listed = navigation.flatMap(pagesOf).map(([file]) => file);
const written = ["", "docs/"].flatMap((directory) =>
	readdirSync(join(root, directory)).flatMap((name) => (name.endsWith(".md") ? [directory + name] : [])),
);
exitIfAny(written.filter((file) => !listed.includes(file)).map((file) => `${file} is not in site/navigation.mjs`));

rmSync(staged, { recursive: true, force: true });
cpSync(join(root, "docs"), join(staged, "docs"), { recursive: true });
for (const file of written) {
	// HTML is off in the site, so it would show comments.
	const text = readFileSync(join(root, file), "utf8")
		.replace(/^<!--.*-->$/gm, "")
		.replace(/(?<=\]\((?:\.\.\/)?)README\.md/g, "index.md");
	writeFileSync(join(staged, pathInSite(file)), text);
}
await (await import("vitepress")).build(site);
await (await import("./reference.mjs")).writeReference(join(root, "dist/types"), join(out, "api"));

// `llms.txt` links to the Markdown, which is served next to each page.
cpSync(staged, out, { recursive: true });
writeFileSync(join(out, "llms.txt"), llmsText());
exitIfAny((await import("./dead-links.mjs")).findDeadLinks(out));
console.log("The site is in site/dist. To read it: npx vitepress preview site");

/** The format is that of llmstxt.org. */
function llmsText() {
	const { description } = JSON.parse(readFileSync(join(root, "package.json"), "utf8"));
	const sections = navigation.map((part) => {
		const links = pagesOf(part).map(([file, title, summary]) => `- [${title}](${pathInSite(file)}): ${summary}`);
		return `## ${part.title}\n\n${links.join("\n")}`;
	});
	const summary = `> ${description} It runs parallel functions, actors and workflows on threads, processes and machines.`;
	return `${["# Skein", summary, ...sections].join("\n\n")}\n`;
}

/** @param {string[]} problems */
function exitIfAny(problems) {
	for (const problem of problems) console.error(problem);
	if (problems.length > 0) process.exit(1);
}
