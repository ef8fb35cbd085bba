// Tests a mount's requests in the orders that are hard to cause. The test plays the kernel and the source.
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { nextTurn, wait } from "@skein/kernel";
import { createVirtualClock } from "@skein/testkit";
import { expect, it, onTestFinished, vi } from "vitest";
import { fileError, writeConflict } from "../src/file-error.js";
import { numberAt, Op } from "../src/mount/fuse-protocol.js";
import { MountMonitor } from "../src/mount/mount-monitor.js";
import { MountedDirectory } from "../src/mount/mounted-directory.js";
import { type MountedTree, openTree } from "../src/mount/mounted-tree.js";
import { Recovery } from "../src/mount/recovery.js";
import { StoreDraft } from "../src/store/store-draft.js";
import { WrittenFile } from "../src/write/written-file.js";
import { startMemoryBucket } from "./memory-bucket.js";

const FILE = { kind: "file", size: 0, modified: 0, version: "1" } as const;

const DRAFT = { write: async () => undefined, close: async () => FILE, discard: async () => undefined };

/** `ask` sends a request, by default for the root, and resolves with the body of the reply. */
function mountWith(
	list?: MountedTree["list"],
	writing: object = {},
	stat?: MountedTree["stat"],
	readUncached?: MountedTree["readUncached"],
) {
	const folder = mkdtempSync(join(tmpdir(), "skein-mounted-"));
	const clock = createVirtualClock();
	const lines: string[] = [];
	const newRecovery = () => new Recovery({ folder, mountPoint: "/mnt", log: (line) => lines.push(line) });
	const recovery = newRecovery();
	let reply = Buffer.alloc(0);
	const kernel = { isWaiting: true };
	const errors: number[] = [];
	const mounted = new MountedDirectory({
		tree: {
			list,
			readUncached,
			stat: stat ?? (async () => FILE),
			writing: { begin: async () => DRAFT, hasLink: async () => false, ...writing },
		} as unknown as MountedTree,
		owner: { user: 0, group: 0, mayWrite: true },
		recovery,
		clock,
		isOwn: () => false,
		write(parts) {
			reply = Buffer.concat(parts.slice(1));
			const errno = -Buffer.from(parts[0]!).readInt32LE(4);
			if (errno > 0) errors.push(errno);
			return kernel.isWaiting;
		},
		log: ({ message }) => lines.push(message),
		counts: { errors: 0 },
	});
	onTestFinished(() => {
		mounted.closeSync();
		rmSync(folder, { recursive: true });
	});
	const ask = (op: number, body: Buffer, inode = 1) =>
		mounted.receive(Buffer.concat([numbers(op * 2 ** 32, 0, inode, 0, 0), body])).then(() => reply);
	/** Creates a file that contains its name, and returns its handle. */
	const write = async (name: string, parent = 1): Promise<Buffer> => {
		const handle = numberAt(await ask(Op.create, withText(name, 0, 0), parent), 128);
		await ask(Op.write, withText(name, handle, 0, name.length, 0, 0));
		return numbers(handle);
	};
	const saved = () =>
		lines.flatMap((line) => /saved as (\S+)/.exec(line)?.[1] ?? []).map((path) => readFileSync(path, "utf8"));
	return { ask, write, saved, mounted, kernel, clock, lines, errors, folder, recovery, newRecovery };
}

const numbers = (...values: number[]): Buffer => Buffer.from(BigUint64Array.from(values, BigInt).buffer);
const withText = (text: string, ...values: number[]): Buffer =>
	Buffer.concat([numbers(...values), Buffer.from(`${text}\0`)]);

it("a file whose `open` has timed out does not stay open", async () => {
	const { ask, mounted, kernel, folder } = mountWith();
	kernel.isWaiting = false;
	await ask(Op.create, withText("late", 0, 0));
	expect([readdirSync(folder), await mounted.close()]).toEqual([[], 0]);
});

