// Lets a copy of a killed job reach a real store after a later job has reported success (W8).
import { once } from "node:events";
import { createServer, request as forward, type IncomingMessage } from "node:http";
import type { AddressInfo } from "node:net";
import { Readable } from "node:stream";
import { buffer } from "node:stream/consumers";
import { findWriteId, listDirectory, renameFile, UploadAborter, writeFile } from "@skein/files";
import { type RealStore, startRealStore } from "@skein/testkit";
import { afterAll, afterEach, beforeAll, beforeEach, expect, it, onTestFinished, vi } from "vitest";
import { writeRows } from "../../src/formats/write-rows.js";
import type { Job } from "../../src/job/job.js";
import { OutputDirectory } from "../../src/job/output-directory.js";
import { PartWriter } from "../../src/job/part-writer.js";
import type { Pipeline } from "../../src/job/pipeline.js";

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

let store: RealStore;
let directoryName = "";
let lastDirectory = 0;
/** Returns the status or the body of a response that the store does not see, or undefined to pass the request on. */
let intercept: (request: IncomingMessage, send: () => Promise<unknown>) => Promise<number | string | undefined>;

beforeAll(async () => {
	store = await startRealStore();
	if (store.missing === undefined) await store.send("PUT", "/bucket");
});
afterAll(() => store.stop());
afterEach(() => vi.unstubAllEnvs());

beforeEach(async (context) => {
	if (store.missing !== undefined) context.skip(store.missing);
	directoryName = `a & b ${++lastDirectory}/`;
	intercept = async () => undefined;
	const proxy = createServer(async (request, response) => {
		const { method, headers, url } = request;
		const body = await buffer(request);
		async function send(): Promise<IncomingMessage> {
			const sent = forward(store.env.AWS_ENDPOINT_URL + url, { method, headers, agent: false }).end(body);
			return (await once(sent, "response"))[0];
		}
		const status = await intercept(request, send);
		if (typeof status === "string") return response.end(status);
		if (status !== undefined) return response.writeHead(status).end();
		const reply = await send();
		return reply.pipe(response.writeHead(reply.statusCode!, reply.headers));
	});
	await once(proxy.listen(0, "127.0.0.1"), "listening");
	onTestFinished(() => proxy.close().closeAllConnections());
	const AWS_ENDPOINT_URL = `http://127.0.0.1:${(proxy.address() as AddressInfo).port}`;
	for (const [name, value] of Object.entries({ ...store.env, AWS_ENDPOINT_URL, AWS_EC2_METADATA_DISABLED: "true" }))
		vi.stubEnv(name, value);
});

/** Writes one part for each row. Like a killed job, it does not clean up after a failure. */
async function write(rows: readonly string[]): Promise<void> {
	const directory = await OutputDirectory.open(job, `s3://bucket/${directoryName}`, sink);
	await directory.list();
	const record = { version: 1, code: "", inputs: "", id: directory.id, replaces: true };
	const writer = new PartWriter(job, directory, { sink, resume: false, record });
	const process = async (row: string, outputOf: (suffix: string) => { address: string }) => {
		const file = await writeRows(sink, outputOf("").address, Readable.from([[row]]));
		return [{ suffix: "", file }];
	};
	await writer.write({ setTotal() {}, process } as unknown as Pipeline, rows as never);
	await writer.commit();
	await directory.close();
}

const pathOf = (name: string): string => `/bucket/${directoryName.replace(/[ &]/g, encodeURIComponent)}${name}`;

async function readOutput(): Promise<Record<string, string>> {
	const output: Record<string, string> = {};
	for (const { name } of await listDirectory(`s3://bucket/${directoryName}`))
		output[name] = await (await store.send("GET", pathOf(name))).text();
	return output;
}

/**
 * Responds to the request that would make this part visible with an error, and returns a function that lets it take
 * effect after all. A store may have read the source of a plain copy long before it stores the result.
 */
