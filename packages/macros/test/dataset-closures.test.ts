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
	expect(() => transform("read('a').sortBy((a, b) => a - b)")).toThrow("not a comparator");
});

it("captures what was computed from a run, so that threads do not repeat it", () => {
	const code = "const total = await read('a').count(); const half = total / 2; read('a').map(() => half)";
	expect(transform(code)?.code).toContain("captured: [half]");
	expect(transform(code)?.code).toMatch(/total = .*skein\.thread/);
	expect(transform(code, true)?.code).not.toContain("count()");
});

it.each([
	"const v = randomUUID()",
	"const v = randomUUIDv7()",
	"const sizes = await spawnMap(f, []); const v = sum(sizes)",
	"const v = await Promise.all([1].map((n) => spawnFn(f, n)))",
	"const v = await actorOf(Cart, 'a').add(1)",
	"const v = crypto.randomBytes(8).toString('hex')",
	"const now = new Date(); const v = { day: now.toISOString().slice(0, 10) }",
	"const v = new Set(readFileSync(0, 'utf8').split(',').map((id) => id.trim()))",
	"const v = (await text(process.stdin)).split(',')",
])("captures %s for datasets and maps, but not for spawnFn", (declaration) => {
	const run = (call: string) => transform(`import { spawnFn, spawnMap } from "skein"; ${declaration}; ${call}`);
	for (const call of ["read('a').map(() => v)", "spawnMap(() => v, [])"])
		expect(run(call)).toMatchObject({ code: expect.stringContaining("captured: [v]"), warnings: [] });
	expect(run("spawnFn(() => v)")?.code).toContain("spawnFn(__skein_closure0)");
});

it.each([
	"const v = []; await read('a').map((x) => { v.push(x); }).count(); print(v)",
	"let v = 0; await read('a').map(() => { v++; }).count(); print(v)",
	"function f() { const v = new Map(); read('a').map((x) => { v.set(x, v.get(x) + 1); }); return v; }",
	"function f() { const v = new Set(); read('a').filter((x) => !v.has(x) && v.add(x)); }",
	"import { spawnMap } from 'skein'; const v = {}; await spawnMap((x) => { v[x] = 1; }, []); print(v)",
])("refuses the lost change in %s", (code) => {
	expect(() => transform(code)).toThrow('changes only a copy of "v"');
});

it.each([
	"const v = Math.random(); const f = (x) => f(x + v); read('a').map((x) => f(x))",
	"import { distributed } from 'skein'; const v = Date.now(); const f = distributed(() => v); read('a').map(f)",
	"const v = mkstempSync('rows'); read('a').map((x) => writeSync(v.fd, x))",
	"const v = await mkdtempDisposable('out'); read('a').map(() => v.path)",
	"const v = createHasher(randomUUID()); read('a').map((x) => v.hash(x))",
	"const v = []; function f(x) { v.push(x); } read('a').map((x) => f(x)); print(v)",
	"let v = 0; read('a').map(() => v++)",
	"import { spawnFn } from 'skein'; const v = await spawnFn(f); spawnFn(() => v)",
	"const v = (await pool.query('insert into a')).rows[0]; read('a').map(() => v)",
])("warns of the variable in %s", (code) => {
	expect(transform(code)?.warnings).toMatchObject([{ message: expect.stringContaining('"v"') }]);
});

it.each([
	"const v = new Map(); read('a').filter((x) => { if (!v.has(x)) v.set(x, f(x)); return v.get(x); })",
	"const v = {}; read('a').map((x) => (v[x] ??= f(x)))",
	"let v; read('a').map((x) => { v ??= load(); return v(x); })",
	"const v = connect(); read('a').map((x) => { v.add(x); }); v.close()",
	"const v = []; read('a').reduce(v, (v, x) => { v.push(x); return v; }, (a) => a); print(v)",
	"const v = threadLocal(() => randomUUID()), w = new Date(0); read('a').map(() => [v.get(), w])",
])("leaves the variable to each thread in %s", (code) => {
	expect(transform(code)).toMatchObject({ code: expect.not.stringContaining("captured"), warnings: [] });
});

it("keeps threads from repeating a map at the top level of a module", () => {
	const code = 'import { spawnMap } from "skein"; const v = await spawnMap((n) => n, []);';
	expect(transformSource({ code, file: "/app/a.ts", packageName: "app" })?.code).toMatch(/v = .*skein\.thread/);
});
