import * as fs from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished, vi } from "vitest";
import { ReopenableFile } from "../src/mount/reopenable-file.js";

vi.mock("@skein/kernel", async (original) => ({ ...(await original()), readProc: () => "Max open files  8  8" }));

it("a removed working copy keeps its descriptor, and fails if it had none", () => {
	const folder = fs.mkdtempSync(join(tmpdir(), "skein-reopen-"));
	onTestFinished(() => fs.rmSync(folder, { recursive: true }));
	const create = (name: string): ReopenableFile => {
		const file = new ReopenableFile(join(folder, name), "wx+");
		onTestFinished(() => file.close());
		fs.writeSync(file.fd, name);
		return file;
	};
	const [early, late, closed] = [create("early"), create("late"), create("closed")];
	fs.rmSync(join(folder, "early"));
	fs.rmSync(join(folder, "late"));
	for (const name of ["a", "b"]) create(name);
	closed.close();
	expect(() => early.fd).toThrow("was removed");
	expect(fs.fstatSync(late.fd)).toMatchObject({ size: 4, nlink: 0 });
	expect(() => closed.fd).toThrow("was closed");
});
