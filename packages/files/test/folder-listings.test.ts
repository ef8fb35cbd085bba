// Tests what a mount lists while its directory changes.
import { expect, it } from "vitest";
import { numberAt, Op } from "../src/mount/fuse-protocol.js";
import { MountedFolder } from "../src/mount/mounted-folder.js";
import type { MountedTree } from "../src/mount/mounted-tree.js";

const FILE = { kind: "file", size: 0, modified: 0, version: "1" } as const;

/** Returns a function that sends a request for the root, and resolves with the body of the reply. */
function mountWith(list: MountedTree["list"]): (op: number, body: Buffer) => Promise<Buffer> {
	const begin = async () => ({ close: async () => FILE, discard: async () => undefined });
	let reply = Buffer.alloc(0);
	const mounted = new MountedFolder({
		tree: { list, writing: { begin } } as unknown as MountedTree,
		owner: { user: 0, group: 0, mayWrite: true },
		recovery: { mountPoint: "/mnt" },
		isOwn: () => false,
		write(parts) {
			reply = Buffer.concat(parts.slice(1));
		},
		log: () => undefined,
		counts: { errors: 0 },
	});
	return (op, body) => mounted.receive(Buffer.concat([numbers(op * 2 ** 32, 0, 1, 0, 0), body])).then(() => reply);
}

const numbers = (...values: number[]): Buffer => Buffer.from(BigUint64Array.from(values, BigInt).buffer);

it("a new file is listed although it is stored while the listing is in flight", async () => {
	const ask = mountWith(async () => {
		await ask(Op.release, numbers(file));
		return [];
	});
	const file = numberAt(await ask(Op.create, Buffer.concat([numbers(0, 0), Buffer.from("new.txt\0")])), 128);
	const folder = numberAt(await ask(Op.opendir, numbers(0)), 0);
	expect(String(await ask(Op.readdirplus, numbers(folder, 0, 4096)))).toContain("new.txt");
});

it("a directory is listed once when it is opened, and again when it is rewound", async () => {
	const names = ["first", "second"];
	const ask = mountWith(async () => [{ ...FILE, name: names.shift()! }]);
	const folder = numberAt(await ask(Op.opendir, numbers(0)), 0);
	expect(String(await ask(Op.readdirplus, numbers(folder, 0, 4096)))).toContain("first");
	expect(String(await ask(Op.readdirplus, numbers(folder, 0, 4096)))).toContain("second");
});
