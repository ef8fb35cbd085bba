import { once } from "node:events";
import { renameSync } from "node:fs";
import { createServer } from "node:http";
import { type AddressInfo, Socket } from "node:net";
import { gzipSync } from "node:zlib";
import { expect, it, onTestFinished, vi } from "vitest";
import { filesOf } from "../../src/formats/addresses.js";
import { createSource } from "../../src/formats/options.js";
import { partitionsOf } from "../../src/formats/partitions.js";
import { readPartition } from "../../src/formats/read-partition.js";
import { collect } from "../../src/job/map-in-order.js";
import { read, signal, useScratchFiles } from "./scratch-files.js";

const { save } = useScratchFiles();
const CHANGED = { code: "SKEIN_FILES_CHANGED" };

/** Reads the file, and returns a function that reads its last partition again. */
async function plan(address: string, partitionBytes = 99): Promise<() => Promise<unknown[][]>> {
	const partition = (await read("lines", address, { partitionBytes })).partitions.at(-1)!;
	return () => collect(readPartition(createSource("lines", address), partition, { signal, onBadRow() {} }));
}

/** Serves one file, which is also the only object of any bucket. */
async function serve(headers: Record<string, string>, hasRanges: boolean) {
	const body = "content-encoding" in headers ? gzipSync("a\nb\n") : Buffer.from("a\nb\n");
	const server = createServer(({ url, headers: { range } }, response) => {
		const [start = 0, end = 0] = range?.match(/\d+/g)?.map(Number) ?? [];
		const entry = `<Key>a</Key><Size>${body.length}</Size><ETag>${headers.etag}</ETag>`;
		response.setHeader("connection", "close");
		if (url!.includes("list-type")) response.end(`<ListBucketResult><Contents>${entry}</Contents></ListBucketResult>`);
		else if (!hasRanges) response.writeHead(200, headers).end(body);
		else
			response
				.writeHead(206, { ...headers, "content-range": `bytes ${start}-${end}/4` })
				.end(body.subarray(start, end + 1));
	});
	await once(server.listen(0, "127.0.0.1"), "listening");
	onTestFinished(() => void server.close());
	const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
	vi.stubEnv("AWS_ENDPOINT_URL", url);
	vi.stubEnv("AWS_ACCESS_KEY_ID", "test");
	vi.stubEnv("AWS_SECRET_ACCESS_KEY", "test");
	vi.stubEnv("AWS_EC2_METADATA_DISABLED", "true");
	return url;
}

it.each([
	["a split file that has grown", 2, (path: string) => save("longer\n", path)],
	["a whole file that has shrunk", 9, (path: string) => save("", path)],
	["a whole file that a larger one has replaced", 9, (path: string) => renameSync(save("longer\n"), path)],
])("refuses %s", async (_, partitionBytes, change) => {
	const path = save("a\nb\n");
	const readAgain = await plan(path, partitionBytes);
	change(path);
	await expect(readAgain()).rejects.toMatchObject(CHANGED);
});

it("reads a small log that has grown, with a warning", async () => {
	using warn = vi.spyOn(process, "emitWarning").mockImplementation(() => undefined);
	const path = save("a\n");
	const readAgain = await plan(path);
	save("a\nb\n", path);
	expect((await readAgain()).flat()).toEqual(["a", "b"]);
	expect(warn).toHaveBeenCalledOnce();
});

it("refuses a large file that is replaced between its listing and its split", async () => {
	const path = save("a\nb\n");
	const source = createSource("lines", path);
	async function* files() {
		const listed = await collect(filesOf(source, signal));
		renameSync(save("longer\n"), path);
		yield* listed;
	}
	await expect(collect(partitionsOf(source, { partitionBytes: 2, signal, files: files() }))).rejects.toMatchObject(
		CHANGED,
	);
});

it.each([
	["a small web file", undefined, true, {}],
	["a web file without ranges", undefined, false, {}],
	["an object", "s3://bucket/", true, {}],
	["a compressed object", "s3://bucket/", false, { "content-encoding": "gzip" }],
])("refuses %s of which only the ETag has changed", async (_, address, hasRanges, more) => {
	const headers = { etag: '"one"', ...more };
	const url = await serve(headers, hasRanges);
	const readAgain = await plan(address ?? url);
	headers.etag = '"two"';
	await expect(readAgain()).rejects.toMatchObject(CHANGED);
});

it("reads a generated response whole, whatever its weak ETag is", async () => {
	const headers = { etag: 'W/"one"' };
	const readAgain = await plan(await serve(headers, false), 2);
	headers.etag = 'W/"two"';
	expect((await readAgain()).flat()).toEqual(["a", "b"]);
});

it("retries an unreachable server only if it has listed the file", async () => {
	const url = await serve({ etag: '"one"' }, false);
	const readAgain = await plan(url);
	const refused = Object.assign(new Error("refused"), { code: "ECONNREFUSED" });
	using connect = vi.spyOn(Socket.prototype, "connect");
	const refuseOnce = () =>
		connect.mockImplementationOnce(function (this: Socket) {
			setImmediate(() => this.destroy(refused));
			return Object.assign(this, { connecting: true });
		});
	refuseOnce();
	await expect(read("lines", url)).rejects.toThrow("refused");
	refuseOnce();
	expect((await readAgain()).flat()).toEqual(["a", "b"]);
});
