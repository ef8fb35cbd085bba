import { expect, it } from "vitest";
import { userProject } from "../../support/user-project.js";

const node = { name: "node-1", address: "unix:///tmp/x.sock", pid: process.pid };

async function statusWith(version: number, ...flags: string[]) {
	using project = userProject({
		".skein/cluster.json": JSON.stringify({ version, keeper: process.pid, nodes: [node] }),
	});
	return await project.skein("cluster", "status", ...flags);
}

it("skein cluster reads the file of version 1, and refuses a later one", async () => {
	expect(JSON.parse((await statusWith(1, "--json")).stdout)).toEqual([{ ...node, runs: true }]);
	expect((await statusWith(2)).stderr).toContain("has version 2, and this release reads 1");
});
