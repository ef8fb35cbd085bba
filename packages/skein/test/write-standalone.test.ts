// Tests a second `skein build --standalone` into the same directory.
import { spawn } from "node:child_process";
import { once } from "node:events";
import {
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
import { planDeployment, reportContents } from "../src/cli/deploy/plan-deployment.js";
import { copyProgram } from "../src/cli/deploy/write-standalone.js";
import { printError } from "../src/cli/terminal.js";

vi.mock("../src/cli/terminal.js");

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
		{ ...starts, files: new Set(files), links: new Map(), data, placeOf: (path) => relative(root, path) },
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

it("a plan has the data directories, and warns of a database whose log is left out", async () => {
	build(["node_modules/skein/package.json", "lib/a.js", "lib/db/deep/a", "rates.db", "rates.db-wal"], "{}");
	const included = ["lib", "rates.db"].map((name) => join(root, name));
	const options = { program: join(root, "app.js"), entries: [], included, out: out() };
	const plan = await planDeployment(options);
	expect(plan.dataDirectories).toEqual([join(root, "lib/db")]);
	reportContents(plan, options);
	expect(printError).toHaveBeenCalledWith(expect.stringContaining("rates.db-wal"));
});

it("a plan leaves out the stores in an included directory", async () => {
	const config = JSON.stringify({ actors: { store: "file:./data/state" }, durable: { store: "file:./data/runs" } });
	build(["node_modules/skein/package.json", "data/rates.csv", "data/state/1", "data/runs/1"], "{}");
	writeFileSync(join(root, "skein.config.json"), config);
	const cwd = process.cwd();
	process.chdir(root);
	const options = { program: "app.js", entries: [], included: ["data"], out: out() };
	const { files, dataDirectories } = await planDeployment(options).finally(() => process.chdir(cwd));
	expect([[...files].filter((file) => file.includes("/data/")), dataDirectories]).toEqual([
		[join(root, "data/rates.csv")],
		[],
	]);
});
