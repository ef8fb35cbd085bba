// Lets another job act between two steps of a commit.
import { mkdtempSync, readdirSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, expect, it, vi } from "vitest";
import type { Job } from "../src/job/job.js";
import { OutputDirectory } from "../src/job/output-directory.js";
import { PartWriter } from "../src/job/part-writer.js";
import type { Pipeline } from "../src/job/pipeline.js";

const MARKER = ".skein-incomplete";
const { signal } = new AbortController();
const limits = { running: () => 1, signal };
const job = {
	signal,
	limits,
	summaryLimits: limits,
	own: (work: unknown) => work,
	refuseOnlyBadRows() {},
} as unknown as Job;
const sink = { format: "lines", options: {} } as const;
let path: string;
const at = (name: string): string => join(path, name);

beforeEach(() => {
	path = mkdtempSync(join(tmpdir(), "skein-parts-"));
	for (const name of [".skein-writer-other", ".skein-new-000002.other", "part-000001.txt"]) writeFileSync(at(name), "");
});
afterEach(() => rmSync(path, { recursive: true }));

/** Writes one part, and calls `interfere` just before the job removes the named file. */
async function commit(name: string, interfere: (directory: OutputDirectory) => unknown): Promise<void> {
	const directory = await OutputDirectory.open(job, `file:${path}/`, sink);
	await directory.list();
	const remove = directory.remove.bind(directory);
	directory.remove = async (names) => {
		if (names.includes(name)) await interfere(directory);
		return remove(names);
	};
	const record = { version: 1, code: "", inputs: "", id: directory.id, replaces: true };
	const writer = new PartWriter(job, directory, { sink, resume: false, record });
	await writer.write({ setTotal() {} } as unknown as Pipeline, []);
	await writer.commit();
	await directory.close();
}

it("removes a part that the earlier job renames during the takeover", async () => {
	await commit(".skein-new-000002.other", () => renameSync(at(".skein-new-000002.other"), at("part-000002.txt")));
	expect(readdirSync(path)).toEqual(["part-000000.txt"]);
});

it("does not rely on a hidden part that the run which it continues may still rename (W1)", async () => {
	const directory = await OutputDirectory.open(job, `file:${path}/`, sink);
	await directory.list();
	const record = { version: 1, code: "", inputs: "", id: "other", replaces: false };
	const writer = new PartWriter(job, directory, { sink, resume: true, record, resumed: await directory.takeOver() });
	const process = vi.fn<Pipeline["process"]>(async () => []);
	await writer.write({ setTotal() {}, process } as unknown as Pipeline, Array(3).fill({}));
	expect(process.mock.calls.map(([, outputOf]) => outputOf(""))).toMatchObject(
		[0, 2].map((n) => ({ address: `${directory.address}.skein-new-00000${n}.${directory.id}` })),
	);
});

it("marks the directory if it may have removed parts of a later job that has finished (W6)", async () => {
	const finishLaterJob = (directory: OutputDirectory) => directory.close().then(() => rmSync(at(MARKER)));
	await expect(commit("part-000001.txt", finishLaterJob)).rejects.toThrow("another job");
	expect(readdirSync(path)).toContain(MARKER);
});

it("fails, and marks the directory, if the earlier job has removed one of its parts (W6)", async () => {
	await expect(commit(MARKER, () => rmSync(at("part-000000.txt")))).rejects.toThrow("another job");
	expect(readdirSync(path)).toContain(MARKER);
});

it("removes a part that a copy of the earlier job adds during the commit (W7)", async () => {
	let copies = 1;
	await commit(MARKER, () => copies-- > 0 && writeFileSync(at("part-000002.txt"), ""));
	expect(readdirSync(path)).toEqual(["part-000000.txt"]);
});

it("names a part that it has renamed after a takeover, and does not mark the output, which may be good (W7)", async () => {
	const directory = await OutputDirectory.open(job, `file:${path}/`, sink);
	await directory.close();
	const renaming = directory.rename([[".skein-new-000002.other", "part-000002.txt"]]);
	await expect(renaming).rejects.toThrow(/another job.*part-000002\.txt/);
	expect(readdirSync(path)).not.toContain(MARKER);
});