it("a new file is listed although it is stored while the listing is in flight", async () => {
	const { ask } = mountWith(async () => {
		await ask(Op.release, numbers(file));
		return [];
	});
	const file = numberAt(await ask(Op.create, Buffer.concat([numbers(0, 0), Buffer.from("new.txt\0")])), 128);
	const folder = numberAt(await ask(Op.opendir, numbers(0)), 0);
	expect(String(await ask(Op.readdirplus, numbers(folder, 0, 4096)))).toContain("new.txt");
});

it("a directory is listed once when it is opened, and again when it is rewound", async () => {
	const names = ["first", "second"];
	const { ask } = mountWith(async () => [{ ...FILE, name: names.shift()! }]);
	const folder = numberAt(await ask(Op.opendir, numbers(0)), 0);
	expect(String(await ask(Op.readdirplus, numbers(folder, 0, 4096)))).toContain("first");
	expect(String(await ask(Op.readdirplus, numbers(folder, 0, 4096)))).toContain("second");
});

it("the next mount saves the unstored files of a killed one under their last names, and none of a running one", async () => {
	const { ask, write, saved, lines, folder, recovery, newRecovery } = mountWith();
	const startAnother = async (): Promise<void> => {
		const next = newRecovery();
		await next.open();
		next.close();
	};
	await recovery.open();
	await ask(Op.flush, await write("stored"));
	await write("removed");
	await ask(Op.unlink, withText("removed"));
	await write("first");
	await ask(Op.rename, withText("first\0second", 1));
	await startAnother();
	expect(lines).toEqual([]);
	recovery.close();
	await startAnother();
	expect(lines).toEqual([expect.stringMatching(/^second was not stored, .* at \/mnt .*\/second$/)]);
	expect([saved(), readdirSync(folder).length]).toEqual([["first"], 1]);
});

it("saves a working copy of format 1, and leaves one of another format", async () => {
	const { saved, folder, recovery } = mountWith();
	const pathOf = (version: number): string => join(folder, `skein-working-${version}-0123456789abcdef-x`);
	for (const version of [1, 2]) {
		mkdirSync(pathOf(version));
		writeFileSync(join(pathOf(version), "content"), `format ${version}`);
		writeFileSync(join(pathOf(version), "origin.json"), '{"mountPoint":"/mnt","path":"a"}');
	}
	await recovery.open();
	recovery.close();
	expect([saved(), readdirSync(pathOf(2))]).toEqual([["format 1"], ["content", "origin.json"]]);
});

it("an open file is saved although somebody has emptied the recovery directory", async () => {
	const { write, saved, mounted, folder } = mountWith();
	await write("open");
	rmSync(folder, { recursive: true });
	expect([await mounted.close(), saved()]).toEqual([1, ["open"]]);
});

it("a mount that is closing saves a file whose upload makes no progress", async () => {
	const { ask, write, saved, mounted, clock } = mountWith(undefined, { begin: () => new Promise(() => undefined) });
	void ask(Op.flush, await write("stuck"));
	const closing = mounted.close();
	clock.advance(5_000);
	await new Promise<void>(nextTurn);
	expect(saved()).toEqual(["stuck"]);
	expect(await closing).toBe(1);
});

it("a mount that is closing does not give up an upload because this thread was busy", async () => {
	let respond = (_: typeof DRAFT): void => undefined;
	const begun = new Promise((resolve) => {
		respond = resolve;
	});
	const { ask, write, saved, mounted, clock } = mountWith(undefined, { begin: () => begun });
	void ask(Op.flush, await write("healthy"));
	const closing = mounted.close();
	clock.stall(6_000);
	await new Promise<void>(nextTurn);
	respond(DRAFT);
	expect([await closing, saved()]).toEqual([0, []]);
});

