import { expect, it } from "vitest";
import { transformSource } from "../src/transform-source.js";

const IMPORTS = 'import { type Dataset, readLines as read } from "skein/data"; import * as data from "skein/data";\n';

const transform = (code: string, slice = false) =>
	transformSource({ code: IMPORTS + code, file: "/app/a.ts", packageName: "app", slice });

it.each([
	["read('a').map((x) => x).filter(function (x) { return x; })", 2],
	["data.fromItems([1].map((x) => x)).flatMap((x) => [x].map((y) => y))", 1],
	["const groups = read('a').groupBy((x) => x); groups.reduce(0, (a) => a, (a, b) => b).sortBy((x) => x)", 4],
	["let rows = read('a'); if (some) rows = rows.filter((x) => x); rows.map((x) => 1)", 2],
	["function f(a: Dataset<1>, b: data.Dataset<1>) { (some ? a : b).map((x) => x); }", 1],
	["const open = () => read('a'); function again() { return open(); } again().map((x) => x)", 1],
	["(other.rows as Dataset<1>).map((x) => x)", 1],
])("lifts the closures of the dataset in %s", (code, count) => {
	expect(transform(code)?.functions).toHaveLength(count);
});

it.each([
	"(await read('a').toArray()).map((x) => x)",
	"const rows = read('a'); function f(rows) { rows.map((x) => x); }",
	"const rows = read('a'); for (const rows of all) rows.map((x) => x)",
	"const rows = read('a'); try {} catch (rows) { rows.map((x) => x); }",
	"for await (const row of read('a')) row.map((x) => x)",
	"function f(read) { read('a').map((x) => x); }",
	"function f(rows = read('a')) { rows.map((x) => x); }",
	"function f(all: Dataset<1>[]) { all.map((x) => x); }",
	"let rows = read('a'); rows = await rows.toArray(); rows.map((x) => x)",
	"let rows = read('a'); [rows] = other; rows.map((x) => x)",
	"(some ? read('a') : []).map((x) => x)",
	"function f() { if (some) return []; return read('a'); } f().map((x) => x)",
	"const a = b, b = a; const f = () => f(); a.map((x) => x); f().map((x) => x)",
])("leaves the closure of what may be an array in %s", (code) => {
	expect(transform(code)).toBeUndefined();
});

it("refuses a parameter for an index", () => {
	expect(() => transform("read('a').map((x, index) => index)")).toThrow("map of a dataset passes no index");
});

it("captures what was computed from a run, so that threads do not repeat it", () => {
	const code = "const total = await read('a').count(); const half = total / 2; read('a').map(() => half)";
	expect(transform(code)?.code).toContain("captured: [half]");
	expect(transform(code)?.code).toMatch(/total = .*skein\.thread/);
	expect(transform(code, true)?.code).not.toContain("count()");
});
