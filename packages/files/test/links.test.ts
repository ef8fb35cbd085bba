// Tests which link targets a mount gives to the kernel, whatever its source says. The test plays both of them.
import { constants } from "node:os";
import { createVirtualClock } from "@skein/testkit";
import { expect, it } from "vitest";
import { Op } from "../src/mount/fuse-protocol.js";
import { MountedDirectory } from "../src/mount/mounted-directory.js";
import type { MountedTree } from "../src/mount/mounted-tree.js";

/** Returns what the kernel gets for the link `folder/link`: its target, or the number of an error. */
async function readLink(link: string): Promise<string | number> {
	const state = { size: 0, modified: 0, version: "" };
	const stat = async (path: string) =>
		path === "folder" ? { ...state, kind: "folder" } : { ...state, kind: "other", link };
	let answer = Buffer.alloc(0);
	const mounted = new MountedDirectory({
		tree: { stat } as MountedTree,
		owner: { user: 0, group: 0, mayWrite: false },
		recovery: undefined,
		clock: createVirtualClock(),
		isOwn: () => false,
		write(parts) {
			answer = Buffer.concat(parts);
			return true;
		},
		log: () => undefined,
		counts: { errors: 0 },
	});
	let inode = 1n;
	for (const name of ["folder", "link", ""]) {
		const header = Buffer.alloc(40);
		header.writeUInt32LE(name === "" ? Op.readlink : Op.lookup, 4);
		header.writeBigUInt64LE(inode, 16);
		await mounted.receive(Buffer.concat([header, Buffer.from(`${name}\0`)]));
		if (name !== "") inode = answer.readBigUInt64LE(16);
	}
	return -answer.readInt32LE(4) || answer.toString("utf8", 16);
}

it.each(["a", "./a/", "..", "../a/b", "./.././a", "..a"])("the link %j is shown as it is", async (link) => {
	expect(await readLink(link)).toBe(link);
});

it.each(["", "/a", "../..", "..//../a", "a/../b", "../a/..", "../..\0/a"])(
	"the link %j cannot be read",
	async (link) => {
		expect(await readLink(link)).toBe(constants.errno.EACCES);
	},
);