function delayCopy(name: string, status: number): () => Promise<unknown> {
	let land: (() => Promise<unknown>) | undefined;
	intercept = async ({ method, headers, url }, send) => {
		if (land !== undefined || !url!.includes(name)) return undefined;
		if (method === "PUT" && url!.endsWith(name)) {
			const text = await (await store.send("GET", String(headers["x-amz-copy-source"]))).text();
			land = () => store.send("PUT", pathOf(name), text);
		} else if (method === "POST" && url!.includes("uploadId")) land = send;
		else return undefined;
		// The job does not get to abort its own upload.
		intercept = async ({ method, url }) => {
			if (method !== "DELETE" || !url!.includes("uploadId")) return undefined;
			intercept = async () => undefined;
			return 204;
		};
		return status;
	};
	return () => land!();
}

it.each([
	["overwrite", "part-000000.txt", ["earlier"]],
	["add", "part-000001.txt", ["earlier", "surplus"]],
	["empty", "part-000000.txt", []],
])("a late copy of a killed job does not %s a part of finished output", async (_, name, rows) => {
	const land = delayCopy(name, 409);
	await expect(write(rows)).rejects.toThrow("409");
	await write(["later"]);
	await land();
	expect(await readOutput()).toEqual({ "part-000000.txt": "later\n" });
});

it("a copy that its job has retried does not overwrite a part of the next job", async () => {
	const land = delayCopy("part-000000.txt", 503);
	await write(["earlier"]);
	await write(["later"]);
	await land();
	expect(await readOutput()).toEqual({ "part-000000.txt": "later\n" });
});

it("a job fails if its copy is aborted, also in a retry and with an earlier part in place", async () => {
	await write(["earlier"]);
	const statuses = [503];
	intercept = async ({ method, url }) => {
		if (method !== "POST" || !url!.includes("uploadId")) return undefined;
		await store.send("DELETE", url!);
		return statuses.shift();
	};
	await expect(write(["later"])).rejects.toThrow("aborted");
	expect(await readOutput()).toMatchObject({ "part-000000.txt": "earlier\n", ".skein-incomplete": "" });
});

it("a job fails if the retry of its copy gets a 404 without a code, although an earlier part is in place", async () => {
	await write(["earlier"]);
	const statuses = [503, 404];
	intercept = async ({ method, url }) =>
		method === "POST" && url!.includes("uploadId") ? statuses.shift() : undefined;
	await expect(write(["later"])).rejects.toMatchObject({ code: "SKEIN_FILES_CONFLICT" });
	expect(await readOutput()).toMatchObject({ "part-000000.txt": "earlier\n", ".skein-incomplete": "" });
});

it.each([
	["in its copy", [], []],
	["in the retry of its copy", [503], []],
	["while it stops the copies of a killed job", [], [".skein-new-000000.killed"]],
])("a job that is taken over %s does not abort the copy of the later job", async (_, statuses, hidden) => {
	await write(["old"]);
	for (const name of hidden) await store.send("PUT", pathOf(name), "killed");
	const [isStalled, mayContinue] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
	intercept = async ({ method, url }) => {
		if (method !== "GET" || !url!.includes("uploads=")) return undefined;
		if (statuses.length > 0) return statuses.shift();
		intercept = async ({ method, url }) => {
			if (method !== "POST" || !url!.includes("uploadId")) return undefined;
			mayContinue.resolve();
			await earlier;
			return undefined;
		};
		isStalled.resolve();
		await mayContinue.promise;
		return undefined;
	};
	const earlier = write(["earlier"]).catch((error: unknown) => error);
	await isStalled.promise;
	await write(["later"]);
	expect(await earlier).toMatchObject({ code: "SKEIN_FILES_CONFLICT" });
	expect(await readOutput()).toEqual({ "part-000000.txt": "later\n" });
});

it("a job warns of an open upload that it may not abort, and writes its output", async () => {
	await store.send("POST", `${pathOf("part-000000.txt")}?uploads=`);
	intercept = async ({ method, url }) => (method === "DELETE" && url!.includes("uploadId") ? 403 : undefined);
	using warn = vi.spyOn(process, "emitWarning").mockReturnValue();
	await write(["row"]);
	expect(await readOutput()).toEqual({ "part-000000.txt": "row\n" });
	expect(warn.mock.calls.join()).toMatch(/may still replace .*part-000000\.txt/);
});

it("a renamed part keeps the id of its write, and gets the type of its name", async () => {
	await write(["row"]);
	const { headers } = await store.send("HEAD", pathOf("part-000000.txt"));
	expect(headers.get("x-amz-meta-skein-write")).toMatch(/^[\w-]{36}$/);
	expect(headers.get("content-type")).toContain("text/plain");
});

