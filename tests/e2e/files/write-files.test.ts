// Tests writing to a node, to a real S3-compatible store and to this machine.
import { randomBytes } from "node:crypto";
import { once } from "node:events";
import * as fs from "node:fs";
import { createServer, request } from "node:http";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { buffer } from "node:stream/consumers";
import { type RealStore, startRealStore } from "@skein/testkit";
import { createRuntime, type Runtime } from "skein";
import { copyFiles, listFiles, openFile, removeFile, writeFile } from "skein/files";
import { afterAll, beforeAll, beforeEach, describe, expect, it, onTestFinished, vi } from "vitest";
import { runCommand } from "../../support/run-command.js";
import { CLI, type NodeProcess, startNode } from "../../support/start-node.js";

const place = fs.mkdtempSync(join(tmpdir(), "skein-write-"));
const [data, config] = [join(place, "data"), join(place, "far.json")];
/** It has three parts in a store. */
const large = randomBytes(17 * 2 ** 20 + 3);
let far: NodeProcess;
let store: RealStore;
let program: Runtime;

beforeAll(async () => {
	for (const name of ["data", "fixed", "local"]) fs.mkdirSync(join(place, name));
	fs.writeFileSync(config, JSON.stringify({ files: { data: { folder: "data", write: true }, fixed: "fixed" } }));
	[far, store] = await Promise.all([startNode("far", "tcp://127.0.0.1:0", "--config", config), startRealStore()]);
	if (store.missing === undefined) await store.send("PUT", "/bucket");
	program = await createRuntime({ pool: { threads: 0 }, discovery: { static: [far.address] } });
});
afterAll(async () => {
	await program.shutdown();
	await Promise.all([far.kill(), store.stop()]);
	fs.rmSync(place, { recursive: true });
});
beforeEach((context) => {
	if (store.missing !== undefined) context.skip(store.missing);
	for (const [name, value] of Object.entries(store.env)) vi.stubEnv(name, value);
});

const write = (...words: Parameters<typeof writeFile>): Promise<void> => program.run(() => writeFile(...words));
const begin = (address: string) => program.run(() => openFile(address, "w"));
async function read(address: string): Promise<Buffer> {
	await using file = await program.run(() => openFile(address));
	return Buffer.from(await file.read(0, file.size));
}
const textAt = async (address: string): Promise<string> => String(await read(address));

/** What unfinished files have left. */
async function leftovers(): Promise<string[]> {
	const uploads = await (await store.send("GET", "/bucket?uploads=")).text();
	const names = fs.readdirSync(place, { recursive: true }).map(String);
	return [...(uploads.match(/<Key>.*?</g) ?? []), ...names.filter((name) => name.includes("draft"))];
}

describe.each([
	["a node", "skein://far/data"],
	["a store", "s3://bucket"],
	["this machine", `file:${place}/local`],
])("a file of %s", (_, folder) => {
	it("is written from a string, from bytes and from pieces, in directories that are made for it", async () => {
		await write(`${folder}/new/folder/grün & 100+.txt`, "größe");
		await write(`${folder}/empty`, "");
		await write(`${folder}/empty`, ["a", new Uint16Array([0x6362])]);
		await write(`${folder}/large`, large);
		expect([await textAt(`${folder}/new/folder/grün & 100+.txt`), await textAt(`${folder}/empty`)]).toEqual([
			"größe",
			"abc",
		]);
		expect((await read(`${folder}/large`)).equals(large)).toBe(true);
		await expect(write(`${folder}/new`, "x")).rejects.toMatchObject({ code: "SKEIN_FILES_KIND" });
		await expect(write(`${folder}/empty`, "x", { flag: "wx" })).rejects.toMatchObject({ code: "SKEIN_FILES_CONFLICT" });
		await expect(write(`${folder}/rows`, [{ a: 1 }] as never)).rejects.toThrow(
			"only strings and bytes can be written, not object",
		);
	});

	it("is copied, found by a glob, and removed", () =>
		program.run(async () => {
			for (const name of ["a.csv", "b.txt", "c/d.csv"]) await writeFile(`${folder}/listed/${name}`, name);
			await copyFiles(`${folder}/listed`, `${folder}/copy [1]`);
			await removeFile(`${folder}/copy [1]/a.csv`);
			await expect(removeFile(`${folder}/copy [1]/c`)).rejects.toMatchObject({ code: "SKEIN_FILES_KIND" });
			const found = [];
			for await (const file of listFiles(`${folder}/copy [1]/**/*.csv`)) found.push(file);
			expect(found).toEqual([{ address: `${folder}/copy [1]/c/d.csv`, size: 7, modified: expect.any(Number) }]);
		}));

	it("is the earlier one until it is closed, and stays so if its writer fails", async () => {
		const address = `${folder}/whole`;
		await write(address, "old");
		async function* failing() {
			yield large;
			expect(await textAt(address)).toBe("old");
			throw new Error("no more rows");
		}
		await expect(write(address, failing())).rejects.toThrow("no more rows");
		{
			await using forgotten = await begin(address);
			await forgotten.write("not closed");
		}
		expect([await textAt(address), await leftovers()]).toEqual(["old", []]);
		await new Blob(["n", "ew"]).stream().pipeTo((await begin(address)).stream() as WritableStream);
		expect(await textAt(address)).toBe("new");
	});

	it.each([
		["new and small", undefined, "second"],
		["new and large", undefined, large],
		["there and small", "old", "second"],
		["there and large", "old", large],
		["there and empty", "", "second"],
	])("that is %s is stored by the first of two writers, and the other gets an error", async (name, old, bytes) => {
		const address = `${folder}/${name}`;
		if (old !== undefined) await write(address, old);
		const [first, second] = [await begin(address), await begin(address)];
		await Promise.all([first.write("first"), second.write(bytes)]);
		await first.close();
		await expect(second.close()).rejects.toMatchObject({ code: "SKEIN_FILES_CHANGED" });
		expect([await textAt(address), await leftovers()]).toEqual(["first", []]);
	});

	it("is stored by exactly one of many writers that close at once", async () => {
		await write(`${folder}/many`, "old");
		const files = await Promise.all(Array.from({ length: 8 }, () => begin(`${folder}/many`)));
		await Promise.all(files.map((file, i) => file.write(`${i}`)));
		const ends = await Promise.allSettled(files.map((file) => file.close()));
		expect(ends.flatMap(({ status }, i) => (status === "fulfilled" ? [`${i}`] : []))).toEqual([
			await textAt(`${folder}/many`),
		]);
	});
});