it("a mount that is closing waits for a slow upload while it sends bytes", async () => {
	await startMemoryBucket();
	const monitor = new MountMonitor({ folder: "/mnt", clock: createVirtualClock(), log: vi.fn() });
	const tree = await openTree("s3://b", { write: true }, monitor);
	onTestFinished(tree.close);
	const { ask, write, saved, mounted, clock } = mountWith(undefined, tree.writing);
	using store = vi.spyOn(StoreDraft.prototype, "store").mockImplementation(async (_, { heard }) => {
		for (let second = 0; second < 20; second += 1) await wait(clock, 1_000).then(heard);
		return FILE;
	});
	void ask(Op.flush, await write("slow"));
	await vi.waitUntil(() => store.mock.calls.length > 0, { timeout: 60_000, interval: 1 });
	const closing = mounted.close();
	for (let second = 0; second < 20; second += 1) {
		clock.advance(1_000);
		await new Promise<void>(nextTurn);
	}
	expect([await closing, saved()]).toEqual([0, []]);
});

it("programs that close one file while its source is down share one attempt, and a later one tries again", async () => {
	let attempts = 0;
	const begin = (): never => {
		attempts += 1;
		throw new Error("down");
	};
	const { ask, write } = mountWith(undefined, { begin });
	const handle = await write("log");
	await Promise.all([1, 2, 3].map(() => ask(Op.flush, handle)));
	await ask(Op.flush, handle);
	expect(attempts).toBe(2);
});

it("a file that is written while its directory is renamed is stored under the new name (M3)", async () => {
	const stored: string[] = [];
	const { ask, write, clock } = mountWith(undefined, {
		makeFolder: async () => undefined,
		rename: (): Promise<unknown> => wait(clock, 1_000),
		begin: async (path: string) => stored.push(path) && DRAFT,
	});
	const parent = numberAt(await ask(Op.mkdir, withText("old", 0)), 0);
	void ask(Op.rename, withText("old\0new", 1));
	const closed = write("file", parent).then((handle) => ask(Op.flush, handle));
	await new Promise<void>(nextTurn);
	clock.advance(1_000);
	await closed;
	expect(stored).toEqual(["new/file"]);
});

it("a renamed directory does not become stale because of a late response about the one that had its name", async () => {
	const directory = (inode: number) => ({ ...FILE, kind: "folder", version: `1-${inode}-0-0-0` }) as const;
	const stat = vi.fn<MountedTree["stat"]>(async () => directory(2));
	const { ask, clock } = mountWith(undefined, { rename: async () => undefined }, stat);
	const inode = numberAt(await ask(Op.lookup, withText("new")), 0);
	stat.mockImplementationOnce(() => wait(clock, 1_000).then(() => directory(1)));
	const late = ask(Op.lookup, withText("current"));
	await ask(Op.rename, withText("new\0current", 1));
	clock.advance(1_000);
	await late;
	expect(await ask(Op.getattr, numbers(0), inode)).not.toHaveLength(0);
});

it("a file whose changes were not stored replaces no other until it is written again (S4)", async () => {
	const begin = vi.fn(async () => DRAFT);
	const rename = vi.fn(async () => undefined);
	const { ask, write, lines } = mountWith(undefined, { begin, rename });
	const handle = await write("new");
	await ask(Op.flush, handle);
	await ask(Op.write, withText("more", numberAt(handle, 0), 3, 4, 0, 0));
	begin.mockRejectedValueOnce(new Error("full"));
	await ask(Op.release, handle);
	await ask(Op.rename, withText("new\0old", 1));
	expect([rename.mock.calls, lines.at(-1)]).toEqual([[], expect.stringContaining("new was not renamed")]);
	await ask(Op.release, await write("new"));
	await ask(Op.rename, withText("new\0old", 1));
	expect(rename).toHaveBeenCalledOnce();
});

it.each([
	["ETIMEDOUT", 0],
	["ESTALE", 1],
] as const)("after %s and then a conflict, a file replaces %i others (S4)", async (errno, renames) => {
	// After a timeout, the conflict may be with what that attempt has stored.
	const close = () => Promise.reject(fileError(errno, "new"));
	const begin = vi
		.fn()
		.mockResolvedValueOnce({ ...DRAFT, close })
		.mockRejectedValue(writeConflict("new"));
	const rename = vi.fn();
	const { ask, write, saved } = mountWith(undefined, { begin, rename });
	const handle = await write("new");
	await ask(Op.flush, handle);
	await ask(Op.write, withText("more", numberAt(handle, 0), 3, 4, 0, 0));
	await ask(Op.release, handle);
	await ask(Op.rename, withText("new\0old", 1));
	expect([saved(), rename.mock.calls.length]).toEqual([["newmore"], renames]);
});

