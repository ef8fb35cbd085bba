import { execFileSync } from "node:child_process";
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { describe, expect, it, onTestFinished } from "vitest";
import { repository, runScript } from "./planted-tree.js";

const OLD = {
	"src/old.ts": [
		"// The calls that are under way end with the link.",
		'export { ServiceDesk } from "./service-desk.js";',
		"export const wait = (patience: number) => fail(`the path is no folder, so it cannot be listed`);",
	].join("\n"),
};

const git = (cwd: string, ...args: string[]) =>
	execFileSync("git", ["-c", "user.name=test", "-c", "user.email=test@example.com", ...args], { cwd, stdio: "pipe" });

function temporaryDirectory(): string {
	const root = mkdtempSync(join(tmpdir(), "skein-words-"));
	onTestFinished(() => rmSync(root, { recursive: true, force: true }));
	return root;
}

function write(root: string, files: Record<string, string>): void {
	for (const [path, text] of Object.entries(files)) {
		mkdirSync(dirname(join(root, path)), { recursive: true });
		writeFileSync(join(root, path), `${text}\n`);
	}
}

function commit(root: string, files: Record<string, string>): void {
	write(root, files);
	git(root, "add", ".");
	git(root, "commit", "-m", "change");
}

function oldRepository(): string {
	const root = temporaryDirectory();
	git(root, "init");
	commit(root, OLD);
	return root;
}

/** Runs the check with these files as uncommitted changes. */
function checkAfter(files: Record<string, string>) {
	const root = oldRepository();
	write(root, files);
	return runScript(root, "tools/check-words.mjs");
}

describe("the check for retired terms", () => {
	it.each([
		["a comment", "src/new.ts", "// Two writes are under way.", '"under way" is retired. Write: in flight'],
		["a change of a tracked file", "src/old.ts", "// It starts anew.", '"anew" is retired'],
		["a message", "src/new.ts", 'fail("größe: out of patience");', '"patience" is retired. Write: timeout'],
		["a template", "src/new.ts", "fail(`the target is no file`);", '"is no file" is retired'],
		["a page", "docs/new.md", "Patience is 5 s here.", '"patience" is retired'],
		["a new name", "src/new.ts", "class QueryDesk {}", '"desk" is retired. Write: handler'],
		["a new constant", "src/new.ts", "const MOST_ROWS = 5;", '"MOST_ROWS" is retired. Write: MAX_'],
	])("fails for one in %s, and names the line and the standard term", (_, path, text, advice) => {
		const { code, output } = checkAfter({ [path]: `\n${text}` });
		expect(output).toContain(`${path}:2: ${advice}`);
		expect(code).toBe(1);
	});

	it("passes old text that is moved, indented or quoted, existing names, and ordinary English", () => {
		const { code, output } = checkAfter({
			"src/old.ts": "",
			"lib/moved.ts": OLD["src/old.ts"].replace(/^/gm, "\t\t"),
			"lib/edited.ts": "run(); // All calls that are under way end with the node.",
			"lib/uses.ts": 'import { ServiceDesk } from "./service-desk.js";\nwait(patience);',
			"lib/quotes.test.ts": 'expect(message).toContain("path is no folder");',
			"page.html": '<p id="desk">Handlers</p>',
			"docs/names.md": "Pass `patience` to the ServiceDesk. There is no file on the desktop. At most ALMOST_ALL.",
		});
		expect(output).toContain("words: 0 retired terms");
		expect(code).toBe(0);
	});

	it("fails for a retired constant even if the baseline has it", () => {
		const root = oldRepository();
		commit(root, { "src/limits.ts": "const MOST_BYTES = 1;" });
		const { code, output } = runScript(root, "tools/check-words.mjs");
		expect(output).toContain('src/limits.ts:1: "MOST_BYTES" is retired');
		expect(code).toBe(1);
	});

	it("fails for a private word in the source of a package even if the baseline has it, except in a fixed name", () => {
		const root = oldRepository();
		const refused = ["pickLane(call.lane);", "// It heard.", "let news: MemberUpdate;", "let MAX_DOORS;", "greet();"];
		commit(root, {
			"packages/pool/src/host/a.ts": refused.join("\n"),
			"packages/pool/src/b.ts": 'heartbeat("hear-topic", plane, doorbell, renews);',
			"packages/pool/test/c.ts": "greet();",
		});
		const { code, output } = runScript(root, "tools/check-words.mjs");
		expect(output.match(/\w+\.ts:\d+: "\w+"/g)).toEqual(
			["lane", "heard", "news", "doors", "greet"].map((word, index) => `a.ts:${index + 1}: "${word}"`),
		);
		expect(code).toBe(1);
	});

	it("fails for each term that is bold in the word list", () => {
		const list = /## Words\n[\s\S]*?\n## /.exec(readFileSync(join(repository, "CONTRIBUTING.md"), "utf8"))![0];
		const terms = [...list.matchAll(/\*\*(.+?)\*\*/g)].map(([, term]) => term!.replace("BYTES", "ROWS"));
		const { output } = checkAfter({ "new.md": terms.map((term) => `Now ${term} too`).join("\n") });
		expect(terms.length).toBeGreaterThan(10);
		expect(terms.filter((_, index) => !output.includes(`new.md:${index + 1}: `))).toEqual([]);
	});

	it("fails for text that was committed after the baseline, in a fresh clone", () => {
		const origin = oldRepository();
		commit(origin, { "NEW.md": "The node starts anew." });
		const clone = temporaryDirectory();
		git(clone, "clone", origin, ".");
		const { code, output } = runScript(clone, "tools/check-words.mjs", "HEAD~1");
		expect(output).toContain('NEW.md:1: "anew" is retired');
		expect(output).toContain("1 retired terms in new text");
		expect(code).toBe(1);
	});
});
