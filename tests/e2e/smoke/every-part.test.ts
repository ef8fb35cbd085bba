// Uses each part of the installed package once, in one program on two nodes over Unix sockets. So a part that is broken
// for users is seen within seconds. The other tests check each part more closely.
import { cpSync, rmSync } from "node:fs";
import { join } from "node:path";
import { expect, inject, it } from "vitest";
import { installedSkein } from "../../support/install-outside.js";
import { fixture } from "../../support/start-node.js";

it("each part works in an installed program", async () => {
	const folder = join(inject("installed"), "every-part");
	cpSync(fixture("every-part"), folder, { recursive: true });
	const { stdout, stderr, code } = await installedSkein(["run", "app.ts", "--nodes", "2"], { cwd: folder });
	rmSync(folder, { recursive: true });
	expect([stderr, code]).toEqual([expect.stringMatching(/^skein: the dashboard is at \S+\n$/), 0]);
	expect(stdout.trimEnd().split("\n")).toEqual([
		"calls: 42",
		"placement: node-2",
		"streams: 123",
		"actors: 2",
		"actors with saved state: pear",
		"events of actors: plum",
		"supervised actors: 1",
		"shared objects: 6",
		"processes: a program",
		"files: a file",
		"datasets: file a",
		"channels: a frame",
		"ends of channels: a message",
		"cancellation tokens: cancelled",
		"locks: held",
		"meshes: 5",
		"durable calls: 5",
		"the control address: 200",
	]);
});
