// Tests the manifests of directories: what they list, who signed them, and reading from several copies.
import { generateKeyPairSync } from "node:crypto";
import { cpSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { realClock } from "@skein/kernel";
import { noTimeout } from "@skein/testkit";
import { afterAll, describe, expect, it } from "vitest";
import { warmCache } from "../src/cache/warm-cache.js";
import { makeManifest } from "../src/manifest/make-manifest.js";
import { type DirectoryOptions, openDirectory, openFile } from "../src/open-file.js";
import { withRetries } from "../src/with-retries.js";
import { startWebServer } from "./web-server.js";

const place = mkdtempSync(join(tmpdir(), "skein-folder-"));
afterAll(() => rmSync(place, { recursive: true }));

const NAMES = ["a.txt", "empty", "in/größe 1%41?.txt", "in/a.txt"];
const folder = join(place, "one");
mkdirSync(join(folder, "in"), { recursive: true });
for (const name of NAMES) writeFileSync(join(folder, name), name === "empty" ? "" : `this is ${name}`);
const copy = join(place, "two");
cpSync(folder, copy, { recursive: true });

const store = async (name: string, text: Promise<string>): Promise<string> => {
	writeFileSync(join(place, name), await text);
	return `file:${join(place, name)}`;
};
const readText = async (address: string, options: DirectoryOptions): Promise<string> => {
	await using file = await openFile(address, options);
	return Buffer.from(await file.read(0, file.size)).toString();
};

describe("the manifest of a directory", () => {
	it("lists all files by their paths, and each is read by its address", async () => {
		const manifest = await store("manifest", makeManifest(`file:${folder}`));
		const opened = await openDirectory(`file:${copy}`, { manifest });
		const list = (path: string) =>
			withRetries({ clock: realClock, timeout: 10_000, address: path }, (idleTimer) =>
				opened.source.list(path, idleTimer),
			);
		expect((await list("")).map(({ name, kind }) => `${kind} ${name}`)).toEqual([
			"file a.txt",
			"file empty",
			"folder in",
		]);
		expect((await list("in")).map(({ name }) => `in/${name}`)).toEqual(["in/a.txt", "in/größe 1%41?.txt"]);
		expect(await readText(`file:${copy}/in/a.txt`, { manifest })).toBe("this is in/a.txt");
		expect(await readText(`file:${copy}/a.txt`, { manifest })).toBe("this is a.txt");
		expect(await readText(`file:${copy}/in/größe 1%2541?.txt`, { manifest })).toBe("this is in/größe 1%41?.txt");
		await expect(readText(`file:${copy}/other`, { manifest })).rejects.toThrow("the manifest lists no file");
	});

	it("of version 2 is read, and its signature is checked", async () => {
		const at = (name: string): string => join(import.meta.dirname, "fixtures", name);
		const options = { manifest: `file:${at("manifest-2.json")}`, signer: at("manifest-2.pem") };
		expect(await readText(`file:${copy}/in/a.txt`, options)).toBe("this is in/a.txt");
	});

	it("is refused with another signer, and with a path that escapes its directory", async () => {
		const { privateKey } = generateKeyPairSync("ed25519");
		writeFileSync(join(place, "key"), privateKey.export({ type: "pkcs8", format: "pem" }));
		const text = await makeManifest(`file:${folder}`, { key: join(place, "key") });
		const signer = join(import.meta.dirname, "fixtures", "manifest-2.pem");
		const manifest = await store("signed", Promise.resolve(text));
		await expect(openDirectory(`file:${copy}`, { manifest, signer })).rejects.toThrow(
			"was signed with a different key",
		);
		const out = await store("out", Promise.resolve(text.replace('"a.txt"', '"../one/a.txt"')));
		await expect(openDirectory(`file:${copy}`, { manifest: out })).rejects.toThrow("is corrupt");
	});
});

it("a directory is read from several copies, and a file that was changed in one comes from another", async () => {
	const manifest = await store("several", makeManifest(`file:${folder}`));
	writeFileSync(join(copy, "a.txt"), "this is A.txt");
	rmSync(join(copy, "in"), { recursive: true });
	const copies = [`file:${copy}`, `file:${folder}`];
	await expect(openDirectory(copies, {})).rejects.toThrow("needs a manifest");
	const warmed = await warmCache(copies, { manifest, cache: join(place, "cache") });
	expect(warmed.files).toBe(NAMES.length);
	expect(warmed.done).toBe(warmed.total);
});

it("a directory stays usable after a read of a file that is missing or has changed", async () => {
	const damaged = join(place, "damaged");
	cpSync(folder, damaged, { recursive: true });
	const manifest = await store("before-damage", makeManifest(`file:${damaged}`));
	rmSync(join(damaged, "a.txt"));
	writeFileSync(join(damaged, "in/a.txt"), "shorter");
	const { source } = await openDirectory(`file:${damaged}`, { manifest });
	const idleTimer = { signal: new AbortController().signal, heard: () => undefined };
	for (const path of ["a.txt", "in/a.txt"]) {
		await expect(source.read(path, { version: "", offset: 0, length: 1 }, idleTimer)).rejects.toThrow(/ENOENT|ESTALE/);
		expect(await source.stat("", idleTimer)).toMatchObject({ kind: "folder" });
	}
});

it("a file that keeps failing does not make its directory fail, unless the others fail too", async () => {
	const manifest = await store("before-failure", makeManifest(`file:${folder}`));
	let failing = /^\/a\.txt/;
	await using server = await startWebServer(folder, {
		ranges: true,
		answer: ({ url }, response) => failing.test(url!) && Boolean(response.writeHead(500).end()),
	});
	const { source } = await openDirectory(server.url, { manifest });
	/** After a failed read, a mount probes the root until it responds. */
	const recovers = async (): Promise<boolean> => {
		await expect(source.read("a.txt", { version: "", offset: 0, length: 1 }, noTimeout)).rejects.toThrow("EIO");
		for (const _ of NAMES) if (await source.stat("", noTimeout).catch(() => undefined)) return true;
		return false;
	};
	expect(await recovers()).toBe(true);
	failing = /./;
	expect(await recovers()).toBe(false);
});
