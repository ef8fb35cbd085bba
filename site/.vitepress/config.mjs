// @ts-check
import { defineConfig } from "vitepress";
import { navigation, pathInSite } from "../navigation.mjs";

/** The API reference is not a page of VitePress, so `target` keeps its router away. @param {string} file */
const linkTo = (file) =>
	file.endsWith(".md")
		? { link: `/${pathInSite(file).replace(/(?:index)?\.md$/, "")}` }
		: { link: `/${file}`, target: "_self" };

/** @param {import("../navigation.mjs").Part} part @returns {import("vitepress").DefaultTheme.SidebarItem} */
const sidebarOf = ({ title, pages, groups = [] }) => ({
	text: title,
	items: [
		...pages.map(([file, text]) => ({ text, ...linkTo(file) })),
		...groups.map((group) => ({ ...sidebarOf(group), collapsed: group.open !== true })),
	],
});

/** The anchors that GitHub makes, because the pages link to those. @param {string} heading */
const slugify = (heading) =>
	heading
		.toLowerCase()
		.replace(/[^\w\- ]/g, "")
		.replaceAll(" ", "-");

export default defineConfig({
	title: "Skein",
	description: "The distributed runtime of TypeScript: parallel functions, actors and workflows",
	srcDir: "pages",
	outDir: "dist",
	cacheDir: "../node_modules/.cache/vitepress",
	metaChunk: true,
	// An empty icon keeps browsers from asking for one.
	head: [["link", { rel: "icon", href: "data:," }]],
	markdown: {
		// The pages are plain Markdown: `<name>`, `{ key }` and `{{ … }}` are text, and not the syntax of Vue.
		html: false,
		attrs: { disable: true },
		anchor: { slugify },
		// Shiki gives up on a line after 500 ms, so a busy machine would get wrong colours.
		codeTransformers: [{ preprocess: (_, options) => void Object.assign(options, { tokenizeTimeLimit: 0 }) }],
		config(markdown) {
			// Vue drops a line break between two elements, such as code and a link, but keeps a space.
			markdown.renderer.rules.softbreak = () => " ";
			for (const name of ["text", "code_inline"]) {
				const render = /** @type {(...args: unknown[]) => string} */ (markdown.renderer.rules[name]);
				markdown.renderer.rules[name] = (...args) => render(...args).replaceAll("{{", "{<!---->{");
			}
		},
	},
	vite: { build: { chunkSizeWarningLimit: 4096, reportCompressedSize: false } },
	themeConfig: {
		nav: navigation.map(({ title, pages }) => ({
			text: title.replace(/ and .*/, ""),
			...linkTo(pages[0]?.[0] ?? ""),
		})),
		sidebar: navigation.map(sidebarOf),
		// The links to the previous and the next page would lead the router into the API reference.
		docFooter: { prev: false, next: false },
		outline: [2, 3],
		search: { provider: "local", options: { detailedView: true } },
	},
});
