// The root's package.json states the release. Each other place that must state it is checked against it here.
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { SKEIN_VERSION } from "@skein/kernel";
import { expect, it } from "vitest";
import { ROOT, run } from "../support/install-skein.js";

const read = (file: string): string => readFileSync(join(ROOT, file), "utf8");
const { version } = JSON.parse(read("package.json")) as { version: string };

it("the code and `skein --version` name the release of package.json", async () => {
	expect(SKEIN_VERSION).toBe(version);
	expect(await run(ROOT, process.execPath, "node_modules/skein/bin/skein.js", "--version")).toBe(version);
});

it.each([
	["clients/python/build_skein.py", /^VERSION = "(.*)"$/m],
	["clients/rust/Cargo.toml", /^version = "(.*)"$/m],
	["README.md", /skein-([\d.]+)\.tgz/],
	["docs/DEPLOYMENT.md", /skein-([\d.]+)\.tgz/],
])("%s names the release of package.json", (file, pattern) => {
	expect(pattern.exec(read(file))?.[1]).toBe(version);
});
