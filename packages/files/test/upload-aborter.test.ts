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
		events.push(method === "GET" ? "list" : url!.split("?")[1]);
		if (method !== "GET") return 204;
		const [key, id] = uploads.shift()!;
		const upload = `<Upload><Key>${key}</Key><UploadId>${id}</UploadId></Upload>`;
		return `<ListMultipartUploadsResult><IsTruncated>${uploads.length > 0}</IsTruncated>${upload}</ListMultipartUploadsResult>`;
	};
	await abortUploads("s3://bucket/a", new UploadAborter(async () => void events.push("guard")), {});
	expect(events).toEqual(["list", "list", "list", "guard", "uploadId=1", "uploadId=2"]);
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
