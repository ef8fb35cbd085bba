// Tests what guards the published types: the reports in `api`, the stripping of internal members, publint and attw.
import { readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, it } from "vitest";
import { specifierOf } from "../../../tools/read-types.mjs";
import { refuseInternal, stripInternal } from "../../../tools/strip-internal.mjs";
import { plantTree, repository, runScript } from "../planted-tree.js";

const PACKED = join(repository, "node_modules/skein.tgz");
const TYPES = join(repository, "node_modules/skein/dist/types");

it("the check of the reports fails when a type behind an export changes, and ignores comments, order and file names", () => {
	const root = plantTree({
		"dist/types/index.d.ts":
			'import { O as Options } from "./internal/a.js";\nexport declare function open(options: Options): void;\nexport declare class Pool { size: number }',
		"dist/types/internal/a.d.ts":
			"interface Options { retry: Retry }\ninterface Retry { times: number }\nexport { Options as O };",
	});
	const check = () => runScript(root, "tools/api-reports.mjs", "--check", root);
	const moved = (retry: string): string => `declare class Pool { #private; private used; size: number }
		interface Retry$1 { ${retry} }
		/** A comment. */
		interface Options { retry: Retry$1 }
		declare function open(options: Options): void;
		export { Pool, open };`;
	expect(runScript(root, "tools/api-reports.mjs", root)).toMatchObject({ code: 0 });
	writeFileSync(join(root, "dist/types/index.d.ts"), moved("times: number"));
	expect(check()).toMatchObject({ code: 0 });
	writeFileSync(join(root, "dist/types/index.d.ts"), moved("times?: number"));
	expect(check()).toMatchObject({ code: 1, output: expect.stringContaining("api/index.api.md does not match") });
});

describe("what is tagged as internal", () => {
	it("is stripped from classes, interfaces and export lists, unless it is also deprecated", () => {
		const declarations = `declare class Pool {
			/** @internal */
			constructor(secret: Secret);
			/** @internal For the engine. */
			get engine(): Engine;
			/**
			 * @internal
			 * @deprecated
			 */
			clock: Clock;
			size: number;
		}
		interface Options { /** @internal */ seed?: number; name: string }
		export { /** @internal */ reset, Pool };`;
		expect(
			stripInternal(declarations)
				.replace(/\/\*\*[^/]*\//g, "")
				.replace(/\s+/g, " "),
		).toBe(
			"declare class Pool { protected constructor(); clock: Clock; size: number; } interface Options { name: string } export { Pool };",
		);
	});

	it("fails the build if it is a whole declaration that an entry needs", () => {
		const published = stripInternal("/** @internal */\ninterface Engine {}\nexport declare const engine: Engine;");
		expect(() => refuseInternal(published)).toThrow("@internal declaration: interface Engine {}");
	});

	it("is in the published types only where 0.3.0 has published it, and is deprecated there", () => {
		const text = readdirSync(TYPES, { recursive: true, encoding: "utf8" })
			.flatMap((file) => (file.endsWith(".d.ts") ? [readFileSync(join(TYPES, file), "utf8")] : []))
			.join("");
		const tagged = [...text.matchAll(/@internal\b(.*?)\*\/\s*(?:get )?(\w+)/gs)];
		expect(
			tagged
				.map(([, , name]) => name)
				.sort()
				.join(" "),
		).toBe("at clock constructor countDeadLetter insight links noteReplaced renew settled");
		for (const [, comment] of tagged) expect(comment).toContain("@deprecated");
	});
});

describe("the package tarball", () => {
	it("passes publint", () => {
		const { code, output } = runScript(repository, "node_modules/.bin/publint", "run", PACKED, "--strict");
		expect(code, output).toBe(0);
	});

	it("has types that match its JavaScript, for each entry and each way to resolve modules", () => {
		// attw does not expand the pattern in `exports`.
		const entries = readdirSync(TYPES).flatMap((file) =>
			file.endsWith(".d.ts") ? [specifierOf(file.replace(".d.ts", "")).replace("skein", ".")] : [],
		);
		expect(entries).toContain("./extend/tests");
		const { code, output } = runScript(
			repository,
			"node_modules/.bin/attw",
			PACKED,
			"--format",
			"ascii",
			"--include-entrypoints",
			...entries,
		);
		expect(code, output).toBe(0);
	});
});
