import { execFileSync } from "node:child_process";
import {
	closeSync,
	constants,
	existsSync,
	mkdirSync,
	mkdtempSync,
	openSync,
	readdirSync,
	readFileSync,
	readSync,
	renameSync,
	rmSync,
	statSync,
	symlinkSync,
	utimesSync,
	writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { rotateLog } from "@skein/kernel";
import { createVirtualClock } from "@skein/testkit";
import { expect, it, onTestFinished, vi } from "vitest";
import { LogFile } from "../src/log-file.js";

function folder(): string {
	const made = mkdtempSync(join(tmpdir(), "skein-log-"));
	onTestFinished(() => rmSync(made, { recursive: true }));
	return made;
}

const read = (file: string): string => (existsSync(file) ? readFileSync(file, "utf8") : "");

it("writes lines at once (F6), and opens the file again", async () => {
	const file = join(folder(), "deep", "skein.log");
	const log = new LogFile(file);
	for (const line of ['{"message":"first"}', '{"message":"second"}']) log.write(line);
	expect(read(file)).toBe('{"message":"first"}\n{"message":"second"}\n');
	renameSync(file, `${file}.old`);
	log.reopen();
	await expect.poll(() => existsSync(file)).toBe(true);
	log.write("third");
	await expect.poll(() => read(file)).toBe("third\n");
	await log.close();
});

it("rotates a full file, and retains the configured number of earlier ones", async () => {
	const made = folder();
	const log = new LogFile(join(made, "skein.log"), { size: 4, keep: 2 });
	for (const line of "123456789") log.write(line);
	await log.close();
	const files = Object.fromEntries(readdirSync(made).map((name) => [name, read(join(made, name))]));
	expect(files).toEqual({ "skein.log": "9\n", "skein.log.1": "7\n8\n", "skein.log.2": "5\n6\n" });
});

it.for([undefined, { size: 2 ** 30, keep: 2 }])(
	"continues after a full disk (F1), with rotation %j",
	async (rotate, { skip }) => {
		if (!existsSync("/dev/full")) skip("missing /dev/full");
		using warn = vi.spyOn(process, "emitWarning").mockReturnValue();
		const [file, clock] = [join(folder(), "skein.log"), createVirtualClock()];
		symlinkSync("/dev/full", file);
		const log = new LogFile(file, rotate, clock);
		log.write("first");
		await expect.poll(() => warn.mock.lastCall?.[0]).toMatch(/ENOSPC/);
		for (const line of [" ".repeat(2 ** 24), "dropped"]) log.write(line);
		rmSync(file);
		clock.advance(250);
		await expect.poll(() => warn.mock.lastCall?.[0]).toMatch(/lacks 1 lines/);
		log.write("last");
		await log.close();
		expect(
			read(file)
				.split("\n")
				.map((line) => line.trim()),
		).toEqual(["first", "", "last", ""]);
	},
);

it("closes on a full disk, with one warning (F2)", async ({ skip }) => {
	if (!existsSync("/dev/full")) skip("missing /dev/full");
	using warn = vi.spyOn(process, "emitWarning").mockReturnValue();
	const log = new LogFile("/dev/full");
	log.write("lost");
	await log.close();
	expect(warn).toHaveBeenCalledOnce();
});

it.each([
	["no", /ENXIO/],
	["a stalled", /stopped reading/],
	["a slow", /^$/],
])("closes a FIFO that has %s reader (F5)", async (reader, warning) => {
	using warn = vi.spyOn(process, "emitWarning").mockReturnValue();
	const [file, clock] = [join(folder(), "skein.log"), createVirtualClock()];
	execFileSync("mkfifo", [file]);
	if (reader !== "no") {
		const descriptor = openSync(file, constants.O_RDONLY | constants.O_NONBLOCK);
		onTestFinished(() => closeSync(descriptor));
		const schedule = clock.schedule.bind(clock);
		vi.spyOn(clock, "schedule").mockImplementation((delay, work) => {
			if (reader === "a slow") readSync(descriptor, Buffer.alloc(2 ** 16));
			queueMicrotask(() => clock.advance(delay));
			return schedule(delay, work);
		});
	}
	const log = new LogFile(file, undefined, clock);
	log.write("x".repeat(2 ** 21));
	await log.close();
	expect(warn.mock.calls.join()).toMatch(warning);
});

it("does not append to the unfinished line of an earlier run", async () => {
	const file = join(folder(), "skein.log");
	writeFileSync(file, "cu");
	const log = new LogFile(file);
	log.write("whole");
	await log.close();
	expect(read(file)).toBe("cu\nwhole\n");
});

it.each([
	["wh", "whole\n"],
	["wh\nother\ncu", "wh\nother\ncu\nwhole\n"],
])("after a full disk, a partly written line becomes whole in a file with %j (F3)", async (before, after) => {
	const file = join(folder(), "skein.log");
	writeFileSync(file, before);
	const [log, backlog] = [new LogFile(file), Int32Array.of(1)];
	log.complete({ node: "a", line: "whole", written: 2, backlog });
	await log.close();
	expect(backlog[0]).toBe(0);
	expect(read(file)).toBe(after);
});

it("follows the rotations of another writer (F3)", async () => {
	const [file, rotate] = [join(folder(), "skein.log"), { size: 4, keep: 1 }];
	const quiet = new LogFile(file, rotate);
	quiet.write("a");
	await expect.poll(() => read(file)).toBe("a\n");
	const busy = new LogFile(file, rotate);
	for (const line of "1234") busy.write(line);
	await busy.close();
	quiet.write("b");
	await quiet.close();
	expect(read(file)).toBe("4\nb\n");
});

it.each([
	[0, { "skein.log": "1\n" }],
	[2, { "skein.log": "1\n", "skein.log.1": "cut\n" }],
])("rotates a file that ends inside a line, with keep: %i", async (keep, files) => {
	const made = folder();
	writeFileSync(join(made, "skein.log"), "cut");
	const log = new LogFile(join(made, "skein.log"), { size: 1, keep });
	log.write("1");
	await log.close();
	expect(Object.fromEntries(readdirSync(made).map((name) => [name, read(join(made, name))]))).toEqual(files);
});

it("takes over a stale lock, and does not rotate the file that another process has just begun (F3)", () => {
	const file = join(folder(), "skein.log");
	writeFileSync(file, "full\n");
	const { ino } = statSync(file);
	writeFileSync(`${file}.rotating`, "");
	utimesSync(`${file}.rotating`, 0, 0);
	rotateLog(file, ino, 1);
	writeFileSync(file, "");
	rotateLog(file, ino, 1);
	expect(read(`${file}.1`)).toBe("full\n");
});

it("continues in a file that cannot be rotated (F4)", async () => {
	using warn = vi.spyOn(process, "emitWarning").mockReturnValue();
	const file = join(folder(), "skein.log");
	mkdirSync(`${file}.1`);
	const log = new LogFile(file, { size: 1, keep: 1 });
	for (const line of "123") log.write(line);
	await log.close();
	expect(read(file)).toBe("1\n2\n3\n");
	expect(warn).toHaveBeenCalledOnce();
});

it("rotates the target of a symbolic link, and keeps its mode", async () => {
	const [link, file] = [join(folder(), "link"), join(folder(), "skein.log")];
	writeFileSync(file, "", { mode: 0o600 });
	symlinkSync(file, link);
	const log = new LogFile(link, { size: 1, keep: 1 });
	for (const line of "12") log.write(line);
	await log.close();
	expect([read(`${file}.1`), read(file)]).toEqual(["1\n", "2\n"]);
	expect(statSync(file).mode & 0o777).toBe(0o600);
});
