// Tests manifests: what is stored, who signed it, and that nothing else is read than what they list.
import { generateKeyPairSync } from "node:crypto";
import { mkdtempSync, readFileSync, rmSync, utimesSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { savedAgain } from "@skein/testkit";
import { afterAll, describe, expect, it } from "vitest";
import { makeManifest } from "../src/manifest/make-manifest.js";
import { openFile } from "../src/open-file.js";
import { startWebServer } from "./web-server.js";

const folder = mkdtempSync(join(tmpdir(), "skein-manifest-"));
afterAll(() => rmSync(folder, { recursive: true }));

const bytes = Buffer.alloc(100_000, "0123456789");
const write = (name: string, content: string | Buffer): string => {
	writeFileSync(join(folder, name), content);
	return `file:${join(folder, name)}`;
};
const data = write("data", bytes);

function makeKeys(name: string, type: "ed25519" | "ec"): { readonly key: string; readonly signer: string } {
	const pair = type === "ec" ? generateKeyPairSync("ec", { namedCurve: "P-256" }) : generateKeyPairSync("ed25519");
	write(`${name}.key`, pair.privateKey.export({ type: "pkcs8", format: "pem" }) as string);
	write(`${name}.pem`, pair.publicKey.export({ type: "spki", format: "pem" }) as string);
	return { key: join(folder, `${name}.key`), signer: join(folder, `${name}.pem`) };
}

describe("a stored manifest", () => {
	it("has the hashes that other programs compute for the blocks", async () => {
		const { modified, ...stored } = JSON.parse(await makeManifest(data, { block: "64Ki" }));
		expect(Math.abs(modified - Date.now())).toBeLessThan(3_600_000);
		expect(stored).toEqual({
			what: "skein-manifest",
			version: 1,
			size: 100_000,
			block: 65_536,
			// These are the results of `split -b 64K` and `sha256sum`.
			hashes: [
				"265d2ab8c50dfdbf1de8961ea5758e4e99e5792af1bd3508faa77ef134f81204",
				"0ac89b9c32bf8273ab30716e31625581efe39bf601c6faf96077537a2f83eca3",
			],
		});
	});

	it("of version 1 is read, and its signature is checked with a certificate", async () => {
		const manifest = `file:${join(import.meta.dirname, "fixtures", "manifest-1.json")}`;
		const signer = join(import.meta.dirname, "fixtures", "manifest-1.pem");
		await using file = await openFile(data, { manifest, signer });
		expect([file.size, file.modified]).toEqual([100_000, 1_700_000_000_000]);
		expect(Buffer.from(await file.read(99_995, 10)).toString()).toBe("56789");
	});

	it("is read as editors save it, and so are keys", async () => {
		const { key, signer } = makeKeys("eve", "ed25519");
		for (const [how, bytes] of savedAgain(readFileSync(key, "utf8"))) {
			writeFileSync(key, bytes);
			const manifest = await makeManifest(data, { key });
			const saved = new Map(savedAgain(manifest)).get(how)!;
			const options = { manifest: write("saved", Buffer.from(saved)), signer };
			await expect(
				openFile(data, options).then((file) => file.close()),
				how,
			).resolves.toBeUndefined();
		}
	});

	it.each(["ed25519", "ec"] as const)(
		"is refused unless the named signer signed it, with a key of type %s",
		async (type) => {
			const [ann, bob] = [makeKeys("ann", type), makeKeys("bob", type)];
			const signed = await makeManifest(data, { key: ann.key });
			const manifest = write("signed", signed);
			await (await openFile(data, { manifest, signer: ann.signer })).close();
			await (await openFile(data, { manifest })).close();
			const refusal = (text: string, signer: string) => openFile(data, { manifest: write("other", text), signer });
			await expect(refusal(signed, bob.signer)).rejects.toThrow("EACCES");
			await expect(refusal(await makeManifest(data), ann.signer)).rejects.toThrow("has no signature");
			const changed = JSON.stringify({ ...JSON.parse(signed), hashes: ["0".repeat(64)] });
			await expect(refusal(changed, ann.signer)).rejects.toMatchObject({ code: "SKEIN_FILES_DENIED" });
		},
	);

	it.each([
		["is of a later version", { version: 3 }, "has version 3; this release reads versions up to 2"],
		["lists fewer blocks than the file has", { hashes: [] }, "is corrupt"],
		["lists something else than hashes", { hashes: ["x"] }, "is corrupt"],
		["has blocks of no possible size", { block: 10 }, "is corrupt"],
		["is another file", { what: undefined }, "is not a manifest"],
	])("is refused when it %s", async (_, change, words) => {
		const manifest = write("changed", JSON.stringify({ ...JSON.parse(await makeManifest(data)), ...change }));
		await expect(openFile(data, { manifest })).rejects.toThrow(words);
	});

	it("is not created from a file that has no key, and no signer is trusted without a manifest", async () => {
		await expect(makeManifest(data, { key: join(folder, "data") })).rejects.toMatchObject({
			code: "SKEIN_FILES_INVALID",
		});
		await expect(openFile(data, { signer: join(folder, "data") })).rejects.toMatchObject({
			code: "SKEIN_CONFIG_INVALID",
		});
	});
});

describe("a file that is opened with its manifest", () => {
	it("gives no byte that the manifest does not list", async () => {
		const manifest = write("list", await makeManifest(data, { block: "64Ki" }));
		const wrong = Buffer.from(bytes);
		wrong[70_000] = 0;
		write("wrong", wrong);
		await using server = await startWebServer(folder, { ranges: true });
		await using file = await openFile(`${server.url}wrong`, { manifest, limit: "1Mi" });
		expect(Buffer.from(await file.read(10, 5)).toString()).toBe("01234");
		await expect(file.read(65_536, 5)).rejects.toMatchObject({ code: "SKEIN_FILES_CHANGED" });
	});

	it.each(["file", "http"])(
		"is still read after its %s mirror was deployed again with the same bytes",
		async (scheme) => {
			const manifest = write("list", await makeManifest(data, { block: "64Ki" }));
			await using server = await startWebServer(folder, { ranges: true });
			const local = write("deployed", bytes);
			await using file = await openFile(scheme === "file" ? local : `${server.url}deployed`, {
				manifest,
				limit: "1Mi",
			});
			utimesSync(join(folder, "deployed"), 1, 1);
			expect(Buffer.compare(await file.read(0, bytes.length), bytes)).toBe(0);
		},
	);

	it("is not opened when it has another size", async () => {
		const manifest = write("list", await makeManifest(data));
		const opening = openFile(write("longer", `${bytes}x`), { manifest });
		await expect(opening).rejects.toThrow("has 100001 bytes, but its manifest lists 100000");
	});

	it("may be empty", async () => {
		const empty = write("empty", "");
		await using file = await openFile(empty, { manifest: write("list", await makeManifest(empty)) });
		expect([file.size, await file.read(0, 10)]).toEqual([0, new Uint8Array()]);
	});
});
