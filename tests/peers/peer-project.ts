/**
 * Makes a project with the packed product and its peer dependencies, outside of this repository. Both sets of versions come
 * from lock files, so a test does not depend on what was published today.
 */
import { createHash } from "node:crypto";
import {
	cpSync,
	existsSync,
	mkdirSync,
	mkdtempSync,
	readFileSync,
	realpathSync,
	renameSync,
	rmSync,
	symlinkSync,
	writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { ROOT, run } from "../support/install-skein.js";
import { type CommandOptions, runCommand } from "../support/run-command.js";

interface Manifest {
	readonly dependencies: Readonly<Record<string, string>>;
	readonly peerDependencies: Readonly<Record<string, string>>;
	readonly peerDependenciesMeta: Readonly<Record<string, { readonly optional?: boolean }>>;
}

export interface PeerProject extends Disposable {
	readonly folder: string;
	/** The file of the command `skein` in this project. */
	readonly cli: string;
	/** Runs `skein …` in the project, and returns what it has printed. Throws if it fails. */
	skein(args: readonly string[], options?: CommandOptions): Promise<string>;
}

export const MANIFEST: Manifest = JSON.parse(readFileSync(join(ROOT, "package.json"), "utf8"));

/** Has a lock file with the lowest version of each peer. The lock file of the repository has the newest ones. */
export const LOWEST: string = join(import.meta.dirname, "fixtures/lowest");

/** Returns the directory in which the lowest versions are installed. They are installed again only if their lock file has changed. */
export async function installLowest(): Promise<string> {
	const hash = createHash("sha256")
		.update(readFileSync(join(LOWEST, "package-lock.json")))
		.digest("hex");
	const folder = join(tmpdir(), `skein-peers-${hash.slice(0, 16)}`);
	if (existsSync(folder)) return folder;
	const work = mkdtempSync(`${folder}-`);
	try {
		for (const file of ["package.json", "package-lock.json"]) cpSync(join(LOWEST, file), join(work, file));
		await run(work, "npm", "ci", "--ignore-scripts", "--prefer-offline", "--no-audit");
		// Another run may have installed them meanwhile.
		if (!existsSync(folder)) renameSync(work, folder);
	} finally {
		rmSync(work, { recursive: true, force: true });
	}
	return folder;
}

/**
 * @param peers the directory whose `node_modules` has the peers
 * @param product the unpacked package; default: the work in progress
 */
export function peerProject(peers: string, product = join(ROOT, "node_modules/skein")): PeerProject {
	const folder = realpathSync(mkdtempSync(join(tmpdir(), "skein-peer-project-")));
	cpSync(join(import.meta.dirname, "fixtures/programs"), folder, { recursive: true });
	writeFileSync(join(folder, "package.json"), '{ "name": "my-app", "type": "module" }');
	// A copy, because a link would find the packages next to its target.
	cpSync(product, join(folder, "node_modules/skein"), { recursive: true });
	const link = (from: string, name: string): void => {
		mkdirSync(dirname(join(folder, "node_modules", name)), { recursive: true });
		symlinkSync(join(from, name), join(folder, "node_modules", name));
	};
	const { dependencies } = JSON.parse(readFileSync(join(product, "package.json"), "utf8")) as Manifest;
	for (const name of Object.keys(dependencies)) link(dirname(product), name);
	for (const name of Object.keys(MANIFEST.peerDependencies)) link(join(peers, "node_modules"), name);
	link(join(ROOT, "node_modules"), "@types/node");
	const cli = join(folder, "node_modules/skein/bin/skein.js");
	return {
		folder,
		cli,
		async skein(args, options = {}) {
			const env = { SKEIN_POOL_THREADS: "1", ...options.env };
			const { code, stdout, stderr } = await runCommand(process.execPath, [cli, ...args], {
				...options,
				cwd: folder,
				env,
			});
			if (code !== 0) throw new Error(`skein ${args.join(" ")} ended with ${code}:\n${stdout}${stderr}`);
			return stdout;
		},
		[Symbol.dispose]: () => rmSync(folder, { recursive: true, force: true }),
	};
}
