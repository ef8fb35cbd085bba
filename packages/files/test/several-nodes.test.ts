// Tests files that several nodes have, with real nodes in this process.
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { basename, join } from "node:path";
import { createRuntime, type Runtime } from "@skein/runtime";
import { afterEach, beforeEach, expect, it, vi } from "vitest";
import { makeManifest } from "../src/manifest/make-manifest.js";
import { FilesService } from "../src/offer-files.js";
import { type OpenFileOptions, openFile } from "../src/open-file.js";
import { LocalSource } from "../src/source/local-source.js";

const BLOCK = 65_536;
const bytes = Buffer.from(Uint8Array.from({ length: 40 * BLOCK + 3 }, (_, i) => (i * 7) % 251));
const names = ["a", "b", "c"] as const;
let folder: string;
let nodes: Record<(typeof names)[number], Runtime>;
let program: Runtime;

beforeEach(async () => {
	vi.spyOn(process, "emitWarning").mockImplementation(() => undefined);
	folder = mkdtempSync(join(tmpdir(), "skein-several-"));
	const addressOf = (name: string) => `memory://${basename(folder)}-${name}`;
	const started = names.map(async (name) => {
		mkdirSync(join(folder, name));
		writeFileSync(join(folder, name, "x"), bytes);
		const services = [new FilesService({ data: join(folder, name) })];
		return createRuntime({ transport: addressOf(name), node: { name }, pool: { threads: 0 }, services });
	});
	const [a, b, c] = (await Promise.all(started)) as [Runtime, Runtime, Runtime];
	nodes = { a, b, c };
	program = await createRuntime({ pool: { threads: 0 }, discovery: { static: names.map(addressOf) } });
});
afterEach(async () => {
	vi.restoreAllMocks();
	await Promise.all([program, ...Object.values(nodes)].map((one) => one.shutdown()));
	rmSync(folder, { recursive: true });
});

const all = names.map((name) => `skein://${name}/data/x`);
const open = (options: OpenFileOptions = {}, addresses = all) =>
	program.run(() => openFile(addresses, { block: BLOCK, limit: "64Mi", ...options }));

it("a read continues while nodes end, as long as one has the file", async () => {
	await using file = await open();
	const read: Buffer[] = [];
	for await (const piece of file.stream()) {
		read.push(Buffer.from(piece));
		if (read.length === 5) await nodes.a.shutdown();
		if (read.length === 20) await nodes.c.shutdown();
	}
	expect(Buffer.compare(Buffer.concat(read), bytes)).toBe(0);
});

it("wrong bytes of one node reach nobody", async () => {
	const manifest = `file:${join(folder, "manifest")}`;
	writeFileSync(join(folder, "manifest"), await makeManifest(`file:${join(folder, "a", "x")}`, { block: BLOCK }));
	writeFileSync(join(folder, "b", "x"), Buffer.from(bytes).fill(0));
	await using file = await open({ manifest });
	expect(Buffer.compare(await file.read(0, bytes.length), bytes)).toBe(0);
});

it("a file is opened when the first nodes have none, or are not there", async () => {
	rmSync(join(folder, "a", "x"));
	await nodes.b.shutdown();
	await using file = await open({}, ["skein://none/data/x", ...all]);
	expect(file.size).toBe(bytes.length);
	expect(Buffer.compare(await file.read(BLOCK, 10), bytes.subarray(BLOCK, BLOCK + 10))).toBe(0);
});

it("copies that differ are never mixed", async () => {
	const other = Buffer.from(bytes).reverse();
	writeFileSync(join(folder, "a", "x"), other);
	await using file = await open();
	const read = Buffer.from(await file.read(0, bytes.length));
	expect([bytes, other].filter((version) => version.equals(read))).toHaveLength(1);
});

it("a file that no node has is not opened", async () => {
	for (const name of names) rmSync(join(folder, name, "x"));
	await expect(open()).rejects.toMatchObject({ code: "SKEIN_FILES_MISSING" });
	await expect(open({}, [])).rejects.toMatchObject({ code: "SKEIN_FILES_INVALID" });
});

it("a cancelled read is not retried, and does not fail another reader of its block", async () => {
	const openIn = (runtime: Runtime) => runtime.run(() => openFile("skein://a/data/x", { block: BLOCK }));
	await using cancelled = await openIn(program);
	await using other = await openIn(nodes.a);
	vi.spyOn(LocalSource.prototype, "read").mockImplementationOnce(async () => {
		await program.shutdown();
		return new Uint8Array();
	});
	const first = cancelled.read(0, 10);
	const second = other.read(0, 10);
	await expect(first).rejects.toMatchObject({ message: expect.stringContaining("was cancelled") });
	expect(Buffer.compare(await second, bytes.subarray(0, 10))).toBe(0);
});