it("an abortable rename also keeps the id of a file that has headers of its own", async () => {
	const directory = `s3://bucket/${directoryName}`;
	await writeFile(`${directory}a`, "row", { contentType: "text/x-own" });
	const id = await findWriteId(`${directory}a`, {});
	await renameFile(directory, ["a", "b"], { aborter: new UploadAborter(async () => undefined) });
	expect([id, await findWriteId(`${directory}b`, {})]).toEqual([expect.any(String), id]);
});

it("an abortable rename makes no more HEAD requests than a plain one", async () => {
	const directory = `s3://bucket/${directoryName}`;
	async function countHeads(name: string, aborter?: UploadAborter): Promise<number> {
		await writeFile(directory + name, "row");
		const methods: unknown[] = [];
		intercept = async ({ method }) => void methods.push(method);
		await renameFile(directory, [name, `${name}2`], { aborter });
		return methods.filter((method) => method === "HEAD").length;
	}
	expect(await countHeads("a", new UploadAborter(async () => undefined))).toBe(await countHeads("b"));
});

it("a source that is rewritten before its copy begins is still copied abortably, and is not removed", async () => {
	const directory = `s3://bucket/${directoryName}`;
	await writeFile(`${directory}a`, "row");
	intercept = async (request) => void (isListing(request) && (await store.send("PUT", pathOf("a"), "longer row")));
	const aborter = new UploadAborter(async () => undefined);
	using warn = vi.spyOn(process, "emitWarning").mockReturnValue();
	await renameFile(directory, ["a", "b"], { aborter });
	expect(await readOutput()).toEqual({ a: "longer row", b: "longer row" });
	expect((await store.send("HEAD", pathOf("b"))).headers.get("etag")).toMatch(/-1"$/);
	expect([aborter.problem, warn.mock.calls.join()]).toEqual([undefined, expect.stringContaining("was rewritten")]);
});

const isListing = ({ method, url }: IncomingMessage): boolean => method === "GET" && url!.includes("uploads=");
const listing = (content: string): string => `<ListMultipartUploadsResult>${content}</ListMultipartUploadsResult>`;
const openUpload = () => store.send("POST", `${pathOf("part-000000.txt")}?uploads=`);
const leaveClaim = () => store.send("PUT", pathOf(".skein-writer-killed"), "\n");

async function openUploads(): Promise<string[]> {
	const prefix = encodeURIComponent(`${directoryName}part-000000.txt`);
	const text = await (await store.send("GET", `/bucket?prefix=${prefix}&uploads=`)).text();
	return text.match(/<Upload>.*?<\/Upload>/g) ?? [];
}

it("a job aborts the uploads on all pages of the store's listing", async () => {
	for (let i = 0; i < 3; i++) await openUpload();
	intercept = async (request) =>
		isListing(request)
			? (await store.send("GET", request.url!.replace("prefix=", "max-uploads=1&$&"))).text()
			: undefined;
	await write(["row"]);
	expect(await openUploads()).toEqual([]);
});

it("the next page of uploads is requested with the decoded key and the id that the store names", async () => {
	const markers: unknown[] = [];
	const next = "<NextKeyMarker>a+%26</NextKeyMarker><NextUploadIdMarker>1&amp;2</NextUploadIdMarker>";
	intercept = async (request) => {
		if (!isListing(request)) return undefined;
		const query = new URLSearchParams(request.url!.split("?")[1]);
		markers.push([query.get("key-marker"), query.get("upload-id-marker")]);
		return listing(`<EncodingType>url</EncodingType><IsTruncated>${markers.length === 1}</IsTruncated>${next}`);
	};
	await write(["row"]);
	expect(markers).toEqual([
		[null, null],
		["a &", "1&2"],
	]);
});

it.each([
	["repeats its marker", (_: number) => "<NextUploadIdMarker>1</NextUploadIdMarker>", 2],
	["names no marker", (_: number) => "", 2],
	["never reaches the last page", (page: number) => `<NextUploadIdMarker>${page}</NextUploadIdMarker>`, 100],
])("a job aborts the uploads that it has found, and warns, if the store %s", async (_, marker, expected) => {
	await Promise.all([openUpload(), leaveClaim()]);
	const [upload] = await openUploads();
	let pages = 0;
	intercept = async (request) =>
		isListing(request) ? listing(`<IsTruncated>true</IsTruncated>${marker(++pages)}${upload}`) : undefined;
	using warn = vi.spyOn(process, "emitWarning").mockReturnValue();
	await write(["row"]);
	expect([pages, await openUploads()]).toEqual([expected, []]);
	expect(warn.mock.calls).toEqual([[expect.stringContaining("does not end"), "SkeinWarning"]]);
});

it.each([
	["status 500", 500],
	["status 503", 503],
	["an internal error with status 200", "<Error><Code>InternalError</Code></Error>"],
	["a truncated body", "<ListMultipartUploadsResult><IsTruncated>false</IsTruncated>"],
])("a listing of uploads is retried after %s", async (_, failure) => {
	await Promise.all([openUpload(), leaveClaim()]);
	const failures = [failure];
	intercept = async (request) => (isListing(request) ? failures.shift() : undefined);
	using warn = vi.spyOn(process, "emitWarning").mockReturnValue();
	await write(["row"]);
	expect([await openUploads(), warn.mock.calls]).toEqual([[], []]);
});

it.each([
	["lists no uploads", "GET", "uploads=", 501, "501"],
	["does not allow listing uploads", "GET", "uploads=", 403, "403"],
	["does not find the listing", "GET", "uploads=", 404, "404"],
	["lists uploads as a web page", "GET", "uploads=", "<!doctype html><html><p>Welcome</html>", "not a list"],
	["lists keys instead of uploads", "GET", "uploads=", "<ListBucketResult></ListBucketResult>", "not a list"],
	["lists uploads as an empty body", "GET", "uploads=", "", "not a list"],
	["lists an upload without its id", "GET", "uploads=", listing("<Upload><Key>a</Key></Upload>"), "not a list"],
	["refuses with status 200", "GET", "uploads=", "<Error><Code>NotImplemented</Code></Error>", "NotImplemented"],
	["has no multipart uploads", "POST", "uploads=", 501, "501"],
	["does not copy into an upload", "PUT", "partNumber=", 400, "400"],
	["takes a copy into an upload for a part that lacks its length", "PUT", "partNumber=", 411, "411"],
	["does not match the condition of a copy into an upload", "PUT", "partNumber=", 412, "412"],
])(
	"in a store that %s, only a job after an unfinished one warns, once",
	async (_, refused, query, response, reason) => {
		intercept = async ({ method, url }) => (method === refused && url!.includes(query) ? response : undefined);
		using warn = vi.spyOn(process, "emitWarning").mockReturnValue();
		await write(["first"]);
		await write(["second"]);
		expect([await readOutput(), warn.mock.calls]).toEqual([{ "part-000000.txt": "second\n" }, []]);
		await leaveClaim();
		await write(["a", "b"]);
		expect(await readOutput()).toEqual({ "part-000000.txt": "a\n", "part-000001.txt": "b\n" });
		expect(warn.mock.calls).toEqual([[expect.stringMatching(`may still change .*${reason}`), "SkeinWarning"]]);
	},
);

it("a job also warns after one that has failed, and has left only the marker", async () => {
	await store.send("PUT", pathOf(".skein-incomplete"), "");
	intercept = async (request) => (isListing(request) ? 501 : undefined);
	using warn = vi.spyOn(process, "emitWarning").mockReturnValue();
	await write(["row"]);
	expect(warn.mock.calls).toEqual([[expect.stringContaining("may still change"), "SkeinWarning"]]);
});

it("a job retries only its first listing if the store always responds with 500", async () => {
	await leaveClaim();
	await store.send("PUT", pathOf(".skein-new-000001.killed"), "killed");
	const listed: string[] = [];
	intercept = async (request) => {
		if (!isListing(request)) return undefined;
		listed.push(/part-\d+/.exec(request.url!)![0]);
		return 500;
	};
	using warn = vi.spyOn(process, "emitWarning").mockReturnValue();
	await write(["row"]);
	expect(await readOutput()).toEqual({ "part-000000.txt": "row\n" });
	expect([listed[1], listed.filter((name) => name === "part-000000")]).toEqual(["part-000001", ["part-000000"]]);
	expect(warn.mock.calls).toEqual([[expect.stringMatching(/may still change .*500/), "SkeinWarning"]]);
}, 60_000);
