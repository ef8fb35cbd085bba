import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { nodeFileTrace } from "@vercel/nft";
import { build as esbuild } from "esbuild";
import { skein } from "skein/rolldown";
import { describe, expect, it, vi } from "vitest";
import { builds } from "./build-with.ts";
import { createProject, runProgram } from "./bundled-program.ts";

// Each of these tests starts compilers or programs, which takes long on a busy machine.
vi.setConfig({ testTimeout: 120_000, hookTimeout: 120_000 });

const FILES: Readonly<Record<string, string>> = {
	"src/app.ts": `import { isMainThread, threadId } from "node:worker_threads";
import { distributed, spawnBlocking, spawnFn } from "skein";
import { fail, Images } from "./images.ts";

export const where = distributed((name: string): string => \`\${name} \${isMainThread ? "in the program" : "in a thread"}\`);

console.log("the program runs");
console.log(await spawnBlocking(where, "where"));
console.log(await spawnFn(Images.thumbnail, new Uint8Array([1, 2, 3]), { width: 2 }));
console.log(await spawnBlocking(fail, "no luck").catch((error: Error) => \`\${error.name} \${error.stack}\`));
const main = async (words: string[]): Promise<string[]> => {
	const told: Promise<string>[] = [];
	for (const word of words) {
		const length = word.length;
		told.push(Promise.resolve(spawnBlocking(async () =>
			where(\`\${word} \${length}\`),
		)));
	}
	return Promise.all(told);
};
console.log(await main(["closure", "loop"]));
console.log(await spawnBlocking((why: string): never => {
	throw new TypeError(why);
}, "in a closure").catch((error: Error) => error.stack));
if (threadId !== 0) console.log("the program runs in a thread");
`,
	"src/images.ts": `import { distributed } from "skein";

export class LuckError extends Error {
	override name = "LuckError";
}

export class Images {
	@distributed({ timeout: "30s" })
	static thumbnail(png: Uint8Array, size: { width: number }): number[] {
		return [...png].slice(0, size.width);
	}
}

/** @distributed */
export function fail(why: string): never {
	throw new LuckError(why);
}
`,
};

const project = (change: Readonly<Record<string, string>> = {}): string => createProject({ ...FILES, ...change });

async function expectTracedFunctions(base: string, program: string): Promise<void> {
	const ignore = (path: string): boolean => !path.startsWith("dist");
	const { fileList } = await nodeFileTrace([join(base, program)], { base, ignore });
	expect([...fileList].join()).toContain("-functions");
}

