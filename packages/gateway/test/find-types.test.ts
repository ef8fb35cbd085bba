import { mkdirSync, mkdtempSync, realpathSync, rmSync, utimesSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { findTypes } from "@skein/gateway";
import { sourceHash } from "@skein/macros/types";
import { afterEach, beforeEach, expect, it } from "vitest";
import { findManifestTypes } from "../src/find-types.js";

let folder: string;
let entry: string;
const types = { parameters: "[Set<string>]", result: "number" };

beforeEach(() => {
	folder = realpathSync(mkdtempSync(join(tmpdir(), "skein-types-")));
	mkdirSync(join(folder, "src"));
	entry = join(folder, "src/jobs.ts");
	writeFileSync(join(folder, "package.json"), '{ "name": "my-app", "type": "module" }');
	writeFileSync(entry, "/** @distributed */ export const f = (text: string): number => text.length;");
	writeFileSync(
		join(folder, "skein.manifest.json"),
		JSON.stringify({ version: 1, functions: [{ id: "my-app/f", types }] }),
	);
});
afterEach(() => rmSync(folder, { recursive: true }));

const typesOf = async (): Promise<unknown> => {
	const [f] = await findTypes([entry], [{ id: "my-app/f", module: pathToFileURL(entry).href }]);
	return f!.types;
};

it("the types of a build are taken as long as no source was edited since", async () => {
	const hourAgo = new Date(Date.now() - 3_600_000);
	utimesSync(entry, hourAgo, hourAgo);
	expect(await typesOf()).toEqual(types);
	utimesSync(join(folder, "skein.manifest.json"), hourAgo, new Date(hourAgo.getTime() - 1_000));
	expect(await typesOf()).toEqual({ parameters: "[string]", result: "number" });
});

it("a manifest of an earlier build, which lacks them, is ignored", async () => {
	writeFileSync(join(folder, "skein.manifest.json"), '{ "version": 1, "functions": [{ "id": "my-app/f" }] }');
	expect(await typesOf()).toEqual({ parameters: "[string]", result: "number" });
});

it("a manifest with hashes follows the text of the sources, whatever their times", () => {
	const manifest = { version: 1, functions: [{ id: "my-app/f", types }], sources: [sourceHash("built\n")] };
	writeFileSync(join(folder, "skein.manifest.json"), JSON.stringify(manifest));
	const isUsed = (text: string, seconds: number): boolean => {
		writeFileSync(entry, text);
		utimesSync(entry, seconds, seconds);
		return findManifestTypes([entry], [{ id: "my-app/f", module: pathToFileURL(entry).href }]) !== undefined;
	};
	expect([isUsed("built\r\n", Date.now() / 1_000 + 60), isUsed("edited\n", 1)]).toEqual([true, false]);
});
