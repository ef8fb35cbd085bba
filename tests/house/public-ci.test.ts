// Tests .ci/run, and the workflow with which a public host runs it.
import { spawnSync } from "node:child_process";
import { chmodSync, existsSync, readFileSync } from "node:fs";
import { delimiter, join } from "node:path";
import { condaProgram } from "@skein/testkit";
import { expect, it } from "vitest";
import { parse } from "yaml";
import { plantTree, repository } from "./planted-tree.js";

const WORKFLOW = join(repository, ".github/workflows/ci.yml");

it("actionlint accepts the workflow", (context) => {
	const actionlint = condaProgram("actionlint");
	if (!existsSync(actionlint)) context.skip("missing actionlint: micromamba installs it from conda-forge");
	const { status, stdout, stderr } = spawnSync(actionlint, [WORKFLOW], { encoding: "utf8" });
	expect([stdout + stderr, status]).toEqual(["", 0]);
});

it("the workflow runs .ci/run on the whole history, which the upgrade test needs", () => {
	const { steps } = parse(readFileSync(WORKFLOW, "utf8")).jobs.test;
	expect([steps.at(0).with["fetch-depth"], steps.at(-1).run]).toEqual([0, ".ci/run"]);
});

it.each([
	["passes", 'echo "2 passed, 0 failed, 1 skipped"', 0, "4 passed, 0 failed, 2 skipped"],
	["counts its failures", 'echo "2 passed, 3 failed, 0 skipped"; exit 1', 1, "4 passed, 6 failed, 0 skipped"],
	[
		"is killed after its totals",
		'echo "2 passed, 0 failed, 0 skipped"; kill -9 $$',
		1,
		"4 passed, 2 failed, 0 skipped",
	],
	["ends without totals", "exit 0", 1, "0 passed, 2 failed, 0 skipped"],
])(".ci/run reports a test command that %s", (_, command, code, lastLine) => {
	const root = plantTree({
		".ci/run": readFileSync(join(repository, ".ci/run"), "utf8"),
		"bin/npm": `#!/bin/sh\n[ "$1" = ci ] && exit 0\n${command}\n`,
	});
	chmodSync(join(root, "bin/npm"), 0o755);
	const env = { ...process.env, PATH: `${join(root, "bin")}${delimiter}${process.env.PATH}` };
	const { status, stdout } = spawnSync("bash", [join(root, ".ci/run")], { env, encoding: "utf8" });
	expect([status, stdout.trimEnd().split("\n").at(-1)]).toEqual([code, lastLine]);
});
