// Tests files that a node offers. Programs, tasks and the command read them.
import { mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createRuntime, type Runtime } from "skein";
import { type OpenedFile, openFile, writeFile } from "skein/files";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { installedSkein } from "../../support/install-outside.js";
import { runCommand } from "../../support/run-command.js";
import { CLI, fixture, type NodeProcess, startNode } from "../../support/start-node.js";
import { countLines, writeEndlessly } from "../fixtures/read-files.js";

const MEBIBYTE = 2 ** 20;
const folder = mkdtempSync(join(tmpdir(), "skein-files-"));
const written = join(folder, "set", "written");
const text = Array.from({ length: 50_000 }, (_, i) => `${i};größe\r\n`).join("");
const large = Uint8Array.from({ length: 5 * MEBIBYTE + 7 }, (_, i) => (i * 7) % 251);
let far: NodeProcess;
let near: NodeProcess;
let program: Runtime;

beforeAll(async () => {
	writeFileSync(join(folder, "log.csv"), `\uFEFF${text}`);
	writeFileSync(join(folder, "large"), large);
	writeFileSync(join(folder, "a name%20.txt"), "here");
	mkdirSync(join(folder, "set", "inner"), { recursive: true });
	writeFileSync(join(folder, "set", "a"), large.subarray(0, MEBIBYTE));
	writeFileSync(join(folder, "set", "inner", "b"), large.subarray(0, 2 * MEBIBYTE));
	mkdirSync(written);
	const config = join(folder, "skein.config.json");
	writeFileSync(config, JSON.stringify({ files: { data: ".", written: { folder: written, write: true } } }));
	far = await startNode("far", "tcp://127.0.0.1:0", "--config", config);
	near = await startNode("near", "tcp://127.0.0.1:0", "--entry", fixture("read-files.ts"), "--seed", far.address);
	program = await createRuntime({ pool: { threads: 0 }, discovery: { static: [far.address, near.address] } });
});
afterAll(async () => {
	await program.shutdown();
	await Promise.all([far.kill(), near.stop()]);
	rmSync(folder, { recursive: true });
});

const open = (address: string | readonly string[], options = {}): Promise<OpenedFile> =>
	program.run(() => openFile(address, options));

describe("a file of a node", () => {
	it("is read like one of this machine, whatever runtime is current then", async () => {
		const file = await open("skein://far/data/large");
		expect(file.size).toBe(large.length);
		expect(Buffer.compare(await file.read(MEBIBYTE - 3, 100), large.subarray(MEBIBYTE - 3, MEBIBYTE + 97))).toBe(0);
		const pieces: Uint8Array[] = [];
		for await (const piece of file.stream({ start: 3 })) pieces.push(piece);
		expect(Buffer.compare(Buffer.concat(pieces), large.subarray(3))).toBe(0);
	});

	it("has lines", async () => {
		const lines: string[] = [];
		for await (const line of (await open("skein://far/data/log.csv")).lines()) lines.push(line);
		expect([lines.length, lines[0], lines.at(-1)]).toEqual([50_000, "0;größe", "49999;größe"]);
	});

	it("is read by a task on another node", async () => {
		const counted = program.place().onNode("near").spawnFn(countLines, "skein://far/data/log.csv");
		expect(await counted).toEqual({ lines: 50_000, node: "near" });
	});

	it("leaves no draft if the task that writes it is aborted", async () => {
		const writing = program.place().onNode("near").spawnFn(writeEndlessly, "skein://far/written/x");
		for await (const _ of writing.progress) {
			expect(readdirSync(written)).toHaveLength(1);
			writing.abort();
		}
		await expect(writing).rejects.toMatchObject({ code: "SKEIN_TASK_CANCELLED" });
		await expect.poll(() => readdirSync(written)).toEqual([]);
	});

	it("is not written where the configuration has only a path, or where the node knows no such calls", async () => {
		const write = (address: string) => program.run(() => writeFile(address, "x"));
		await expect(write("skein://far/data/x")).rejects.toThrow('EROFS: "data" is served read-only');
		await expect(write("skein://near/data/x")).rejects.toThrow("EROFS: node near does not accept files");
	});

	it("is not found on a node that offers none, or that is not there", async () => {
		await expect(open("skein://near/data/x")).rejects.toThrow("EIO: node near does not serve files");
		await expect(open("skein://none/data/x")).rejects.toThrow("there is no node none");
		await expect(open("skein://far/other/x")).rejects.toThrow(
			'ENOENT: no directory is served as "other"; the served directories are data',
		);
	});
});

it("the example finds words in files of another node", async () => {
	const example = [
		"examples/far-files/find-word.ts",
		"--config",
		"examples/far-files/skein.config.json",
		"--nodes",
		"2",
	];
	const { stdout, stderr } = await installedSkein(["run", ...example]);
	const lines = ["ACTORS.md", "FILES.md", "PLACEMENT.md"].map((page) => `${page}: has lines with "node"\n`);
	expect([stderr, stdout]).toEqual(["", lines.join("")]);
});

