import { readFileSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { describe, expect, it } from "vitest";
import { installedSkein } from "../../support/install-outside.js";
import { type CommandOptions, type CommandResult, childrenOf } from "../../support/run-command.js";

const root = fileURLToPath(new URL("../../..", import.meta.url));
const example = ["run", "examples/docs-index/src/main.ts", "--nodes", "3"];
const folder = `${root}node_modules/typescript`;
const index = (flags: string[], options?: CommandOptions): Promise<CommandResult> =>
	installedSkein([...example, ...flags, "--", folder], options);
const digestIn = ({ stdout }: CommandResult): string | undefined => /^index digest\s+(\w{16})$/m.exec(stdout)?.[1];

/** Preloaded into the program. Once it has printed that it is reading, it waits for a byte of input before it makes its calls. */
const GATE = `import { readSync } from "node:fs";
const { log } = console;
console.log = (...values) => {
	log(...values);
	if (String(values[0]).includes("reading ")) readSync(0, Buffer.alloc(1));
};`;

describe("the example that npm start runs", () => {
	const digests = new Set<string | undefined>();

	it.each(["unix", "tcp", "memory"])("indexes real documents on three nodes over %s", async (transport) => {
		const result = await index(["--transport", transport]);
		expect(result.stderr).toMatch(/^(?:fromItems → map: .*\n)+$/);
		expect(result.code).toBe(0);
		expect(result.stdout).toMatch(/^node-1 +\d+ documents[\s\S]*^node-2 +\d+ documents[\s\S]*^node-3 +\d+ documents/m);
		// biome-ignore lint/suspicious/noControlCharactersInRegex: their absence is what is tested
		expect(result.stdout).not.toMatch(/[\x00-\x08\x0b-\x1f\x7f]/);
		digests.add(digestIn(result));
	});

	// The program compares its index with one that it builds on its own thread, and fails if they differ.
	it("ends with the right digest when a node is killed in the middle", async () => {
		let victim: number | undefined;
		let isKilled = false;
		const onOutput: CommandOptions["onOutput"] = (all, command) => {
			// The node is frozen before the work begins. So it still has calls when progress is first reported.
			if (victim === undefined && all.includes("reading ")) {
				victim = childrenOf(command.pid!).find((pid) => commandLine(pid).includes("\0--name\0node-2\0"));
				process.kill(victim!, "SIGSTOP");
				command.stdin!.end("\n");
				command.stderr!.on("data", (text) => {
					isKilled ||= /map: [1-9]\d* of /.test(String(text)) && process.kill(victim!, "SIGKILL");
				});
			}
		};
		const env = { NODE_OPTIONS: `--import=data:text/javascript,${encodeURIComponent(GATE)}` };
		const result = await index([], { env, hasInput: true, onOutput });
		expect(isKilled).toBe(true);
		expect(result.code).toBe(0);
		expect(result.stdout, result.stdout).toMatch(/^\d+ lost calls were retried on other nodes$/m);
		digests.add(digestIn(result));
	});

	it("built one and the same index every time", () => {
		expect([...digests]).toEqual([expect.stringMatching(/^\w{16}$/)]);
	});
});

const commandLine = (pid: number): string => readFileSync(`/proc/${pid}/cmdline`, "utf8");
