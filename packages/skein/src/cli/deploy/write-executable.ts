/**
 * `skein build --executable` writes a single executable application of Node.js. Its script is `start-executable.cts`, and its assets
 * are the program's files and their index.
 */
import { spawn, spawnSync } from "node:child_process";
import { createHash } from "node:crypto";
import * as fs from "node:fs";
import { constants } from "node:os";
import { basename, dirname, join, relative, resolve } from "node:path";
import { stripVTControlCharacters } from "node:util";
import { crc32, gzipSync } from "node:zlib";
import { errorMessage, platform } from "@skein/kernel";
import { knownFunctions, warnOfSkippedStatements } from "@skein/macros";
import { UsageError } from "../parse-flags.js";
import { onStopSignal } from "../stop-requested.js";
import { print, printError } from "../terminal.js";
import type { ArchiveIndex } from "./archive-index.js";
import { type Deployment, type DeploymentOptions, planDeployment, reportContents } from "./plan-deployment.js";

const OUTPUT = "executable";
/** What Node.js itself needs, and so every machine must have. */
const SYSTEM_LIBRARY = /^(?:lib(?:c|m|dl|rt|util|resolv|pthread|gcc_s|stdc\+\+|atomic)\.|ld-|\/)/;
const TOOL_TIMEOUT_MS = 900_000;

export async function writeExecutable(options: DeploymentOptions): Promise<number> {
	checkNode();
	const plan = await planDeployment(options);
	const out = resolve(options.out);
	if (fs.existsSync(out) && (!fs.statSync(out).isFile() || plan.files.has(fs.realpathSync(out))))
		throw new UsageError(`--out ${options.out} is a part of the program, or is not a file; choose another name`);
	const { functions, problems } = knownFunctions(plan.entries);
	if (problems[0] !== undefined) throw problems[0];
	warnOfSkippedStatements(plan.entries[0]!);
	const addons = [...plan.files].filter((file) => file.endsWith(".node"));
	for (const addon of addons) warnOfLibraries(addon, plan.files);
	const cancel = new AbortController();
	for (const name of ["SIGINT", "SIGTERM", "SIGHUP"] as const)
		onStopSignal(name, () => cancel.abort(128 + constants.signals[name]));
	try {
		await write(plan, out, cancel.signal);
	} catch (cause) {
		if (cancel.signal.aborted) return cancel.signal.reason as number;
		throw new UsageError(`${options.out} was not written: ${errorMessage(cause)}`, { cause });
	}
	reportContents(plan, options);
	const size = Math.ceil(fs.statSync(out).size / 1e6);
	const config = plan.config === undefined ? "" : `, ${basename(plan.config)}`;
	print(
		`${options.out}: ${size} MB for linux-${process.arch}, with Node.js ${process.versions.node}${config}, ${functions.length} distributed functions and ${addons.length} native addons`,
	);
	return 0;
}

function checkNode(): void {
	if (!platform.isLinux)
		throw new UsageError(
			"--executable packs the Node.js and the addons of this machine, and supports only Linux; build in a Linux container",
		);
	const { variables } = process.config as unknown as { variables: Record<string, unknown> };
	const isShared = Object.keys(variables).some((name) => name.startsWith("node_shared") && variables[name] === true);
	if (isShared || variables.single_executable_application !== true)
		throw new UsageError(
			`${process.execPath} needs shared libraries or cannot become a single executable; run the build with a Node.js from nodejs.org`,
		);
}

