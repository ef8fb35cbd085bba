// @ts-check
/** Checks the links of a built site. VitePress itself checks neither anchors nor links to files that are not pages. */
import { readdirSync, readFileSync } from "node:fs";
import { join, posix, sep } from "node:path";

/**
 * Returns a line for each link to a file or an anchor that the site lacks. Links to other sites are not followed.
 * @param {string} site the directory of the built site
 */
export function findDeadLinks(site) {
	const paths = readdirSync(site, { recursive: true, encoding: "utf8" });
	const files = new Set(paths.map((path) => `/${path.replaceAll(sep, "/")}`));
	const pages = new Map(
		[...files].filter((file) => file.endsWith(".html")).map((file) => [file, readFileSync(join(site, file), "utf8")]),
	);
	const dead = [...pages].flatMap(([page, html]) =>
		[...html.matchAll(/<(?:a|img)\b[^>]* (?:href|src)="(?![a-z]+:)([^"]*)"/g)]
			.filter(([, link = ""]) => !exists(page, decodeURIComponent(link)))
			.map(([, link]) => `${page} links to ${link}, which does not exist`),
	);
	return [...new Set(dead)];

	/** @param {string} page @param {string} link */
	function exists(page, link) {
		const [path = "", anchor] = link.split("#");
		const file = path === "" ? page : posix.resolve(posix.dirname(page), path.replace(/\/$/, "/index.html"));
		return anchor ? pages.get(file)?.includes(` id="${anchor}"`) === true : files.has(file);
	}
}
