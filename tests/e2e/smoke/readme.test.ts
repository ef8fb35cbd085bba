import { fileURLToPath } from "node:url";
import { expect, inject, it } from "vitest";
import { runCommand } from "../../support/run-command.js";

const cwd = inject("installed");
const CLI = "node_modules/skein/bin/skein.js";
const hello = "examples/hello/hello.ts";
// Items go to whichever node is free, so timing decides how many of the three take part. It never decides whether an
// item ran in a node process or in the program, whose name ends with its process id and a random part.
const ON_NODES = /^9592 primes, found on node-[123](, node-[123])*\n$/;
const IN_PROGRAM = /^9592 primes, found on \S+-\d+-[\da-f]+\n$/;

it.each([
	["on its own threads", [CLI, "run", hello], IN_PROGRAM],
	["on three nodes", [CLI, "run", hello, "--nodes", "3"], ON_NODES],
	["with the loader alone", ["--import", "skein/register", hello], IN_PROGRAM],
])(
	"the README's program runs %s",
	async (_, args, output) => {
		const result = await runCommand(process.execPath, args, { cwd });
		expect(result.stderr).toBe("");
		expect(result.stdout).toMatch(output);
		expect(result.code).toBe(0);
	},
	60_000,
);

it("the README's program runs on three nodes with npx in this repository", async () => {
	const root = fileURLToPath(new URL("../../..", import.meta.url));
	const result = await runCommand("npx", ["--no", "skein", "run", hello, "--nodes", "3"], { cwd: root });
	expect(result).toMatchObject({ code: 0, stdout: expect.stringMatching(ON_NODES) });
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
