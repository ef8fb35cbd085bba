import { describe, expect, it, onTestFinished, vi } from "vitest";
import type { Clock } from "../src/contract/clock.js";
import {
	addressWithSlashes,
	findFileNameProblem,
	findPathOfUrl,
	fromUrlPath,
	isInside,
	pathKey,
	socketEndpoint,
	toUrlPath,
} from "../src/paths.js";
import { platform } from "../src/platform.js";
import { retryWhileOpen, retryWhileOpenSync } from "../src/retry-while-open.js";

function onWindows(): void {
	const real = { ...platform };
	Object.assign(platform, { isLinux: false, isWindows: true, ignoresCase: true });
	onTestFinished(() => void Object.assign(platform, real));
}

it("on Linux, backslashes, drive letters, letter case and device names have no meaning", () => {
	const path = "/C:/A\\b";
	for (const convert of [fromUrlPath, toUrlPath, pathKey, socketEndpoint]) expect(convert(path)).toBe(path);
	expect([isInside(path, "/C:/A"), findFileNameProblem("nul.")]).toEqual([false, undefined]);
});

describe("on Windows", () => {
	it("a file URL has a path if it names a drive or a share", () => {
		onWindows();
		const urls = ["file:///C:/a%20b/c.js", "file://host/share/c.js", "file:///srv/c.js", "node:fs"];
		expect(urls.map(findPathOfUrl)).toEqual(["C:\\a b\\c.js", "\\\\host\\share\\c.js", undefined, undefined]);
	});

	it("only file addresses lose their backslashes", () => {
		onWindows();
		expect(["file:a\\b", "s3://x/a\\b"].map(addressWithSlashes)).toEqual(["file:a/b", "s3://x/a\\b"]);
	});

	it("the slash before a drive goes, and those before a server stay", () => {
		onWindows();
		expect([toUrlPath("C:\\a"), "//server/share"].map(fromUrlPath)).toEqual(["C:/a", "//server/share"]);
	});

	it("a path is inside a directory with either separator", () => {
		onWindows();
		expect(["C:/app", "C:\\", "C:\\ap"].map((folder) => isInside("C:\\app\\a.js", folder))).toEqual([
			true,
			true,
			false,
		]);
	});

	it("names that only resemble reserved ones are allowed", () => {
		onWindows();
		expect(["console.log", "com10", ".nul", "a b", "😀"].filter(findFileNameProblem)).toEqual([]);
		const refused = ["COM1.tar.gz", "nul .txt", "a ", "a\tb", "a?"];
		expect(refused.filter(findFileNameProblem)).toEqual(refused);
	});

	it("all spellings of a socket's path name one pipe", () => {
		onWindows();
		expect(new Set(["C:\\Temp\\a.sock", "/c:/temp/a.sock", "/c:/temp/b.sock"].map(socketEndpoint)).size).toBe(2);
	});
});

describe("work on a file that is open", () => {
	const refuse = (): never => {
		throw Object.assign(new Error("it is open"), { code: "EPERM" });
	};
	const instant: Clock = {
		now: () => 0,
		schedule(_, callback) {
			callback();
			return { cancel() {} };
		},
	};

	it("is retried on Windows, but not without end", async () => {
		onWindows();
		expect(retryWhileOpenSync(vi.fn(() => 1).mockImplementationOnce(refuse))).toBe(1);
		expect(await retryWhileOpen(vi.fn(async () => 1).mockImplementationOnce(refuse), instant)).toBe(1);
		await expect(retryWhileOpen(refuse, instant)).rejects.toThrow("it is open");
	});

	it("fails at once on Linux", async () => {
		await expect(retryWhileOpen(vi.fn().mockImplementationOnce(refuse), instant)).rejects.toThrow("it is open");
	});
});
