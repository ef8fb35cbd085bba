/**
 * `skein build --standalone` copies a program into a directory that needs nothing but Node.js. It keeps what a framework has written there.
 *
 * D1  it removes what the last build has copied and this one does not need. An old nested package would hide a new one.
 * D2  it neither replaces nor removes a data file that has changed in the directory, such as a database.
 */
import { createHash } from "node:crypto";
import * as fs from "node:fs";
import { dirname, join, relative, resolve } from "node:path";
import { errorMessage, isInside, withSlashes } from "@skein/kernel";
import { UsageError } from "../parse-flags.js";
import { print, printError } from "../terminal.js";
import { type Deployment, type DeploymentOptions, planDeployment, reportContents } from "./plan-deployment.js";

const RECORD = ".skein-standalone.json";
/** The copied paths. A data file has the hash of what was copied, and code and links have "". */
type Copied = Map<string, string>;
type Contents = Pick<Deployment, "files" | "links" | "data" | "placeOf">;

export async function writeStandalone(options: DeploymentOptions): Promise<number> {
	const plan = await planDeployment(options);
	const out = fs.existsSync(options.out) ? fs.realpathSync(options.out) : resolve(options.out);
	const source = [...plan.files].find((file) => isInside(file, out));
	if (source !== undefined)
		throw new UsageError(`--out ${options.out} contains ${source}, which is a part of the program; choose another`);
	let changed: readonly string[];
	try {
		changed = copyProgram(plan, out);
	} catch (cause) {
		throw new UsageError(`${options.out} is incomplete: ${errorMessage(cause)}`, { cause });
	}
	reportContents(plan, options);
	for (const name of changed)
		printError(
			`skein: ${join(options.out, name)} has changed there, and was not replaced; to replace it, delete it and build again`,
		);
	print(`${join(options.out, plan.placeOf(plan.entries[0]!))}: ${plan.files.size - changed.length} files copied`);
	return 0;
}

/** Returns the data files that it has not replaced. */
export function copyProgram({ files, links, data, placeOf }: Contents, out: string): string[] {
	fs.mkdirSync(out, { recursive: true });
	const root = fs.realpathSync(out);
	const nameOf = (path: string): string => withSlashes(placeOf(path));
	const last = readRecord(root);
	const next: Copied = new Map(
		[...files, ...links.keys()].map((path) => [nameOf(path), data.has(path) ? hashOf(path) : ""]),
	);
	const hasChanged = (name: string): boolean => {
		const [path, hashes] = [join(root, name), [last.get(name), next.get(name)]];
		if (!hashes.some(Boolean) || !fs.existsSync(path) || !fs.lstatSync(path).isFile()) return false;
		// The newest changes of an SQLite database are in its log.
		return fs.existsSync(`${path}-wal`) || !hashes.includes(hashOf(path));
	};
	const changed = [...next.keys()].filter(hasChanged);
	const unused = [...last.keys()].filter((name) => !next.has(name) && !hasChanged(name));
	for (const name of unused) remove(join(root, name), root);
	// If the copy fails, the next build must know the new paths and the old hashes.
	writeRecord(root, new Map([...next].map(([name, hash]) => [name, last.get(name) ?? hash])));
	const clear = (path: string): string => {
		const place = join(root, placeOf(path));
		fs.mkdirSync(dirname(place), { recursive: true });
		unlink(place);
		return place;
	};
	for (const file of files) if (!changed.includes(nameOf(file))) fs.copyFileSync(file, clear(file));
	for (const [link, target] of links) fs.symlinkSync(relative(dirname(link), target) || ".", clear(link));
	writeRecord(root, next);
	return changed;
}

function unlink(path: string): void {
	// Through a link, such as one to the project's node_modules, this would remove the original.
	if (fs.realpathSync(dirname(path)) !== dirname(path))
		throw new Error(`${dirname(path)} is reached through a link; remove the link`);
	if (fs.lstatSync(path, { throwIfNoEntry: false }) !== undefined) fs.unlinkSync(path);
}

/** Also removes the directories that become empty, because even an empty one hides a package. */
function remove(path: string, root: string): void {
	if (!isInside(dirname(path), root)) throw new Error(`${RECORD} names ${path}, which is outside of the directory`);
	if (!fs.existsSync(dirname(path))) return;
	unlink(path);
	for (let at = dirname(path); at !== root && fs.readdirSync(at).length === 0; at = dirname(at)) fs.rmdirSync(at);
}

const hashOf = (file: string): string => createHash("sha256").update(fs.readFileSync(file)).digest("hex");

function readRecord(root: string): Copied {
	if (!fs.existsSync(join(root, RECORD))) return new Map();
	const { version, copied } = JSON.parse(fs.readFileSync(join(root, RECORD), "utf8")) as {
		version: number;
		copied: [string, string][];
	};
	if (version !== 1) throw new Error(`a later Skein has written its ${RECORD}; build into an empty directory`);
	return new Map(copied);
}

function writeRecord(root: string, copied: Copied): void {
	const file = join(root, RECORD);
	fs.writeFileSync(`${file}.new`, JSON.stringify({ version: 1, copied: [...copied] }));
	fs.renameSync(`${file}.new`, file);
}
