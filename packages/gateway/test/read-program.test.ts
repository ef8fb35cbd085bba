// Tests where the types of exposed methods come from when no compiler is installed.
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { resolveConfig } from "@skein/runtime/config";
import { expect, it, onTestFinished, vi } from "vitest";
import { readProgram } from "../src/read-program.js";

vi.mock(import("../src/find-types.js"), async (original) => ({
	...(await original()),
	findTypes: async (_files, functions) => (functions.length === 0 ? [] : Promise.reject(new Error("no compiler"))),
}));

const ROOM = `import { actor } from "skein";
export class Room {
	say(text: string) {}
	put(box: Box<string>) {}
	async *watch(): AsyncIterable<string> {}
}
actor(Room);`;

async function read(actors: Record<string, string[]>, more = {}) {
	const directory = mkdtempSync(join(tmpdir(), "skein-program-"));
	onTestFinished(() => rmSync(directory, { recursive: true }));
	const files = { "package.json": '{ "name": "app" }', "room.ts": ROOM, ...more };
	for (const [name, text] of Object.entries(files)) writeFileSync(join(directory, name), text);
	const file = join(directory, "room.ts");
	const module = pathToFileURL(file).href;
	const functions = ["", "#say", "#put", "#watch"].map((name) => ({ id: `app/Room${name}`, module }));
	const settings = resolveConfig({ gateway: { actors, expose: "*" } }, "test").gateway!;
	const warnings: string[] = [];
	const { known, methodTypes } = readProgram({ files: [file], functions }, settings, (one) => warnings.push(one));
	return { known, warnings, types: Object.fromEntries((await methodTypes).map(({ id, types }) => [id, types])) };
}

it("uses complete annotations, and warns of the methods that cannot be called", async () => {
	expect(await read({ "app/Room": ["say", "put", "watch", "sey"] })).toEqual({
		known: [],
		types: {
			"app/Room#say": { parameters: "[string]", result: "unknown" },
			"app/Room#watch": { parameters: "[]", result: "AsyncGenerator<unknown>" },
		},
		warnings: [expect.stringMatching(/#put cannot be called.*no compiler/), expect.stringMatching(/#sey.*mean.*#say/)],
	});
});

it("uses the manifest although a name is misspelt", async () => {
	const types = { parameters: "[number]", result: "null" };
	const manifest = { "skein.manifest.json": JSON.stringify({ functions: [{ id: "app/Room#put", types }] }) };
	expect((await read({ "app/Room": ["put", "sey"] }, manifest)).types).toEqual({ "app/Room#put": types });
});

it("reads the methods of a class that registers itself", async () => {
	const source = ROOM.replace("actor(Room)", 'actor(Room, { id: "app/Room", module: import.meta.url })');
	expect((await read({ "app/Room": ["say"] }, { "room.ts": source })).types).toHaveProperty(["app/Room#say"]);
});

it("reads the methods of such a class in a constant", async () => {
	const source = `import { actor } from "skein";
export const Room = class { say(text: string) {} };
actor(Room, { id: "app/Room", module: import.meta.url });`;
	expect((await read({ "app/Room": ["say"] }, { "room.ts": source })).types).toHaveProperty(["app/Room#say"]);
});

it("refuses an unknown class, and names the known ones", async () => {
	await expect(read({ Room: ["say"] })).rejects.toThrow("Its classes are app/Room.");
});
