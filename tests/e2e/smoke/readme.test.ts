import { fileURLToPath } from "node:url";
import { expect, inject, it } from "vitest";
import { runCommand } from "../../support/run-command.js";

const cwd = inject("installed");
const CLI = "node_modules/skein/bin/skein.js";
const hello = "examples/hello/hello.ts";

it.each([
	["on its own threads", [CLI, "run", hello], 1],
	["on three nodes", [CLI, "run", hello, "--nodes", "3"], 3],
	["with the loader alone", ["--import", "skein/register", hello], 1],
])(
	"the README's program runs %s",
	async (_, args, nodes) => {
		const result = await runCommand(process.execPath, args, { cwd });
		expect(result.stderr).toBe("");
		expect(result.stdout).toBe(`41538 primes below 500000, counted on ${nodes} node(s)\n`);
		expect(result.code).toBe(0);
	},
	60_000,
);

it("the README's program runs on three nodes with npx in this repository", async () => {
	const root = fileURLToPath(new URL("../../..", import.meta.url));
	const result = await runCommand("npx", ["--no", "skein", "run", hello, "--nodes", "3"], { cwd: root });
	expect(result).toMatchObject({ code: 0, stdout: "41538 primes below 500000, counted on 3 node(s)\n" });
});

it.each([
	["on its own threads", []],
	["on two nodes", ["--nodes", "2"]],
])(
	"the README's streams run %s",
	async (_, flags) => {
		const result = await runCommand(process.execPath, [CLI, "run", "examples/streams/streams.ts", ...flags], { cwd });
		expect(result.stderr).toBe("");
		expect(result.stdout).toBe(
			[
				'import { distributed, spawnFn, spawnStream } from "skein";',
				'import { openFile } from "skein/files";',
				"the longest line of all has 110 characters",
				"",
			].join("\n"),
		);
	},
	60_000,
);

it.each([
	["digits.ts", /^2250000 on (\S+)\n4600000 on \1\n7050000 on \1\n$/],
	["tally.ts", /^13900000 in all\n$/],
	["order.ts", /^payment of 350 cents, parcel with tea\n$/],
])("the page of the first hour shows what runs: %s", async (name, output) => {
	const result = await runCommand(process.execPath, [CLI, "run", `examples/first-hour/${name}`], { cwd });
	expect(result.stderr).toBe("");
	expect(result.stdout).toMatch(output);
});
