// Tests what only S3-compatible stores do. The store listens on this machine's loopback address.

import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { noTimeout } from "@skein/testkit";
import { afterAll, afterEach, beforeEach, describe, expect, it, vi } from "vitest";
import { listDirectory } from "../src/list-directory.js";
import { openFile } from "../src/open-file.js";
import { fileInStore } from "../src/store/file-in-store.js";
import { StoreSource } from "../src/store/store-source.js";
import { KEY_ID, SECRET, signatureOf, startObjectStore } from "./object-store.js";
import { startWebServer } from "./web-server.js";

const folder = mkdtempSync(join(tmpdir(), "skein-store-"));
mkdirSync(join(folder, "photos"));
mkdirSync(join(folder, "open.data"));
writeFileSync(join(folder, "photos", "long"), Buffer.alloc(200_000, "0123456789"));
writeFileSync(join(folder, "open.data", "x"), "for all");
afterAll(() => rmSync(folder, { recursive: true }));

function use(variables: Readonly<Record<string, string | undefined>>): void {
	for (const [name, value] of Object.entries(variables)) vi.stubEnv(name, value);
}
beforeEach(() =>
	use({
		// Each test names its own store. None may ask Amazon's by mistake.
		AWS_ENDPOINT_URL: "none",
		AWS_REGION: undefined,
		AWS_ACCESS_KEY_ID: KEY_ID,
		AWS_SECRET_ACCESS_KEY: SECRET,
		AWS_SESSION_TOKEN: undefined,
	}),
);
afterEach(() => {
	vi.unstubAllEnvs();
});

it("the signature that the tests expect is that of Amazon's published example", () => {
	const headers = {
		host: "examplebucket.s3.amazonaws.com",
		range: "bytes=0-9",
		"x-amz-content-sha256": "e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855",
		"x-amz-date": "20130524T000000Z",
	};
	const request = { method: "GET", url: "/test.txt", headers, signed: Object.keys(headers), region: "us-east-1" };
	expect(signatureOf(request)).toBe("f0e8bdb87c964420e857bd35b5d6ed310bd44f0170aba48dd91039c6036bdb41");
});

it("only the range that is read is requested, with a signature", async () => {
	await using store = await startObjectStore(folder, { token: "a/token+=", region: "eu-west-1" });
	use({ AWS_ENDPOINT_URL: store.url, AWS_REGION: "eu-west-1", AWS_SESSION_TOKEN: "a/token+=" });
	await using file = await openFile("s3://photos/long", { block: "64Ki", limit: "1Mi" });
	expect([file.size, Buffer.from(await file.read(70_003, 5)).toString()]).toEqual([200_000, "34567"]);
	expect(store.asked).toEqual(["/photos/long bytes=0-0", "/photos/long bytes=65536-131071"]);
});

it.each(["my file.txt", "grün/日本.txt", "a+b c.txt", "what?#1.txt", "50%.txt", "a%20b.txt", "it's (1)!*&=@:,;~$.txt"])(
	"a key may be %j",
	async (key) => {
		mkdirSync(join(folder, "photos", key, ".."), { recursive: true });
		writeFileSync(join(folder, "photos", key), key);
		await using store = await startObjectStore(folder);
		use({ AWS_ENDPOINT_URL: store.url });
		await using file = await openFile(`s3://photos/${key}`);
		expect(Buffer.from(await file.read(0, 100)).toString()).toBe(key);
	},
);

it("directories of a bucket are listed, whatever is in their names, and as many keys as there are", async () => {
	const names = ["a+b c.txt", "grün & <1>.txt", "50%.txt", "a%20b.txt", "two\nlines"];
	for (const name of names) {
		mkdirSync(join(folder, "lists", "2026", name), { recursive: true });
		writeFileSync(join(folder, "lists", "2026", name, name), name);
		writeFileSync(join(folder, "lists", "2026", `${name}.gz`), "");
	}
	writeFileSync(join(folder, "lists", "2026.txt"), "beside");
	await using store = await startObjectStore(folder);
	use({ AWS_ENDPOINT_URL: store.url });
	expect((await listDirectory("s3://lists")).map(({ address, kind }) => [address, kind])).toEqual([
		["s3://lists/2026", "folder"],
		["s3://lists/2026.txt", "file"],
	]);
	const found = await listDirectory("s3://lists/2026/");
	expect(found.map(({ name }) => name)).toEqual(names.flatMap((name) => [name, `${name}.gz`]).sort());
	for (const { name, kind, address } of found.filter(({ kind }) => kind === "folder")) {
		await using file = await openFile(`${address}/${name}`);
		expect([kind, Buffer.from(await file.read(0, 100)).toString()]).toEqual(["folder", name]);
	}
	await expect(openFile("s3://lists/2026")).rejects.toMatchObject({ code: "SKEIN_FILES_KIND" });
	await expect(listDirectory("s3://lists/20")).rejects.toMatchObject({ code: "SKEIN_FILES_MISSING" });
	await expect(listDirectory("s3://none")).rejects.toThrow("there is no such bucket");
	const none = new StoreSource({ bucket: "none", key: "" }, { maxBytes: 0 });
	await expect(none.stat("", noTimeout)).rejects.toThrow("there is no such bucket");
});