describe("the command", () => {
	const run = (...args: string[]) =>
		runCommand(process.execPath, [CLI, ...args, "--seed", far.address], { cwd: folder });

	it("lists what a node offers, and names as they are written in an address", async () => {
		const { stdout, stderr } = await run("ls", "skein://far/data");
		expect([stderr, stdout]).toEqual(["", "a name%2520.txt\nlarge\nlog.csv\nset/\nskein.config.json\n"]);
	});

	it("prints files, as long as somebody reads", async () => {
		const both = await run("cat", "skein://far/data/a name%2520.txt", "skein://far/data/log.csv");
		expect([both.stderr, both.stdout, both.code]).toEqual(["", `here\uFEFF${text}`, 0]);
		const twice = `"${process.execPath}" "${CLI}" cat skein://far/data/large file:large --seed ${far.address} | md5sum`;
		const [found, expected] = (
			await runCommand("sh", ["-c", `${twice}; cat large large | md5sum`], { cwd: folder })
		).stdout.split("\n");
		expect(found).toBe(expected);
		const cat = `"${process.execPath}" "${CLI}" cat skein://far/data/large --seed ${far.address} | head -c 3 | wc -c`;
		expect(await runCommand("sh", ["-c", cat])).toMatchObject({
			stderr: "",
			stdout: expect.stringMatching(/^\s*3\n$/),
		});
	});

	it("fetches a directory into a cache, from which later programs read", async () => {
		const cache = join(folder, "cache");
		const { stdout, stderr } = await run("warm", "skein://far/data/set", "--cache", cache);
		expect([stderr, stdout]).toEqual(["", `2 files (3.0 MiB) are cached in ${cache}\n`]);
		const file = await open("skein://far/data/set/inner/b", { cache });
		far.child.kill("SIGSTOP");
		const read = file.read(MEBIBYTE, 100);
		expect(Buffer.compare(await read, large.subarray(MEBIBYTE, MEBIBYTE + 100))).toBe(0);
		far.child.kill("SIGCONT");
		const small = await run("warm", "skein://far/data/set", "--cache", cache, "--limit", "2Mi");
		expect([small.code, small.stderr]).toEqual([2, expect.stringContaining("raise its limit")]);
	});

	it("prints the manifest of a file, by which a reader of another copy checks it", async () => {
		const { stdout, stderr } = await run("manifest", "skein://far/data/large");
		expect(stderr).toBe("");
		writeFileSync(join(folder, "manifest"), stdout);
		const manifest = `file:${join(folder, "manifest")}`;
		writeFileSync(join(folder, "copy"), large);
		const copy = await open("skein://far/data/copy", { manifest });
		expect(Buffer.compare(await copy.read(0, large.length), large)).toBe(0);
		const other = Uint8Array.from(large).fill(0, 2 * MEBIBYTE, 2 * MEBIBYTE + 1);
		writeFileSync(join(folder, "copy"), other);
		const changed = await open("skein://far/data/copy", { manifest, limit: "1Mi" });
		await expect(changed.read(2 * MEBIBYTE, 1)).rejects.toMatchObject({ details: { errno: "ESTALE" } });
		rmSync(join(folder, "manifest"));
		rmSync(join(folder, "copy"));
	});

	it("splits a file into parts, of which some may be lost", async () => {
		const out = join(folder, "parts");
		const { stdout, stderr } = await run("split", "file:large", "--parts", "2+1", "--out", out);
		const names = ["large.1", "large.2", "large.3", "large.manifest"];
		expect([stderr, stdout]).toEqual(["", names.map((name) => `${join(out, name)}\n`).join("")]);
		rmSync(join(out, "large.2"));
		const [manifest, ...parts] = names.reverse().map((name) => `skein://far/data/parts/${name}`);
		const file = await open(parts.reverse(), { manifest });
		expect(Buffer.compare(await file.read(0, large.length), large)).toBe(0);
		rmSync(out, { recursive: true });
	});

	it("says why there is nothing to print", async () => {
		const { stderr, code } = await run("cat", "skein://far/data/../x");
		expect([stderr, code]).toEqual([
			expect.stringMatching(/^skein: EACCES: data\/\.\.\/x points outside the served directory\n {2}see \S+\n$/),
			2,
		]);
	});
});

describe("a node that", () => {
	it("stalls lets a read fail with ETIMEDOUT, and one that is gone with EIO, unless another source has the file", async () => {
		const file = await open("skein://far/data/large", { limit: "1Mi", timeout: "3s" });
		const copies = ["skein://far/data/large", `file:${join(folder, "large")}`];
		const both = await open(copies, { limit: "1Mi", block: "64Ki" });
		far.child.kill("SIGSTOP");
		await expect(file.read(0, 10)).rejects.toMatchObject({ details: { errno: "ETIMEDOUT" } });
		expect(Buffer.compare(await both.read(0, MEBIBYTE), large.subarray(0, MEBIBYTE))).toBe(0);
		far.child.kill("SIGCONT");
		expect(await file.read(0, 3)).toEqual(large.subarray(0, 3));
		await far.kill();
		await expect(file.read(4 * MEBIBYTE, 10)).rejects.toMatchObject({ details: { errno: "EIO" } });
		expect(Buffer.compare(await both.read(MEBIBYTE, large.length), large.subarray(MEBIBYTE))).toBe(0);
	});
});
