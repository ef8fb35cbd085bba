// Lets a copy of a superseded job end in a bucket after the renames of the job that has taken over (W7).
import { Readable } from "node:stream";
import { serveMemoryBucket } from "@skein/testkit";
import { afterEach, beforeEach, expect, it, onTestFinished, vi } from "vitest";
import { writeRows } from "../src/formats/write-rows.js";
import type { Job } from "../src/job/job.js";
import { OutputDirectory } from "../src/job/output-directory.js";
import { PartWriter } from "../src/job/part-writer.js";
import type { Pipeline } from "../src/job/pipeline.js";

const [PART, MARKER] = ["out/part-000000.txt", "out/.skein-incomplete"];
const { signal } = new AbortController();
const limits = { running: () => 1, signal };
const job = { signal, limits, summaryLimits: limits, own: (work: unknown) => work } as unknown as Job;
const sink = { format: "lines", options: {} } as const;

// This store lists no uploads, so each later job warns.
beforeEach(() => {
	const warn = vi.spyOn(process, "emitWarning").mockReturnValue();
	return () => warn.mockRestore();
});
afterEach(() => vi.unstubAllEnvs());

/** Writes one part with this row, up to the commit. Jobs with the same `id` continue each other. */
async function prepare(row: string, id?: string) {
	const directory = await OutputDirectory.open(job, "s3://bucket/out/", sink);
	const resumed = (await directory.list()).size > 0 && id !== undefined ? await directory.takeOver() : undefined;
	const record = { version: 1, code: "", inputs: "", id: id ?? directory.id, replaces: true };
	const writer = new PartWriter(job, directory, { sink, resume: id !== undefined, record, resumed });
	const process = async (_: unknown, outputOf: (suffix: string) => { address: string }) => {
		const file = await writeRows(sink, outputOf("").address, Readable.from([[row]]));
		return [{ suffix: "", file }];
	};
	await writer.write({ setTotal() {}, process } as unknown as Pipeline, Array(1).fill({}));
	return { directory, writer };
}

/** Stops the earlier job when the store has read the source of its copy. */
async function holdCopy(id?: string) {
	const bucket = await serveMemoryBucket({ onTestFinished, stubEnv: vi.stubEnv });
	const { writer } = await prepare("earlier", id);
	const respond = bucket.respond.bind(bucket);
	const held = new Promise<{ land(): void; reply(): void }>((resolve) => {
		bucket.respond = (request, body, response) => {
			if (request.method !== "PUT" || !request.url!.endsWith(PART)) return respond(request, body, response);
			bucket.respond = respond;
			const source = bucket.objects.get(bucket.keys("out/.skein-new-")[0]!)!;
			return resolve({ land: () => bucket.objects.set(PART, source), reply: () => response.end("<ETag>1</ETag>") });
		};
	});
	const committing = writer.commit();
	const { land, reply } = await held;
	async function endEarlierJob(): Promise<void> {
		reply();
		await expect(committing).rejects.toThrow("another job");
		await writer.abort();
	}
	const output = () => ({ part: bucket.objects.get(PART)?.body.toString(), isMarked: bucket.objects.has(MARKER) });
	return { land, endEarlierJob, output };
}

it("the later job fails if its part is overwritten during its commit", async () => {
	const { land, endEarlierJob, output } = await holdCopy();
	const { writer, directory } = await prepare("later");
	vi.spyOn(directory, "removeParts").mockImplementationOnce(async () => {
		land();
		await endEarlierJob();
	});
	await expect(writer.commit()).rejects.toMatchObject({ code: "SKEIN_FILES_CONFLICT" });
	expect(output()).toEqual({ part: undefined, isMarked: true });
});

it("the earlier job marks the directory if it has overwritten a part of finished output", async () => {
	const { land, endEarlierJob, output } = await holdCopy();
	await (await prepare("later")).writer.commit();
	land();
	await endEarlierJob();
	expect(output()).toEqual({ part: undefined, isMarked: true });
	expect(vi.mocked(process.emitWarning).mock.calls.join()).toMatch(/part-000000\.txt.*run that job again/);
});

it("the output stays complete if the copy came in time, even with the same rows", async () => {
	const { land, endEarlierJob, output } = await holdCopy();
	land();
	await (await prepare("earlier")).writer.commit();
	await endEarlierJob();
	expect(output()).toEqual({ part: "earlier\n", isMarked: false });
});

it("the output stays complete if the later job has resumed the earlier one", async () => {
	const { land, endEarlierJob, output } = await holdCopy("first");
	await (await prepare("not computed", "first")).writer.commit();
	land();
	await endEarlierJob();
	expect(output()).toEqual({ part: "earlier\n", isMarked: false });
});

it("a part keeps its rows in a store that takes a copy into an upload for an empty part", async () => {
	const bucket = await serveMemoryBucket({ onTestFinished, stubEnv: vi.stubEnv });
	const respond = bucket.respond.bind(bucket);
	bucket.respond = (request, body, response) => {
		if (request.url!.includes("partNumber=")) return response.writeHead(200, { etag: '"empty"' }).end();
		if (request.method !== "GET" || !request.url!.includes("uploads=")) return respond(request, body, response);
		return response.end("<ListMultipartUploadsResult></ListMultipartUploadsResult>");
	};
	await (await prepare("row")).writer.commit();
	expect(bucket.objects.get(PART)?.body.toString()).toBe("row\n");
});
