/**
 * Tests which code runs where. The program's own work must be done only once, however many threads and nodes there are.
 */
import { symlinkSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, it, vi } from "vitest";
import { userProject } from "../../support/user-project.js";

// Each of these tests starts several processes, which takes long on a busy machine.
vi.setConfig({ testTimeout: 60_000 });

const charge = (what: string): string =>
	`import { appendFileSync } from "node:fs";\nappendFileSync("charges.txt", "${what}\\n");\n`;
const JOBS = `import { distributed } from "skein";
export const twice = distributed((n: number): number => n * 2);
`;

describe("a node", () => {
	it("runs no module before a call needs it, and knows all functions that its entry can reach", async () => {
		using project = userProject({
			"package.json": '{ "name": "my-app", "type": "module", "imports": { "#jobs": "./src/jobs.ts" } }',
			"src/jobs.ts": JOBS,
			"src/later.ts": JOBS.replace("twice", "thrice").replace("* 2", "* 3"),
			"src/uncalled.ts": `${charge("uncalled")}${JOBS.replace("twice", "uncalled")}`,
			"src/newsletter.ts": charge("newsletter"),
			"packages/halves/package.json": '{ "name": "@acme/halves", "type": "module", "exports": "./index.ts" }',
			"packages/halves/index.ts": "/** @distributed */\nexport function half(n: number): number { return n / 2; }\n",
			"src/app.ts": `${charge("app")}import { spawnFn } from "skein";
import { half } from "@acme/halves";
import { twice } from "#jobs";
import "./newsletter.js";
import { uncalled } from "./uncalled.js";
const { thrice } = await import("./later.js");
console.log(await spawnFn(half, 42), await spawnFn(twice, 21), await spawnFn(thrice, 14), typeof uncalled);
`,
		});
		symlinkSync(join(project.folder, "packages"), join(project.folder, "node_modules/@acme"));
		const { stdout, stderr } = await project.skein("run", "src/app.ts", "--nodes", "1");
		expect(stderr).toBe("");
		expect(stdout).toBe("21 42 42 function\n");
		expect(project.lines("charges.txt").sort()).toEqual(["app", "newsletter", "uncalled"]);
	});

	it("knows functions that are written in CommonJS", async () => {
		using project = userProject({
			"package.json": '{ "name": "my-app" }',
			"app.js": `const { distributed, spawnFn } = require("skein");
const { twice } = require("./jobs");
const add = distributed({ id: "my-app/add", module: __filename, aliases: ["my-app/plus"] }, (a, b) => a + b);
class Images { @distributed() static size(n) { return n * 2; } }
const all = [spawnFn(add, 1, 2), spawnFn(twice, 2), spawnFn(Images.size, 3), spawnFn(() => 5)];
Promise.all(all).then((results) => console.log(results.join()));
`,
			"jobs.js": "/** @distributed */\nfunction twice(n) { return n * 2; }\nmodule.exports = { twice };\n",
		});
		const { stdout, stderr } = await project.skein("run", "app.js", "--nodes", "1");
		expect(stderr).toBe("");
		expect(stdout).toBe("3,4,6,5\n");
	});
});

describe("a thread", () => {
	it("of the entry loads what the function needs, with what prepares that, and does none of the program's work", async () => {
		using project = userProject({
			"src/prices.ts":
				"export const prices = new Map<string, number>();\nexport const settings = new Map<string, number>();\n",
			"src/set-up.ts": `import { prices } from "./prices.js";
for (const [name, price] of Object.entries({ tea: 2 })) prices.set(name, price);
process.env.SHOP ??= "north";
`,
			"src/newsletter.ts": `${charge("newsletter")}setTimeout(() => appendFileSync("charges.txt", "newsletter again\\n"), 1);\n`,
			"src/app.ts": `${charge("app")}import { distributed, spawnFn } from "skein";
import { prices, settings } from "./prices.js";
import "./newsletter.js";
import "./set-up.js";
settings.set("vat", 19);
export const price = distributed((name: string) => [prices.get(name), settings.get("vat"), process.env.SHOP].join(" "));
console.log(await spawnFn(price, "tea"));
`,
		});
		const { stdout, stderr } = await project.skein("run", "src/app.ts");
		expect(stderr).toBe("");
		expect(stdout).toBe("2 19 north\n");
		expect(project.lines("charges.txt").sort()).toEqual(["app", "newsletter", "newsletter again"]);
	});

	it("does not run the program when the module of a function imports it", async () => {
		using project = userProject({
			"src/jobs.ts": `${JOBS}import { vat } from "./app.js";
export const taxed = distributed((price: number): number => vat(twice(price)));
`,
			"src/app.ts": `${charge("app")}import { distributed, spawnFn } from "skein";
import { taxed } from "./jobs.js";
export const vat = distributed((price: number): number => price * 1.5);
console.log(await spawnFn(taxed, 7));
`,
		});
		const { stdout, stderr } = await project.skein("run", "src/app.ts");
		expect(stderr).toBe("");
		expect(stdout).toBe("21\n");
		expect(project.lines("charges.txt")).toEqual(["app"]);
	});

	it("starts no server from the file of a function, and spawns nothing that the program does", async () => {
		using project = userProject({
			"src/api.ts": `${JOBS}import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { threadId } from "node:worker_threads";
import { spawnFn } from "skein";
const [doubled, { also }] = [await spawnFn(twice, 1), { also: threadId }];
const server = createServer(async (_request, response) => response.end(String(await spawnFn(twice, 20 + doubled / 2))));
server.listen(0, "127.0.0.1", async () => {
	const { port } = server.address() as AddressInfo;
	console.log("listens in thread", also, await (await fetch(\`http://127.0.0.1:\${port}\`)).text());
	server.close();
});
`,
			"src/app.ts": 'import "./api.js";\n',
		});
		const { stdout, stderr } = await project.skein("run", "src/app.ts");
		expect(stderr).toBe("");
		expect(stdout).toBe("listens in thread 0 42\n");
	});
});

describe("a program", () => {
	it.each(["skein run", "node"])("is warned of statements that its functions will not see, once: %s", async (how) => {
		using project = userProject({
			"app.js": `import { distributed, spawnFn } from "skein";
const cache = new Map();
cache.set("a", 1);
export const cached = distributed((key) => cache.get(key) ?? "nothing");
console.log(cache.get("a"), await spawnFn(cached, "a"), await spawnFn(cached, "a"));
`,
		});
		const { stdout, stderr } = await (how === "node" ? project.node("app.js") : project.skein("run", "app.js"));
		expect(stdout).toBe("1 nothing nothing\n");
		expect(stderr.match(/SKEIN_MACRO_LEFT_OUT/g)).toHaveLength(1);
		expect(stderr).toMatch(/app\.js:3:1: warning SKEIN_MACRO_LEFT_OUT: .*"cache"/);
	});

	it("may name the TypeScript file of a function, even if a tool such as Next.js has bundled the program", async () => {
		using project = userProject({
			"src/jobs.ts": `import { distributed } from "skein";
export const twice = distributed({ id: "my-app/twice" }, (n: number): number => n * 2);
`,
			"dist/app.js": `import { distributed, spawnFn } from "skein";
const module = process.cwd() + "/src/jobs.ts";
const twice = distributed({ id: "my-app/twice", module }, (n) => n * 2);
console.log(await spawnFn(twice, 21));
`,
		});
		expect(await project.node("dist/app.js")).toMatchObject({ stdout: "42\n", stderr: "" });
	});
});
