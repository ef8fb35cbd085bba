// Lets another job, a user or a failure act between two steps of a writer.
import { mkdtempSync, readdirSync, readFileSync, renameSync, rmSync, truncateSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Readable } from "node:stream";
import { afterEach, beforeEach, describe, expect, it, vi } from "vitest";
import type { Sink } from "../src/formats/format.js";
import { createSource } from "../src/formats/options.js";
import { partitionsOf } from "../src/formats/partitions.js";
import { readPartition } from "../src/formats/read-partition.js";
import { writeRows } from "../src/formats/write-rows.js";
import type { Job } from "../src/job/job.js";
import { collect } from "../src/job/map-in-order.js";
import { OutputDirectory } from "../src/job/output-directory.js";
import { PartWriter } from "../src/job/part-writer.js";
import { numbered, type Pipeline } from "../src/job/pipeline.js";
import { RECORD_NAME } from "../src/job/resume-record.js";
import type { Output, Task, TaskResult } from "../src/task/task.js";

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
afterEach(() => {
	vi.restoreAllMocks();
	rmSync(path, { recursive: true });
});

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
	for (const number of ["000001", "000002"]) writeFileSync(at(`.skein-size-${number}.0`), "");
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

it("fails if it has renamed a part after a takeover, and does not mark the output, which may be good (W7)", async () => {
	const directory = await OutputDirectory.open(job, `file:${path}/`, sink);
	await directory.close();
	const renaming = directory.rename([[".skein-new-000002.other", "part-000002.txt"]]);
	await expect(renaming).rejects.toThrow("another job");
	expect(readdirSync(path)).not.toContain(MARKER);
});

/** A pipeline whose one partition has these results. */
const giving = (results: readonly unknown[][]) =>
	({
		setTotal() {},
		process: (_: unknown, outputOf: (suffix: string) => Output & { kind: "file" }) =>
			Promise.all(
				results.map(async (rows, n) => {
					const suffix = n === results.length - 1 ? "" : `-0-${numbered(n)}`;
					const { sink, address } = outputOf(suffix);
					const file = rows.length > 0 ? await writeRows(sink, address, Readable.from([rows])) : undefined;
					return { suffix, file };
				}),
			),
	}) as unknown as Pipeline;

/** Continues the job whose record is in the directory, or begins one that replaces its parts. */
async function openResumable(sink: Sink, by = job): Promise<PartWriter> {
	const directory = await OutputDirectory.open(job, `file:${path}/`, sink);
	const resumed = (await directory.list()).has(RECORD_NAME) ? await directory.takeOver() : undefined;
	const record = resumed
		? JSON.parse(readFileSync(at(RECORD_NAME), "utf8"))
		: { version: 1, code: "", inputs: "", id: directory.id, replaces: true };
	return new PartWriter(by, directory, { sink, resume: true, record, resumed });
}

it("does not take an earlier part for one that was deleted after interrupted renames", async () => {
	writeFileSync(at("part-000000.txt"), "earlier\n");
	const first = await openResumable(sink);
	await first.write(giving([["new"]]), Array(1).fill({}));
	vi.spyOn(OutputDirectory.prototype, "rename").mockRejectedValueOnce(new Error("killed"));
	await expect(first.commit()).rejects.toThrow("killed");
	for (const name of readdirSync(path)) if (name.startsWith(".skein-new-")) rmSync(at(name));
	vi.spyOn(process, "emitWarning").mockImplementation(() => undefined);
	for (const row of ["new", "not computed"]) {
		const next = await openResumable(sink);
		await next.write(giving([[row]]), Array(1).fill({}));
		await next.commit();
		expect(readFileSync(at("part-000000.txt"), "utf8")).toBe("new\n");
	}
});

