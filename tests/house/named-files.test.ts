// Files move and are joined. These tests find the pages that still name a file or directory which is gone.
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, it } from "vitest";
import { repository } from "./planted-tree.js";

/** These directories are installed or built, and are not sources. */
const NO_SOURCES = /^(?:node_modules|dist|target|\.git)$/;
const FILE_OR_FOLDER = /`([\w./-]*\w\.(?:m?ts|mjs|proto|py|rs|[ch])|[\w-]+\/[\w./-]*\/)`/g;
/** The pages for users also name files of their programs. A name of ours begins with one of our directories. */
const OURS = /^(?:packages|tests|tools|examples|benchmarks|deploy|[\w-]+\/src)\/|\.test\.ts$/;

/** Returns the paths of all files and directories below a directory. Each begins with a slash, and a directory ends with one. */
function pathsIn(folder: string): string[] {
	return readdirSync(join(repository, folder), { withFileTypes: true })
		.filter(({ name }) => !NO_SOURCES.test(name))
		.flatMap((entry) => {
			const path = folder + entry.name;
			return entry.isDirectory() ? [`${path}/`, ...pathsIn(`${path}/`)] : [path];
		});
}

const paths = pathsIn("/");
/** A page may leave out the beginning of a path. */
const isGone = (name: string): boolean => !paths.some((path) => path.endsWith(`/${name}`));

function namesIn(page: string): string[] {
	const text = readFileSync(join(repository, page), "utf8").replace(/^```[\s\S]*?^```/gm, "");
	return [...text.matchAll(FILE_OR_FOLDER)].map(([, name]) => name!);
}

it.each(["ARCHITECTURE.md", "CONTRIBUTING.md", "tests/README.md"])("%s names only files that exist", (page) => {
	const names = namesIn(page);
	expect(names.length).toBeGreaterThan(20);
	expect(names.filter(isGone)).toEqual([]);
});

it("the READMEs of packages name only files that exist", () => {
	const names = paths.filter((path) => /^\/packages\/[\w-]+\/README\.md$/.test(path)).flatMap(namesIn);
	expect(names.length).toBeGreaterThan(20);
	expect(names.filter(isGone)).toEqual([]);
});

it("the pages for users name only files of this repository that exist", () => {
	const pages = paths.filter((path) => /^\/(?:README|docs\/[\w-]+)\.md$/.test(path));
	const named = pages.flatMap((page) => namesIn(page).map((name) => ({ page, name })));
	const ours = named.filter(({ name }) => OURS.test(name));
	expect(ours.length).toBeGreaterThan(0);
	expect(ours.filter(({ name }) => isGone(name))).toEqual([]);
});
