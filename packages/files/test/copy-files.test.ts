// Tests that a copy is complete, or names what is missing.
import * as fs from "node:fs";
import { tmpdir } from "node:os";
import { PassThrough } from "node:stream";
import { gzipSync } from "node:zlib";
import { platform, RESERVE, type SkeinError } from "@skein/kernel";
import { fileSources } from "@skein/runtime/seam";
import { beforeEach, expect, it, onTestFinished, vi } from "vitest";
import { LocalSource } from "../src/source/local-source.js";
import { type CopyProgress, copyFiles } from "../src/write/copy-files.js";
import { writeFile } from "../src/write/write-file.js";
import { startMemoryBucket } from "./memory-bucket.js";

let folder: string;
beforeEach(() => {
	folder = fs.mkdtempSync(`${tmpdir()}/skein-copy-`);
	return () => fs.rmSync(folder, { recursive: true });
});

const namesIn = (path: string) => fs.readdirSync(`${folder}/${path}`, { recursive: true }).sort();
const modeOf = (path: string): number => fs.statSync(`${folder}/${path}`).mode & 0o777;
const missingAfter = (copy: Promise<void>) =>
	copy.then(
		() => [],
		({ details }: SkeinError) => (details.missing as { address: string }[]).map(({ address }) => address),
	);

it("copies the keys that the destination can store, and names all others (C1)", async () => {
	const keys = ["../up", "both", "both/in", "data/", "logs//monday", "photos/cat"];
	const bucket = await startMemoryBucket({
		...Object.fromEntries(keys.map((key) => [`a/${key}`, key])),
		"a/photos": "",
		"a/none/": "",
	});
	const never = ["s3://b/a/../up", "s3://b/a/both", "s3://b/a/data/"];
	expect(await missingAfter(copyFiles("s3://b/a", `file:${folder}/c`))).toEqual([...never, "s3://b/a/logs//monday"]);
	expect(namesIn("")).toEqual(["c", "c/both", "c/both/in", "c/none", "c/photos", "c/photos/cat"]);
	expect(await missingAfter(copyFiles("s3://b/a", "s3://b/c"))).toEqual(never);
	expect(bucket.keys("c")).toEqual(["c/both/in", "c/logs//monday", "c/none/", "c/photos/cat"]);
	expect(await missingAfter(copyFiles(["s3://b/a/both", "s3://b/a/photos"], "s3://b/d/"))).toEqual(["s3://b/a/both/"]);
	expect(bucket.keys("d")).toEqual(["d/both", "d/photos/cat"]);
});

it("does not replace its own files on a disk that ignores letter case, and copies them all to other disks (C1)", async () => {
	const open = (address: string) =>
		new LocalSource(`${folder}/${address.slice("folded://".length).toLowerCase()}`, address);
	fileSources.define({ scheme: "folded", open });
	const keys = ["Docs/a", "README", "docs/a", "docs/b", "readme"];
	await startMemoryBucket(Object.fromEntries(keys.map((key) => [key, key])));
	const contents = (paths: readonly string[]) => paths.map((path) => fs.readFileSync(`${folder}/${path}`, "utf8"));
	for (const _ of ["into an empty directory", "over the earlier copy"]) {
		expect((await missingAfter(copyFiles("s3://b", "folded://usb/"))).sort()).toEqual([
			"s3://b/docs/a",
			"s3://b/readme",
		]);
		expect(contents(["usb/docs/a", "usb/readme", "usb/docs/b"])).toEqual(["Docs/a", "README", "docs/b"]);
		await copyFiles("s3://b", `file:${folder}/disk/`);
		expect(contents(keys.map((key) => `disk/${key}`))).toEqual(keys);
	}
});

it("does not replace its own files in one directory that ignores letter case (C1)", async () => {
	const pathOf = (address: string) =>
		address.slice("mixed://".length).replace(/(?<=\/docs\/).*/, (n) => n.toLowerCase());
	fileSources.define({ scheme: "mixed", open: (address) => new LocalSource(`${folder}/${pathOf(address)}`, address) });
	await startMemoryBucket({ "Docs/a": "first", "docs/A": "second", "docs/a": "third" });
	expect(await missingAfter(copyFiles("s3://b", "mixed://disk/"))).toEqual(["s3://b/docs/a"]);
	expect(fs.readFileSync(`${folder}/disk/docs/a`, "utf8")).toBe("second");
});

