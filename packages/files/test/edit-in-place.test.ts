// Tests when the edit of a local file keeps its inode, and how it is retried.
import * as fs from "node:fs";
import { open } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { platform } from "@skein/kernel";
import { expect, it, onTestFinished, vi } from "vitest";
import { appliedPath } from "../src/source/local-drafts.js";
import { LocalSource } from "../src/source/local-source.js";
import { keepLateAppends } from "../src/source/local-writers.js";
import { writeFile } from "../src/write/write-file.js";

const detectsWriters = process.platform === "linux" && fs.existsSync("/usr/bin/perl");

/** Begins to change a file from "old" to the text. */
async function beginEdit(text: string, mode = 0o644) {
	const folder = fs.mkdtempSync(join(tmpdir(), "skein-edit-"));
	onTestFinished(() => fs.rmSync(folder, { recursive: true }));
	const path = join(folder, "file");
	fs.writeFileSync(path, "old");
	fs.chmodSync(path, mode);
	const source = new LocalSource(folder, "data");
	const ticket = await source.writing.beginDraft("file", (await source.stat("file")).version);
	const store = () => source.writing.storeDraft("file", ticket, { index: 0, offset: 0, bytes: Buffer.from(text) });
	const contents = () => fs.readdirSync(folder).map((name) => fs.readFileSync(join(folder, name), "utf8"));
	const interrupt = (left: string): void => {
		fs.rmSync(join(folder, ticket.name));
		fs.writeFileSync(appliedPath(join(folder, ticket.name)), text);
		fs.writeFileSync(path, left);
	};
	return { path, source, ticket, store, contents, interrupt };
}

it.runIf(detectsWriters).each(["older", "old", "new", "longer", "n", ""])(
	"a writer continues after the edit to %j (E1)",
	async (text) => {
		const { path, source, ticket, store, contents } = await beginEdit(text);
		await using writer = await open(path, "a");
		const stored = await store();
		expect([stored, stored.version === ticket.replaces]).toEqual([await source.stat("file"), false]);
		await writer.write("!");
		expect(contents()).toEqual([`${text}!`]);
	},
);

it.each([
	["older", "older"],
	["new", "old"],
])("after the edit to %j, an earlier reader gets %j", async (text, seen) => {
	const { path, store, contents } = await beginEdit(text);
	await using reader = await open(path);
	await store();
	expect([await reader.readFile("utf8"), contents()]).toEqual([seen, [text]]);
});

it.runIf(detectsWriters).each([1, 2])(
	"a file with %i names that is replaced where writers cannot be detected gets one warning",
	async (names) => {
		const { path, source, store } = await beginEdit("new");
		using warn = vi.spyOn(process, "emitWarning").mockReturnValue();
		await store();
		expect(warn).not.toHaveBeenCalled();
		using _ = vi.spyOn(platform, "isLinux", "get").mockReturnValue(false);
		for (const text of ["a", "b"]) {
			if (names === 2) fs.linkSync(path, `${path}.${text}`);
			const ticket = await source.writing.beginDraft("file", (await source.stat("file")).version);
			await source.writing.storeDraft("file", ticket, { index: 0, offset: 0, bytes: Buffer.from(text) });
		}
		expect(warn.mock.calls).toEqual([[expect.stringMatching(/^data\/file was replaced.*needs Linux/), "SkeinWarning"]]);
	},
);

it("an edit removes setuid", async () => {
	const { path, store } = await beginEdit("older", 0o4755);
	await store();
	expect(fs.statSync(path).mode & 0o7777).toBe(0o755);
});

it("a retry appends nothing, and does not claim another writer's bytes (E2, E3)", async () => {
	const { path, source, store, contents } = await beginEdit("older");
	expect(await store()).toEqual(await store());
	fs.appendFileSync(path, "!");
	await expect(source.writing.beginDraft("file", (await store()).version)).rejects.toThrow("ESTALE");
	expect(contents()).toEqual(["older!"]);
});

it("the same append by another writer is a conflict", async () => {
	const { path, store } = await beginEdit("older");
	fs.appendFileSync(path, "er");
	await expect(store()).rejects.toThrow("ESTALE");
});

it("after a restart, an append is finished, and an unfinished overwrite is reported (E3)", async () => {
	const [append, overwrite] = [await beginEdit("older"), await beginEdit("newer")];
	append.interrupt("olde");
	await append.store();
	expect(append.contents()).toEqual(["older"]);
	overwrite.interrupt("older");
	await expect(overwrite.store()).rejects.toThrow("may be partly written");
});

it.runIf(detectsWriters)(
	"an edit of other bytes than the file has is a conflict, even if its version is the same",
	async () => {
		const { path, source, ticket } = await beginEdit("new");
		await using _ = await open(path, "a");
		const last = { index: 0, offset: 0, bytes: Buffer.from("new"), base: { length: 3, checksum: 1 } };
		await expect(source.writing.storeDraft("file", ticket, last)).rejects.toThrow("ESTALE");
	},
);

it.runIf(detectsWriters)("what is appended at the instant of a replacement moves to the new file", async () => {
	const { path } = await beginEdit("");
	await keepLateAppends(path, "file", async () => {
		fs.appendFileSync(path, "!");
		fs.rmSync(path);
		fs.writeFileSync(path, "new");
		return fs.statSync(path, { bigint: true });
	});
	expect(fs.readFileSync(path, "utf8")).toBe("new!");
});

it.runIf(detectsWriters)("a SQLite database that is open in WAL mode is not edited", async () => {
	const { path, store } = await beginEdit("new");
	await using _ = await open(`${path}-shm`, "w");
	await expect(store()).rejects.toThrow("EBUSY");
});

it.runIf(process.platform === "linux")("a path such as /dev/stdout is written through its descriptor", async () => {
	const { path } = await beginEdit("");
	await using log = await open(path, "a");
	fs.symlinkSync(`/dev/fd/${log.fd}`, `${path}.link`);
	await writeFile(`file:${path}.link`, "er");
	await log.write("!");
	expect(fs.readFileSync(path, "utf8")).toBe("older!");
});
