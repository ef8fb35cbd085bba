import { execFile } from "node:child_process";
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setImmediate } from "node:timers/promises";
import { promisify } from "node:util";
import { DescriptorSlots } from "@skein/kernel";
import { createVirtualClock, noTimeout } from "@skein/testkit";
import { expect, it, onTestFinished, vi } from "vitest";
import { withConnectionSlot } from "../src/descriptor-slots.js";
import { asFileError, transientOf } from "../src/file-error.js";
import { withRetries } from "../src/with-retries.js";
import { startWebServer } from "./web-server.js";

it("a call in the queue times out only if the calls ahead make no progress, and then does not run", async () => {
	const clock = createVirtualClock();
	const slots = new DescriptorSlots(1, clock);
	const finishers: (() => void)[] = [];
	const work = () => new Promise<string>((resolve) => finishers.push(() => resolve("done")));
	const calls = Array.from({ length: 5 }, () =>
		withRetries({ clock, timeout: 1_000, address: "x" }, (timer) => slots.use(work, timer)).catch(({ code }) => code),
	);
	for (const milliseconds of [900, 900, 900, 1_100]) {
		await clock.advance(milliseconds);
		expect(finishers).toHaveLength(1);
		finishers.pop()!();
		await setImmediate();
	}
	expect(await Promise.all(calls)).toEqual(["done", "done", "done", "SKEIN_FILES_TIMEOUT", "SKEIN_FILES_TIMEOUT"]);
	expect([finishers.length, slots.isIdle]).toEqual([0, true]);
});

it("a server that hangs gets 64 requests, and does not block another one", async () => {
	const hang = vi.fn(() => new Promise(() => undefined));
	for (let i = 0; i < 100; i += 1) void withConnectionSlot(`s3://one/${i}`, noTimeout, hang);
	expect(await withConnectionSlot("s3://other/1", noTimeout, async () => "done")).toBe("done");
	expect(hang).toHaveBeenCalledTimes(64);
});

it("a call that finds no free descriptor is retried", () => {
	expect(transientOf(asFileError({ code: "EMFILE" }, "file:x"))).toBeDefined();
});

function runWithLimit(maxOpenFiles: number, program: string, ...words: string[]) {
	const node = [process.execPath, "--input-type=module", "-e", program, ...words];
	return promisify(execFile)("sh", ["-c", `ulimit -n ${maxOpenFiles} && exec "$@"`, "sh", ...node]);
}

it("a program has more files open at once than its limit of descriptors", async () => {
	const folder = mkdtempSync(join(tmpdir(), "skein-many-"));
	onTestFinished(() => rmSync(folder, { recursive: true }));
	writeFileSync(join(folder, "data"), "abc");
	await using server = await startWebServer(folder, { ranges: false });
	const program = `
		const { openFile } = await import("skein/files");
		for (const address of process.argv.slice(1)) {
			const files = await Promise.all(Array.from({ length: 260 }, () => openFile(address, { limit: 9 })));
			console.log(String(Buffer.concat(await Promise.all(files.map((file) => file.read(0, 9)))).length));
		}`;
	const output = await runWithLimit(256, program, `file:${folder}/data`, `${server.url}data`);
	expect(output).toEqual({ stdout: "780\n780\n", stderr: "" });
});

it("a program writes and copies more files at once than its limit of descriptors", async () => {
	const folder = mkdtempSync(join(tmpdir(), "skein-many-"));
	onTestFinished(() => rmSync(folder, { recursive: true }));
	// A retry would hide a call that has found no descriptor.
	const program = `
		import fs from "node:fs";
		import { syncBuiltinESMExports } from "node:module";
		import { copyFiles, openFile } from "skein/files";
		const { open } = fs.promises;
		fs.promises.open = (...words) => open(...words).catch((error) => {
			if (error.code === "EMFILE") process.exit(24);
			throw error;
		});
		syncBuiltinESMExports();
		const [top, names] = [process.argv[1], Array.from({ length: 100 }, (_, i) => String(i))];
		const files = await Promise.all(names.map((name) => openFile(top + "/written/" + name, "w")));
		await Promise.all(files.map((file, i) => file.write(names[i]).then(() => file.close())));
		await Promise.all(names.map((name) => copyFiles(top + "/written/" + name, top + "/copied/")));`;
	expect(await runWithLimit(80, program, `file:${folder}`)).toEqual({ stdout: "", stderr: "" });
	const names = readdirSync(join(folder, "copied"));
	expect(names).toHaveLength(100);
	expect(names.map((name) => readFileSync(join(folder, "copied", name), "utf8"))).toEqual(names);
});