it("without credentials, requests are not signed", async () => {
	await using store = await startObjectStore(folder, { open: "open.data" });
	use({ AWS_ENDPOINT_URL: store.url, AWS_ACCESS_KEY_ID: "", AWS_SECRET_ACCESS_KEY: undefined });
	await using file = await openFile("s3://open.data/x");
	expect(Buffer.from(await file.read(0, 100)).toString()).toBe("for all");
	await expect(openFile("s3://photos/long")).rejects.toMatchObject({
		code: "SKEIN_FILES_DENIED",
		message: expect.stringContaining("set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY"),
	});
});

it("a password in AWS_ENDPOINT_URL is refused, and not shown", async () => {
	await using store = await startObjectStore(folder);
	use({ AWS_ENDPOINT_URL: store.url.replace("//", "//ann:hidden@") });
	await expect(openFile("s3://photos/long")).rejects.toMatchObject({
		code: "SKEIN_FILES_INVALID",
		message: expect.not.stringContaining("hidden"),
	});
	expect(store.asked).toEqual([]);
});

describe("an error says what to change, and shows no secret:", () => {
	const wrong = "wrong/secret";
	it.each([
		["a missing key", "s3://photos/none", {}, "SKEIN_FILES_MISSING", "no such key"],
		["a missing bucket", "s3://none/long", {}, "SKEIN_FILES_MISSING", "no such bucket"],
		[
			"a wrong secret",
			"s3://photos/long",
			{ AWS_SECRET_ACCESS_KEY: wrong },
			"SKEIN_FILES_DENIED",
			"AWS_SECRET_ACCESS_KEY",
		],
		["an unknown key id", "s3://photos/long", { AWS_ACCESS_KEY_ID: "x" }, "SKEIN_FILES_DENIED", "AWS_ACCESS_KEY_ID"],
		["a wrong token", "s3://photos/long", { AWS_SESSION_TOKEN: wrong }, "SKEIN_FILES_DENIED", "AWS_SESSION_TOKEN"],
		[
			"another region",
			"s3://photos/long",
			{ AWS_REGION: "eu-west-1" },
			"SKEIN_FILES_DENIED",
			"AWS_REGION to us-east-1",
		],
		[
			"a broken token",
			"s3://photos/long",
			{ AWS_SESSION_TOKEN: `${wrong}\nx` },
			"SKEIN_FILES_INVALID",
			"AWS_SESSION_TOKEN",
		],
		["a broken store", "s3://photos/long", { AWS_ENDPOINT_URL: "none" }, "SKEIN_FILES_INVALID", "AWS_ENDPOINT_URL"],
		["a store that hangs up", "s3://photos/hang-up", {}, "SKEIN_FILES_SOURCE", "is not responding"],
	])("%s", async (_, address, variables, code, words) => {
		await using store = await startObjectStore(folder);
		use({ AWS_ENDPOINT_URL: store.url, ...variables });
		// Only a store that hangs up is retried until the timeout.
		const error: Error = await openFile(address, { timeout: code === "SKEIN_FILES_SOURCE" ? "5s" : "1m" }).then(
			() => expect.fail("it was opened"),
			(reason) => reason,
		);
		expect(error).toMatchObject({ code, message: expect.stringContaining(words) });
		for (let shown: unknown = error; shown instanceof Error; shown = shown.cause)
			for (const secret of [SECRET, wrong]) expect(`${shown.stack}`).not.toContain(secret);
	});
});

it("a store cannot send the signed request elsewhere", async () => {
	await using store = await startWebServer(folder, {
		ranges: true,
		answer({ url }, response) {
			if (url !== "/photos/moved") return false;
			response.writeHead(307, { location: "/photos/long" }).end();
			return true;
		},
	});
	use({ AWS_ENDPOINT_URL: store.url });
	await expect(openFile("s3://photos/moved")).rejects.toMatchObject({ code: "SKEIN_FILES_SOURCE" });
	expect(store.asked).toEqual(["/photos/moved bytes=0-0"]);
});

it("without AWS_ENDPOINT_URL, the store is Amazon's", () => {
	use({ AWS_ENDPOINT_URL: undefined, AWS_REGION: "eu-west-1" });
	expect(fileInStore({ bucket: "photos", key: "a b" }).url).toBe("https://photos.s3.eu-west-1.amazonaws.com/a%20b");
	expect(fileInStore({ bucket: "my.photos", key: "a/b" }).url).toBe("https://s3.eu-west-1.amazonaws.com/my.photos/a/b");
});
