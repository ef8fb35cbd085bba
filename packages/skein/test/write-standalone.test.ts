// Tests a second `skein build --standalone` into the same directory.
import { spawn } from "node:child_process";
import { once } from "node:events";
import {
	copyFileSync,
	existsSync,
	mkdirSync,
	mkdtempSync,
	readdirSync,
	readFileSync,
	rmSync,
	statSync,
	symlinkSync,
	writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join, relative } from "node:path";
import { beforeEach, expect, it, onTestFinished, vi } from "vitest";
import { type Deployment, planDeployment } from "../src/cli/deploy/plan-deployment.js";
import { copyProgram } from "../src/cli/deploy/write-standalone.js";

vi.mock("../src/cli/terminal.js");
vi.mock("node:fs", async (original) => {
	const fs = await original<typeof import("node:fs")>();
	return { ...fs, copyFileSync: vi.fn(fs.copyFileSync) };
});

let root: string;
beforeEach(() => {
	root = mkdtempSync(join(tmpdir(), "skein-standalone-"));
	return () => rmSync(root, { recursive: true });
});

const out = (name = ""): string => join(root, "out", name);

function build(names: readonly string[], content: string, program = "app.js"): string[] {
	const files = [program, ...names].map((name) => join(root, name));
	for (const file of files) {
		mkdirSync(dirname(file), { recursive: true });
		writeFileSync(file, content);
	}
	const data = new Set(files.filter((file) => !/\.js$|node_modules/.test(file)));
	const starts = { dataDirectories: [join(root, "db")], entries: [files[0]!], config: join(root, "skein.config.js") };
	return copyProgram(
		{
			...starts,
			emptyDirectories: [],
			files: new Set(files),
			links: new Map(),
			data,
			placeOf: (path) => relative(root, path),
		},
		out(),
	).changed;
}

it("a build removes what only the last one needed, and nothing else (D1)", () => {
	build(["node_modules/a/index.js", "node_modules/a/node_modules/b/index.js"], "1");
	writeFileSync(out("server.js"), "");
	build(["node_modules/a/index.js", "node_modules/b/index.js"], "2");
	expect([out("node_modules/a/node_modules"), out("server.js")].map(existsSync)).toEqual([false, true]);
});

it("a build leaves the data files that have changed in the directory (D2)", () => {
	const names = ["rates.csv", "shop.db", "logged.db"];
	build([...names, "dropped.db"], "1");
	for (const name of ["shop.db", "logged.db-wal", "dropped.db", "new.db"]) writeFileSync(out(name), "live");
	expect(build([...names, "new.db"], "2")).toEqual(["dropped.db", "shop.db", "logged.db", "new.db"]);
	expect(build([...names, "new.db"], "3")).toEqual(["shop.db", "logged.db", "new.db"]);
	const contents = [...names, "dropped.db", "new.db"].map((name) => readFileSync(out(name), "utf8"));
	expect(contents).toEqual(["3", "live", "1", "live", "live"]);
});

it("a build refuses the record of a later release", () => {
	build([], "");
	writeFileSync(out(".skein-standalone.json"), '{ "version": 2 }');
	expect(() => build([], "")).toThrow("a later Skein");
});

it("a build leaves a link to a volume, edited settings, data in a package, and code that others have written (D2)", () => {
	const names = ["shop.db", "skein.config.js", "node_modules/a/own.db"];
	build([...names, "server.js"], "1");
	rmSync(out("shop.db"));
	symlinkSync(join(root, "volume"), out("shop.db"));
	for (const name of [...names, "server.js"]) writeFileSync(out(name), "live");
	build(names, "2");
	for (const name of [...names, "server.js"]) expect(readFileSync(out(name), "utf8"), name).toBe("live");
});

it("a build does not put the developer's log next to a live database (D2)", () => {
	build(["shop.db"], "1");
	writeFileSync(out("shop.db"), "live");
	build(["shop.db", "shop.db-wal"], "2");
	expect(existsSync(out("shop.db-wal"))).toBe(false);
});

it("a build does not remove another program (D3)", () => {
	build([], "1");
	expect(() => build([], "1", "worker.js")).toThrow("has the program app.js");
	expect(existsSync(out("app.js"))).toBe(true);
});

it("a build removes nothing of a running program, and leaves what that has opened for writing (D3)", async () => {
	build(["chunk.js", "shop.db"], 'require("fs").openSync("out/shop.db", "a"); console.log(); process.stdin.resume();');
	const child = spawn(process.execPath, ["out/app.js"], { cwd: root });
	onTestFinished(() => void child.kill());
	await once(child.stdout, "data");
	expect(() => build(["shop.db"], "2")).toThrow(`process ${child.pid}`);
	expect(existsSync(out("chunk.js"))).toBe(true);
	expect(build(["chunk.js", "shop.db"], "2")).toEqual(["shop.db"]);
});

it("a build does not touch a file that is up to date", () => {
	build([], "1");
	const { ino, ctimeMs } = statSync(out("app.js"));
	build([], "1");
	expect(statSync(out("app.js"))).toMatchObject({ ino, ctimeMs });
});

it("a build replaces the data files of one that failed half way", () => {
	build(["a.html", "z.html"], "1");
	mkdirSync(out("m.js"));
	expect(() => build(["a.html", "m.js", "z.html"], "2")).toThrow("EISDIR");
	build(["a.html", "z.html"], "3");
	expect(["a.html", "z.html"].map((name) => readFileSync(out(name), "utf8"))).toEqual(["3", "3"]);
});