it("a string is written in its encoding, and unknown options are refused by name", async () => {
	const address = `file:${join(place, "encoded")}`;
	await write(address, "aGk=", { encoding: "base64" });
	expect(await textAt(address)).toBe("hi");
	await write(address, "686f", "hex");
	await expect(write(address, "x", { mode: 0o600 } as never)).rejects.toThrow('unknown option "mode"');
	await expect(write(address, "x", "wx" as never)).rejects.toThrow('"wx" is not a valid encoding');
	await expect(openFile(address, "w", { flag: "wx" } as never)).rejects.toThrow('unknown option "flag"');
	expect(await textAt(address)).toBe("ho");
});

it("`skein cp -r` copies what it can, names each missing file, and fails", async () => {
	const [from, to] = [join(place, "originals"), join(place, "backup")];
	const blocked = Array.from({ length: 25 }, (_, at) => `blocked-${at}.txt`);
	fs.mkdirSync(from);
	for (const name of [...blocked, "fine.txt"]) fs.writeFileSync(join(from, name), name);
	for (const name of blocked) fs.mkdirSync(join(to, "originals", name), { recursive: true });
	const { code, stderr } = await runCommand(process.execPath, [CLI, "cp", "-r", from, to]);
	expect([code, blocked.filter((name) => !stderr.includes(name))]).toEqual([2, []]);
	expect(fs.readFileSync(join(to, "originals/fine.txt"), "utf8")).toBe("fine.txt");
});

describe("a node", () => {
	it("takes no file outside of the directories that it offers for writing", async () => {
		fs.writeFileSync(join(place, "fixed", "kept"), "kept");
		fs.symlinkSync("../fixed", join(data, "out"));
		fs.symlinkSync("../fixed/kept", join(data, "link"));
		fs.symlinkSync("../fixed/none", join(data, "nowhere"));
		await expect(write("skein://far/fixed/kept", "x")).rejects.toThrow('EROFS: "fixed" is served read-only');
		for (const path of [
			"data/../fixed/x",
			"data/out/x",
			"data/out/a/b",
			"data/link",
			"data/nowhere",
			"data",
			"data/.",
			"x",
		])
			await expect(write(`skein://far/${path}`, "x"), path).rejects.toThrow(/^(EACCES|EISDIR|ENOENT)/);
		expect([fs.readdirSync(join(place, "fixed")), await textAt("skein://far/fixed/kept")]).toEqual([["kept"], "kept"]);
	});

	it("keeps the permissions of a file and links to it, shows no draft, and removes abandoned ones", async () => {
		const folder = join(data, "rights");
		fs.mkdirSync(folder);
		fs.writeFileSync(join(folder, "real"), "old", { mode: 0o640 });
		fs.symlinkSync("real", join(folder, "link"));
		const forgotten = join(folder, `.skein-draft-${crypto.randomUUID()}`);
		fs.writeFileSync(forgotten, "");
		fs.utimesSync(forgotten, 0, 0);
		const file = await begin("skein://far/data/rights/link");
		const { stdout } = await runCommand(process.execPath, [
			CLI,
			"ls",
			"skein://far/data/rights",
			"--seed",
			far.address,
		]);
		await file.write("new");
		await file.close();
		expect([stdout, fs.readdirSync(folder).sort()]).toEqual(["link\nreal\n", ["link", "real"]]);
		expect([fs.statSync(join(folder, "real")).mode & 0o777, await textAt("skein://far/data/rights/real")]).toEqual([
			0o640,
			"new",
		]);
	});

	it("that is killed in the middle of a file and started again stores all of it", async () => {
		const file = await begin("skein://far/data/restarted");
		await file.write(large.subarray(0, 9e6));
		await far.kill();
		const rest = file.write(large.subarray(9e6));
		far = await startNode("far", far.address, "--config", config);
		await rest;
		await file.close();
		expect(fs.readFileSync(join(data, "restarted")).equals(large)).toBe(true);
	});
});

