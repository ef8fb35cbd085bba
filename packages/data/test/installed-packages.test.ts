import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { pathToFileURL } from "node:url";
import { afterEach, beforeEach, expect, it } from "vitest";
import { hashPackages } from "../src/job/installed-packages.js";

let root = "";
beforeEach(() => {
	root = mkdtempSync(join(tmpdir(), "skein-packages-"));
	// An executable may be unpacked below an unrelated lock file.
	write("package-lock.json", "{}");
});
afterEach(() => rmSync(root, { recursive: true }));

function write(name: string, text: string): void {
	mkdirSync(dirname(join(root, name)), { recursive: true });
	writeFileSync(join(root, name), text);
}

const hashOf = (build: string): string => hashPackages(pathToFileURL(join(root, build, "src/app.js")).href);

it.each([
	"marked",
	"@scope/marked",
	"outer/node_modules/marked",
	".pnpm/@scope+marked@4/node_modules/@scope/marked",
	".nitro/marked@4",
])("a deployed program without a lock file notices another version of %s", (name) => {
	for (const [build, version] of Object.entries({ first: 4, same: 4, next: 12 }))
		write(`${build}/node_modules/${name}/package.json`, `{ "version": "${version}.0.0" }`);
	expect(hashOf("same")).toBe(hashOf("first"));
	expect(hashOf("next")).not.toBe(hashOf("first"));
});

it("ignores caches, and ends at a link that leads back", () => {
	write("app/node_modules/marked/package.json", "{}");
	symlinkSync(join(root, "app"), join(root, "app/node_modules/app"));
	const before = hashOf("app");
	write("app/node_modules/.vite/deps/package.json", "{}");
	expect(hashOf("app")).toBe(before);
});
