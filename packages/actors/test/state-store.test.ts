// All stores have to pass these tests.
import { execFile } from "node:child_process";
import { existsSync, readdirSync } from "node:fs";
import { link, mkdir, mkdtemp, open, readdir, rename, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";
import { Bucket } from "@nats-io/kv/internal";
import { retryWhileOpen, type StateStore, syncDirectory } from "@skein/kernel";
import { createVirtualClock, startNatsServer, stateStoreConformance } from "@skein/testkit";
import { afterAll, describe, expect, it, onTestFinished, vi } from "vitest";
import { openFileStore } from "../src/state/file-store.js";
import { openStore } from "../src/state/open-store.js";

vi.mock("@skein/kernel", async (importOriginal) => {
	const kernel = await importOriginal<typeof import("@skein/kernel")>();
	return { ...kernel, syncDirectory: vi.fn(kernel.syncDirectory), retryWhileOpen: vi.fn(kernel.retryWhileOpen) };
});

vi.mock("node:fs/promises", async (importOriginal) => {
	const fs = await importOriginal<typeof import("node:fs/promises")>();
	return { ...fs, link: vi.fn(fs.link), mkdir: vi.fn(fs.mkdir) };
});

const folder = await mkdtemp(join(tmpdir(), "skein-state-"));
const nats = await startNatsServer();
afterAll(async () => {
	await nats.stop();
	await rm(folder, { recursive: true });
});

const text = (value: string): Uint8Array => Buffer.from(value);

for (const [name, address, missing] of [
	["memory", "memory:suite", undefined],
	["files", `file:${folder}/states`, undefined],
	["a NATS server", nats.uri, nats.missing],
] as const) {
	stateStoreConformance({ describe, it }, name, { open: () => openStore({ store: address, login: {} }), missing });

	it(`${name}: a writer that knows no state cannot delete one`, async (context) => {
		if (missing !== undefined) context.skip(missing);
		const store = await openStore({ store: address, login: {} });
		onTestFinished(() => store.close());
		await store.save("unknown", text("one"), 0);
		expect(await store.delete("unknown", 0)).toBe(false);
	});
}

it("a file of a state is alone in its directory, whatever became of its writers", async () => {
	const store = await openStore({ store: `file:${folder}/alone`, login: {} });
	const first = await store.save("a", text("one"), 0);
	await Promise.all([store.save("a", text("two"), first!), store.save("a", text("three"), first!)]);
	expect(await readdir(join(folder, "alone/a"))).toEqual(["2"]);
});

it("F8: a file store does not change its directory after it is closed", async () => {
	const store = await openStore({ store: `file:${folder}/closed`, login: {} });
	const revision = await store.save("deleted", text("one"), 0);
	const writes = Promise.all([store.save("saved", text("one"), 0), store.delete("deleted", revision!)]);
	await store.close();
	const files = readdirSync(join(folder, "closed"), { recursive: true });
	await writes;
	await expect(store.save("late", text("one"), 0)).rejects.toMatchObject({ code: "SKEIN_RUNTIME_CLOSED" });
	expect(readdirSync(join(folder, "closed"), { recursive: true })).toEqual(files);
});

it("F8: a file store warns if it is closed while its disk does not respond", async () => {
	using warn = vi.spyOn(process, "emitWarning").mockImplementation(() => undefined);
	const clock = createVirtualClock();
	const store = openFileStore(join(folder, "stuck"), clock);
	vi.mocked(link).mockReturnValueOnce(new Promise(() => undefined));
	const { length } = vi.mocked(link).mock.calls;
	void store.save("a", text("one"), 0);
	await expect.poll(() => vi.mocked(link).mock.calls.length).toBe(length + 1);
	const closed = store.close();
	clock.advance(20_000);
	await closed;
	expect(warn.mock.calls.join()).toMatch(/stuck.* has not finished its writes within 20 s/);
});

it("F9: a file store saves, loads and deletes more states at once than its process may open files", async () => {
	const program = `
		const { openFileStore } = await import(process.argv[1]);
		const store = openFileStore(process.argv[2]);
		const all = (each) => Promise.all(Array.from({ length: 400 }, (_, at) => each(String(at), at)));
		const revisions = await all((name) => store.save(name, Buffer.from(name), 0));
		const loaded = await all(async (name) => String((await store.load(name)).bytes) === name);
		const deleted = await all((name, at) => store.delete(name, revisions[at]));
		console.log([...loaded, ...deleted].filter(Boolean).length);`;
	const module = new URL("../dist/state/file-store.js", import.meta.url).href;
	const node = [process.execPath, "--input-type=module", "-e", program, module, `${folder}/many`];
	const { stdout } = await promisify(execFile)("sh", ["-c", 'ulimit -n 200 && exec "$@"', "sh", ...node]);
	expect(stdout).toBe("800\n");
});

it("a write that fails leaves no temporary file behind", async () => {
	const store = await openStore({ store: `file:${folder}/failed`, login: {} });
	await store.save("a", text("one"), 0);
	const file = await open(join(folder, "failed/a/1"));
	vi.spyOn(Object.getPrototypeOf(file), "sync").mockRejectedValueOnce(new Error("no space left on device"));
	await file.close();
	await expect(store.save("a", text("two"), 1)).rejects.toThrow("no space left");
	expect(await readdir(join(folder, "failed/a"))).toEqual(["1"]);
});

describe("a file store that cannot create a directory", () => {
	const realMkdir = vi.mocked(mkdir).getMockImplementation()!;
	async function storeThatFails(code: string): Promise<StateStore> {
		const store = await openStore({ store: `file:${await mkdtemp(join(folder, code))}`, login: {} });
		for (const name of ["a", "b"]) await store.save(name, text("one"), 0);
		await store.delete("b", 1);
		vi.mocked(mkdir).mockImplementation(async (path, options) => {
			if (existsSync(path)) return realMkdir(path, options);
			// With `recursive`, Node.js reports a read-only file system as ENOENT.
			throw Object.assign(new Error(code), { code: options && code === "EROFS" ? "ENOENT" : code, syscall: "mkdir" });
		});
		onTestFinished(() => void vi.mocked(mkdir).mockImplementation(realMkdir));
		return store;
	}

	it.for(["ENOSPC", "EDQUOT"])("still deletes a state after %s, which frees space", async (code) => {
		const store = await storeThatFails(code);
		expect(await store.delete("a", 1)).toBe(true);
		expect(await store.load("a")).toBeUndefined();
	});

	it("reports a read-only file system as such", async () => {
		const store = await storeThatFails("EROFS");
		await expect(store.delete("a", 1)).rejects.toHaveProperty("code", "EROFS");
		await expect(store.save("new", text("one"), 0)).rejects.toHaveProperty("code", "EROFS");
	});

	it("does not retry if its root cannot be created", async () => {
		await storeThatFails("EROFS");
		const store = await openStore({ store: `file:${folder}/impossible`, login: {} });
		vi.mocked(mkdir).mockClear();
		await expect(store.save("a", text("one"), 0)).rejects.toHaveProperty("syscall", "mkdir");
		expect(mkdir).toHaveBeenCalledOnce();
	});
});

it("F3: each directory in which a name is added or removed is synced", async () => {
	const store = await openStore({ store: `file:${folder}/new/root`, login: {} });
	const syncedBy = async (change: () => Promise<unknown>): Promise<string[]> => {
		const { mock } = vi.mocked(syncDirectory).mockClear();
		await change();
		return mock.calls.map(([directory]) => directory.slice(folder.length)).sort();
	};
	expect(await syncedBy(() => store.save("a", text("one"), 0))).toEqual(["", "/new", "/new/root", "/new/root/a"]);
	expect(await syncedBy(() => store.save("a", text("two"), 1))).toEqual(["/new/root/a"]);
	expect(await syncedBy(() => store.delete("a", 2))).toEqual(["/new/root", "/new/root/.deleted", "/new/root/a"]);
});

it("a revision that a killed writer has left does not come back after a delete", async () => {
	const store = await openStore({ store: `file:${folder}/left`, login: {} });
	await store.save("a", text("one"), 0);
	await writeFile(join(folder, "left/a/2"), "two");
	expect(await store.delete("a", 2)).toBe(true);
	expect(await store.load("a")).toBeUndefined();
});

it.each(["load", "delete"] as const)("the bytes that a killed delete has left go with the next %s", async (next) => {
	const store = await openStore({ store: `file:${folder}/killed`, login: {} });
	const directory = join(folder, "killed", next);
	await mkdir(join(directory, "claim-1"), { recursive: true });
	await writeFile(join(directory, "claim-1/deleted"), "one");
	await store[next](next, 1);
	expect(existsSync(directory)).toBe(false);
});

it("NATS: a first save whose response is lost does not undo a later delete", async (context) => {
	if (nats.missing) context.skip(nats.missing);
	const store = await openStore({ store: nats.uri, login: {} });
	onTestFinished(() => store.close());
	const { _put } = Bucket.prototype;
	const put = vi.spyOn(Bucket.prototype, "_put").mockImplementation(async function (this: Bucket, ...args) {
		put.mockRestore();
		await store.delete("twice", await _put.apply(this, args));
		throw new Error("timeout");
	});
	await expect(store.save("twice", text("one"), 0)).rejects.toThrow("timeout");
	expect(await store.load("twice")).toBeUndefined();
});

it("a delete reports a conflict if another process saves just before the file is removed", async () => {
	const store = await openStore({ store: `file:${folder}/overtaken`, login: {} });
	await store.save("a", text("one"), 0);
	vi.mocked(retryWhileOpen).mockImplementationOnce(async (remove) => {
		expect(await store.save("a", text("two"), 1)).toBe(2);
		return remove();
	});
	expect(await store.delete("a", 1)).toBe(false);
	expect(await store.load("a")).toEqual({ bytes: text("two"), revision: 2 });
});

describe("F5: a file store whose writer is overtaken", () => {
	const realLink = vi.mocked(link).getMockImplementation()!;
	/** Runs the steps just before and after the next save links its file. */
	function aroundLink(before: () => unknown, after: () => unknown = () => undefined): void {
		vi.mocked(link).mockImplementationOnce(async (from, to) => {
			await before();
			await realLink(from, to).finally(after);
		});
	}
	async function storeWithState(): Promise<StateStore> {
		const store = await openStore({ store: `file:${await mkdtemp(join(folder, "race"))}`, login: {} });
		await store.save("a", text("one"), 0);
		return store;
	}

	it.for(["save", "delete"])("acknowledges a save that the next %s has already replaced", async (kind) => {
		const store = await storeWithState();
		aroundLink(vi.fn(), () => (kind === "save" ? store.save("a", text("three"), 2) : store.delete("a", 2)));
		expect(await store.save("a", text("two"), 1)).toBe(2);
		expect((await store.load("a"))?.revision).toBe(kind === "save" ? 3 : undefined);
	});

	it("never shows the save of a state that was deleted meanwhile", async () => {
		const store = await storeWithState();
		const seen: unknown[] = [];
		aroundLink(
			async () => seen.push(await store.delete("a", 1)),
			async () => seen.push(await store.load("a")),
		);
		expect(await store.save("a", text("stale"), 1)).toBeUndefined();
		expect(seen).toEqual([true, undefined]);
	});

	it("does not hide a new state behind one that starts at a higher revision", async () => {
		const store = await storeWithState();
		await store.delete("c", (await store.save("c", text("one"), 0))!);
		let late: Promise<unknown> | undefined;
		aroundLink(async () => {
			await store.delete("a", (await store.save("a", text("two"), 1))!);
			await new Promise<void>((isAboutToLink) => {
				aroundLink(
					() => Promise.all([isAboutToLink(), early]),
					async () => seen.push((await store.load("b"))?.revision),
				);
				late = store.save("b", text("late"), 0);
			});
		});
		const seen: unknown[] = [];
		const early = store.save("b", text("early"), 0);
		const winners = [await early, await late].filter((revision) => revision !== undefined);
		expect(seen).toEqual(winners);
	});

	it("lets one of two deletes win", async () => {
		const store = await storeWithState();
		vi.mocked(retryWhileOpen).mockImplementationOnce(async (remove) => {
			expect(await store.delete("a", 1)).toBe(true);
			return remove();
		});
		expect(await store.delete("a", 1)).toBe(false);
	});

	it("reports a conflict if 0.3.0, which ignores claims, has saved twice meanwhile", async () => {
		const store = await openStore({ store: `file:${folder}/mixed`, login: {} });
		await store.save("a", text("one"), 0);
		aroundLink(() => rename(join(folder, "mixed/a/1"), join(folder, "mixed/a/3")));
		expect(await store.save("a", text("stale"), 1)).toBeUndefined();
		expect(await readdir(join(folder, "mixed/a"))).toEqual(["3"]);
	});
});

it("F4: a revision does not come again after a delete, also in another process", async () => {
	const open = () => openStore({ store: `file:${folder}/again`, login: {} });
	const [active, command] = [await open(), await open()];
	const known = (await active.save("a", text("old"), 0))!;
	await command.delete("a", known);
	const saves = await Promise.all([command.save("a", text("imported"), 0), command.save("a", text("imported"), 0)]);
	expect(saves.filter((revision) => revision !== undefined)).toEqual([known + 1]);
	expect(await active.save("a", text("stale"), known)).toBeUndefined();
	// The delete of another state raises the first revision above that of "a".
	await command.delete("b", (await command.save("b", text("other"), 0))!);
	expect(await active.save("a", text("new"), 0)).toBeUndefined();
	// 0.3.0 reads the file with the highest number.
	expect(await readdir(join(folder, "again/a"))).toEqual(["2"]);
	expect(await active.load("a")).toEqual({ bytes: text("imported"), revision: 2 });
	const names: string[] = [];
	for await (const name of command.names!()) names.push(name);
	expect(names).toEqual(["a"]);
});

it("the names in NATS are not cut short by a connection that is lost while they are listed", async (context) => {
	if (nats.missing !== undefined) context.skip(nats.missing);
	const store = await openStore({ store: nats.uri, login: {}, namespace: "listed" });
	onTestFinished(() => store.close());
	await Promise.all(["a", "b", "c"].map((name) => store.save(name, text("one"), 0)));
	const decodeKey = vi.spyOn(Bucket.prototype, "decodeKey");
	onTestFinished(() => decodeKey.mockRestore());
	// Only the first name arrives.
	decodeKey.mockImplementationOnce(function (this: Bucket, key) {
		const { protocol } = Reflect.get(this.js, "nc");
		protocol.processMsg = () => undefined;
		protocol.transport.disconnect();
		return key;
	});
	const list = async (): Promise<string[]> => {
		const names: string[] = [];
		for await (const name of store.names!()) names.push(name);
		return names.sort();
	};
	await expect(list()).rejects.toThrow("closed connection");
	expect(await list()).toEqual(["a", "b", "c"]);
});
