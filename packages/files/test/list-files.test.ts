// Tests `listFiles` and `removeFile` on this machine and in a store.
import * as fs from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { afterAll, beforeAll, describe, expect, it, vi } from "vitest";
import { listFiles } from "../src/list/list-files.js";
import { makeManifest } from "../src/manifest/make-manifest.js";
import { removeFile } from "../src/write/remove-file.js";
import { KEY_ID, SECRET, startObjectStore } from "./object-store.js";
import type { WebServer } from "./web-server.js";

const folder = fs.mkdtempSync(join(tmpdir(), "skein-list-"));
const PATHS = [
	".hidden/h.csv",
	"a (1).csv",
	"a.csv",
	"a/b/deep.csv",
	"a/c.txt",
	"x1/y1.csv",
	"x[1]/y1.csv",
	"x[1]/y[1].csv",
	"z/😀",
];
const prefixes: (string | null)[] = [];
let store: WebServer;

beforeAll(async () => {
	for (const path of PATHS) {
		fs.mkdirSync(dirname(join(folder, "set", path)), { recursive: true });
		fs.writeFileSync(join(folder, "set", path), path);
	}
	store = await startObjectStore(folder, {
		trouble({ url }) {
			prefixes.push(new URL(url!, store.url).searchParams.get("prefix"));
			return false;
		},
	});
	vi.stubEnv("AWS_ENDPOINT_URL", store.url);
	vi.stubEnv("AWS_ACCESS_KEY_ID", KEY_ID);
	vi.stubEnv("AWS_SECRET_ACCESS_KEY", SECRET);
	vi.stubEnv("AWS_EC2_METADATA_DISABLED", "true");
});
afterAll(async () => {
	await store.close();
	fs.rmSync(folder, { recursive: true });
});

async function found(root: string, glob: string, options = {}): Promise<string[]> {
	const paths: string[] = [];
	for await (const { address } of listFiles(root + glob, options)) paths.push(address.slice(root.length));
	return paths;
}

describe.each([
	["this machine", `file:${folder}/set/`],
	["a store", "s3://set/"],
])("listFiles of %s", (_, root) => {
	it.each([
		["", PATHS],
		["a", ["a/b/deep.csv", "a/c.txt"]],
		["a.csv", ["a.csv"]],
		["*", ["a (1).csv", "a.csv"]],
		["* (1).csv", ["a (1).csv"]],
		["**/{h,deep,a}.csv", ["a.csv", "a/b/deep.csv"]],
		["**/.hidden/*", [".hidden/h.csv"]],
		["{a/b,x1}/*.csv", ["a/b/deep.csv", "x1/y1.csv"]],
		["[!x]/?.*", ["a/c.txt"]],
		["a*/", ["a/b/deep.csv", "a/c.txt"]],
		["x[1]/y[1].csv", ["x[1]/y[1].csv"]],
		["x[1]/*", ["x[1]/y1.csv", "x[1]/y[1].csv"]],
		["*/y\\[1\\].csv", ["x[1]/y[1].csv"]],
		["x[0-9]/*", ["x1/y1.csv"]],
		["x{0..12}/y{10..1..3}.csv", ["x1/y1.csv"]],
		["x{2..10}/*", []],
		["x{00..12}/*", []],
		["a/{a..d}.txt", ["a/c.txt"]],
		["a\\ \\(1\\).csv", ["a (1).csv"]],
		["z/?", ["z/😀"]],
		["z/[😁😀]", ["z/😀"]],
		["z/[😁]*", []],
		["*.none", []],
	])("finds the files of '%s' in order", async (glob, paths) => {
		expect(await found(root, glob)).toEqual(paths);
	});

	it.each(["none", "none/*", "y[2].csv"])("fails for the missing %s", async (glob) => {
		await expect(found(root, glob)).rejects.toMatchObject({ code: "SKEIN_FILES_MISSING" });
	});
});

it("lists no directory in which nothing can match", async () => {
	prefixes.length = 0;
	await found("s3://set/", "a*/*.txt");
	expect(new Set(prefixes)).toEqual(new Set(["", "a/"]));
});

it("follows a link to a file, warns of a cycle, and returns addresses that removeFile takes", async () => {
	const root = `file:${folder}/links/`;
	fs.mkdirSync(join(folder, "links"));
	fs.symlinkSync("../set/a.csv", join(folder, "links/50%20"));
	fs.symlinkSync(".", join(folder, "links/self"));
	using warn = vi.spyOn(process, "emitWarning").mockReturnValue();
	expect(await found(root, "**/50%25*")).toEqual(["50%2520"]);
	expect(warn.mock.calls).toEqual([[expect.stringContaining("links/self"), "SkeinWarning"]]);
	await removeFile(`${root}50%2520`);
	expect([fs.readdirSync(join(folder, "links")), fs.existsSync(join(folder, "set/a.csv"))]).toEqual([["self"], true]);
});

it("fails for an unknown option, and with the reason of an abort", async () => {
	await expect(found("s3://set/", "", { timout: 1 })).rejects.toThrow('did you mean "timeout"');
	await expect(removeFile("s3://set/a", { recursive: true } as never)).rejects.toThrow("unknown option");
	await expect(found("s3://set/", "", { signal: AbortSignal.abort("stop") })).rejects.toBe("stop");
});

it("ignores . in a glob, and refuses the segments that no path can match", async () => {
	const root = `file:${folder}/set/`;
	expect(await found(root, "*/././c.txt")).toEqual(["a/c.txt"]);
	expect(await found(root, "a*/.")).toEqual(["a/b/deep.csv", "a/c.txt"]);
	for (const glob of ["*/../a.csv", "*/%2e%2e", "{.,a}/*", "{a,../set}/*"])
		await expect(found(root, glob)).rejects.toMatchObject({ code: "SKEIN_FILES_INVALID" });
});

it("keeps the addresses below file: relative", async () => {
	using _ = vi.spyOn(process, "cwd").mockReturnValue(join(folder, "set/x1"));
	expect(await found("", "file:")).toEqual(["file:y1.csv"]);
});

it("a manifest does not follow a cycle of links", async () => {
	fs.mkdirSync(join(folder, "cycle"));
	fs.writeFileSync(join(folder, "cycle/a"), "");
	fs.symlinkSync(".", join(folder, "cycle/self"));
	using warn = vi.spyOn(process, "emitWarning").mockReturnValue();
	const { files } = JSON.parse(await makeManifest(`file:${folder}/cycle`));
	expect([files.length, warn.mock.calls.length]).toEqual([1, 1]);
});

it("does not follow a cycle to a directory that changes during the listing", async () => {
	const top = join(folder, "busy");
	fs.mkdirSync(join(top, "in"), { recursive: true });
	fs.writeFileSync(join(top, "a"), "");
	fs.symlinkSync("..", join(top, "in/up"));
	using _ = vi.spyOn(process, "emitWarning").mockReturnValue();
	const addresses: string[] = [];
	for await (const { address } of listFiles(`file:${top}`)) {
		addresses.push(address);
		fs.utimesSync(top, 1, 1);
	}
	expect(addresses).toEqual([`file:${top}/a`]);
});
