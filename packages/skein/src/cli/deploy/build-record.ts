/** Records what `skein build --standalone` has copied into a directory, and finds what others have changed there since. */
import { createHash } from "node:crypto";
import * as fs from "node:fs";
import { dirname, join } from "node:path";
import { databaseParts } from "./file-kinds.js";

export const RECORD = ".skein-standalone.json";
/** The fingerprint of a path that does not exist. */
export const ABSENT = "";

/** Its paths are relative, with slashes. */
export interface BuildRecord {
	readonly program?: string;
	readonly dataDirectories: readonly string[];
	/** The fingerprint of each copied path. After a failed build, a path may have any of several. */
	readonly copied: ReadonlyMap<string, readonly string[]>;
}

export function readRecord(root: string): BuildRecord {
	if (!fs.existsSync(join(root, RECORD))) return { dataDirectories: [], copied: new Map() };
	const { version, program, dataDirectories = [], copied } = JSON.parse(fs.readFileSync(join(root, RECORD), "utf8"));
	if (version !== 1) throw new Error(`a later Skein has written its ${RECORD}; build into an empty directory`);
	return { program, dataDirectories, copied: new Map(copied) };
}

export function writeRecord(root: string, record: BuildRecord): void {
	const text = JSON.stringify({ version: 1, ...record, copied: [...record.copied] });
	replace(join(root, RECORD), (temporary) => fs.writeFileSync(temporary, text));
}

/** All that a directory may have while one build replaces another. */
export function mergeRecords(last: BuildRecord, next: BuildRecord): BuildRecord {
	const names = [...last.copied.keys(), ...next.copied.keys()];
	const either = (name: string) => [...new Set([last, next].flatMap(({ copied }) => copied.get(name) ?? ABSENT))];
	return {
		...next,
		dataDirectories: [...new Set([...last.dataDirectories, ...next.dataDirectories])],
		copied: new Map(names.map((name) => [name, either(name)])),
	};
}

/**
 * Returns a function that names what has changed: the given file, or its data directory.
 * @param written the absolute paths that are open for writing
 */
export function createChangeFinder(
	root: string,
	{ copied, dataDirectories }: BuildRecord,
	written: ReadonlySet<string>,
): (name: string) => string | undefined {
	const find = (name: string) => findEntry(join(root, name));
	const list = (name: string): string[] => {
		if (!find(name)?.isDirectory()) return find(name) === undefined ? [] : [name];
		return fs.readdirSync(join(root, name)).flatMap((child) => list(`${name}/${child}`));
	};
	const differs = (name: string): boolean =>
		written.has(join(root, name)) || !copied.get(name)?.includes(fingerprintOf(join(root, name)));
	const changed = dataDirectories.filter((directory) => {
		const found = list(directory);
		const expected = [...copied.keys()].filter((name) => name.startsWith(`${directory}/`));
		return found.length > 0 && [...new Set([...found, ...expected])].some(differs);
	});
	return (name) => {
		const directory = changed.find((one) => name.startsWith(`${one}/`));
		return directory ?? (databaseParts(name).filter(find).some(differs) ? name : undefined);
	};
}

/** The last build may have a file where this one has a directory. */
function findEntry(path: string): fs.Stats | undefined {
	try {
		return fs.lstatSync(path, { throwIfNoEntry: false });
	} catch (error) {
		if ((error as NodeJS.ErrnoException).code === "ENOTDIR") return undefined;
		throw error;
	}
}

export function fingerprintOf(path: string): string {
	const stats = findEntry(path);
	if (stats === undefined) return ABSENT;
	if (stats.isSymbolicLink()) return `-> ${fs.readlinkSync(path)}`;
	if (!stats.isFile()) return "other";
	// A database may be larger than any buffer.
	const [hash, chunk] = [createHash("sha256"), Buffer.allocUnsafe(65_536)];
	const fd = fs.openSync(path, "r");
	try {
		for (let size = fs.readSync(fd, chunk); size > 0; size = fs.readSync(fd, chunk))
			hash.update(chunk.subarray(0, size));
	} finally {
		fs.closeSync(fd);
	}
	return hash.digest("hex");
}

/** Neither a running program nor the next build sees half a file. */
export function replace(path: string, create: (temporary: string) => void): void {
	const temporary = join(dirname(path), `.skein-${process.pid}`);
	try {
		create(temporary);
		fs.renameSync(temporary, path);
	} finally {
		fs.rmSync(temporary, { force: true });
	}
}