it("copies similar names to a disk that tells them apart, also on macOS", async () => {
	const real = { ...platform };
	onTestFinished(() => void Object.assign(platform, real));
	Object.assign(platform, { ignoresCase: true });
	// The files that exist make the copy list the directory, before and after it has added "bB".
	for (const name of ["a", "bb"]) fs.writeFileSync(`${folder}/${name}`, "old");
	const keys = ["A", "a", "BB", "bB", "bb"];
	await startMemoryBucket(Object.fromEntries(keys.map((key) => [key, key])));
	await copyFiles("s3://b", `file:${folder}/`);
	expect(keys.map((key) => fs.readFileSync(`${folder}/${key}`, "utf8"))).toEqual(keys);
});

it("continues after a file or a directory that it may not read (C2)", async () => {
	const bucket = await startMemoryBucket({ secret: "x", "secrets/a": "x", z: "x" });
	bucket.refuse = ({ url }) => (url!.includes("secret") ? 403 : undefined);
	expect(await missingAfter(copyFiles("s3://b", `file:${folder}`))).toEqual(["s3://b/secrets", "s3://b/secret"]);
	expect(namesIn("")).toEqual(["z"]);
});

it("stops trying when everything fails, and still names each file", async () => {
	const bucket = await startMemoryBucket(Object.fromEntries(Array.from({ length: 22 }, (_, i) => [i, "x"])));
	bucket.refuse = ({ method }) => (method === "HEAD" ? 400 : undefined);
	const copy = copyFiles("s3://b", `file:${folder}`);
	await expect(copy).rejects.toThrow(/22 entries are missing.*not attempted.*and 2 more$/s);
	expect(await missingAfter(copy)).toHaveLength(22);
});

it("keeps the headers and the bytes of an object in a bucket, and decompresses it for a disk", async () => {
	const bucket = await startMemoryBucket();
	const headers = {
		"content-type": "text/x-own",
		"content-encoding": "gzip",
		"cache-control": "no-cache",
		"x-amz-meta-by": "Ann",
	};
	bucket.put("a.txt", gzipSync("text"), headers);
	await copyFiles("s3://b/a.txt", "s3://b/b.txt");
	expect([bucket.headersOf("b.txt"), bucket.objects.get("b.txt")?.body]).toEqual([headers, gzipSync("text")]);
	const seen: CopyProgress[] = [];
	await copyFiles("s3://b/b.txt", `file:${folder}`, { onProgress: (progress) => seen.push(progress) });
	expect(fs.readFileSync(`${folder}/b.txt`, "utf8")).toBe("text");
	expect(seen.at(-1)).toEqual({ files: 1, totalFiles: 1, bytes: 4, totalBytes: 4 });
});

it("gives new files and directories the original's mode, and files also through a bucket", async () => {
	await startMemoryBucket();
	fs.mkdirSync(`${folder}/a`, 0o700);
	fs.mkdirSync(`${folder}/a/fixed`, 0o500);
	fs.writeFileSync(`${folder}/a/run`, "x", { mode: 0o500 });
	fs.writeFileSync(`${folder}/old`, "x", { mode: 0o600 });
	for (const to of [`file:${folder}/b/`, `file:${folder}/b/`, "s3://b"]) await copyFiles(`file:${folder}/a`, to);
	for (const name of ["new", "old"]) await copyFiles("s3://b/a/run", `file:${folder}/${name}`);
	expect(["b/a", "b/a/fixed", "b/a/run", "new", "old"].map(modeOf)).toEqual([0o700, 0o500, 0o500, 0o500, 0o600]);
});

it("copies the matches of a glob with their paths, and never two files to one name", async () => {
	await startMemoryBucket({ "a/1/x.csv": "1", "a/2/x.csv": "2", "a/2/x.txt": "3" });
	await copyFiles("s3://b/a/*/*.csv", `file:${folder}/c`);
	expect(namesIn("c")).toEqual(["1", "1/x.csv", "2", "2/x.csv"]);
	expect(await missingAfter(copyFiles(["s3://b/a/1/*", "s3://b/a/2/*"], "s3://b/c/"))).toEqual(["s3://b/a/2/x.csv"]);
	await expect(copyFiles("s3://b/*.none", "s3://b/c/")).rejects.toMatchObject({ code: "SKEIN_FILES_MISSING" });
	await expect(copyFiles("s3://b/a", "s3://b/c", { force: true } as never)).rejects.toThrow('unknown option "force"');
});

