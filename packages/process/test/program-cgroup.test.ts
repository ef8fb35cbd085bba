// Tests what is written into the control group of a program. A directory of the test replaces the system's.
import { existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, expect, it } from "vitest";
import { ProgramCgroup } from "../src/program-cgroup.js";

let path: string;
beforeEach(() => {
	path = mkdtempSync(join(tmpdir(), "skein-cgroup-"));
});
afterEach(() => rmSync(path, { recursive: true }));

const written = (folder: string): Record<string, string> =>
	Object.fromEntries(readdirSync(folder).map((file) => [file, readFileSync(join(folder, file), "utf8")]));

it("version 2 has one group for cores and memory", () => {
	const group = { version: 2, path } as const;
	const made = ProgramCgroup.open({ cpu: group, memory: group }, "x", { cpu: 1.5, memory: 2 ** 30 });
	expect([made.paths, [...made.limits]]).toEqual([[join(path, "skein-x")], ["cpu", "memory"]]);
	expect(written(join(path, "skein-x"))).toEqual({
		"cpu.max": "150000 100000",
		"memory.max": "1073741824",
		"memory.swap.max": "0",
	});
	writeFileSync(join(path, "skein-x/memory.events"), "max 12\noom 1\noom_kill 0\n");
	expect(made.ranOutOfMemory).toBe(false);
	writeFileSync(join(path, "skein-x/memory.events"), "max 12\noom 1\noom_kill 1\n");
	expect(made.ranOutOfMemory).toBe(true);
});

it("version 1 has one for each", () => {
	for (const name of ["cpu", "memory"]) mkdirSync(join(path, name));
	const [cpu, memory] = [join(path, "cpu"), join(path, "memory")].map((one) => ({ version: 1, path: one }) as const);
	const made = ProgramCgroup.open({ cpu: cpu!, memory: memory! }, "x", { cpu: 0.001, memory: 100.5 });
	expect(made.paths.map(written)).toEqual([
		{ "cpu.cfs_period_us": "100000", "cpu.cfs_quota_us": "1000" },
		{ "memory.limit_in_bytes": "100", "memory.memsw.limit_in_bytes": "100" },
	]);
});

it("a cgroup where the node may not write limits nothing and keeps nothing", () => {
	writeFileSync(join(path, "file"), "");
	const made = ProgramCgroup.open({ cpu: { version: 1, path: join(path, "file") } }, "x", { cpu: 1, memory: 1 });
	expect([made.paths, made.limits.size, existsSync(join(path, "skein-x"))]).toEqual([[], 0, false]);
});