it("a file is stored although the store is busy, and its responses are lost", async () => {
	const times = new Map<string, number>();
	// Each request that writes is refused first. Then the store gets it, but its response is lost.
	const between = createServer(async (asked, answer) => {
		const { method = "", url = "", headers } = asked;
		const body = await buffer(asked);
		const time = /^(?:PUT|POST)$/.test(method) && !url.endsWith("?uploads=") ? (times.get(method + url) ?? 0) : 2;
		times.set(method + url, time + 1);
		if (time === 0)
			return void answer.writeHead(method === "POST" ? 200 : 503).end("<Error><Code>SlowDown</Code></Error>");
		// The store closes a connection after it has refused a request, so each request gets its own.
		const forwarded = request(store.env.AWS_ENDPOINT_URL + url, { method, headers, agent: false }, (real) => {
			if (time === 1) real.resume().on("end", () => answer.destroy());
			else real.pipe(answer.writeHead(real.statusCode!, real.headers));
		});
		forwarded.on("error", () => answer.destroy()).end(body);
	}).listen(0, "127.0.0.1");
	await once(between, "listening");
	onTestFinished(() => void between.close().closeAllConnections());
	vi.stubEnv("AWS_ENDPOINT_URL", `http://127.0.0.1:${(between.address() as AddressInfo).port}`);
	await Promise.all([write("s3://bucket/trouble/small", "small"), write("s3://bucket/trouble/large", large)]);
	expect([await textAt("s3://bucket/trouble/small"), (await read("s3://bucket/trouble/large")).equals(large)]).toEqual([
		"small",
		true,
	]);
	expect(times.get("PUT/bucket/trouble/small")).toBe(3);
});

it("`skein cp` copies files, directories and its input between this machine, a node and a store", async () => {
	const cp = (words: string): string => `'${process.execPath}' '${CLI}' cp ${words} --seed ${far.address}`;
	const lines = [
		`cd '${place}'; export ${Object.entries(store.env)
			.map(([name, value]) => `${name}=${value}`)
			.join(" ")}`,
		"mkdir -p set/inner set/none/at-all back; seq 99999 > set/inner/a; touch 'set/50%20 b'; chmod 750 set/inner/a",
		cp("set skein://far/data"),
		cp("-r set skein://far/data"),
		cp("-r skein://far/data/set s3://bucket/copy"),
		`echo piped | tee set/input | ${cp("- s3://bucket/copy/input")}`,
		cp("-r s3://bucket/copy set/input back"),
		"diff -r set back/copy && test -x back/copy/inner/a && cat back/input",
	];
	const { stdout, stderr } = await runCommand("sh", ["-c", lines.join("\n")]);
	expect([stdout, stderr]).toEqual([
		"piped\n",
		expect.stringMatching(/^[^\n]*set is a directory; use --recursive to copy its contents\n/),
	]);
});

it.each([
	["cat file:whole > cut", "EFBIG", 1],
	["cp - cut < .", "standard input is a directory", 2],
	["cp whole ''", "a path is empty", 2],
])("`skein %s` fails instead of losing data", async (words, message, code) => {
	fs.writeFileSync(join(place, "whole"), large.subarray(0, 100_000));
	// The limit for file sizes stands for a full disk. It must not truncate the shared compile cache.
	const line = `cd '${place}'; ulimit -f 8; NODE_DISABLE_COMPILE_CACHE=1 '${process.execPath}' '${CLI}' ${words}; echo $?`;
	expect(await runCommand("sh", ["-c", line])).toMatchObject({
		stdout: `${code}\n`,
		stderr: expect.stringContaining(message),
	});
});
