// Runs programs that use Temporal and Float16Array, with and without a build.
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, it, vi } from "vitest";
import { COMPILER_OPTIONS, userProject } from "../support/user-project.ts";

vi.setConfig({ testTimeout: 120_000 });

const TSCONFIG = JSON.stringify({ compilerOptions: COMPILER_OPTIONS, include: ["src"] });

const CALLS = `import { distributed, spawnFn, spawnMap, spawnStream } from "skein";
export const next = distributed((at: Temporal.Instant | Temporal.PlainDate, by: Temporal.Duration) => ({ at: at.add(by) }));
export const days = distributed(function* (from: Temporal.PlainDate) { yield from.add({ days: 1 }); });
export const year = distributed((day: Temporal.PlainDate) => day.year);
export const half = distributed((numbers: Float16Array) => numbers.map((one) => one / 2));
export const wrap = distributed((error: SuppressedError) => error instanceof SuppressedError);
const day = Temporal.PlainDate.from("2024-02-28");
console.log(String((await spawnFn(next, new Temporal.Instant(1n), Temporal.Duration.from({ nanoseconds: 1 }))).at));
for await (const one of spawnStream(days, day)) console.log(String(one));
console.log(String(await Array.fromAsync(spawnMap(year, [day, day.withCalendar("hebrew")]))));
console.log(await spawnFn(half, Float16Array.of(3)), await spawnFn(wrap, new SuppressedError(1, 2)));
`;
const PRINTED = "1970-01-01T00:00:00.000000002Z\n2024-02-29\n2024,5784\nFloat16Array(1) [ 1.5 ] true\n";

it("a built program sends them, and its contracts name and check them", async () => {
	const wrong = "await spawnFn(year, day.toPlainDateTime() as never).catch((error) => console.log(error.message));";
	using project = userProject({ "tsconfig.json": TSCONFIG, "src/app.ts": CALLS + wrong });
	expect(await project.skein("build")).toMatchObject({ stderr: "", code: 0 });
	const { stdout } = await project.node("dist/app.js");
	expect(stdout).toBe(`${PRINTED}my-app/year: argument 1: expected Temporal.PlainDate, got PlainDateTime\n`);
	const { functions } = JSON.parse(readFileSync(join(project.folder, "dist/skein.manifest.json"), "utf8"));
	expect(functions.find(({ name }: { name: string }) => name === "year")).toMatchObject({
		types: { parameters: "[Temporal.PlainDate]" },
		parameters: { schema: { prefixItems: [{ type: "string", examples: ["2024-05-01"] }] } },
	});
});

it("a program's own call of sendable decides how they are sent, and names them in its contracts", async () => {
	const app = `import { distributed, sendable, spawnFn } from "skein";
sendable(Temporal.Instant, { write: (at: Temporal.Instant) => at.epochMilliseconds, read: (ms) => Temporal.Instant.fromEpochMilliseconds(ms) });
export const echo = distributed((at: Temporal.Instant) => at);
console.log(String(await spawnFn(echo, new Temporal.Instant(1_000_001n))));`;
	using project = userProject({ "tsconfig.json": TSCONFIG, "src/app.ts": app });
	expect(await project.skein("build")).toMatchObject({ stderr: "", code: 0 });
	expect((await project.node("dist/app.js")).stdout).toBe("1970-01-01T00:00:00.001Z\n");
	expect(readFileSync(join(project.folder, "dist/skein.manifest.json"), "utf8")).toContain("class:Instant");
});

it("the build warns of Temporal.Now outside of a step", async () => {
	const app = `import { distributed } from "skein";
import { durable, step } from "skein/durable";
export const order = distributed({ idempotent: true }, async () => {
	const stored = await step("now", () => Temporal.Now.instant());
	return [stored, Temporal.Now.timeZoneId(), Temporal.Now.plainDateISO("UTC")];
});
await durable().spawnFn(order);`;
	using project = userProject({ "tsconfig.json": TSCONFIG, "src/app.ts": app });
	const { stdout, stderr } = await project.skein("build");
	expect((stdout + stderr).match(/\S+ returns a different time/g)).toEqual([
		"Temporal.Now.plainDateISO() returns a different time",
	]);
});

it("datasets group by their strings, and refuse them as keys with that advice", async () => {
	const app = `import { fromItems } from "skein/data";
const rows = () => fromItems(["2024-01-02", "2024-01-01", "2024-01-02"].map((day) => ({ day: Temporal.PlainDate.from(day) })));
console.log(String((await rows().sortBy((row) => String(row.day)).toArray()).map((row) => row.day)));
await rows().sortBy((row) => row.day as never).toArray().catch((error) => console.log(error.message));`;
	using project = userProject({ "app.ts": app });
	const { stdout, stderr } = await project.skein("run", "app.ts");
	expect(stdout, stderr).toMatch(
		/^2024-01-01,2024-01-02,2024-01-02\n.*Temporal\.PlainDate 2024-01-0\d cannot be a key of groupBy or sortBy; return its toString\(\)/,
	);
});