it("names a linked directory that a glob cannot search (C1)", async () => {
	fs.mkdirSync(`${folder}/a`);
	fs.symlinkSync("..", `${folder}/a/out`);
	expect(await missingAfter(copyFiles(`file:${folder}/a/**/*.csv`, `file:${folder}/b`))).toEqual([
		`file:${folder}/a/out`,
	]);
});

it("stores no unfinished file after an abort", async () => {
	fs.writeFileSync(`${folder}/a`, "x");
	const stop = new AbortController();
	const onProgress = ({ bytes }: CopyProgress) => bytes > 0 && stop.abort("stop");
	await expect(copyFiles(`file:${folder}/a`, `file:${folder}/b`, { signal: stop.signal, onProgress })).rejects.toBe(
		"stop",
	);
	expect(namesIn("")).toEqual(["a"]);
});

it("copies a directory that a glob matches with all its contents (C1)", async () => {
	await startMemoryBucket({ "a/1/.in/x": "1", "a/2": "2", "b/3": "3" });
	await copyFiles("s3://b/a/*", `file:${folder}`);
	expect(namesIn("")).toEqual(["1", "1/.in", "1/.in/x", "2"]);
});

it("names an object whose gzip encoding is truncated (C1)", async () => {
	const bucket = await startMemoryBucket();
	bucket.put("cut", gzipSync("some text").subarray(0, 15), { "content-encoding": "gzip" });
	expect(await missingAfter(copyFiles("s3://b", `file:${folder}`))).toEqual(["s3://b/cut"]);
});

it("an abort ends a copy whose source does not respond", async () => {
	const stop = new AbortController();
	using _ = vi.spyOn(globalThis, "fetch").mockImplementation(() => new Promise(() => stop.abort("stop")));
	const copy = copyFiles("http://127.0.0.1/a", `file:${folder}`, { signal: stop.signal, timeout: "1h" });
	await expect(copy).rejects.toBe("stop");
});

it("continues after a restart of the store", async () => {
	const bucket = await startMemoryBucket(Object.fromEntries([..."123456789"].map((name) => [`a/${name}`, name])));
	const refused = new Set(["/a/9", "/c/9"]);
	const send = fetch;
	using _ = vi.spyOn(globalThis, "fetch").mockImplementation(async (url, init) => {
		if (refused.delete(String(url).slice(-4))) throw Object.assign(new Error("refused"), { code: "ECONNREFUSED" });
		return send(url, init);
	});
	await copyFiles("s3://b/a", "s3://b/c");
	expect([bucket.keys("c").length, refused.size]).toEqual([9, 0]);
});

it("writeFile reserves its input at once, and releases it if the file cannot be opened", async () => {
	const release = vi.fn();
	const input = Object.assign(["x"], { [RESERVE]: vi.fn(() => [["x"], release]) });
	const written = expect(writeFile(`file:${folder}`, input)).rejects.toThrow("EISDIR");
	expect(input[RESERVE]).toHaveBeenCalled();
	await written;
	expect(release).toHaveBeenCalled();
});

it.each(["HEAD", "PUT"])("an abort ends a copy whose destination is down at %s", async (failing) => {
	const bucket = await startMemoryBucket({ a: "x" });
	const stop = new AbortController();
	bucket.refuse = ({ method, url }) => {
		if (method !== failing || !url!.endsWith("/c")) return undefined;
		stop.abort("stop");
		return 503;
	};
	await expect(copyFiles("s3://b/a", "s3://b/c", { signal: stop.signal, timeout: "1h" })).rejects.toBe("stop");
});

it("an abort ends writeFile while its input is silent", async () => {
	const stop = new AbortController();
	async function* input() {
		yield await new Promise<string>(() => stop.abort("stop"));
	}
	await expect(writeFile(`file:${folder}/a`, input(), { signal: stop.signal })).rejects.toBe("stop");
	expect(namesIn("")).toEqual([]);
});

const page = (content: string): string => `<ListBucketResult>${content}</ListBucketResult>`;
const EMPTY_PAGE = page("<NextContinuationToken>1</NextContinuationToken>");

