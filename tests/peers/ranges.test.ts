// Ties the ranges in `peerDependencies` to the versions that peers.test.ts uses, and to what the packed product imports.
import { readdirSync, readFileSync } from "node:fs";
import { isBuiltin } from "node:module";
import { join } from "node:path";
import { gtr, inc, minVersion, satisfies } from "semver";
import { describe, expect, it } from "vitest";
import { ROOT } from "../support/install-skein.js";
import { LOWEST, MANIFEST } from "./peer-project.js";

/** Packages that the product loads and must not declare, each with the reason. */
const UNDECLARED: Readonly<Record<string, string>> = {
	typescript: "resolved from the user's files, whatever version these use",
	"@swc/core": "resolved from the user's files",
	"@opentelemetry/api": "resolved from the user's program, whose instance has the tracer",
	vite: "resolved from the user's configuration, which has loaded the plugin",
	webpack: "loaded by the bundled unplugin, only while webpack runs the plugin",
	bufferutil: "an optional accelerator of the bundled ws",
	"utf-8-validate": "an optional accelerator of the bundled ws",
};

/** The ways in which the product's code names a package: imports, calls that load or resolve, and the advice to install it. */
const NAMED =
	/(?:^(?:import|export) [^\n"]*from "|^import "|\b(?:import|(?:__)?require[\w$]*(?:\(\))?|load(?:Client)?[\w$]*)\("|createRequire[\w$]*\([\w.]*\)(?:\.resolve)?\("|\b(?:require|meta)\.resolve\("|\bLIBRARY[\w$]* = "|npm install (?:--[\w-]+ )*)((?:@[\w-]+\/)?[a-z][\w-]*)(?=["/@`\\ ])/gm;

const lockedIn = (folder: string, name: string): string | undefined =>
	JSON.parse(readFileSync(join(folder, "package-lock.json"), "utf8")).packages[`node_modules/${name}`]?.version;

describe.for(Object.entries(MANIFEST.peerDependencies))("%s@%s", ([name, range]) => {
	it("is tested at the lowest version of its range", () => {
		const lowest = minVersion(range)?.version;
		const advice = `run \`npm install --package-lock-only --save-exact ${name}@${lowest}\` in ${LOWEST}`;
		expect(lockedIn(LOWEST, name), advice).toBe(lowest);
	});

	it("is tested at the newest major version of its range", () => {
		const tested = lockedIn(ROOT, name) ?? "0.0.0";
		// Before 1.0.0, a minor version is the unit of compatibility.
		const next = inc(tested, tested.startsWith("0.") ? "minor" : "major")!;
		expect(satisfies(tested, range), `the devDependencies have ${tested}`).toBe(true);
		expect(gtr(next, range), `the range allows ${next} or later, and the devDependencies have ${tested}`).toBe(true);
	});

	it("is optional, so that npm does not install it for everybody", () => {
		expect(MANIFEST.peerDependenciesMeta[name]).toEqual({ optional: true });
	});
});

it("the packed product declares each package that it loads, and loads each peer that it declares", () => {
	const dist = join(ROOT, "node_modules/skein/dist");
	const loaded = new Set(
		readdirSync(dist, { recursive: true, encoding: "utf8" })
			.filter((file) => /\.[cm]?js$/.test(file))
			.flatMap((file) => [...readFileSync(join(dist, file), "utf8").matchAll(NAMED)].map(([, name]) => name!)),
	);
	const { dependencies, peerDependencies } = MANIFEST;
	const known = { ...dependencies, ...peerDependencies, ...UNDECLARED };
	expect([...loaded].filter((name) => !isBuiltin(name) && !(name in known))).toEqual([]);
	expect(Object.keys({ ...peerDependencies, ...UNDECLARED }).filter((name) => !loaded.has(name))).toEqual([]);
});
