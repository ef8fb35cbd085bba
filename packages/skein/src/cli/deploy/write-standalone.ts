/**
 * `skein build --standalone` copies a program into a directory that needs nothing but Node.js. It keeps what a framework has written there.
 *
 * D1  it removes what the last build has copied and this one does not need. An old nested package would hide a new one.
 * D2  it removes nothing that has changed in the directory, and of that it replaces only code. A data directory counts
 *     as a whole, because it may be one database.
 * D3  it refuses to remove another program, or a file of one that runs.
 * D4  it copies into a staging directory first, so a full disk leaves the last build whole. It holds a file there open,
 *     by which a concurrent build is refused.
 */
import * as fs from "node:fs";
import { basename, dirname, join, relative } from "node:path";
import { errorMessage, foldCase, isInside, withSlashes } from "@skein/kernel";
import { UsageError } from "../parse-flags.js";
import { print, printError } from "../terminal.js";
import {
	ABSENT,
	createChangeFinder,
	fingerprintOf,
	mergeRecords,
	RECORD,
	readRecord,
	replace,
	writeRecord,
} from "./build-record.js";
import { isCode } from "./file-kinds.js";
import { findUse, type Use } from "./find-use.js";
import {
	type Deployment,
	type DeploymentOptions,
	planDeployment,
	reportContents,
	toRealPath,
} from "./plan-deployment.js";

const STAGING = ".skein-staging-";
type Contents = Omit<Deployment, "skein" | "computing" | "omitted">;

interface Outcome {
	/** The files and data directories that were not replaced or removed. */
	readonly changed: string[];
	/** A process that runs the last build. */
	readonly pid: string | undefined;
}

export async function writeStandalone(options: DeploymentOptions): Promise<number> {
	const plan = await planDeployment(options);
	const out = toRealPath(options.out);
	const source = [...plan.files].find((file) => isInside(file, out));
	if (source !== undefined)
		throw new UsageError(`--out ${options.out} contains ${source}, which is a part of the program; choose another`);
	let outcome: Outcome;
	try {
		outcome = copyProgram(plan, out);
	} catch (cause) {
		if (cause instanceof UsageError) throw cause;
		throw new UsageError(`${options.out} is incomplete: ${errorMessage(cause)}`, { cause });
	}
	reportContents(plan, options);
	for (const name of outcome.changed)
		printError(
			`skein: ${join(options.out, name)} has changed there or is in use, and was left as it is; if you do not need it, delete it and build again`,
		);
	if (outcome.pid !== undefined)
		printError(`skein: process ${outcome.pid} runs from ${options.out}; restart it, or it will mix old and new code`);
	print(`${join(options.out, plan.placeOf(plan.entries[0]!))}: ${plan.files.size} files`);
	const config = plan.config && plan.placeOf(plan.config);
	if (config !== undefined && dirname(config) !== ".")
		print(`start it in ${join(options.out, dirname(config))}, or it will not read ${basename(config)}`);
	return 0;
}

export function copyProgram(contents: Contents, out: string): Outcome {
	fs.mkdirSync(out, { recursive: true });
	const root = fs.realpathSync(out);
	const staging = fs.mkdtempSync(join(root, STAGING));
	const lock = fs.openSync(join(staging, "lock"), "w");
	try {
		const use = findUse(root);
		for (const name of fs.readdirSync(root)) {
			if (!name.startsWith(STAGING) || join(root, name) === staging) continue;
			if (use.written.has(join(root, name, "lock")))
				throw new UsageError(`another build is writing to ${out}; wait until it has ended`);
			fs.rmSync(join(root, name), { recursive: true, force: true });
		}
		return replaceBuild(contents, { out, root, staging }, use);
	} finally {
		fs.closeSync(lock);
		fs.rmSync(staging, { recursive: true, force: true });
	}
}

