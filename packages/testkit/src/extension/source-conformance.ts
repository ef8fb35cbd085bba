/** The suite that every source of files must pass. */
import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { mkdir, mkdtemp, readdir, readFile, rename, rm, stat, symlink, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { FileSource, IdleTimer } from "@skein/kernel";
import type { TestRunner } from "../transport/transport-conformance.js";

/** An idle timer that never fires. */
export const noTimeout: IdleTimer = { signal: new AbortController().signal, heard: () => undefined };

/** A file source that `sourceConformance` tests. */
export interface SourceUnderTest {
	/** The source for one path below the directory. `""` is the directory itself. */
	open(path: string): FileSource;
	/** True if the source keeps the version that was opened. Other sources cannot return it after the file has changed. */
	readonly keepsVersion?: boolean;
	/** True if the source has no links. Default false. */
	readonly hasNoLinks?: boolean;
	/** Releases what `start` has set up. */
	close?(): Promise<void>;
}

/** How `sourceConformance` starts a source, and which features it has. */
export interface SourceSuiteOptions {
	/** Serves a local directory through the source. */
	start(directory: string): Promise<SourceUnderTest>;
	/** Whether the source has directories. Default true. */
	readonly hasFolders?: boolean;
	/** Whether the source has `writing`. Default false. */
	readonly isWritable?: boolean;
}

type Case = (tested: SourceUnderTest, directory: string) => Promise<void>;

const textOf = (bytes: Uint8Array): string => new TextDecoder().decode(bytes);

/** The code is where system errors have it, or in the details of an error of Skein. */
const failsWith = (errno: string, work: Promise<unknown>, what = ""): Promise<void> =>
	assert.rejects(work, (error: { code?: string; details?: { errno?: string } }) => {
		assert.equal(error.details?.errno ?? error.code, errno, `${what}: ${error}`);
		return true;
	});

const changes: Readonly<Record<string, (path: string) => Promise<void>>> = {
	"written over": (path) => writeFile(path, "other version"),
	"made longer": (path) => writeFile(path, "first version, and more"),
	async replaced(path) {
		await writeFile(`${path}.new`, "other version");
		await rename(`${path}.new`, path);
	},
};

const fileCases: Readonly<Record<string, Case>> = {
	async "says how large a file is, and gives any part of it"(tested, directory) {
		const source = tested.open("digits.txt");
		const { kind, size, version, modified } = await source.stat("", noTimeout);
		const { mtimeMs } = await stat(join(directory, "digits.txt"));
		assert.deepEqual([kind, size, Math.abs(modified - mtimeMs) < 2_000], ["file", 10, true]);
		const read = (offset: number, length: number) => source.read("", { version, offset, length }, noTimeout);
		const parts = await Promise.all([read(0, 10), read(3, 4), read(8, 100), read(0, 0)]);
		assert.deepEqual(parts.map(textOf), ["0123456789", "3456", "89", ""]);
		await source.close();
		await source.close();
	},
	async "hashes what it would give, if it can"(tested) {
		const source = tested.open("digits.txt");
		const { version } = await source.stat("", noTimeout);
		const hash = await source.hash?.("", { version, offset: 3, length: 4 }, noTimeout);
		if (hash !== undefined) assert.equal(hash, createHash("sha256").update("3456").digest("hex"));
		await source.close();
	},
	async "gives an empty file"(tested) {
		const source = tested.open("empty");
		const { kind, size, version } = await source.stat("", noTimeout);
		assert.deepEqual([kind, size], ["file", 0]);
		assert.equal((await source.read("", { version, offset: 0, length: 0 }, noTimeout)).length, 0);
		await source.close();
	},
	async "finds names with spaces, umlauts and signs"(tested) {
		const source = tested.open("inner folder/grün & 100%.txt");
		assert.equal((await source.stat("", noTimeout)).size, 5);
		await source.close();
	},
	"says ENOENT where nothing is": (tested) => failsWith("ENOENT", tested.open("none.txt").stat("", noTimeout)),
	...Object.fromEntries(
		Object.entries(changes).map(([how, change]): [string, Case] => [
			`never mixes a file with what it is when it was ${how}`,
			async (tested, directory) => {
				const path = join(directory, "changing.txt");
				await writeFile(path, "first version");
				const source = tested.open("changing.txt");
				const { version, size } = await source.stat("", noTimeout);
				await change(path);
				const reading = source.read("", { version, offset: 0, length: size }, noTimeout);
				if (tested.keepsVersion === true) assert.equal(textOf(await reading), "first version");
				else await failsWith("ESTALE", reading);
				const opened = tested.open("changing.txt");
				assert.notEqual((await opened.stat("", noTimeout)).version, version);
				await opened.close();
				await source.close();
			},
		]),
	),
};

const directoryCases: Readonly<Record<string, Case>> = {
	async "lists folders"(tested) {
		const source = tested.open("");
		const found = await source.list("", noTimeout);
		const kinds = Object.fromEntries(found.map(({ name, kind, size }) => [name, `${kind} ${size}`]));
		assert.deepEqual([kinds["digits.txt"], kinds["inner folder"]], ["file 10", "folder 0"]);
		if (tested.hasNoLinks !== true)
			assert.deepEqual([kinds["inside.txt"], kinds["outside.txt"]], ["file 10", "other 0"]);
		const digits = found.find(({ name }) => name === "digits.txt");
		assert.deepEqual(digits, { name: "digits.txt", ...(await source.stat("digits.txt", noTimeout)) });
		assert.equal((await source.stat("inner folder", noTimeout)).kind, "folder");
		const inner = await source.list("inner folder", noTimeout);
		assert.deepEqual(
			inner.map(({ name }) => name),
			["grün & 100%.txt"],
		);
		await failsWith("ENOTDIR", source.list("digits.txt", noTimeout));
		await failsWith("ENOENT", source.list("none", noTimeout));
	},
	async "never leaves its folder"(tested) {
		const source = tested.open("");
		const { version } = await source.stat("digits.txt", noTimeout);
		const paths = ["../secret.txt", "inner folder/../../secret.txt", "../offered-too.txt"];
		const links = ["outside.txt", "beside.txt", "up/secret.txt", "up"];
		for (const path of tested.hasNoLinks === true ? paths : [...paths, ...links]) {
			await failsWith("EACCES", source.stat(path, noTimeout), path);
			await failsWith("EACCES", source.read(path, { version, offset: 0, length: 5 }, noTimeout), path);
			await failsWith("EACCES", source.list(path, noTimeout), path);
		}
		if (tested.hasNoLinks === true) return;
		assert.equal(textOf(await source.read("inside.txt", { version, offset: 0, length: 3 }, noTimeout)), "012");
	},
};

const lastPart = (text: string) => ({ index: 0, offset: 0, bytes: new TextEncoder().encode(text) });

const writingCases: Readonly<Record<string, Case>> = {
	async "shows a file only when all of it is stored, also if each request comes twice"(tested, directory) {
		const source = tested.open("");
		const before = await source.list("", noTimeout);
		const draft = await source.writing!.begin("digits.txt", undefined, noTimeout);
		const first = { index: 0, offset: 0, bytes: new Uint8Array(draft.partLength(0)).fill(1) };
		for (const _ of [1, 2]) await draft.write(first, noTimeout);
		assert.deepEqual(await source.list("", noTimeout), before);
		const last = { ...lastPart("end"), index: 1, offset: first.bytes.length };
		await draft.store(last, noTimeout);
		const { version } = await draft.store(last, noTimeout);
		assert.equal(version, (await source.stat("digits.txt", noTimeout)).version);
		assert.ok((await readFile(join(directory, "digits.txt"))).equals(Buffer.concat([first.bytes, last.bytes])));
	},
	async "stores the file of the first of two writers, and leaves nothing of the other"(tested, directory) {
		const { writing } = tested.open("");
		const begin = () => writing!.begin("made/new", undefined, noTimeout);
		const [first, second] = [await begin(), await begin()];
		await first.store(lastPart("first"), noTimeout);
		await failsWith("ESTALE", second.store(lastPart("second"), noTimeout));
		await second.discard(noTimeout);
		await failsWith(
			"ESTALE",
			writing!.begin("made/new", null, noTimeout).then((draft) => draft.store(lastPart("third"), noTimeout)),
		);
		assert.deepEqual(
			[await readdir(join(directory, "made")), await readFile(join(directory, "made/new"), "utf8")],
			[["new"], "first"],
		);
	},
	async "makes, renames and removes, but nothing outside"(tested, directory) {
		const writing = tested.open("").writing!;
		await writing.check("", noTimeout);
		await writing.makeFolder("made", noTimeout);
		await failsWith("EEXIST", writing.makeFolder("made", noTimeout));
		await writing.rename("digits.txt", "made/moved", noTimeout);
		await failsWith("ENOTEMPTY", writing.remove("made", "folder", noTimeout));
		for (const path of tested.hasNoLinks === true ? ["../secret.txt"] : ["../secret.txt", "up/secret.txt"]) {
			await failsWith("EACCES", writing.begin(path, undefined, noTimeout), path);
			await failsWith("EACCES", writing.remove(path, "file", noTimeout), path);
			await failsWith("EACCES", writing.rename(path, "taken", noTimeout), path);
			await failsWith("EACCES", writing.rename("made/moved", path, noTimeout), path);
			await failsWith("EACCES", writing.makeFolder(`${path}.d`, noTimeout), path);
		}
		await writing.remove("made/moved", "file", noTimeout);
		await writing.remove("made", "folder", noTimeout);
		await failsWith("ENOENT", stat(join(directory, "made")));
	},
};

/** Creates a directory with files. Next to it there are secrets that the source must not return. */
async function makeDirectory(): Promise<string> {
	const outer = await mkdtemp(join(tmpdir(), "skein-source-"));
	const directory = join(outer, "offered");
	await mkdir(join(directory, "inner folder"), { recursive: true });
	await writeFile(join(directory, "digits.txt"), "0123456789");
	await writeFile(join(directory, "empty"), "");
	await writeFile(join(directory, "inner folder", "grün & 100%.txt"), "green");
	await writeFile(join(outer, "secret.txt"), "secret");
	await writeFile(join(outer, "offered-too.txt"), "secret");
	await symlink("../secret.txt", join(directory, "outside.txt"));
	await symlink("../offered-too.txt", join(directory, "beside.txt"));
	await symlink("..", join(directory, "up"));
	await symlink("digits.txt", join(directory, "inside.txt"));
	return directory;
}

/** Defines the conformance tests for a custom file source. */
export function sourceConformance({ describe, it }: TestRunner, name: string, options: SourceSuiteOptions): void {
	describe(`files of ${name}`, () => {
		for (const [behaviour, run] of Object.entries({
			...fileCases,
			...(options.hasFolders !== false && directoryCases),
			...(options.isWritable === true && writingCases),
		})) {
			it(behaviour, async () => {
				const directory = await makeDirectory();
				const tested = await options.start(directory);
				try {
					await run(tested, directory);
				} finally {
					await tested.close?.();
					await rm(join(directory, ".."), { recursive: true });
				}
			});
		}
	});
}