it("removing a new file removes what an unconfirmed attempt has stored, if anything", async () => {
	const close = () => Promise.reject(fileError("ETIMEDOUT", "no response"));
	const remove = vi.fn(async (_: string) => undefined).mockRejectedValueOnce(fileError("ENOENT", "lost"));
	const { ask, write, errors } = mountWith(undefined, { begin: async () => ({ ...DRAFT, close }), remove });
	for (const name of ["lost", "stored"]) {
		await ask(Op.fsync, await write(name));
		await ask(Op.unlink, withText(name));
	}
	// Only the two calls of `fsync` fail.
	expect([remove.mock.calls.map(([path]) => path), errors.length]).toEqual([["lost", "stored"], 2]);
});

it.each([
	["replaces what that has stored", undefined, ["log more", []]],
	["leaves another writer's file of the same size", "LOG", ["LOG", ["log more"]]],
])("the store after an unconfirmed one %s", async (_, other, expected) => {
	const source = mkdtempSync(join(tmpdir(), "skein-source-"));
	onTestFinished(() => rmSync(source, { recursive: true }));
	const monitor = new MountMonitor({ folder: "/mnt", clock: createVirtualClock(), log: vi.fn() });
	const tree = await openTree(`file:${source}`, { write: true }, monitor);
	onTestFinished(tree.close);
	const { ask, write, saved } = mountWith(undefined, tree.writing, tree.stat, tree.readUncached);
	using _close = vi.spyOn(WrittenFile.prototype, "close").mockImplementationOnce(async function (this: WrittenFile) {
		await this.close();
		throw fileError("ETIMEDOUT", "no response");
	});
	const handle = await write("log");
	await ask(Op.fsync, handle);
	if (other !== undefined) writeFileSync(join(source, "log"), other);
	await ask(Op.write, withText(" more", numberAt(handle, 0), 3, 5, 0, 0));
	await ask(Op.flush, handle);
	await ask(Op.release, handle);
	expect([readFileSync(join(source, "log"), "utf8"), saved()]).toEqual(expected);
});

it("a directory is not moved into what its failed rename has left", async () => {
	const rename = vi.fn().mockRejectedValueOnce(new Error("denied"));
	const { ask, lines } = mountWith(undefined, { makeFolder: async () => undefined, rename });
	await ask(Op.mkdir, withText("old", 0));
	await ask(Op.rename, withText("old\0new", 1));
	await ask(Op.rename, withText("old\0old", numberAt(await ask(Op.lookup, withText("new")), 0)));
	expect([rename.mock.calls.length, lines[0]]).toEqual([1, expect.stringContaining("failed: denied")]);
});

it("a mount that is closing waits for the rename of a directory, and counts its failure", async () => {
	const rename = (): Promise<void> => wait(clock, 60_000).then(() => Promise.reject(new Error("denied")));
	const { ask, mounted, clock } = mountWith(undefined, { makeFolder: async () => undefined, rename });
	await ask(Op.mkdir, withText("old", 0));
	void ask(Op.rename, withText("old\0new", 1));
	const closing = mounted.close();
	await new Promise<void>(nextTurn);
	clock.advance(60_000);
	expect(await closing).toBe(1);
});

it("a directory is not renamed while it has the empty remainder of an unstored file (S4)", async () => {
	const [begin, rename] = [vi.fn(async () => DRAFT), vi.fn()];
	const { ask, write, lines } = mountWith(undefined, { makeFolder: async () => undefined, begin, rename });
	const handle = await write("db", numberAt(await ask(Op.mkdir, withText("new", 0)), 0));
	await ask(Op.flush, handle);
	await ask(Op.write, withText("more", numberAt(handle, 0), 2, 4, 0, 0));
	begin.mockRejectedValueOnce(new Error("full"));
	await ask(Op.release, handle);
	await ask(Op.rename, withText("new\0current", 1));
	expect([rename.mock.calls, lines.at(-1)]).toEqual([[], expect.stringContaining("changes to new/db")]);
});

