// Runs `npm run bench` on a machine without some of the programs. Their rows must say so, and the other rows must still
// be measured.
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { beforeAll, describe, expect, it } from "vitest";
import { type CommandResult, runCommand } from "../../support/run-command.js";
import { userProject } from "../../support/user-project.js";

const ROOT = fileURLToPath(new URL("../../..", import.meta.url));
const WITHOUT = new URL("../fixtures/without-nats-server.mjs", import.meta.url).href;

/** Returns the text of the three rows that need nats-server. */
async function benchNats(env: NodeJS.ProcessEnv): Promise<{ result: CommandResult; statuses: string[] }> {
	const args = ["benchmarks/dist/main.js", "--quick", "--rounds", "1", "--match", "NATS"];
	const result = await runCommand(process.execPath, args, {
		cwd: ROOT,
		env: { NODE_OPTIONS: `--import ${WITHOUT}`, ...env },
	});
	const rows = result.stdout.split("\n").filter((line) => line.startsWith("| remote"));
	return { result, statuses: rows.map((row) => row.split(" | ")[1]!) };
}

describe("the benchmarks", () => {
	beforeAll(async () => {
		const build = await runCommand(process.execPath, ["node_modules/typescript7/bin/tsc", "-b", "benchmarks"], {
			cwd: ROOT,
		});
		expect(build).toMatchObject({ code: 0, stdout: "" });
	});

	it("skip the rows that need nats-server where it is not installed", async () => {
		const { result, statuses } = await benchNats({});
		expect(statuses).toEqual(Array(3).fill("skipped: nats-server is not installed"));
		expect(result.stderr).toContain("over NATS, one thread, 1 in flight, p50: skipped: nats-server is not installed");
		expect(result.code).toBe(0);
	});

	it("print all stored rows, and write those of docs/BENCHMARKS.md as they are", async () => {
		const page = readFileSync(join(ROOT, "docs/BENCHMARKS.md"), "utf8");
		using project = userProject({
			"page.md": page.replace(/(<!-- (?:calls|starts|bench):begin -->)[\s\S]*?(?=<!--)/g, "$1"),
		});
		const copy = join(project.folder, "page.md");
		const args = ["benchmarks/dist/main.js", "--from", "benchmarks/results/latest.json", "--docs", copy];
		const result = await runCommand(process.execPath, args, { cwd: ROOT });
		expect(result).toMatchObject({ code: 0, stdout: expect.stringContaining("| placing a call on 3 nodes") });
		expect(readFileSync(copy, "utf8")).toBe(page);
	});

	it("name a commit that does not exist", async () => {
		const args = ["benchmarks/dist/main.js", "--against", "no-such-commit"];
		const result = await runCommand(process.execPath, args, { cwd: ROOT });
		expect(result).toMatchObject({ code: 2, stderr: expect.stringContaining("git knows no such commit") });
	});

	it("keep their results when a contestant fails", async () => {
		const { result, statuses } = await benchNats({ FOUND_BY_PARENT: "1" });
		expect(statuses, result.stderr).toEqual(
			Array(3).fill(expect.stringMatching(/^failed: skein: .*missing nats-server/)),
		);
		expect(result.code).toBe(1);
	});
});
