/** Installs Skein in directories of their own, as its users do. */
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { expect } from "vitest";
import { type CommandResult, runCommand } from "./run-command.js";

export const ROOT: string = fileURLToPath(new URL("../..", import.meta.url));
const APP = `import { currentTask, distributed, type JoinHandle, spawnFn } from "skein";
import { share } from "skein/objects";

const where = distributed((numbers: Uint8Array): string => \`\${numbers[0]} on \${currentTask().node}\`);
class Lists {
	@distributed({ timeout: "30s" })
	static count(numbers: Uint8Array): number {
		return numbers.length;
	}
}
share(new Uint8Array([7])).then(async (numbers) => {
	const handle: JoinHandle<string> = spawnFn(where, numbers);
	console.log((await handle).replace(/\\d$/, "N"), await spawnFn(Lists.count, numbers));
});
`;

/** `npm test` sets variables about this repository, which an installation in another directory must not see. */
export const WITHOUT_NPM = Object.fromEntries(
	Object.keys(process.env).flatMap((key) =>
		/^npm_(?:package|lifecycle|command|config_local_prefix)/.test(key) ? [[key, undefined]] : [],
	),
);

/** Returns the output of the command. If it fails, the error contains the whole output. */
export async function run(cwd: string, command: string, ...args: string[]): Promise<string> {
	const { code, stdout, stderr }: CommandResult = await runCommand(command, args, { cwd, env: WITHOUT_NPM });
	expect(code, `${command} ${args.join(" ")}\n${stdout}${stderr}`).toBe(0);
	return stdout.trim();
}

/** Installs Skein in an empty directory, and runs a program on two nodes there. */
export async function install(cwd: string, source: string): Promise<void> {
	mkdirSync(cwd);
	await run(cwd, "npm", "install", "--prefer-offline", source);
	const [size = ""] = (await run(cwd, "du", "-sm", "node_modules")).split("\t");
	expect(Number(size), "MB that users install").toBeLessThanOrEqual(34);
	writeFileSync(join(cwd, "app.ts"), APP);
	expect(await run(cwd, "npx", "skein", "run", "app.ts", "--nodes", "2")).toBe("7 on node-N 1");
	await checkTypes(cwd, ["typescript7", "nodenext"], ["app.ts"]);
}

export async function checkTypes(cwd: string, [compiler = "", ...modules]: string[], files: string[]): Promise<void> {
	const options = ["--noEmit", "--strict", "--target", "es2023", "--lib", "esnext", "--module", ...modules];
	const types = ["--types", "node", "--typeRoots", join(ROOT, "node_modules/@types")];
	const tsc = join(ROOT, "node_modules", compiler, "bin/tsc");
	await run(cwd, process.execPath, tsc, ...options, ...types, ...files);
}
