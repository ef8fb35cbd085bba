// Tests that a node keeps links inside its served directory, whatever a client asks for.
import { mkdirSync, mkdtempSync, readdirSync, rmSync, statSync, symlinkSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { beforeEach, expect, it } from "vitest";
import { LocalWriting } from "../src/source/local-writing.js";

let place: string;
let writing: LocalWriting;

beforeEach(() => {
	place = mkdtempSync(join(tmpdir(), "skein-links-"));
	mkdirSync(join(place, "data/a/b/c"), { recursive: true });
	writing = new LocalWriting(join(place, "data"), "data", true);
	return () => rmSync(place, { recursive: true });
});

it.each(["", "/x", "../../x", "b/../../x"])("no link to %j is created", async (target) => {
	await expect(writing.makeLink("a/link", target)).rejects.toThrow("EPERM");
});

it("a link's target is checked from its real directory", async () => {
	await writing.makeLink("a/b/top", "../..");
	await expect(writing.makeLink("a/b/top/link", "../x")).rejects.toThrow("EPERM");
});

it("neither a link nor its directory is moved to where the link would point outside", async () => {
	await writing.makeLink("a/b/c/link", "../../../x");
	await expect(writing.rename("a/b/c/link", "a/link")).rejects.toThrow("would point outside");
	await expect(writing.rename("a/b", "b")).rejects.toThrow("would point outside");
	await writing.remove("a/b/c/link", "file");
	await writing.makeLink("a/b/c/link", "../../x");
	await writing.rename("a/b", "b");
});

it("a link is not created in a directory that is being moved", async () => {
	await Promise.allSettled([writing.rename("a/b", "b"), writing.makeLink("a/b/link", "../../x")]);
	expect(readdirSync(join(place, "data/b"))).toEqual(["c"]);
});

it("no time is set and no link is created behind a link that points outside", async () => {
	symlinkSync("..", join(place, "data/out"));
	await writing.setModified("out", 5_000);
	await expect(writing.setModified("out", 5_000, undefined, true)).rejects.toThrow("EACCES");
	await expect(writing.makeLink("out/link", "x")).rejects.toThrow("EACCES");
	expect(statSync(place).mtimeMs).not.toBe(5_000);
});
