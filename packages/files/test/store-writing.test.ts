// Tests what writes, edits, renames and removals do to the objects of a bucket.
import { brotliCompressSync, deflateRawSync, deflateSync, gzipSync } from "node:zlib";
import { createVirtualClock, noTimeout } from "@skein/testkit";
import { expect, it, vi } from "vitest";
import { fileError } from "../src/file-error.js";
import { MountMonitor } from "../src/mount/mount-monitor.js";
import { openTree } from "../src/mount/mounted-tree.js";
import { openFile } from "../src/open-file.js";
import { partLength } from "../src/store/store-draft.js";
import { StoreSource } from "../src/store/store-source.js";
import { removeFile } from "../src/write/remove-file.js";
import { renameFile } from "../src/write/rename-file.js";
import { writeFile } from "../src/write/write-file.js";
import { startMemoryBucket } from "./memory-bucket.js";

const PLAIN = { "content-type": "text/x-own", "x-amz-meta-by": "Ann" };
const ENCODED = { ...PLAIN, "content-encoding": "gzip" };

const openBucket = () =>
	openTree("s3://b", { write: true }, new MountMonitor({ folder: "/mnt", clock: createVirtualClock(), log: vi.fn() }));

type Mounted = ReturnType<typeof asMount>;

/** Makes the calls that a mount makes. */
function asMount() {
	const source = new StoreSource({ bucket: "b", key: "" }, { maxBytes: 0 });
	return {
		source,
		async rename(from: string, to: string) {
			await source.writing!.rename(from, to, noTimeout).finally(() => source.writing!.recoverRename!(from, noTimeout));
		},
		async save(path: string, bytes: Buffer) {
			const current = (await source.list("", noTimeout)).find(({ name }) => name === path);
			const draft = await source.writing!.begin(path, current?.version ?? null, noTimeout);
			await draft.store({ index: 0, offset: 0, bytes }, noTimeout);
		},
	};
}

it("a new object gets the content type of the option, or of its name", async () => {
	const bucket = await startMemoryBucket();
	await writeFile("s3://b/a.csv", "x", { contentType: "text/plain; charset=utf-8" });
	for (const key of ["b.CSV", "c.constructor", "json"]) await writeFile(`s3://b/${key}`, "x");
	expect(bucket.keys().map((key) => bucket.headersOf(key))).toEqual([
		{ "content-type": "text/plain; charset=utf-8" },
		{ "content-type": "text/csv" },
		{},
		{},
	]);
	await expect(writeFile("s3://b/a", "x", { contentType: "csv" })).rejects.toThrow("must be a media type");
});

it.each(["in place", "after truncating", "through a temporary file", "with a backup"])(
	"an edit %s keeps the headers, and the encoding only if the content has it",
	async (how) => {
		const [bucket, { save, rename }] = [await startMemoryBucket(), asMount()];
		bucket.put("a.txt", gzipSync("old"), ENCODED);
		for (const [bytes, headers] of [
			[gzipSync("new"), ENCODED],
			[Buffer.from("new"), PLAIN],
		] as const) {
			if (how === "after truncating") await save("a.txt", Buffer.alloc(0));
			if (how === "with a backup") await rename("a.txt", "a.txt~");
			if (how === "through a temporary file") await save("tmp", bytes).then(() => rename("tmp", "a.txt"));
			else await save("a.txt", bytes);
			expect(bucket.headersOf("a.txt")).toEqual(headers);
		}
	},
);

it.each([
	["br", brotliCompressSync],
	["deflate", deflateSync],
	["deflate", deflateRawSync],
	["gzip, aws-chunked", gzipSync],
])("an edit keeps the encoding %s only if the content has it", async (encoding, encode: (text: string) => Buffer) => {
	const [bucket, { save }] = [await startMemoryBucket(), asMount()];
	for (const text of ["new\n", Array.from({ length: 900 }, (_, i) => i ** 3).join()]) {
		bucket.put("a", "old", { "content-encoding": encoding });
		await save("a", encode(text));
		expect(bucket.headersOf("a")).toEqual({ "content-encoding": encoding });
		await save("a", Buffer.from(text));
		expect(bucket.headersOf("a")).toEqual({});
	}
});

it.each(["", "/x"])("the rename of a%s leaves a key that is rewritten meanwhile (R2)", async (rest) => {
	const bucket = await startMemoryBucket({ "a/x": "old" });
	bucket.refuse = () => void (bucket.objects.has("c/x") && bucket.objects.has("a/x") && bucket.put("a/x", "new"));
	using warn = vi.spyOn(process, "emitWarning").mockReturnValue();
	await asMount().rename(`a${rest}`, `c${rest}`);
	expect([...bucket.objects.values()].map(({ body }) => String(body))).toEqual(["new", "old"]);
	expect(warn).toHaveBeenCalledOnce();
});

