// Tests files in an archive, with a store that responds as Amazon documents it ("RestoreObject", "HeadObject").
import { mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { noTimeout } from "@skein/testkit";
import { afterAll, beforeAll, beforeEach, expect, it, vi } from "vitest";
import { openFile } from "../src/open-file.js";
import { StoreSource } from "../src/store/store-source.js";
import { copyFiles } from "../src/write/copy-files.js";
import { startObjectStore } from "./object-store.js";
import type { WebServer } from "./web-server.js";

const folder = mkdtempSync(join(tmpdir(), "skein-archive-"));
const ARCHIVES: Readonly<Record<string, object>> = {
	cold: { "x-amz-storage-class": "GLACIER" },
	deep: { "x-amz-storage-class": "INTELLIGENT_TIERING", "x-amz-archive-status": "DEEP_ARCHIVE_ACCESS" },
};
const orders: string[][] = [];
let isBack = false;
let store: WebServer;

beforeAll(async () => {
	mkdirSync(join(folder, "old"));
	for (const name of ["cold", "deep", "warm"]) writeFileSync(join(folder, "old", name), name);
	store = await startObjectStore(folder, {
		open: "old",
		trouble(request, response) {
			const [, key = "", query] = /^\/old\/(\w+)(\?.*)?$/.exec(request.url ?? "") ?? [];
			if (isBack || ARCHIVES[key] === undefined) return false;
			const ordered = orders.some(([name]) => name === key) ? { "x-amz-restore": 'ongoing-request="true"' } : {};
			const about = { "content-length": 4, etag: '"x"', date: "Tue, 01 Dec 2026 08:00:00 GMT" };
			if (request.method === "HEAD") response.writeHead(200, { ...about, ...ARCHIVES[key], ...ordered }).end();
			else if (request.method === "POST" && query === "?restore=")
				void text(request).then((body) => orders.push([key, body]) && response.writeHead(202).end());
			else response.writeHead(403).end("<Error><Code>InvalidObjectState</Code></Error>");
			return true;
		},
	});
	vi.stubEnv("AWS_ENDPOINT_URL", store.url);
});
afterAll(async () => {
	await store.close();
	rmSync(folder, { recursive: true });
});
beforeEach(() => {
	orders.length = 0;
	isBack = false;
});

it("an archived file is requested only with restore, and once; the error says when to retry", async () => {
	await expect(openFile("s3://old/cold")).rejects.toMatchObject({
		code: "SKEIN_FILES_ARCHIVED",
		message: expect.stringMatching(/archived \(GLACIER\).*costs money.*`restore: true`/),
	});
	expect(orders).toEqual([]);
	await expect(openFile("s3://old/cold", { restore: true })).rejects.toMatchObject({
		message: expect.stringContaining(
			"a restore has been requested; it will be available within 5 hours, at 2026-12-01T13:00Z",
		),
		details: { errno: "ENODATA", readyIn: 5 * 3_600_000 },
	});
	for (const restore of [true, false])
		await expect(openFile("s3://old/cold", { restore })).rejects.toThrow("a restore is already in progress");
	expect(orders).toEqual([["cold", expect.stringContaining("<Days>7</Days>")]]);
	isBack = true;
	expect((await openFile("s3://old/cold")).size).toBe(4);
});

it("in a directory it has its size, and only reading orders it", async () => {
	const source = new StoreSource({ bucket: "old", key: "" }, { maxBytes: 0, restore: true });
	const { size, version } = await source.stat("deep", noTimeout);
	expect([size, orders]).toEqual([4, []]);
	await expect(source.read("deep", { version, offset: 0, length: 4 }, noTimeout)).rejects.toThrow(
		"it will be available within 12 hours",
	);
	expect(orders).toEqual([["deep", expect.not.stringContaining("Days")]]);
});

it("a copy of a directory orders all of its files, and copies the others", async () => {
	const copying = copyFiles(["s3://old"], `file:${folder}/copy`, { recursive: true, restore: true });
	await expect(copying).rejects.toMatchObject({ code: "SKEIN_FILES_ARCHIVED" });
	expect([orders.map(([key]) => key).sort(), readdirSync(join(folder, "copy"))]).toEqual([["cold", "deep"], ["warm"]]);
});
