/** Finds what a copy consists of: its files, its directories, and what cannot be copied. It changes nothing. */
import { posix } from "node:path";
import { addressWithSlashes, type FileState, findFileNameProblem, pathKey } from "@skein/kernel";
import { addressBelow, hasDotSegment, parseFileAddress, pathOf } from "../file-address.js";
import { errnoOf, fileError } from "../file-error.js";
import { findGlob, type Glob } from "../list/glob.js";
import { NOT_A_FILE, type WalkedEntry, walkDirectory } from "../list/walk-directory.js";
import { type Access, absentOn, existsAt, statAt, withSource } from "../with-source.js";
import { writingOf } from "./written-file.js";

export interface Copy {
	readonly from: string;
	readonly to: string;
}

export interface Failure {
	readonly address: string;
	readonly error: Error;
}

export interface CopyPlan {
	/** By destination. The size of a file on a web server is 0 here. */
	readonly files: Map<string, Copy & { readonly size: number }>;
	/** Parents come first. */
	readonly directories: (Copy & { readonly isEmpty: boolean })[];
	readonly failures: Failure[];
}

export interface CopySettings {
	readonly reading: Access;
	readonly writing: Access;
	readonly recursive: boolean;
}

/** @throws if the destination, or one of the sources themselves, cannot be used */
export async function planCopy(sources: readonly string[], target: string, settings: CopySettings): Promise<CopyPlan> {
	const to = addressWithSlashes(target);
	const { reading, writing, recursive } = settings;
	await withSource(to, writing, async (source) => writingOf(source, source.nameOf("")));
	// Write-only credentials cannot check what exists.
	const isInto = to.endsWith("/") || (await statAt(to, writing).catch(absentOn("ENOENT", "EACCES")))?.kind === "folder";
	if (!isInto && sources.length > 1)
		throw fileError("ENOTDIR", `${to} is not a directory; add a trailing slash to create it`);
	const plan: CopyPlan = { files: new Map(), directories: [], failures: [] };
	for (const from of sources.map(addressWithSlashes)) {
		const found = await resolve(from, reading);
		const name = nameIn(from);
		const copy = { from, to: isInto && name !== "" ? addressBelow(to, name) : to };
		const problem = isInto && isLocal(to) ? findFileNameProblem(name) : undefined;
		if ("matches" in found)
			await addMatches(plan, { from, to, glob: recursive ? withContents(found) : found }, settings);
		else if (problem !== undefined) refuse(plan, withoutPassword(from), `cannot be copied: ${problem}`);
		else if (found.kind !== "folder") {
			addFile(plan, copy, found.size);
			if (recursive && isInStore(from) && (await existsAt(`${from}/`, reading)))
				refuse(plan, `${from}/`, "has the same name as a file; copy it separately, with its trailing slash");
		} else if (recursive) await addDirectory(plan, copy, reading);
		else throw needsRecursive(from);
	}
	return plan;
}

/**
 * Splits copies into groups that run one after another. If source and destination overlap, a file is then read before
 * another one replaces it.
 */
export function inStages<T extends Copy>(copies: readonly T[]): T[][] {
	const stages: T[][] = [];
	for (let rest = [...copies]; rest.length > 0;) {
		const unread = new Set(rest.map(({ from }) => identityOf(from)));
		const waiting = new Set(rest.filter(({ to }) => unread.has(identityOf(to))));
		// Only copies of files onto themselves are left.
		if (waiting.size === rest.length) waiting.clear();
		stages.push(rest.filter((copy) => !waiting.has(copy)));
		rest = [...waiting];
	}
	return stages;
}

/** The same for different spellings of an address. Links are not resolved. */
function identityOf(address: string): string {
	const parsed = parseFileAddress(address);
	if (parsed.scheme === "skein") return `skein://${posix.join(parsed.node, parsed.path)}`;
	return parsed.scheme === "file" ? pathKey(parsed.path) : address;
}

const needsRecursive = (address: string): Error =>
	fileError("EISDIR", `${address} is a directory; use --recursive to copy its contents`);

export const isInStore = (address: string): boolean => parseFileAddress(address).scheme === "s3";

/** Empty if the address means the contents of a directory. */
function nameIn(address: string): string {
	return /[:/]\.$/.test(address) ? "" : (pathOf(address).replace(/\/+$/, "").split("/").at(-1) ?? "");
}

/** A name that exists is never a glob, because a shell may already have expanded it. */
async function resolve(address: string, reading: Access): Promise<Pick<FileState, "kind" | "size"> | Glob> {
	// A web server has no directories, and one without ranges would send the whole file for a `stat`.
	if (parseFileAddress(address).scheme === "web") return { kind: "file", size: 0 };
	try {
		return await statAt(address, reading);
	} catch (error) {
		// Only a download reveals the size of an object that its store decompresses.
		if (errnoOf(error) === "EFBIG") return { kind: "file", size: 0 };
		const isAbsent = errnoOf(error) === "ENOENT" || errnoOf(error) === "EACCES";
		const glob = isAbsent ? await findGlob(address, (part) => existsAt(part, reading)) : undefined;
		if (glob === undefined) throw error;
		return glob;
	}
}