it("a renamed object keeps its own headers, and one without any gets the type of its new name", async () => {
	const [bucket, { save, rename }] = [await startMemoryBucket(), asMount()];
	await save("a.part", Buffer.from("x"));
	await rename("a.part", "a.html");
	expect(bucket.headersOf("a.html")).toEqual({ "content-type": "text/html" });
	await writeFile("s3://b/own", "x", { contentType: "text/x-own" });
	await rename("own", "a.html");
	expect(bucket.headersOf("a.html")).toEqual({ "content-type": "text/x-own" });
});

it("a renamed directory keeps all keys and headers, and loses nothing if a copy fails (R1)", async () => {
	const [bucket, { rename }] = [
		await startMemoryBucket({ a: "", "a//odd": "x", "a/none/": "", "ab/x": "x" }),
		asMount(),
	];
	bucket.put("a/huge", "x", ENCODED);
	bucket.sizes.set("a/huge", 5 * 2 ** 30 + 1);
	await expect(rename("a", "ab")).rejects.toThrow("ENOTEMPTY");
	await rename("a", "c");
	const moved = ["c", "c//odd", "c/huge", "c/none/"];
	expect([bucket.keys(), bucket.headersOf("c/huge")]).toEqual([["ab/x", ...moved], ENCODED]);
	expect(String(bucket.objects.get("c/huge")?.body)).toMatch(
		/^bytes=0-1073741823 (\S+ ){4}bytes=5368709120-5368709120 $/,
	);
	bucket.refuse = ({ url }) => (url!.endsWith("d/huge") ? 403 : undefined);
	await expect(rename("c", "d")).rejects.toThrow("s3://b/c was not renamed");
	expect(bucket.keys("c")).toEqual(moved);
});

it.each([
	[/PUT .*c\/2/, [], undefined],
	[/DELETE .*a\/2/, [], undefined],
	[/DELETE/, ["c/1", "c/2", "c/3"], "s3://b/a has all files"],
])("a mount rolls back the rename of a directory if %s is denied (R3)", async (denied, left, warning) => {
	const bucket = await startMemoryBucket({ "a/": "", "a/1": "1", "a/2": "2", "a/3": "3", "c/": "" });
	const before = bucket.keys();
	const tree = await openBucket();
	bucket.refuse = ({ method, url }) => (denied.test(`${method} ${url}`) ? 403 : undefined);
	using warn = vi.spyOn(process, "emitWarning").mockReturnValue();
	await expect(tree.writing!.rename("a", "c").finally(tree.close)).rejects.toThrow("s3://b/a was not renamed");
	expect(bucket.keys()).toEqual([...before, ...left]);
	expect(warn.mock.calls[0]?.[0]).toEqual(warning && expect.stringContaining(warning));
});

it("a rename is finished if one of its deletions got no response (R4)", async () => {
	const [bucket, tree] = [await startMemoryBucket({ "a/1": "1", "a/2": "2" }), await openBucket()];
	const statuses = [504, 403];
	bucket.refuse = ({ method, url }) => (method === "DELETE" && url!.endsWith("a/2") ? statuses.shift() : undefined);
	await tree.writing!.rename("a", "c").finally(tree.close);
	expect(bucket.keys()).toEqual(["c/1", "c/2"]);
});

it.each([
	[/PUT .*c\/2/, "c/2", ["a/1", "a/2", "c/2"]],
	[/DELETE .*a\/2/, "c/1", ["a/2", "c/1", "c/2"]],
])("after %s is denied, what another client has written to %s stays there", async (denied, key, keys) => {
	const [bucket, { rename }] = [await startMemoryBucket({ "a/1": "1", "a/2": "2" }), asMount()];
	bucket.refuse = ({ method, url }) => (denied.test(`${method} ${url}`) && bucket.put(key, "new") ? 403 : undefined);
	using warn = vi.spyOn(process, "emitWarning").mockReturnValue();
	await expect(rename("a", "c")).rejects.toThrow("EACCES");
	expect([bucket.keys(), warn.mock.calls.length]).toEqual([keys, 1]);
});

it("a directory of a mount has a recent time, which changes with its entries", async () => {
	await startMemoryBucket({ "a/1": "1" });
	const tree = await openBucket();
	using now = vi.spyOn(Date, "now").mockReturnValue(1_000);
	expect(await tree.list("")).toMatchObject([{ modified: 1_000 }]);
	now.mockReturnValue(2_000);
	expect(await tree.stat("a")).toMatchObject({ modified: 1_000 });
	await tree.writing!.remove("a/1", "file");
	expect(await tree.stat("a").finally(tree.close)).toMatchObject({ modified: 2_000 });
});

it("a directory with keys that a mount cannot show causes a warning, and is not removed", async () => {
	await startMemoryBucket({ "a//odd": "x" });
	const { source } = asMount();
	using warn = vi.spyOn(process, "emitWarning").mockReturnValue();
	expect(await source.list("a", noTimeout)).toEqual([]);
	expect(warn.mock.calls).toEqual([[expect.stringContaining("s3://b/a//"), "SkeinWarning"]]);
	await expect(source.writing!.remove("a", "folder", noTimeout)).rejects.toThrow("ENOTEMPTY");
});

