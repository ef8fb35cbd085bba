// Tests that `skein durable` follows its flags, or says that it does not.
import { spawn } from "node:child_process";
import { once } from "node:events";
import { renameSync } from "node:fs";
import { join } from "node:path";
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

it("a command whose output nobody reads does all its work, and keeps its exit code", async () => {
	using project = userProject({
		"app.js": `import { distributed } from "skein"; import { durable } from "skein/durable";
export const later = distributed({ idempotent: true }, () => 1);
for (let key = 0; key < 20; key += 1) await durable({ key: String(key), delay: "1d" }).spawnFn(later, process.pid);`,
	});
	await project.node("app.js");
	renameSync(join(project.folder, ".skein/durable"), join(project.folder, "target"));
	await project.node("app.js");
	const unread = async (...args: string[]): Promise<unknown> => {
		const command = spawn(process.execPath, [CLI, ...args], { cwd: project.folder });
		command.stdout.destroy();
		command.stderr.destroy();
		return (await once(command, "exit"))[0];
	};
	// The target has other runs with the same keys.
	expect.soft(await unread("durable", "move", "--to", "file:./target")).toBe(1);
	// --step is ignored, with a line on standard error.
	expect.soft(await unread("durable", "cancel", "--status", "sleeping", "--step", "a")).toBe(0);
	expect.soft((await project.skein("durable", "list", "--json")).stdout).toBe("[]\n");
	// A command that only prints must not continue forever.
	await unread("actors", "--json", "--watch");
});