it.for<[string, () => void]>([
	["changed", () => writeFileSync(out("db/a"), "live")],
	["added", () => writeFileSync(out("db/own"), "live")],
	["deleted", () => rmSync(out("db/a"))],
])("a build leaves a whole data directory in which a file was %s (D2)", ([, change]) => {
	build(["db/a", "db/old"], "0");
	expect(build(["db/a", "db/b", "db/c"], "1")).toEqual([]);
	change();
	const read = () => readdirSync(out("db")).map((name) => name + readFileSync(out(`db/${name}`), "utf8"));
	const live = read();
	for (const content of ["2", "3"]) expect([build(["db/a", "db/b", "db/d"], content), read()]).toEqual([["db"], live]);
	rmSync(out("db"), { recursive: true });
	expect([build(["db/a"], "4"), read()]).toEqual([[], ["a4"]]);
});

it.for<[string, typeof copyFileSync]>([
	["ENOSPC", () => writeFileSync("/dev/full", "2")],
	["has changed during the build", (_, copy) => writeFileSync(copy, "torn")],
])("a build that cannot copy a file leaves the last one whole: %s (D4)", ([message, copy]) => {
	build(["old.js"], "1");
	const before = readdirSync(out());
	vi.mocked(copyFileSync)
		.mockImplementationOnce((_, file) => writeFileSync(file, "2"))
		.mockImplementationOnce(copy);
	expect(() => build(["new.js"], "2")).toThrow(message);
	expect([readdirSync(out()), readFileSync(out("app.js"), "utf8")]).toEqual([before, "1"]);
});

it("a build is refused while another one runs, and cleans up after a killed one (D4)", async () => {
	mkdirSync(out(".skein-staging-a"), { recursive: true });
	const child = spawn("sh", ["-c", "exec 3>out/.skein-staging-a/lock; echo; read line"], { cwd: root });
	onTestFinished(() => void child.kill());
	await once(child.stdout, "data");
	expect(() => build([], "1")).toThrow("another build");
	child.kill();
	await once(child, "exit");
	build([], "1");
	expect(readdirSync(out())).toEqual([".skein-standalone.json", "app.js"]);
});

it("a build replaces a file with a directory", () => {
	build(["page"], "1");
	rmSync(join(root, "page"));
	expect([build(["page/index.html"], "2"), readdirSync(out("page"))]).toEqual([[], ["index.html"]]);
});

const DATABASE = "SQLite format 3\0";

/** A name that ends with a slash is a directory, and a content that begins with "-> " is a link. */
function plan(files: Readonly<Record<string, string>>, ...included: string[]): Promise<Deployment> {
	for (const [name, text] of Object.entries({ "app.js": "", "node_modules/skein/package.json": "{}", ...files })) {
		mkdirSync(dirname(join(root, `${name}x`)), { recursive: true });
		if (text.startsWith("-> ")) symlinkSync(text.slice(3), join(root, name));
		else if (!name.endsWith("/")) writeFileSync(join(root, name), text);
	}
	const cwd = process.cwd();
	process.chdir(root);
	return planDeployment({ program: "app.js", entries: [], included, out: out() }).finally(() => process.chdir(cwd));
}

const dataOf = ({ data, links, placeOf }: Deployment): string[] => [...data, ...links.keys()].map(placeOf);
const withStore = (store: string) => ({ "skein.config.mjs": `export default { actors: { store: "${store}" } };` });

it("a plan has the data directories, also with a map that is not a source map", async () => {
	const { dataDirectories } = await plan({ "lib/a.js": "", "lib/db/deep/pages.map": "" }, "lib");
	expect(dataDirectories).toEqual([join(root, "lib/db")]);
});

it("a build creates the empty directories that are included", async () => {
	copyProgram(await plan({ "uploads/": "", "db/a": "", "db/locks/": "" }, "uploads", "db"), out());
	expect([out("uploads"), out("db/locks")].map(existsSync)).toEqual([true, true]);
});

it.for(["-wal", "-journal"])("a plan refuses a database with changes in its %s file", async (end) => {
	for (const included of ["db", "db/a"])
		await expect(plan({ "db/a": DATABASE, [`db/a${end}`]: "7" }, included)).rejects.toThrow(`without a${end}`);
	const finished = { "db/a-wal": "", "db/a-journal": "\0\0", "db/a-shm": "1" };
	expect(dataOf(await plan(finished, "db"))).toEqual(["db/a"]);
});

it.for<[string, () => Record<string, string>]>([
	["a directory", () => ({ ...withStore("file:./data/s"), "data/s/1": "" })],
	["runs", () => ({ "skein.config.mjs": 'export default { durable: { store: "file:data/s" } };', "data/s/1": "" })],
	["SQLite", () => ({ ...withStore("sqlite:data/s"), "data/s": DATABASE, "data/s-wal": "7" })],
	["a URL", () => ({ ...withStore(`sqlite://${root}/data/s%20t`), "data/s t": DATABASE })],
	["one that does not exist yet", () => withStore("sqlite:data/s")],
	["a link", () => ({ ...withStore("file:link/s"), link: "-> data", "data/s/1": "" })],
	["the default of another working directory", () => ({ "data/.skein/state/1": "" })],
	[
		"a variable",
		() => {
			vi.stubEnv("SKEIN_ACTORS_STORE", "file:data/s");
			onTestFinished(() => void vi.unstubAllEnvs());
			return { "data/s/1": "" };
		},
	],
])("a plan leaves out a store in an included directory: %s", async ([, prepare]) => {
	const planned = await plan({ "data/rates.csv": "", ...prepare() }, "data");
	expect([dataOf(planned), planned.dataDirectories]).toEqual([["data/rates.csv"], []]);
});

it("a plan leaves out a store that the code names", async () => {
	const files = { ...withStore("sqlite:s.db"), "s.db": DATABASE, "app.js": 'new URL("./s.db", import.meta.url);' };
	expect(dataOf(await plan(files))).toEqual([]);
});
