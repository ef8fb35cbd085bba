import { execFileSync } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, realpathSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { open } from "node:fs/promises";
import { createRequire } from "node:module";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { PassThrough, Readable, Writable } from "node:stream";
import { createVirtualClock } from "@skein/testkit";
import { expect, it, onTestFinished, vi } from "vitest";
import { completeWrites, exitIfUnread, relayOutput } from "../src/cli/standard-output.js";

it("an output reports that its file did not take all bytes", async () => {
	await using readOnly = await open(new URL(import.meta.url));
	const stream = Object.assign(new Writable({ write: (_chunk, _encoding, done) => done() }), { fd: readOnly.fd });
	completeWrites(stream);
	await expect(once(stream.end("text"), "finish")).rejects.toThrow("EBADF");
});

it("links are still followed after an output was found to be a pipe, so that linked packages load", async () => {
	const directory = realpathSync(mkdtempSync(join(tmpdir(), "skein-output-")));
	onTestFinished(() => rmSync(directory, { recursive: true }));
	execFileSync("mkfifo", [join(directory, "pipe")]);
	const [file, link] = [join(directory, "file.js"), join(directory, "link.js")];
	writeFileSync(file, "");
	symlinkSync(file, link);
	const { resolve } = createRequire(import.meta.url);
	// The fault needs a directory that the module loader has seen.
	resolve(file);
	await using pipe = await open(join(directory, "pipe"), "r+");
	completeWrites(Object.assign(new Writable(), { fd: pipe.fd }));
	expect(resolve(link)).toBe(file);
});

it.each([0, 1])("a finished command is forced to exit only by unread output (%i bytes)", (bytes) => {
	using exit = vi.spyOn(process, "exit").mockReturnValue(undefined as never);
	const [stream, clock] = [new Writable({ write() {} }), createVirtualClock()];
	stream.write(Buffer.alloc(bytes));
	exitIfUnread([stream], clock);
	clock.advance(1_000);
	expect(exit).toHaveBeenCalledTimes(bytes);
});

it("a relay waits a second for its reader, and then drops and counts what it cannot buffer", async () => {
	const [to, clock] = [new PassThrough(), createVirtualClock()];
	const relayed = relayOutput(Readable.from([Buffer.alloc(2 ** 24), Buffer.from("lost")]), to, clock);
	expect(
		await Promise.race([relayed.then(() => "ended"), new Promise((turned) => setImmediate(turned))]),
	).toBeUndefined();
	clock.advance(1_000);
	await relayed;
	to.read(2 ** 24);
	expect(String(await once(to, "data"))).toContain("dropped 4 bytes");
});
