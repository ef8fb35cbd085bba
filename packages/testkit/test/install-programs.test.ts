// Tests that the installer of test programs says what it is about to do. The commands that it would start are mocks.
import { afterEach, expect, it, vi } from "vitest";
import { installDebianPackages, installFromCondaForge } from "../src/install-programs.js";

const events = vi.hoisted((): string[] => []);
vi.mock("node:fs", () => ({ existsSync: (path: string) => path === "/etc/debian_version" }));
vi.mock("node:child_process", () => ({
	spawnSync: (command: string, args: string[]) => {
		events.push(`${command} ${args.at(-1)}`);
		return { status: 0 };
	},
}));
afterEach(() => vi.restoreAllMocks());

function record(uid: number, install: () => void): string[] {
	vi.spyOn(process, "getuid").mockReturnValue(uid);
	vi.spyOn(console, "log").mockImplementation((line: string) => events.push(line));
	install();
	return events.splice(0);
}

it("names the packages before it installs them", () => {
	expect(record(0, () => installDebianPackages("one", "two"))).toEqual([
		"Installing with apt-get, for the tests: one two",
		"apt-get update",
		"apt-get two",
	]);
	expect(record(0, () => installFromCondaForge("three"))).toEqual([
		"micromamba --version",
		expect.stringMatching(/^Installing from conda-forge into .*: three$/),
		"micromamba three",
	]);
});

it("only names the packages of Debian if it does not run as root", () => {
	expect(record(1_000, () => installDebianPackages("one"))).toEqual([
		"Some tests will skip. They need these Debian packages: one",
	]);
});
