/**
 * Measures the time from the start of a process to its first output, in a project with small functions of one type.
 * Options: `command`. For builds, it also prints the most memory that the process has had.
 */
import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import type { Caller, ContestantOptions } from "../harness/contestant.js";

const skein = fileURLToPath(new URL("bin/skein.js", import.meta.resolve("skein/package.json")));
const tsc = fileURLToPath(new URL("bin/tsc", import.meta.resolve("typescript/package.json")));

/** tsc prints nothing by itself, so the first output of both builds comes when they end. */
const TELL_MEMORY = `process.on("exit", (code) => code === 0 && console.log(\`built with \${process.resourceUsage().maxRSS >> 10} MiB\`));`;

const COMMANDS = {
	bare: { files: 0, args: ["line.js"], says: /^ready/m },
	node: { files: 1, args: [skein, "node", "--entry", "src/jobs-0.ts"], says: /^node \S+ runs/m },
	"bare tsx": { files: 0, args: ["--import", "tsx", "line.ts"], says: /^ready/m },
	tsx: { files: 1, args: ["--import", "tsx", "app.ts"], says: /^6$/m },
	tsc: { files: 1_000, args: ["--import", "./memory.js", tsc], says: /^built with .*/m },
	build: { files: 1_000, args: ["--import", "./memory.js", skein, "build"], says: /^built with .*/m },
} as const;

export type CommandName = keyof typeof COMMANDS;

export function open({ command }: ContestantOptions): Caller {
	const { files, args, says } = COMMANDS[command as CommandName];
	const directory = writeProject(files);
	let child: ChildProcess | undefined;
	let ended: Promise<unknown> | undefined;
	const rest = async (): Promise<void> => {
		child?.kill();
		await ended;
		rmSync(join(directory, "dist"), { recursive: true, force: true });
	};
	return {
		kind: "calls",
		async call() {
			child = spawn(process.execPath, args, { cwd: directory, stdio: ["ignore", "pipe", "inherit"] });
			ended = once(child, "close");
			let output = "";
			for await (const piece of child.stdout!.iterator({ destroyOnReturn: false })) {
				output += piece;
				if (says.test(output)) break;
			}
			child.stdout!.resume();
			if (files > 1) console.error(`${command}: ${says.exec(output)?.[0]}`);
			return output;
		},
		accepts: (output) => says.test(String(output)),
		rest,
		async close() {
			await rest();
			rmSync(directory, { recursive: true });
		},
	};
}

/** The directory is inside of this package, where its files find `skein`, `tsx` and the types of Node. */
function writeProject(files: number): string {
	const directory = mkdtempSync(fileURLToPath(new URL("../start-project-", import.meta.url)));
	const write = (name: string, text: string): void => writeFileSync(join(directory, name), text);
	const output = { declaration: true, sourceMap: true, rootDir: "src", outDir: "dist" };
	const checks = { strict: true, skipLibCheck: true, types: ["node"] };
	const compilerOptions = { target: "es2022", module: "nodenext", ...checks, ...output };
	write("package.json", JSON.stringify({ name: "bench-app", type: "module" }));
	write("tsconfig.json", JSON.stringify({ compilerOptions, include: ["src"] }));
	write("memory.js", TELL_MEMORY);
	for (const name of ["line.js", "line.ts"]) write(name, 'console.log("ready");');
	write(
		"app.ts",
		'import { spawnFn } from "skein";\nimport { job0 } from "./src/jobs-0.js";\nconsole.log(String(await spawnFn(job0, { id: 2, name: "a" }, 3)));',
	);
	mkdirSync(join(directory, "src"));
	for (let file = 0; file < files; file += 1) {
		const functions = Array.from(
			{ length: 10 },
			(_, at) =>
				`export const job${file * 10 + at} = distributed((order: { id: number; name: string }, times: number): number => order.id * times + ${at});`,
		);
		write(`src/jobs-${file}.ts`, `import { distributed } from "skein";\n${functions.join("\n")}\n`);
	}
	return directory;
}
