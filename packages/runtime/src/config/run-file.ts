/**
 * Passes the arguments and the environment of a program to the nodes of `skein run`. These start before the program, so they
 * do not inherit what it sets itself, for example with `dotenv.config()`.
 *
 * The processes share an open file that is unlinked, so secrets never stay on disk. Each line is a JSON record, and the last one
 * wins. The program appends one after its first turn, and one when each of its runtimes starts. The threads of the nodes
 * append records of another kind, with the exit code that a task has set, and the program appends one when it has reset that code.
 * A node appends one when a thread has lost a write.
 */
import { appendFileSync, fstatSync, openSync, readSync, unlinkSync } from "node:fs";
import { findGlobalFlag } from "@skein/kernel";

export interface ProgramState {
	readonly args: readonly string[];
	/** Absent until the program has written a record. */
	readonly env?: NodeJS.ProcessEnv;
	/** True if the program had started a runtime. */
	readonly hasRuntime?: boolean;
	readonly cwd?: string;
	readonly umask?: number;
}

/** The keys of the settings that name the file. Their values are `descriptor:inode`. */
type Role = "writeSurroundings" | "readSurroundings";

/** What `skein run` has passed to this process only. `skein/register` has stored it. */
export const findRunSettings = (): string | undefined => findGlobalFlag("skein.orders");

/** Creates the file, and unlinks it. Returns its descriptor. */
export function openRunFile(path: string, args: readonly string[]): number {
	const file = openSync(path, "ax+", 0o600);
	unlinkSync(path);
	append(file, { args });
	return file;
}

/** The settings for a child process that inherits `file` as the descriptor `inheritedAs`. */
export const runFileSetting = (role: Role, file: number, inheritedAs: number): Record<string, string> => ({
	[role]: `${inheritedAs}:${fstatSync(file).ino}`,
});

/** Undefined if this process does not have the file. */
export function findRunFile(role: Role): number | undefined {
	const setting = (JSON.parse(findRunSettings() ?? "{}") as Partial<Record<Role, string>>)[role];
	if (setting === undefined) return undefined;
	const [file = -1, inode] = setting.split(":").map(Number);
	try {
		// A process in between, such as `node --watch-path`, passes on the settings but not the descriptor.
		return fstatSync(file).ino === inode ? file : undefined;
	} catch {
		return undefined;
	}
}

let published = "";
let hasRuntime = false;

/** Does nothing unless `skein run` has started nodes for this program. */
export function publishProgramState(startsRuntime: boolean): void {
	const file = findRunFile("writeSurroundings");
	if (file === undefined) return;
	hasRuntime ||= startsRuntime;
	const record = {
		args: process.argv.slice(2),
		env: process.env,
		hasRuntime,
		cwd: process.cwd(),
		umask: process.umask(),
	};
	if (JSON.stringify(record) !== published) published = append(file, record);
}

export const readProgramState = (file: number): ProgramState => findLast(readLines(file, 0), "args") as ProgramState;

/** The function returns the last code that a task on a node has set since its previous call. Usually that costs one empty read. */
export function followExitCodes(file: number): () => number | undefined {
	const probe = new Uint8Array(1);
	let position = 0;
	return () => {
		if (readSync(file, probe, 0, 1, position) === 0) return undefined;
		const lines = readLines(file, position);
		position += lines.length;
		return (findLast(lines, "exitCode") as { exitCode: number } | undefined)?.exitCode;
	};
}

export const hasLostWrite = (file: number): boolean => findLast(readLines(file, 0), "lostWrite") !== undefined;

export const publishExitCodeReset = (file: number): void => appendFileSync(file, '{"exitCodeReset":true}\n');

function readLines(file: number, position: number): Buffer {
	const bytes = Buffer.alloc(fstatSync(file).size - position);
	const read = bytes.subarray(0, readSync(file, bytes, 0, bytes.length, position));
	// What follows the last line break is still being written.
	return read.subarray(0, read.lastIndexOf("\n") + 1);
}

function findLast(lines: Buffer, firstKey: string): unknown {
	const line = lines
		.toString()
		.split("\n")
		.findLast((one) => one.startsWith(`{"${firstKey}":`));
	return line === undefined ? undefined : JSON.parse(line);
}

function append(file: number, record: ProgramState): string {
	const line = JSON.stringify(record);
	appendFileSync(file, `${line}\n`);
	return line;
}
