/**
 * Tests functions in a program's entry that use libraries which build themselves with statements, as many libraries do.
 */
import { describe, expect, it, vi } from "vitest";
import { builds } from "./build-with.ts";
import { createProject, runProgram } from "./bundled-program.ts";

// Each of these tests builds a program and starts several processes, which takes long on a busy machine.
vi.setConfig({ testTimeout: 240_000 });

const APP = `import { isMainThread } from "node:worker_threads";
import dayjs from "dayjs";
import utc from "dayjs/plugin/utc";
import { Decimal } from "decimal.js";
import { marked } from "marked";
import { distributed, spawnFn } from "skein";
import { area } from "./area.ts";
import "./set-up.ts";

dayjs.extend(utc);
Decimal.set({ precision: 30 });

const where = (): string => (isMainThread ? "program" : "thread");
const page = distributed((text: string): string => \`\${where()} \${marked.parse(text)}\`);
export const third = distributed((): string => \`\${where()} \${new Decimal(1).div(3)}\`);
const day = distributed((ms: number): string => \`\${where()} \${dayjs.utc(ms).add(1, "day").format("YYYY-MM-DD")}\`);

console.log("the program runs", marked.parse("*x*").trim(), \`\${new Decimal(2).sqrt()}\`, dayjs.utc(0).year());
console.log((await spawnFn(page, "# A **b**")).trim());
console.log(await spawnFn(third));
console.log(await spawnFn(day, 0));
console.log(await spawnFn(area, "1.5"));
`;

const AREA = `import { Decimal } from "decimal.js";
import { distributed } from "skein";
import { third } from "./app.ts";
export const area = distributed((side: string): string => \`\${new Decimal(side).pow(2)} \${third().length}\`);
`;

describe.each(Object.entries(builds))("libraries in a bundle of %s", (_, build) => {
	it("are whole in threads, and set up as the program set them up", async () => {
		const folder = createProject({
			"src/app.ts": APP,
			"src/area.ts": AREA,
			"src/set-up.ts": 'console.log("set up once");\n',
		});
		using warn = vi.spyOn(console, "warn").mockReturnValue();
		await build({ folder });
		expect(warn.mock.calls.join()).not.toContain("SKEIN_MACRO_LEFT_OUT");
		const alone = runProgram(folder);
		const onNode = runProgram(folder, "dist/app.mjs", "--nodes", "1");
		expect([alone.stderr, onNode.stderr]).toEqual(["", ""]);
		expect(alone.stdout.split("\n")).toEqual([
			"set up once",
			"the program runs <p><em>x</em></p> 1.41421356237309504880168872421 1970",
			"thread <h1>A <strong>b</strong></h1>",
			"thread 0.333333333333333333333333333333",
			"thread 1970-01-02",
			"2.25 39",
			"",
		]);
		expect(onNode.stdout).toBe(alone.stdout);
	});
});
