// Tests `progress: true` on a real pseudo-terminal, by what is on the screen, and without one.
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, it, vi } from "vitest";
import { type OpenTerminal, openTerminal, type TerminalOptions } from "../../support/open-terminal.js";
import { runCommand } from "../../support/run-command.js";
import { CLI } from "../../support/start-node.js";
import { type UserProject, userProject } from "../../support/user-project.js";

vi.setConfig({ testTimeout: 120_000 });

/** The programs wait for files that the test writes. `resize` waits from its fifth item on. */
const HEAD = `import { existsSync } from "node:fs";
import { setTimeout } from "node:timers/promises";
import { distributed, spawnFn, spawnMap } from "skein";
async function gate(name) {
	while (!existsSync(name)) await setTimeout(10);
}
export const resize = distributed(async (n) => {
	if (n < 4) return n;
	await gate("go");
	return n;
});
const TEN = [0, 1, 2, 3, 4, 5, 6, 7, 8, 9];
`;
const BAR = String.raw`resize  █+░+  40%   4/10  \S+/\w+  \S+ left`;
const DONE = String.raw`resize: 10 items in \S+, \S+/\w+`;

const project = (body: string): UserProject => userProject({ "app.js": HEAD + body });
const open = ({ folder }: UserProject, name: string): void => writeFileSync(join(folder, name), "");
const screenOf = (...lines: string[]): RegExp => new RegExp(`^${lines.join("\n")}$`);
const shows = (terminal: OpenTerminal, ...lines: string[]): Promise<void> =>
	vi.waitFor(() => expect(terminal.text()).toMatch(screenOf(...lines)), 60_000);

function start({ folder }: UserProject, args = ["app.js"], options: Partial<TerminalOptions> = {}): OpenTerminal {
	const env = { SKEIN_POOL_THREADS: "1", ...options.env };
	return openTerminal([process.execPath, ...args], { ...options, cwd: folder, env });
}

it.each([
	["threads", ["app.js"]],
	["nodes", [CLI, "run", "app.js", "--nodes", "1"]],
])("a bar stays below what the program and its tasks on %s print, and leaves one line", async (_, args) => {
	using app = project(`export const say = distributed(() => {
	for (const n of [1, 2, 3]) console.log("task " + n);
	process.stderr.write("unfinished");
});
const map = spawnMap(resize, TEN, { progress: true }).then();
await gate("print");
for (const n of [1, 2, 3]) console.log("program " + n);
await gate("say");
await spawnFn(say);
await gate("finish");
console.error(" line");
console.log((await map).length, "results");
`);
	// The screen is so low that it scrolls.
	await using terminal = start(app, args, { rows: 5 });
	await shows(terminal, "", BAR);
	open(app, "print");
	const printed = ["program 1", "program 2", "program 3"];
	await shows(terminal, ...printed, "", BAR);
	open(app, "say");
	printed.push("task 1", "task 2", "task 3");
	await shows(terminal, ...printed, "unfinished", BAR);
	open(app, "finish");
	await shows(terminal, ...printed, "unfinished line", "", BAR);
	open(app, "go");
	const { code, output } = await terminal.ended;
	expect(terminal.text()).toMatch(screenOf(...printed, "unfinished line", DONE, "10 results"));
	expect(code).toBe(0);
	// biome-ignore lint/suspicious/noControlCharactersInRegex: this is how a colour begins
	expect(output).not.toMatch(/\x1b\[[\d;]*m/);
});

it("a program with nodes shows its bar under --permission", async () => {
	using app = project("console.log((await spawnMap(resize, TEN, { progress: true })).length);");
	const allowed = ["fs-read=*", "fs-write=*", "worker", "addons", "net", "child-process"];
	const flags = ["--permission", "--no-warnings", ...allowed.map((what) => `--allow-${what}`)];
	await using terminal = start(app, [CLI, "run", "app.js", "--nodes", "1", ...flags]);
	await shows(terminal, "", BAR);
	open(app, "go");
	expect((await terminal.ended).code).toBe(0);
	expect(terminal.text()).toMatch(screenOf(DONE, "10"));
});

it("a narrow terminal has one line for each map, also of a task, and says how each has ended", async () => {
	using app = project(`export const check = distributed(async (n) => {
	if (n === 1) throw await gate("fail").then(() => new Error("bad"));
});
export const nested = distributed(async () => (await spawnMap(resize, TEN, { progress: true })).length);
async function* endless() {
	yield* [0, 1, 2];
	await gate("abort");
	counted.abort();
}
const counted = spawnMap(resize, endless(), { progress: true });
const failing = spawnMap(check, [0, 1], { progress: true });
await Promise.allSettled([counted, failing, spawnFn(nested)]);
`);
	await using terminal = start(app, ["app.js"], { columns: 36 });
	const [counted, check, nested] = ["resize  3 items .*", "check   50% .* left", "resize   40% .* left"];
	await shows(terminal, "", counted, check, nested);
	open(app, "fail");
	const failed = String.raw`check: failed after [12] of 2 items in\s+[^:]+`;
	await shows(terminal, failed, "", counted, nested);
	open(app, "abort");
	const aborted = "resize: aborted after 3 items in [^:]+";
	await shows(terminal, failed, aborted, "", nested);
	open(app, "go");
	expect((await terminal.ended).code).toBe(0);
	expect(terminal.text()).toMatch(screenOf(failed, aborted, DONE));
});

it("Ctrl+C erases the bars and ends the program", async () => {
	using app = project("await Promise.all(TEN.map(() => spawnMap(resize, TEN, { progress: true })));");
	await using terminal = start(app, ["app.js"], { rows: 5 });
	await shows(terminal, "", BAR, BAR, "and 8 more maps");
	terminal.type("\x03");
	expect((await terminal.ended).code).toBe(130);
	expect(terminal.text()).toBe("^C");
});

it("a map that nobody reads any more does not keep the process alive, and leaves no bar", async () => {
	using app = project(`function* zeros() {
	for (;;) yield 0;
}
const results = spawnMap(resize, zeros(), { progress: true })[Symbol.asyncIterator]();
console.log((await results.next()).value);
`);
	await using terminal = start(app);
	expect((await terminal.ended).code).toBe(0);
	expect(terminal.text()).toBe("0");
});

it("prints plain lines on a dumb terminal and into a pipe, and nothing without `progress`", async () => {
	using app = project(`await spawnMap(resize, [0, 1]);
await spawnMap(resize, TEN, { progress: true });
`);
	await using terminal = start(app, ["app.js"], { env: { TERM: "dumb" } });
	await vi.waitFor(() => expect(terminal.text()).toMatch(/^resize: 4 of 10 items \(40%\), \S+, \S+ left$/m), 60_000);
	open(app, "go");
	expect((await terminal.ended).output).not.toContain("\x1b");
	const lines = new RegExp(`^(resize: \\d+ of 10 items .*\n)*${DONE}\n$`);
	expect(await app.node("app.js")).toMatchObject({ code: 0, stdout: "", stderr: expect.stringMatching(lines) });
});

it("continues when stderr is a full disk, with lines and with a bar", async () => {
	using app = project(`for (const isTTY of [false, true]) {
	process.stderr.isTTY = isTTY;
	for (const _ of TEN) await spawnMap(resize, [0, 1], { progress: true });
}
console.log("finished");
`);
	const options = { cwd: app.folder, env: { SKEIN_POOL_THREADS: "1", TERM: "xterm" } };
	const result = await runCommand("sh", ["-c", '"$0" app.js 2>/dev/full', process.execPath], options);
	expect(result).toMatchObject({ code: 0, stdout: "finished\n" });
});