it.each([1, 8 * 2 ** 20 + 1])("a store that rejects conditions takes %i bytes, with one warning", async (size) => {
	const bucket = await startMemoryBucket();
	bucket.refuse = ({ headers }) => ((headers["if-match"] ?? headers["if-none-match"]) ? 501 : undefined);
	using warn = vi.spyOn(process, "emitWarning").mockReturnValue();
	await writeFile("s3://b/a.csv", new Uint8Array(size));
	expect([bucket.objects.get("a.csv")?.body.length, bucket.headersOf("a.csv")]).toEqual([
		size,
		{ "content-type": "text/csv" },
	]);
	await writeFile("s3://b/a.csv", "again");
	expect(warn.mock.calls).toEqual([[expect.stringContaining("conditional writes"), "SkeinWarning"]]);
});

it("the later of two writers fails even if the store ignores conditions", async () => {
	await startMemoryBucket();
	const late = await openFile("s3://b/a", "w");
	await writeFile("s3://b/a", "first");
	await expect(late.close()).rejects.toMatchObject({ code: "SKEIN_FILES_CHANGED" });
});

it("parts have one size if the file's size is known or the store is R2, and otherwise reach 2.4 TiB", () => {
	const parts = (size?: number, url = "") => Array.from({ length: 10_000 }, (_, index) => partLength(index, size, url));
	expect(new Set(parts(2 ** 40))).toEqual(new Set([105 * 2 ** 20]));
	expect(new Set(parts(undefined, "https://id.r2.cloudflarestorage.com/b/")).size).toBe(1);
	expect(parts().reduce((sum, length) => sum + length)).toBeGreaterThan(2.4 * 2 ** 40);
});

it("removeFile leaves no marker, and fails for a directory or a missing key", async () => {
	const bucket = await startMemoryBucket({ "a/x": "x" });
	await expect(removeFile("s3://b/a")).rejects.toMatchObject({ code: "SKEIN_FILES_KIND" });
	await removeFile("s3://b/a/x");
	expect(bucket.keys()).toEqual([]);
	await expect(removeFile("s3://b/a/x")).rejects.toMatchObject({ code: "SKEIN_FILES_MISSING" });
	await removeFile("s3://b/a/x", { force: true });
});

it("renameFile succeeds if an attempt that seemed to fail has renamed the file", async () => {
	const bucket = await startMemoryBucket({ "d/a": "x" });
	const spy = vi.spyOn(Object.getPrototypeOf(asMount().source.writing), "rename").mockImplementation(async () => {
		spy.mockRestore();
		await asMount().rename("d/a", "d/b");
		throw fileError("EIO", "the response was lost", undefined, { retryIn: 0 });
	});
	await renameFile("s3://b/d/", ["a", "b"], {});
	expect(bucket.keys()).toEqual(["d/b"]);
	await expect(renameFile("s3://b/d/", ["a", "b"], {})).rejects.toThrow("ENOENT");
});

it("mkdir, rmdir and rename succeed although the response to a change is lost", async () => {
	const [bucket, { source, rename }] = [await startMemoryBucket({ "a/x": "x" }), asMount()];
	const lost = new Set(["PUT d/", "DELETE d/", "DELETE a/x", "PUT a/"]);
	bucket.refuse = ({ method, url, socket }) =>
		void (lost.delete(`${method} ${url!.split("/b/")[1]}`) && socket.destroy());
	await source.writing!.makeFolder("d", noTimeout);
	await source.writing!.remove("d", "folder", noTimeout);
	await rename("a/x", "y");
	expect([bucket.keys(), lost.size]).toEqual([["a/", "y"], 0]);
});

it.each([
	["removal of a file", ({ source }: Mounted) => source.writing!.remove("a/b/x", "file", noTimeout), []],
	["rename of a file", ({ rename }: Mounted) => rename("a/b/x", "y"), ["y"]],
	["rename of a directory", ({ rename }: Mounted) => rename("a/b", "c"), ["c/x"]],
])("the %s succeeds with a warning if its parent's marker is denied", async (_, change, keys) => {
	const bucket = await startMemoryBucket({ "a/b/x": "x" });
	bucket.refuse = ({ method, url }) => (method === "PUT" && url!.endsWith("/") ? 403 : undefined);
	using warn = vi.spyOn(process, "emitWarning").mockReturnValue();
	await change(asMount());
	expect([bucket.keys(), warn.mock.calls]).toEqual([keys, [[expect.stringContaining("s3://b/a"), "SkeinWarning"]]]);
});

it.each([
	[[504, 412], "SKEIN_FILES_SOURCE"],
	[[412], "SKEIN_FILES_CHANGED"],
])("with write-only credentials, the statuses %j fail a write with %s", async (statuses, code) => {
	const bucket = await startMemoryBucket();
	bucket.refuse = ({ method }) => (method === "PUT" ? statuses.shift() : method === "HEAD" ? 403 : undefined);
	await expect(writeFile("s3://b/a", "x")).rejects.toMatchObject({ code });
});
