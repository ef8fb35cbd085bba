/** The stored record that says which job has written the files of a directory. docs/COMPATIBILITY.md lists its format. */
import { createHash } from "node:crypto";
import { classTable, hasReference, objectsIn } from "@skein/codec";
import { openFile } from "@skein/files";
import { SkeinError } from "@skein/kernel";
import { SharedValue } from "@skein/runtime/seam";
import { invalid } from "../check-arguments.js";
import type { Sink } from "../formats/format.js";
import type { Plan, UserFunction } from "../plan.js";
import { encode } from "../task/blocks.js";
import { hashUsedCode } from "../task/code-hashes.js";
import { functionsOfShuffle } from "../task/load-functions.js";
import { hashPackages } from "./installed-packages.js";

export const RECORD_NAME = ".skein-dataset.json";
export const RECORD_VERSION = 1;

export interface ResumeRecord {
	readonly version: number;
	/** A hash of the steps, their functions, captured values and packages, and the options of the reader and the writer. */
	readonly code: string;
	/** A hash of the command-line arguments, from which threads compute module-level constants. */
	readonly args?: string;
	/** A hash of the items, or of the addresses, sizes and versions of the files, and of their division into partitions. */
	readonly inputs: string;
	/** If it replaces parts, the hidden names of its finished ones end with this. */
	readonly id: string;
	/** False if the directory had no earlier parts, so that all are this job's. */
	readonly replaces: boolean;
	/** The numbers of its parts, once all are written, if it replaces parts. Those that are not hidden have been renamed. */
	readonly parts?: readonly string[];
	/** The stamps of the files that those renames replace, by name. A file that still has its stamp is not this job's. */
	readonly replaced?: Readonly<Record<string, string>>;
}

export async function hashCode(plan: Plan, sink: Sink): Promise<string> {
	return createHash("sha256")
		.update(encode([await describePlan(plan, new Map()), sink], "the captured variables"))
		.digest("hex");
}

export const hashArguments = (): string =>
	createHash("sha256")
		.update(JSON.stringify(process.argv.slice(2)))
		.digest("hex");

/** By module. Without a lock file, one such hash reads the manifest of every installed package. */
type PackageHashes = Map<string | undefined, string>;

async function describePlan({ origin, steps, partitionBytes }: Plan, packages: PackageHashes): Promise<unknown[]> {
	const parts: unknown[] = [origin.name, partitionBytes];
	if ("source" in origin) parts.push(origin.source.options);
	if ("items" in origin && Array.isArray(origin.items)) parts.push(classesIn(origin.items));
	if ("of" in origin) {
		const { descending, fold } = origin.shuffle;
		parts.push(await describePlan(origin.of, packages), descending, typeof fold === "object" ? fold.initial : fold);
		for (const fn of functionsOfShuffle(origin.shuffle)) parts.push(await describeFunction(fn, packages));
	}
	for (const { fn, place: _, ...step } of steps) parts.push(step, await describeFunction(fn, packages));
	return parts;
}

async function describeFunction(
	{ entry: { id, fullId = id, fn, module }, captured }: UserFunction,
	packages: PackageHashes,
): Promise<unknown[]> {
	const values = await Promise.all(captured.map((value) => (value instanceof SharedValue ? value.value() : value)));
	if (hasReference(values))
		throw invalid(
			"resume",
			`${id} captures a reference, such as an actor, a channel or a Blob, which cannot be compared with that of an earlier run; look it up inside the function`,
		);
	const code = Object.values(await hashUsedCode(fullId))[0] ?? String(fn);
	if (!packages.has(module)) packages.set(module, hashPackages(module));
	return [fullId, values, classesIn(values), code, packages.get(module)];
}

/** A function can call the methods of sendable instances without naming their classes or base classes. */
function classesIn(values: readonly unknown[]): string[] {
	const classes = new Set<unknown>();
	for (const value of values)
		for (const object of objectsIn(value)) classes.add(classTable.byPrototype.get(Object.getPrototypeOf(object))?.of);
	for (const one of classes) if (typeof one === "function") classes.add(Object.getPrototypeOf(one));
	return [...classes].filter((one) => typeof one === "function").map(String);
}

export const cannotResume = (directory: string, why: string, cause?: unknown): SkeinError =>
	new SkeinError(
		"SKEIN_DATA_CHANGED",
		`cannot resume writing ${directory}: ${why}; to start over, delete the directory or run without resume`,
		{ cause },
	);

/** @throws SKEIN_DATA_CHANGED unless the directory's record is for this code and these arguments */
export async function readRecord(directory: string, code: string): Promise<ResumeRecord> {
	const text = await readWhole(directory + RECORD_NAME);
	let stored: ResumeRecord;
	try {
		stored = Object(JSON.parse(text));
	} catch (cause) {
		throw cannotResume(directory, `${RECORD_NAME} is damaged`, cause);
	}
	if (stored.version !== RECORD_VERSION)
		throw cannotResume(directory, `${RECORD_NAME} has format ${stored.version}, but Skein reads ${RECORD_VERSION}`);
	if (stored.code !== code)
		throw cannotResume(
			directory,
			"the code, its captured variables or the options have changed, or the installed packages have",
		);
	if (stored.args !== undefined && stored.args !== hashArguments())
		throw cannotResume(directory, "the program's command-line arguments have changed");
	return stored;
}

export async function readWhole(address: string): Promise<string> {
	await using file = await openFile(address);
	return new TextDecoder().decode(await file.read(0, file.size));
}