it.each([
	["<Error><Code>AccessDenied</Code></Error>", "AccessDenied"],
	["<html>Log in</html>", "web page"],
	[page("<IsTruncated>true</IsTruncated>"), "no new page"],
	[EMPTY_PAGE, "no new page"],
])("fails if every listing is %s (C1)", async (body, message) => {
	(await startMemoryBucket()).refuse = () => body;
	await expect(copyFiles("s3://b", `file:${folder}`)).rejects.toThrow(message);
});

it.each([
	["a truncated listing", /list-type=2&prefix/, "<ListBucketResult><Contents>"],
	["an empty first page", /max-keys=1&prefix=a/, EMPTY_PAGE],
	["a HEAD without a size", /^HEAD.*a\/x/, ""],
	["an upload that was not started", /uploads=/, " "],
	["an upload that was not completed", /^POST.*uploadId/, " "],
])("a copy is whole after %s with status 200 (C1)", async (_, request, body) => {
	const size = request.source.includes("upload") ? 2 ** 23 + 1 : 1;
	const bucket = await startMemoryBucket({ "a/x": "x".repeat(size) });
	const bodies = [body];
	bucket.refuse = ({ method, url }) =>
		url!.endsWith("uploadId=") ? 400 : request.test(`${method} ${url}`) ? bodies.pop() : undefined;
	await copyFiles("s3://b/a", "s3://b/c");
	expect([bucket.objects.get("c/x")?.body.length, bodies]).toEqual([size, []]);
});

it("reads a file before the same copy replaces it", async () => {
	const names = [..."0123456789AB"];
	const texts = names.flatMap((name) => [
		[`-/${name}`, "outer"],
		[`-/-/${name}`, "inner"],
	]);
	const bucket = await startMemoryBucket(Object.fromEntries(texts));
	await copyFiles("s3://b/-/*", "s3://b");
	expect(["0", "-/0"].map((key) => String(bucket.objects.get(key)?.body))).toEqual(["outer", "inner"]);
});

it("names a directory that a glob matches if the copy is not recursive (C1)", async () => {
	await startMemoryBucket({ "a/1/x": "1", "a/2": "2" });
	expect(await missingAfter(copyFiles("s3://b/a/*", `file:${folder}`, { recursive: false }))).toEqual(["s3://b/a/1"]);
	expect(namesIn("")).toEqual(["2"]);
});

it.runIf(process.platform === "linux")("does not take a file of /proc for an empty one (C1)", async () => {
	await expect(copyFiles("file:/proc/self/comm", `file:${folder}`)).rejects.toThrow("generated by the kernel");
});

it("copies the bytes from a store that refuses HEAD, and reports the missing metadata", async () => {
	const bucket = await startMemoryBucket({ "a/x": "x" });
	bucket.refuse = ({ method, url }) => (method === "HEAD" && url!.endsWith("a/x") ? 403 : undefined);
	await expect(copyFiles("s3://b/a", "s3://b/c")).rejects.toThrow("copied without its content type");
	expect(String(bucket.objects.get("c/x")?.body)).toBe("x");
});

it("writeFile rejects with the error of a stream that fails before it is read", async () => {
	const input = new PassThrough();
	const written = writeFile(`file:${folder}/a`, input);
	input.emit("error", new Error("early"));
	await expect(written).rejects.toThrow("early");
	expect(namesIn("")).toEqual([]);
});

it("copies an object that its store decompresses", async () => {
	const bucket = await startMemoryBucket();
	bucket.put("a", gzipSync("plain"), { "content-encoding": "gzip", "content-type": "text/x-own" });
	bucket.refuse = ({ method, url }) => (method === "GET" && url!.endsWith("/b/a") ? "plain" : undefined);
	for (const to of ["s3://b/c", `file:${folder}/c`]) await copyFiles("s3://b/a", to);
	expect([bucket.objects.get("c")?.body, fs.readFileSync(`${folder}/c`)].map(String)).toEqual(["plain", "plain"]);
	expect(bucket.headersOf("c")).toEqual({ "content-type": "text/x-own" });
});

it("names a path in braces that does not exist (C1)", async () => {
	await startMemoryBucket({ "a/x": "x" });
	expect(await missingAfter(copyFiles("s3://b/a/{x,y}", `file:${folder}`))).toEqual(["s3://b/a/y"]);
	expect(await missingAfter(copyFiles("s3://b/{a,c}/*", `file:${folder}`))).toEqual(["s3://b/c/"]);
});
