/**
 * Installs the programs that tests start. Each function says what it is about to install, and why it could not. A
 * failure is no error here: the tests that need the program skip, and name it.
 */
import { spawnSync } from "node:child_process";
import { existsSync } from "node:fs";
import { homedir } from "node:os";
import { join } from "node:path";

/** Where programs go that are not installed for the whole machine. All clones of the repository share it. */
export const PROGRAM_CACHE: string = join(homedir(), ".cache", "skein-tests");

/** A large package takes a minute on a busy machine. */
const STEP_TIMEOUT_MS = 600_000;

/** Installs packages of Debian, if this is Debian and the process runs as root. */
export function installDebianPackages(...names: readonly string[]): void {
	if (names.length === 0) return;
	if (process.getuid?.() !== 0 || !existsSync("/etc/debian_version")) {
		console.log(`Some tests will skip. They need these Debian packages: ${names.join(" ")}`);
		return;
	}
	console.log(`Installing with apt-get, for the tests: ${names.join(" ")}`);
	const apt = (...args: string[]) => run("apt-get", ["-y", "-qq", "-o", "DPkg::Lock::Timeout=300", ...args]);
	// An update may fail for one source of many, so only the installation decides.
	apt("update");
	apt("install", "--no-install-recommends", ...names);
}

/** The path that `program` has after `installFromCondaForge`. */
export const condaProgram = (program: string): string => join(PROGRAM_CACHE, program, "bin", program);

/** Installs the conda-forge package `name` with `micromamba`, unless its `program` is there already. */
export function installFromCondaForge(program: string, name: string = program): void {
	if (existsSync(condaProgram(program))) return;
	if (spawnSync("micromamba", ["--version"]).status !== 0) {
		console.log(`Some tests will skip. They need micromamba, to install ${name} from conda-forge`);
		return;
	}
	const prefix = join(PROGRAM_CACHE, program);
	console.log(`Installing from conda-forge into ${prefix}, for the tests: ${name}`);
	run("micromamba", ["create", "-y", "-q", "-p", prefix, "--override-channels", "-c", "conda-forge", name]);
}

function run(command: string, args: readonly string[]): void {
	const env = { ...process.env, DEBIAN_FRONTEND: "noninteractive" };
	const options = { env, timeout: STEP_TIMEOUT_MS, encoding: "utf8" } as const;
	const { status, stderr, error } = spawnSync(command, args, { ...options, stdio: ["ignore", "ignore", "pipe"] });
	if (status !== 0) console.error(`${command} ${args.join(" ")} failed: ${error?.message ?? stderr}`);
}