/** Libraries that are missing here, too, belong to addons for other systems, which many packages contain. */
function warnOfLibraries(addon: string, files: ReadonlySet<string>): void {
	const { stdout, error } = spawnSync("ldd", [addon], { encoding: "utf8", timeout: TOOL_TIMEOUT_MS });
	const name = `the native addon ${relative("", addon)}`;
	if (error !== undefined) printError(`skein: the libraries of ${name} were not checked: ${error.message}`);
	const needed = [...(stdout ?? "").matchAll(/(\S+) => (\/.*) \(0x/g)]
		.filter(([, library, path]) => !SYSTEM_LIBRARY.test(library!) && !files.has(fs.realpathSync(path!)))
		.map(([, library]) => library);
	if (needed.length > 0)
		printError(`skein: ${name} needs ${needed.join(", ")}, which must be installed where the executable runs`);
}

/** `out` is replaced in one step, so a failed build leaves it as it was, and a running copy is not disturbed. */
async function write(plan: Deployment, out: string, signal: AbortSignal): Promise<void> {
	fs.mkdirSync(dirname(out), { recursive: true });
	const work = fs.mkdtempSync(join(dirname(out), ".skein-build-"));
	try {
		const { index, contents } = archive(plan);
		const file = join(work, OUTPUT);
		await runNode(work, ["--build-sea", writeInputs(work, index, contents)], signal);
		fs.chmodSync(file, 0o755);
		fs.renameSync(file, out);
	} catch (cause) {
		// Node.js may not say why it could not write.
		const { blocks, bavail } = fs.statfsSync(work);
		throw blocks > 0 && bavail === 0 ? new Error("the disk is full", { cause }) : cause;
	} finally {
		fs.rmSync(work, { recursive: true, force: true });
	}
}

function archive({ placeOf, ...plan }: Deployment): { index: ArchiveIndex; contents: Buffer } {
	const parts: Buffer[] = [];
	const files: ArchiveIndex["files"][number][] = [];
	const add = (path: string, data: Buffer, isExecutable: boolean): void => {
		const start = files.at(-1)?.end ?? 0;
		parts.push(gzipSync(data));
		files.push({ path, checksum: crc32(data), isExecutable, start, end: start + parts.at(-1)!.length });
	};
	for (const file of [...plan.files].sort())
		add(join("app", placeOf(file)), fs.readFileSync(file), (fs.statSync(file).mode & 0o100) !== 0);
	// These end the search for settings, which would continue in the directories above the unpacked files.
	add("package.json", Buffer.from('{ "name": "app" }'), false);
	add("tsconfig.json", Buffer.from("{}"), false);
	// With these, a later build finds out whether the program has stored data. They are unpacked first.
	const checksums = Object.fromEntries(files.map(({ path, checksum }) => [path, checksum]));
	add("checksums.json", Buffer.from(JSON.stringify({ version: 1, checksums })), false);
	files.unshift(files.pop()!);
	const inArchive = (path: string): string => join("app", placeOf(path));
	const listed = {
		files,
		links: [...plan.links].map(([link, to]) => ({ path: inArchive(link), target: relative(dirname(link), to) || "." })),
		emptyDirectories: plan.emptyDirectories.map(inArchive),
		project: inArchive(process.cwd()),
		entries: plan.entries.map(inArchive),
		config: plan.config && inArchive(plan.config),
		skein: inArchive(plan.skein),
	};
	const contents = Buffer.concat(parts);
	const hash = createHash("sha256").update(JSON.stringify(listed)).update(contents).digest("hex").slice(0, 24);
	return { index: { ...listed, hash }, contents };
}

/** Returns the name of the configuration. */
function writeInputs(work: string, index: ArchiveIndex, contents: Buffer): string {
	const assets = { index: "index", contents: "contents" };
	const config = { main: "start.cjs", output: OUTPUT, disableExperimentalSEAWarning: true, assets };
	fs.copyFileSync(new URL("./start-executable.cjs", import.meta.url), join(work, config.main));
	fs.writeFileSync(join(work, assets.index), JSON.stringify(index));
	fs.writeFileSync(join(work, assets.contents), contents);
	fs.writeFileSync(join(work, "sea.json"), JSON.stringify(config));
	return "sea.json";
}

/** The output is shown only after a failure. */
async function runNode(cwd: string, args: readonly string[], signal: AbortSignal): Promise<void> {
	const child = spawn(process.execPath, args, { cwd, signal, killSignal: "SIGKILL", timeout: TOOL_TIMEOUT_MS });
	let output = "";
	for (const stream of [child.stdout, child.stderr]) stream.on("data", (data) => (output += data));
	child.on("error", ({ message }) => (output += message));
	// After an abort, too, the directory may be removed only when the child has ended.
	await new Promise((closed) => child.on("close", closed));
	if (child.exitCode !== 0) throw new Error(`${stripVTControlCharacters(output)}${child.signalCode ?? ""}`.trim());
}
