// Tests that `skein durable` follows its flags, or says that it does not.
import { spawn } from "node:child_process";
import { once } from "node:events";
import { text } from "node:stream/consumers";
import { expect, it } from "vitest";
import { CLI } from "../../support/start-node.js";
import { userProject } from "../../support/user-project.js";

it("lists and bulk changes keep to --limit and --status, and ignored flags are named", async () => {
	using project = userProject({
		"app.js": `import { distributed } from "skein"; import { durable } from "skein/durable";
export const later = distributed({ idempotent: true }, () => 1);
await durable.many(Array.from({ length: 102 }, () => [later]), { delay: "1d" });`,
	});
	await project.node("app.js");
	const list = async (...flags: string[]): Promise<unknown> => {
		const { stdout, stderr } = await project.skein("durable", "list", "--json", ...flags);
		return [JSON.parse(stdout).length, stderr];
	};
	expect.soft(await list()).toEqual([100, expect.stringContaining("more runs")]);
	const cancelled = await project.skein("durable", "cancel", "--status", "sleeping", "--limit", "2", "--step", "a");
	expect.soft(cancelled.stdout.match(/cancelled/g)?.length).toBe(2);
	expect.soft(cancelled.stderr).toMatch(/ignores --step\n.*more runs/);
	expect.soft(await list("--status", "cancelled", "--limit", "2")).toEqual([2, ""]);
	const [{ id }] = JSON.parse((await project.skein("durable", "list", "--json")).stdout);
	expect
		.soft(await project.skein("durable", "cancel", id, "--status", "failed"))
		.toMatchObject({ code: 2, stdout: "" });
	expect.soft((await project.skein("durable", "cancel", id, "--status", "sleeping")).stdout).toContain("cancelled");
	expect
		.soft((await project.skein("durable", "cancel", "--search", "", "--limit", "1")).stderr)
		.toContain("--search is empty");
});

it("a bulk change fails if it ends early because nobody reads its output", async () => {
	using project = userProject({
		"app.js": `import { distributed } from "skein"; import { durable } from "skein/durable";
export const later = distributed({ idempotent: true }, () => 1);
await durable.many(Array.from({ length: 20 }, () => [later]), { delay: "1d" });`,
	});
	await project.node("app.js");
	const cancel = spawn(process.execPath, [CLI, "durable", "cancel", "--status", "sleeping"], { cwd: project.folder });
	cancel.stdout.destroy();
	const [stderr, [code]] = await Promise.all([text(cancel.stderr), once(cancel, "exit")]);
	expect({ code, stderr }).toEqual({ code: 1, stderr: expect.stringContaining("may be unchanged") });
});