it.each([
	["before", 500],
	["after", 2_000],
])("a lookup whose response comes %s that of its directory's rename uses the new name (M3)", async (_, delay) => {
	const stored: string[] = [];
	const directory = { ...FILE, kind: "folder" } as const;
	const stat = vi.fn<MountedTree["stat"]>(async () => directory);
	const rename = (): Promise<unknown> => wait(clock, 1_000);
	const begin = async (path: string) => stored.push(path) && DRAFT;
	const { ask, write, clock } = mountWith(undefined, { rename, begin }, stat);
	const parent = numberAt(await ask(Op.lookup, withText("old")), 0);
	// An early response may say that the source has renamed it already, and a late one that it has not.
	const missing = () => Promise.reject(fileError("ENOENT", "old/sub"));
	stat.mockImplementationOnce(() => wait(clock, delay).then(delay < 1_000 ? missing : async () => directory));
	const found = ask(Op.lookup, withText("sub"), parent);
	void ask(Op.rename, withText("old\0new", 1));
	for (let step = 0; step < 4; step += 1) {
		await new Promise<void>(nextTurn);
		clock.advance(500);
	}
	expect(await found).not.toHaveLength(0);
	await ask(Op.flush, await write("file", numberAt(await found, 0)));
	expect(stored).toEqual(["new/sub/file"]);
});

it("a rename succeeds although the source does not respond after it", async () => {
	const stat = vi.fn<MountedTree["stat"]>(async () => FILE);
	const rename = async () => void stat.mockRejectedValue(fileError("ETIMEDOUT", "no response"));
	const { ask, lines, errors } = mountWith(undefined, { rename }, stat);
	await ask(Op.lookup, withText("old"));
	await ask(Op.rename, withText("old\0new", 1));
	expect([stat.mock.lastCall?.[0], errors, lines]).toEqual(["new", [], []]);
});

it("logs that the open files of a renamed one could not follow it", async () => {
	const stat = vi.fn<MountedTree["stat"]>(async () => FILE);
	const rename = async () => void stat.mockRejectedValue(fileError("ETIMEDOUT", "no response"));
	const { ask, write, lines, errors } = mountWith(undefined, { rename }, stat);
	await ask(Op.flush, await write("old"));
	await ask(Op.rename, withText("old\0new", 1));
	expect([errors, lines]).toEqual([[], [expect.stringMatching(/^new .* open .*no response/)]]);
});

it("logs nothing for the rename of a directory with a new file that is still open", async () => {
	const stat: MountedTree["stat"] = async (path) =>
		path.includes("/") ? Promise.reject(fileError("ENOENT", path)) : { ...FILE, kind: "folder" };
	const { ask, write, lines, errors } = mountWith(undefined, { rename: async () => undefined }, stat);
	await write("log", numberAt(await ask(Op.lookup, withText("old")), 0));
	await ask(Op.rename, withText("old\0new", 1));
	expect([errors, lines]).toEqual([[], []]);
});

it.each([
	["directory", Op.mkdir, withText("sub", 0)],
	["link", Op.symlink, withText("sub\0target")],
])("a rename waits for a %s that is being created in its directory (M3)", async (_, op, body) => {
	const done: string[] = [];
	const create = (path: string): Promise<unknown> => wait(clock, 1_000).then(() => done.push(path));
	const writing = { makeFolder: create, makeLink: create, rename: async () => done.push("rename") };
	const { ask, clock } = mountWith(undefined, writing, async () => ({ ...FILE, kind: "folder" }));
	const parent = numberAt(await ask(Op.lookup, withText("old")), 0);
	const both = Promise.all([ask(op, body, parent), ask(Op.rename, withText("old\0new", 1))]);
	await new Promise<void>(nextTurn);
	clock.advance(1_000);
	await both;
	expect(done).toEqual(["old/sub", "rename"]);
});