describe("a resumed partition with several parts", () => {
	/** Each letter is a part, and a dot is a result without rows. The job stops before its commit. */
	async function run(letters: string, replaces = false): Promise<PartWriter> {
		const directory = await OutputDirectory.open(job, `file:${at("out")}/`, sink);
		const resumed = (await directory.list()).size > 0 ? await directory.takeOver() : undefined;
		const record = { version: 1, code: "", inputs: "", id: "first", replaces };
		const writer = new PartWriter(job, directory, { sink, resume: true, record, resumed });
		await writer.write(giving([...letters].map((one) => (one === "." ? [] : [one]))), Array(1).fill({}));
		return writer;
	}
	async function finish(letters: string, replaces = false): Promise<string> {
		await (await run(letters, replaces)).commit();
		const parts = readdirSync(at("out")).filter((name) => name.startsWith("part-"));
		return parts.map((name) => readFileSync(at(`out/${name}`), "utf8").trim()).join("");
	}

	it("is skipped if all are there", async () => {
		await run("a.b.");
		expect(await finish("x")).toBe("ab");
	});

	it.each([
		["part-000000-0-000000.txt", false],
		[".skein-new-000000-0-000000.first", true],
	])("is written again if %s was deleted before the job finished", async (name, replaces) => {
		await run("ab", replaces);
		rmSync(at(`out/${name}`));
		expect(await finish("ab", replaces)).toBe("ab");
	});

	it.each([
		["part-000000-0-000000.txt", false],
		[".skein-new-000000-0-000000.first", true],
	])("does not mix two runs if the one that restores %s is interrupted", async (name, replaces) => {
		await run("ab", replaces);
		rmSync(at(`out/${name}`));
		vi.spyOn(OutputDirectory.prototype, "requireVisible").mockResolvedValueOnce().mockRejectedValueOnce("killed");
		await expect(run("xy", replaces)).rejects.toBe("killed");
		expect(await finish("xy", replaces)).toBe("xy");
	});

	it.each([
		["part-000000.txt", "a", false],
		["part-000000-0-000000.txt", "ab", false],
		[".skein-new-000000.first", "a", true],
		[".skein-new-000000-0-000000.first", "ab", true],
	])("is written again if %s has another size", async (name, letters, replaces) => {
		const warn = vi.spyOn(process, "emitWarning").mockReturnValue();
		for (const text of ["", "too long\n"]) {
			rmSync(at("out"), { recursive: true, force: true });
			await run(letters, replaces);
			writeFileSync(at(`out/${name}`), text);
			expect(await finish(letters, replaces)).toBe(letters);
		}
		expect(warn.mock.calls.join()).toContain(`${name} does not have the size`);
	});

	it("does not accept the size that a part had before it was written again", async () => {
		vi.spyOn(process, "emitWarning").mockReturnValue();
		await run("a");
		rmSync(at("out/part-000000.txt"));
		await run("€");
		truncateSync(at("out/part-000000.txt"), "a\n".length);
		expect(await finish("€")).toBe("€");
	});

	it("does not keep the last part of an earlier run if a later one has no rows for it", async () => {
		await run("ab");
		rmSync(at("out/part-000000-0-000000.txt"));
		await run("x.");
		expect(await finish("x.")).toBe("x");
	});

	it.each(["xy", "x"])("does not keep a part of an interrupted run that had more than %s", async (letters) => {
		await run("abc");
		rmSync(at("out/part-000000.txt"));
		await run(letters);
		expect(await finish(letters)).toBe(letters);
	});
});

describe("a Parquet part that lacks a column", () => {
	const sink = { format: "parquet", options: {} } as const;
	const results = [[{ a: 1 }, { a: 2 }], [{ a: 3, b: "x" }]];
	const widened = [
		{ a: 1, b: null },
		{ a: 2, b: null },
		{ a: 3, b: "x" },
	];
	async function run({ input, output }: Task): Promise<Partial<TaskResult>> {
		if (input.kind !== "files" || output.kind !== "file") throw new Error("unexpected task");
		const read = () => readPartition(input.source, input.partition, { signal, onBadRow() {} });
		// The result of the first attempt is lost.
		await writeRows(output.sink, output.address, read());
		return { file: await writeRows(output.sink, output.address, read()) };
	}
	const widening = { ...job, run } as unknown as Job;
	async function rowsOf(address: string): Promise<unknown[]> {
		const source = createSource("parquet", address);
		const rows: unknown[] = [];
		for await (const partition of partitionsOf(source, { partitionBytes: Infinity, signal }))
			rows.push(...(await collect(readPartition(source, partition, { signal, onBadRow() {} }))).flat());
		return rows;
	}

	it.each([false, true])("is widened by a retried task, and stays so (W1, replaces: %s)", async (replaces) => {
		const directory = await OutputDirectory.open(job, `file:${at("out")}/`, sink);
		const record = { version: 1, code: "", inputs: "", id: directory.id, replaces };
		const writer = new PartWriter(widening, directory, { sink, resume: false, record });
		await writer.write(giving(results), Array(1).fill({}));
		// A node that was given up finishes its attempt.
		await giving(results).process({} as never, (suffix) => ({
			kind: "file",
			sink,
			address: `${directory.address}.skein-new-000000${suffix}.${directory.id}`,
		}));
		await writer.commit();
		expect(await rowsOf(at("out/"))).toEqual(widened);
	});

	it("is not computed again by a job that resumes after it was widened", async () => {
		vi.spyOn(process, "emitWarning").mockImplementation(() => undefined);
		await (await openResumable(sink, widening)).write(giving(results), Array(1).fill({}));
		const next = await openResumable(sink, widening);
		await next.write(giving([[{ a: 0 }]]), Array(1).fill({}));
		await next.commit();
		expect(await rowsOf(at("*.parquet"))).toEqual(widened);
	});
});
