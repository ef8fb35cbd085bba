// Tests the workflow with which a public host runs CI.
import { spawnSync } from "node:child_process";
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { condaProgram } from "@skein/testkit";
import { expect, it } from "vitest";
import { parse } from "yaml";
import { repository } from "./planted-tree.js";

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
