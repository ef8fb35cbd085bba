import { serveMemoryBucket } from "@skein/testkit";
import { afterEach, expect, it, onTestFinished, vi } from "vitest";
import { abortUploads, renameFile, UploadAborter } from "../src/index.js";

afterEach(() => vi.unstubAllEnvs());

it("an overloaded store does not count as one that cannot list uploads", async () => {
	const bucket = await serveMemoryBucket({ onTestFinished, stubEnv: vi.stubEnv });
	bucket.respond = (_request, _body, response) => response.writeHead(503, { "retry-after": "3600" }).end();
	const aborter = new UploadAborter(async () => undefined);
	await expect(abortUploads("s3://bucket/a", aborter, {})).rejects.toThrow("503");
	expect(aborter.problem).toBeUndefined();
});

it("the guard runs after the last page and before the first abort, and uploads to other keys stay", async () => {
	const bucket = await serveMemoryBucket({ onTestFinished, stubEnv: vi.stubEnv });
	const uploads = [
		["a", 1],
		["a", 2],
		["ab", 3],
	];
	const events: unknown[] = [];
	bucket.refuse = ({ method, url }) => {
		const query = new URLSearchParams(url!.split("?")[1]);
		events.push(
			method === "GET" ? `list after ${query.get("key-marker")} ${query.get("upload-id-marker")}` : `${query}`,
		);
		if (method !== "GET") return 204;
		const [key, id] = uploads.shift()!;
		const upload = `<Upload><Key>${key}</Key><UploadId>${id}</UploadId></Upload>`;
		return `<ListMultipartUploadsResult><IsTruncated>${uploads.length > 0}</IsTruncated>${upload}</ListMultipartUploadsResult>`;
	};
	await abortUploads("s3://bucket/a", new UploadAborter(async () => void events.push("guard")), {});
	const pages = ["list after null null", "list after a 1", "list after a 2"];
	expect(events).toEqual([...pages, "guard", "uploadId=1", "uploadId=2"]);
});

it("no upload is aborted if the guard rejects", async () => {
	const bucket = await serveMemoryBucket({ onTestFinished, stubEnv: vi.stubEnv });
	const methods: unknown[] = [];
	bucket.refuse = ({ method }) => {
		methods.push(method);
		const upload = "<Upload><Key>a</Key><UploadId>1</UploadId></Upload>";
		return method === "GET" ? `<ListMultipartUploadsResult>${upload}</ListMultipartUploadsResult>` : 204;
	};
	const aborter = new UploadAborter(() => Promise.reject(new Error("a later writer has started")));
	await expect(abortUploads("s3://bucket/a", aborter, {})).rejects.toThrow("a later writer has started");
	expect(methods).toEqual(["GET"]);
});

it("the ranges of a copy cover a source that grew during the listing, in a store that ignores conditions", async () => {
	const bucket = await serveMemoryBucket({ onTestFinished, stubEnv: vi.stubEnv }, { a: "row" });
	bucket.sizes.set("a", 2 ** 30 + 1);
	bucket.refuse = ({ method, url }) => {
		if (method !== "GET" || !url!.includes("uploads=")) return undefined;
		bucket.sizes.set("a", 2 ** 30 + 2);
		return "<ListMultipartUploadsResult/>";
	};
	await renameFile("s3://bucket/", ["a", "b"], { aborter: new UploadAborter(async () => undefined) });
	expect(bucket.objects.get("b")?.body.toString()).toContain(`-${2 ** 30 + 1} `);
});
