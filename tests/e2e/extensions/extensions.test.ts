// Tests parts that others add to Skein.
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { actorOf, createRuntime, type SkeinConfig } from "skein";
import { defineScore, defineSource, defineStateStore, type StateStore, type StoredState } from "skein/extend";
import { afterAll, expect, inject, it } from "vitest";
import { installedSkein } from "../../support/install-outside.js";
import { Cart } from "../fixtures/carts.js";

const folder = mkdtempSync(join(tmpdir(), "skein-extensions-"));
afterAll(() => rmSync(folder, { recursive: true }));

it("the example adds a store and a score from its configuration file", async () => {
	const example = join(inject("installed"), "examples/extension");
	const args = ["run", join(example, "extension.ts"), "--nodes", "3", "--config", join(example, "skein.config.ts")];
	for (const visit of [1, 2]) {
		const { stdout, stderr, code } = await installedSkein(args, { cwd: folder });
		expect([stderr, code]).toEqual(["", 0]);
		expect(stdout).toBe(`the cheapest node is node-2\nvisit ${visit}\n`);
	}
});

function openMap(): StateStore & { isClosed: boolean } {
	const states = new Map<string, StoredState>();
	const isThere = (name: string, revision: number): boolean => (states.get(name)?.revision ?? 0) === revision;
	return {
		isClosed: false,
		load: async (name) => states.get(name),
		async save(name, bytes, revision) {
			if (!isThere(name, revision)) return undefined;
			states.set(name, { bytes, revision: revision + 1 });
			return revision + 1;
		},
		delete: async (name, revision) => isThere(name, revision) && (states.delete(name) || true),
		async close() {
			this.isClosed = true;
		},
	};
}

const startWith = (actors: SkeinConfig["actors"]) => createRuntime({ pool: { threads: 1 }, actors: actors! });

it("an object with the functions of a store keeps the states of a node, and is closed with it", async () => {
	const store = openMap();
	const runtime = await startWith({ store });
	const cart = runtime.run(() => actorOf(Cart, "ann"));
	await cart.add("pear");
	expect(await cart.saveTwice("plum")).toEqual(["pear", "plum"]);
	expect(store.isClosed).toBe(false);
	await runtime.shutdown();
	expect(store.isClosed).toBe(true);
	await expect(startWith({ store: { ...store, save: undefined } as never })).rejects.toThrow(
		"actors.store has no function save",
	);
});

it("a store that could not be opened is opened again for the next actor", async () => {
	let opened = 0;
	defineStateStore({
		scheme: "late",
		async open(address) {
			opened += 1;
			if (opened === 1) throw new Error(`${address} is away`);
			return openMap();
		},
	});
	const runtime = await startWith({ store: "late://a" });
	const cart = runtime.run(() => actorOf(Cart, "bob"));
	await expect(cart.add("pear")).rejects.toThrow("late://a is away");
	expect(await cart.add("pear")).toBe(1);
	await runtime.shutdown();
	await expect(startWith({ store: "early://a" })).rejects.toThrow(/actors\.store must be .*"late:…".*got "early:/);
});

it("the program and its threads read files from a source that the configuration file adds", async () => {
	// From here, the files find the installed package.
	const own = mkdtempSync(join(inject("installed"), "source-"));
	writeFileSync(
		join(own, "skein.config.ts"),
		`import { defineConfig } from "skein";
		import { defineSource, type FileState } from "skein/extend";
		defineSource({
			scheme: "text",
			open(address) {
				const bytes = new TextEncoder().encode(address.slice("text:".length));
				const state: FileState = { kind: "file", size: bytes.length, modified: 0, version: "1" };
				return {
					isHere: true,
					nameOf: () => address,
					async stat() {
						if (bytes.length === 0) throw Object.assign(new Error("it has no text"), { code: "ENOENT" });
						return state;
					},
					list: () => Promise.reject(Object.assign(new Error("it is a file"), { code: "ENOTDIR" })),
					read: async (_, { offset, length }) => bytes.subarray(offset, offset + length),
					close: async () => undefined,
				};
			},
		});
		export default defineConfig({ pool: { threads: 1 } });`,
	);
	writeFileSync(
		join(own, "program.ts"),
		`import { distributed, spawnFn } from "skein";
		import { openFile } from "skein/files";
		const read = distributed(async (address: string): Promise<string[]> => {
			const file = await openFile(address);
			const lines: string[] = [];
			for await (const line of file.lines()) lines.push(line);
			await file.close();
			return lines;
		});
		console.log(await read("text:here"), await spawnFn(read, "text:in a thread"));
		await openFile("text:").catch((error) => console.log(error.code, error.message));
		await openFile("test:a").catch((error) => console.log(error.code));`,
	);
	const { stdout, stderr } = await installedSkein(["run", "program.ts"], { cwd: own });
	rmSync(own, { recursive: true });
	expect([stderr, stdout.split("\n")]).toEqual([
		"",
		["[ 'here' ] [ 'in a thread' ]", "SKEIN_FILES_MISSING ENOENT: text:: it has no text", "SKEIN_FILES_INVALID", ""],
	]);
});

it("a definition that cannot work is refused where it is written", () => {
	const open = openMap;
	expect(() => defineStateStore({ scheme: "redis://", open })).toThrow('such as "redis", got "redis://"');
	expect(() => defineStateStore({ scheme: "file", open })).toThrow('"file" is a built-in scheme');
	expect(() => defineStateStore({ scheme: "redis" } as never)).toThrow('"redis" has no function open');
	expect(() => defineSource({ scheme: "s3" } as never)).toThrow('defineSource: "s3" is a built-in scheme');
	expect(() => defineScore({ name: "load", prepare: () => undefined })).toThrow("is used by more than one");
	expect(() => defineScore({ name: "mine" } as never)).toThrow('"mine" has no prepare function');
});
