/** `skein build` compiles a project, or packs a program for another machine. Only compiling needs a TypeScript compiler. */
import { reportIgnored } from "./ignored-arguments.js";
import { listOf, parseFlags, UsageError } from "./parse-flags.js";
import { withTypes } from "./with-tool.js";

const PROJECT = { type: "string", help: "tsconfig.json or its directory; default: the one in this directory" } as const;

const BUILD_FLAGS = {
	project: PROJECT,
	entry: {
		type: "string",
		multiple: true,
		help: "entry module of the nodes; repeatable; default: `entry` in the configuration",
	},
	explain: {
		type: "boolean",
		help: "show for each function what was generated, and what fell back to the generic encoding",
	},
	executable: { type: "string", help: "write one file with Node.js, Skein and this program" },
	standalone: { type: "string", help: "copy this module into a directory, with all files and packages that it needs" },
	out: { type: "string", help: "the file for --executable, or the directory for --standalone" },
	include: {
		type: "string",
		multiple: true,
		help: "also pack this file, directory or node_modules/<package>; repeatable",
	},
} as const;

const USAGE = `usage: skein build [options]
       skein build --executable src/app.ts --out tool
       skein build --standalone dist/main.js --out deploy`;

export async function buildCommand(args: string[]): Promise<number> {
	const parsed = parseFlags(args, BUILD_FLAGS, USAGE);
	const { flags, positionals } = parsed;
	const given = (...names: string[]): string[] => names.filter((name) => flags[name] !== undefined);
	const [form, other = given("project", "explain")[0]] = given("executable", "standalone");
	if (form === undefined) {
		const [stray] = given("out", "include");
		if (stray !== undefined) throw new UsageError(`--${stray} needs --executable or --standalone\n${USAGE}`);
		reportIgnored("build", parsed, { extra: positionals });
		return withTypes(async () => (await import("./project-commands.js")).compileProject(flags));
	}
	if (other !== undefined) throw new UsageError(`--${form} cannot be combined with --${other}\n${USAGE}`);
	if (positionals.length > 0) throw new UsageError(`unexpected "${positionals[0]}"\n${USAGE}`);
	if (!flags.out) throw new UsageError(`--${form} needs --out\n${USAGE}`);
	const options = {
		program: flags[form] as string,
		entries: listOf(flags.entry),
		included: listOf(flags.include),
		out: flags.out as string,
	};
	return form === "executable"
		? (await import("./deploy/write-executable.js")).writeExecutable(options)
		: (await import("./deploy/write-standalone.js")).writeStandalone(options);
}

const CHECK_FLAGS = {
	project: PROJECT,
	accept: { type: "boolean", help: "record the current contracts of the functions in skein.lock" },
	durable: {
		type: "boolean",
		help: "also report stored durable calls that the functions can no longer run or resume; uses `durable` in the configuration",
	},
} as const;

export async function checkCommand(args: string[]): Promise<number> {
	const parsed = parseFlags(args, CHECK_FLAGS, "usage: skein check [options]");
	reportIgnored("check", parsed, { extra: parsed.positionals });
	return withTypes(async () => (await import("./project-commands.js")).checkProject(parsed.flags));
}