function replaceBuild(
	contents: Contents,
	{ out, root, staging }: Record<"out" | "root" | "staging", string>,
	{ pid, written }: Use,
): Outcome {
	const { files, links, data, entries, config, placeOf } = contents;
	const nameOf = (path: string): string => withSlashes(placeOf(path));
	const targets = new Map([...links].map(([link, target]) => [link, relative(dirname(link), target) || "."]));
	const copied = new Map<string, readonly string[]>([...files].map((file) => [nameOf(file), [fingerprintOf(file)]]));
	for (const [link, target] of targets) copied.set(nameOf(link), [`-> ${target}`]);
	const next = { program: nameOf(entries[0]!), dataDirectories: contents.dataDirectories.map(nameOf), copied };
	const last = readRecord(root);
	const both = mergeRecords(last, next);
	const findChange = createChangeFinder(root, both, written);
	const changed = new Set<string>();
	const stays = (name: string): boolean => {
		const change = findChange(name);
		if (change !== undefined) changed.add(change);
		return change !== undefined;
	};
	const unused = [...last.copied.keys()].filter(
		(name) => !copied.has(name) && isPresent(join(root, name), root) && !stays(name),
	);
	checkRemoval(unused, { out, pid, program: last.program });
	// Where letter case is ignored, removing an old name also removes the file of a new one.
	// That can happen on every system, because the directory may be on another one's disk.
	const removed = new Set(unused.map(foldCase));
	const staged = new Map<string, string>();
	try {
		for (const path of [...files, ...links.keys()]) {
			const fingerprint = copied.get(nameOf(path))![0]!;
			if (!removed.has(foldCase(nameOf(path))) && isCurrent(path, join(root, nameOf(path)), fingerprint)) continue;
			staged.set(path, join(staging, String(staged.size)));
			if (!links.has(path)) stage(path, staged.get(path)!, fingerprint);
		}
		writeRecord(root, both);
	} catch (cause) {
		throw new UsageError(`${out} was left as it is: ${errorMessage(cause)}`, { cause });
	}
	for (const name of unused) remove(join(root, name), root);
	for (const path of [...files, ...links.keys()]) {
		const name = nameOf(path);
		const isData = data.has(path) || path === config || (last.copied.has(name) && !isCode(name));
		if (isData && stays(name)) copied.set(name, last.copied.get(name) ?? [ABSENT]);
		else if (staged.has(path)) install(staged.get(path)!, join(root, name), targets.get(path));
	}
	for (const name of contents.emptyDirectories.map(nameOf))
		if (fingerprintOf(join(root, name)) === ABSENT && !stays(name)) fs.mkdirSync(join(root, name), { recursive: true });
	writeRecord(root, next);
	return { changed: [...changed], pid };
}

function checkRemoval(
	unused: readonly string[],
	{ out, pid, program }: Record<"out" | "pid" | "program", string | undefined>,
): void {
	if (program !== undefined && unused.includes(program))
		throw new UsageError(
			`${out} has the program ${program}, which this build would remove; add it with --entry, delete that file, or choose another directory`,
		);
	if (pid !== undefined && unused.length > 0)
		throw new UsageError(
			`process ${pid} runs from ${out} and may need ${unused[0]}, which this build would remove; stop it, or choose another directory`,
		);
}

const isCurrent = (source: string, place: string, fingerprint: string): boolean =>
	toRealPath(dirname(place)) === dirname(place) &&
	fingerprintOf(place) === fingerprint &&
	fs.lstatSync(place).mode === fs.lstatSync(source).mode;

function stage(source: string, staged: string, fingerprint: string): void {
	fs.copyFileSync(source, staged);
	if (fingerprintOf(staged) !== fingerprint)
		throw new Error(`${relative("", source)} has changed during the build; stop its writers, and build again`);
}

/** @param target set for a link */
function install(staged: string, place: string, target: string | undefined): void {
	// Through a link, such as one to the project's node_modules, this would replace the original.
	if (toRealPath(dirname(place)) !== dirname(place))
		throw new Error(`${dirname(place)} is reached through a link; remove the link`);
	fs.mkdirSync(dirname(place), { recursive: true });
	if (target !== undefined) {
		if (fingerprintOf(place) !== ABSENT) fs.unlinkSync(place);
		fs.symlinkSync(target, place);
		return;
	}
	try {
		fs.renameSync(staged, place);
	} catch (error) {
		// The directory is a volume.
		if ((error as NodeJS.ErrnoException).code !== "EXDEV") throw error;
		replace(place, (temporary) => fs.copyFileSync(staged, temporary));
	}
}

/** What is reached through a link does not count, because it is not the copy. */
function isPresent(path: string, root: string): boolean {
	if (!isInside(dirname(path), root)) throw new Error(`${RECORD} names ${path}, which is outside of the directory`);
	return fingerprintOf(path) !== ABSENT && fs.realpathSync(dirname(path)) === dirname(path);
}

/** Also removes the directories that become empty, because even an empty one hides a package. */
function remove(path: string, root: string): void {
	fs.unlinkSync(path);
	for (let at = dirname(path); at !== root && fs.readdirSync(at).length === 0; at = dirname(at)) fs.rmdirSync(at);
}
