// Builds the docs site, and plants each mistake that must fail its build.
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { expect, it } from "vitest";
import { findDeadLinks } from "../../site/dead-links.mjs";
import { runCommand } from "../support/run-command.js";
import { userProject } from "../support/user-project.js";

const SITE = fileURLToPath(new URL("../../site", import.meta.url));
/** Vite would take vitest's `NODE_ENV` for a development build. */
const build = (...args: string[]) =>
	runCommand(process.execPath, [join(SITE, "build.mjs"), ...args], { env: { NODE_ENV: undefined } });

it("the site builds: no dead link, no unlisted page, and no export without a docstring", {
	timeout: 600_000,
}, async () => {
	const { code, stdout, stderr } = await build();
	expect(code, stdout + stderr).toBe(0);
	expect(readFileSync(join(SITE, "dist/api/interfaces/skein.JoinHandle.html"), "utf8")).toContain("SKEIN_TASK_LOST");
	// A line of the Markdown may end with code, and the next one start with a link.
	expect(readFileSync(join(SITE, "dist/docs/DURABLE.html"), "utf8")).not.toContain("</code><a href");
	const links = [...readFileSync(join(SITE, "dist/llms.txt"), "utf8").matchAll(/\]\((.+?)\)/g)].map(
		([, link]) => link!,
	);
	expect(links).toContain("docs/DURABLE.md");
	expect(links.filter((link) => !existsSync(join(SITE, "dist", link)))).toEqual([]);
});

it("a page that the navigation lacks fails the build", async () => {
	using project = userProject({ "README.md": "# Skein", "docs/ORPHAN.md": "# Orphan" });
	expect(await build(project.folder)).toMatchObject({
		code: 1,
		stderr: "docs/ORPHAN.md is not in site/navigation.mjs\n",
	});
});

it("an export or a member without a docstring fails the reference", async () => {
	using project = userProject({
		"types/index.d.ts":
			"/** Options. */\nexport interface Options { size: number }\nexport declare function start(): void;",
		"write.mjs": `import { writeReference } from ${JSON.stringify(join(SITE, "reference.mjs"))};
			await writeReference("types", "api");`,
	});
	const { code, stdout, stderr } = await project.node("write.mjs");
	expect(stdout + stderr).toMatch(/Options\.size .*does not have any documentation/);
	expect(stdout + stderr).toMatch(/start .*does not have any documentation/);
	expect(code).toBe(1);
});

it("links to missing pages, anchors and pictures are dead", () => {
	using project = userProject({
		"site/index.html": '<h1 id="top"></h1><a href="./docs/a.html#here"></a><a href="https://example.com/"></a>',
		"site/docs/a.html": `<h2 id="here"></h2><a href="/"></a><a href="../index.html#top"></a>
			<a class="x" href="b.html"></a><a href="#top"></a><img src="/gone.png">`,
	});
	expect(findDeadLinks(join(project.folder, "site"))).toEqual(
		["b.html", "#top", "/gone.png"].map((link) => `/docs/a.html links to ${link}, which does not exist`),
	);
});