async function addDirectory(plan: CopyPlan, copy: Copy, reading: Access): Promise<void> {
	const top = { ...copy, isEmpty: true };
	plan.directories.push(top);
	for await (const entry of walkDirectory(copy.from, reading)) {
		top.isEmpty = false;
		addEntry(plan, entry, copy.to);
	}
}

/** As with `cp -r`, a directory that matches is copied with everything in it. */
function withContents(glob: Glob): Glob {
	const matches = (path: string): boolean =>
		glob.matches(path) || (path.includes("/") && matches(path.slice(0, path.lastIndexOf("/"))));
	return { ...glob, matches, enters: (path) => glob.enters(path) || matches(path) };
}

async function addMatches(
	plan: CopyPlan,
	{ from, to, glob }: Copy & { readonly glob: Glob },
	{ reading, recursive }: CopySettings,
): Promise<void> {
	let hasMatch = false;
	const seen = new Set<string>();
	const enters = (path: string): boolean => {
		seen.add(path);
		if (glob.enters(path)) return true;
		if (glob.matches(path)) {
			hasMatch = true;
			const address = addressBelow(glob.directory, path);
			plan.failures.push({ address, error: needsRecursive(address) });
		}
		return false;
	};
	for await (const entry of walkDirectory(glob.directory, reading, enters)) {
		seen.add(entry.path);
		if (!(recursive && glob.matches(entry.path)) && !(await isSelected(entry, glob, reading))) continue;
		hasMatch = true;
		addEntry(plan, entry, to);
	}
	if (!hasMatch) throw fileError("ENOENT", `${from}: no file has this name or matches it`);
	for (const path of glob.namedPaths?.() ?? []) {
		if (seen.has(path.replace(/\/$/, ""))) continue;
		const address = addressBelow(glob.directory, path);
		plan.failures.push({ address, error: fileError("ENOENT", `${address}: no such file or directory`) });
	}
}

/** A directory counts only if it cannot be searched, because matches may then be missing. */
async function isSelected({ address, path, state, error }: WalkedEntry, glob: Glob, reading: Access): Promise<boolean> {
	if (state.kind === "folder") return error !== undefined;
	if (glob.matches(path)) return true;
	if (state.kind === "file" || !glob.enters(path)) return false;
	return (await statAt(address, reading).catch(absentOn("ENOENT", "ENOTDIR", "EACCES")))?.kind === "folder";
}

function addEntry(plan: CopyPlan, entry: WalkedEntry, directory: string): void {
	const { address, path, state, error, isEmpty = false } = entry;
	const copy = { from: address, to: addressBelow(directory, path) };
	const obstacle = findObstacle(entry, directory);
	if (error !== undefined) plan.failures.push({ address, error });
	else if (obstacle !== undefined) {
		// The files of a directory are reported one by one.
		if (state.kind !== "folder" || isEmpty) refuse(plan, address, obstacle);
	} else if (state.kind === "file") addFile(plan, copy, state.size);
	else {
		const file = plan.files.get(copy.to);
		if (file !== undefined) refuse(plan, file.from, "has the same name as a directory; copy it separately");
		plan.files.delete(copy.to);
		plan.directories.push({ ...copy, isEmpty });
	}
}

function findObstacle({ path, state }: WalkedEntry, directory: string): string | undefined {
	const names = path.split("/");
	if (state.kind === "other") return `is ${NOT_A_FILE}`;
	if (hasDotSegment(path)) return 'has a "." or ".." segment, which cannot be requested over HTTP';
	if (names.at(-1) === "") return "ends with an empty name, which no file or directory can have";
	if (isInStore(directory)) return undefined;
	if (names.includes("")) return "has an empty segment, which only a bucket can store; copy it separately";
	const problem = isLocal(directory) ? names.map(findFileNameProblem).find(Boolean) : undefined;
	return problem && `cannot be copied: ${problem}`;
}

const isLocal = (address: string): boolean => /^file:/i.test(address);

function addFile(plan: CopyPlan, copy: Copy, size: number): void {
	const other = plan.files.get(copy.to) ?? copy;
	if (other.from === copy.from) plan.files.set(copy.to, { ...copy, size });
	else plan.failures.push({ address: withoutPassword(copy.from), error: sameDestination(copy, other) });
}

export const sameDestination = (copy: Copy, other: Copy): Error =>
	fileError("EINVAL", `${withoutPassword(copy.from)} has the same destination as ${withoutPassword(other.from)}`);

function refuse({ failures }: CopyPlan, address: string, reason: string): void {
	failures.push({ address, error: fileError("EINVAL", `${address} ${reason}`) });
}

export const withoutPassword = (address: string): string => address.replace(/^(https?:\/\/)[^/]*@/i, "$1");