describe.each(Object.entries(builds))("a program built with %s", (tool, build) => {
	it("runs its functions in threads, its own statements once, and shows the user's lines", async () => {
		// In a source map, `#` may also begin a fragment.
		const folder = createProject(FILES, tool === "esbuild" ? "skein-bundle-C#-" : undefined);
		await build({ folder });
		const { stdout, stderr } = runProgram(folder);
		expect(stderr).toBe("");
		const [first, second, third, ...stack] = stdout.trimEnd().split("\n");
		expect(stdout).toContain("[ 'closure 7 in a thread', 'loop 4 in a thread' ]\n");
		expect(stdout).toMatch(/TypeError: in a closure\n {4}at .*[\\/]src[\\/]app\.ts:23:\d+/);
		expect([first, second, third]).toEqual(["the program runs", "where in a thread", "[ 1, 2 ]"]);
		expect(stack[0]).toBe("LuckError LuckError: no luck");
		expect(stack[1]).toMatch(/[\\/]src[\\/]images\.ts:16:\d+/);
		expect(stdout).not.toContain("the program runs in a thread");
		await expectTracedFunctions(folder, "dist/app.mjs");
	});

	it("is CommonJS when the tool is configured so, or is not configured to write modules", async () => {
		const app = `import { distributed, spawnFn } from "skein";
import { fail } from "./images.ts";
const twice = distributed((n: number): number => n * 2);
console.log("the program runs");
spawnFn(twice, 21).then(async (n) => console.log(n, await spawnFn(fail, "no luck").catch((error: Error) => error.name)));
`;
		// In the id of a module, `#` may also begin a fragment.
		const folder = createProject({ ...FILES, "src/app.ts": app }, "skein-bundle-C#-");
		await build({ folder, commonjs: true });
		const { stdout, stderr } = runProgram(folder, "dist/app.cjs");
		expect(stderr).toBe("");
		expect(stdout).toBe("the program runs\n42 LuckError\n");
		await expectTracedFunctions(folder, "dist/app.cjs");
	});

	it("is built with a warning of a statement that its functions will not see", async () => {
		const folder = project({
			"src/app.ts": `import { distributed } from "skein";
const cache = new Map<string, number>();
cache.set("a", 1);
export const cached = distributed((key: string) => cache.get(key));
`,
		});
		using warn = vi.spyOn(console, "warn").mockReturnValue();
		await build({ folder });
		const warnings = warn.mock.calls.filter(([text]) => String(text).includes("SKEIN_MACRO_LEFT_OUT"));
		expect(warnings).toEqual([[expect.stringMatching(/src[\\/]app\.ts:3:1: warning .*"cache"/)]]);
	});

	it("has contracts and codecs from its types, and refuses what cannot be sent", async () => {
		const like = (name: string): string =>
			`import { distributed } from "skein";\nexport const ${name} = distributed((one: { alike: 1 }): number => one.alike);\n`;
		const folder = project({
			"src/app.ts": `${FILES["src/app.ts"]}import { a } from "./a.ts";\nimport { b } from "./b.ts";
console.log("alike", await spawnFn(a, { alike: 1 }), await spawnFn(b, { alike: 1 }));`,
			"src/a.ts": like("a"),
			"src/b.ts": like("b"),
		});
		await build({ folder, types: join(folder, "tsconfig.json") });
		const copies = readdirSync(join(folder, "dist"), { recursive: true, encoding: "utf8" })
			.filter((name) => /\.m?js$/.test(name))
			.map((name) => readFileSync(join(folder, "dist", name), "utf8").split(/\{ alike: 1 \}["`]/).length - 1);
		// The two modules share their codec, which names the type. The program and its threads may each have a copy.
		expect(Math.max(...copies)).toBe(1);
		expect(copies.filter(Boolean).length).toBeLessThanOrEqual(2);
		expect(readFileSync(join(folder, "dist/app.mjs"), "utf8")).toMatch(/contract: ?["'`][0-9a-f]{16}["'`]/);
		const { stdout, stderr } = runProgram(folder);
		expect(stderr).toBe("");
		expect(stdout).toContain("where in a thread\n[ 1, 2 ]\n");
		expect(stdout).toContain("alike 1 1\n");
		const wrong = project({
			"src/images.ts": `${FILES["src/images.ts"]}export const call = distributed((done: () => void): void => done());\n`,
		});
		await expect(build({ folder: wrong, types: join(wrong, "tsconfig.json") })).rejects.toThrow(
			/images\.ts:18:40: error SKEIN_MACRO_UNSENDABLE: argument 1 \(done\): a function cannot cross threads/,
		);
	});
});

it("a program that was bundled without the plugin says what to add to a function, and then it works", async () => {
	const job = (name: string, options: string): string =>
		`export const ${name} = distributed(${options} (n) => \`${name} \${n} \${isMainThread}\`);`;
	const folder = createProject({
		"src/jobs.js": `import { isMainThread } from "node:worker_threads";
import { distributed } from "skein";
${job("plain", "")}
${job("named", '{ id: "my-app/named" },')}
${job("complete", `{ id: "my-app/complete", module: \`\${process.cwd()}/src/jobs.js\` },`)}
`,
		"src/app.js": `import { spawnFn } from "skein";
const jobs = await import("./jobs.js");
const result = async (job) => spawnFn(job, 1);
for (const job of [jobs.plain, jobs.named, jobs.complete]) console.log(await result(job).catch(({ message }) => message.replaceAll("\\n", " ")));
`,
	});
	await esbuild({
		entryPoints: [join(folder, "src/app.js")],
		outfile: join(folder, "dist/app.mjs"),
		bundle: true,
		minify: true,
		platform: "node",
		format: "esm",
		external: ["skein"],
	});
	const { stdout } = runProgram(folder);
	const [plain, named, complete] = stdout.split("\n");
	const advice = (id: string): string => `distributed({ id: "${id}", module: \`\${process.cwd()}/jobs.js\` }, fn)`;
	expect(plain).toContain(advice("my-app/f"));
	expect(named).toContain(advice("my-app/named"));
	expect(complete).toBe("complete 1 false");
});

describe("one plugin of rolldown", () => {
	it("can serve several builds at once, as tsdown makes them", async () => {
		const { build } = await import("rolldown");
		const folder = createProject({
			"src/app.ts": `import { spawnFn } from "skein";
import { twice } from "./twice.ts";
spawnFn(twice, 21).then((n) => console.log(n));
`,
			"src/twice.ts": `import { distributed } from "skein";
export const twice = distributed((n: number): number => n * 2);
`,
		});
		const plugins = [skein()];
		const write = (format: "es" | "cjs", entryFileNames: string): Promise<unknown> =>
			build({
				input: join(folder, "src/app.ts"),
				platform: "node",
				plugins,
				output: { dir: join(folder, "dist"), format, entryFileNames },
			});
		await Promise.all([write("es", "app.mjs"), write("cjs", "app.cjs")]);
		for (const file of ["dist/app.mjs", "dist/app.cjs"]) {
			expect(runProgram(folder, file), file).toMatchObject({ stdout: "42\n", stderr: "" });
		}
	});
});
