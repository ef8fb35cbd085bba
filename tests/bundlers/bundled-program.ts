/** A small project for a bundler, and the program that the bundler makes. */
import { spawnSync } from "node:child_process";
import { mkdirSync, mkdtempSync, realpathSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { fileURLToPath } from "node:url";
import { afterAll } from "vitest";

const ROOT = fileURLToPath(new URL("../..", import.meta.url));

const FILES: Readonly<Record<string, string>> = {
	"package.json": JSON.stringify({ name: "my-app", type: "module" }),
	"tsconfig.json": JSON.stringify({
		compilerOptions: {
			target: "es2022",
			module: "esnext",
			moduleResolution: "bundler",
			allowImportingTsExtensions: true,
			noEmit: true,
			strict: true,
			types: ["node"],
			skipLibCheck: true,
		},
		include: ["src"],
	}),
};

/** The packages that are installed in the project. */
const INSTALLED = ["@types", "dayjs", "decimal.js", "marked"];

const folders: string[] = [];
afterAll(() => {
	for (const folder of folders) rmSync(folder, { recursive: true, force: true });
});

export function createProject(files: Readonly<Record<string, string>>, prefix = "skein-bundle-"): string {
	const folder = realpathSync(mkdtempSync(join(tmpdir(), prefix)));
	folders.push(folder);
	for (const [name, text] of Object.entries({ ...FILES, ...files })) {
		mkdirSync(dirname(join(folder, name)), { recursive: true });
		writeFileSync(join(folder, name), text);
	}
	mkdirSync(join(folder, "node_modules"), { recursive: true });
	symlinkSync(join(ROOT, "node_modules/skein"), join(folder, "node_modules/skein"));
	for (const name of INSTALLED) symlinkSync(join(ROOT, "node_modules", name), join(folder, "node_modules", name));
	return folder;
}

/** With options, the program runs under `skein run`. */
export function runProgram(
	folder: string,
	file = "dist/app.mjs",
	...options: string[]
): { stdout: string; stderr: string } {
	const { NODE_OPTIONS: _, ...env } = process.env;
	const command = options.length === 0 ? [] : [join(ROOT, "node_modules/skein/bin/skein.js"), "run"];
	const args = ["--enable-source-maps", ...command, join(folder, file), ...options];
	return spawnSync(process.execPath, args, { cwd: folder, encoding: "utf8", env });
}
