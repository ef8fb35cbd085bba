// Takes the patterns of `examples/workflows` through crashes and deploys of their node, and checks what the outside world has seen.
import { spawn } from "node:child_process";
import { once } from "node:events";
import {
	cpSync,
	existsSync,
	mkdtempSync,
	readdirSync,
	readFileSync,
	statSync,
	symlinkSync,
	writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { ROOT } from "../../support/install-skein.js";
import { removeDirectory } from "../../support/remove-directory.js";
import { CLI } from "../../support/start-node.js";

const EXAMPLE = join(ROOT, "examples/workflows");
const MAIN = join(EXAMPLE, "main.ts");
const PATTERNS = ["approval", "fan-out", "mutex", "saga", "subscription"];
const ONCE = [
	...["book flight", "book hotel", "release yacht", "release hotel", "release flight"],
	...["ask about 500", "pay 500", "ask about 90000"],
	...["ann", "bob", "cy", "di", "ed"].map((to) => `mail ${to}`),
];

/** Each release adds a step before all others, which a run that has begun must skip. It leaves a file with the name of its pattern. */
const auditOf = (release: number): string => `import { writeFileSync } from "node:fs";
import { patched, step } from "skein/durable";

export async function audit(pattern: string): Promise<void> {
	for (let number = 1; number <= ${release}; number += 1)
		if (await patched("audit " + number)) await step("audit " + number, () => writeFileSync(pattern + ".audit", ""));
}
`;

/** Copies the example, and changes the code of each pattern. Returns the path of its program. */
function writeRelease(folder: string, release: number): string {
	const directory = join(folder, `release-${release}`);
	cpSync(EXAMPLE, directory, { recursive: true, filter: (path) => !/(node_modules|\.skein)$/.test(path) });
	symlinkSync(join(ROOT, "node_modules"), join(directory, "node_modules"), "junction");
	writeFileSync(join(directory, "audit.ts"), auditOf(release));
	for (const pattern of PATTERNS) {
		const file = join(directory, `${pattern}.ts`);
		const code = readFileSync(file, "utf8").replace(/^export .*\{$/gm, `$& await audit("${pattern}");`);
		expect(code).toContain("await audit(");
		writeFileSync(file, `import { audit } from "./audit.js";\n${code}`);
	}
	return join(directory, "main.ts");
}

it.each([
	["is killed", "SIGKILL"],
	["is replaced by one with changed code", "SIGTERM"],
] as const)(
	"each pattern has its effects once, although its node %s three times",
	async (_, signal) => {
		const isDeploy = signal === "SIGTERM";
		const folder = mkdtempSync(join(tmpdir(), "skein-patterns-"));
		const ledger = join(folder, "ledger");
		const env = {
			...process.env,
			LEDGER: ledger,
			SKEIN_DURABLE_STORE: `file:${folder}/runs`,
			SKEIN_DURABLE_LEASE: "2s",
		};
		const start = (threads: number, ...args: string[]) => {
			const child = spawn(process.execPath, [CLI, ...args], {
				cwd: folder,
				env: { ...env, SKEIN_POOL_THREADS: `${threads}` },
			});
			onTestFinished(() => void child.kill("SIGKILL"));
			return child;
		};
		onTestFinished(() => removeDirectory(folder));
		const requests = (): string[] =>
			(existsSync(ledger) ? readdirSync(ledger) : [])
				.map((name) => join(ledger, name))
				.sort((one, other) => statSync(one).mtimeMs - statSync(other).mtimeMs)
				.map((file) => readFileSync(file, "utf8"));

		const program = start(0, "run", MAIN);
		const [printed, ended] = [program.stdout.toArray(), once(program, "exit")];
		for (const [release, count] of [2, 9, 15, undefined].entries()) {
			const entry = isDeploy && release > 0 ? writeRelease(folder, release) : MAIN;
			const node = start(1, "node", "--quiet", "--grace", "50ms", "--entry", entry);
			if (count === undefined) break;
			await expect.poll(() => requests().length, { interval: 10 }).toBeGreaterThanOrEqual(count);
			node.kill(signal);
			await once(node, "exit");
		}
		expect(await ended).toEqual([0, null]);

		const text = (await printed).join("");
		const paid = Number(/subscription: (\d+)/.exec(text)?.[1]);
		expect(text.split("\n")).toEqual([
			...["saga: failed: no yacht is free", "approved: pay 500", "unanswered: expired", `subscription: ${paid}`],
			...["fan-out: mail ann,mail bob,mail cy,mail di,mail ed", "first lock: end orders", "second lock: end users", ""],
		]);
		const isLocked = (request: string): boolean => /^(begin|end) /.test(request);
		const charges = Array.from({ length: paid }, (_, period) => `charge period ${period + 1}`);
		expect(
			requests()
				.filter((request) => !isLocked(request))
				.sort(),
		).toEqual([...ONCE, ...charges].sort());
		expect(requests().filter(isLocked).join()).toMatch(/^begin (\w+),end \1,begin (\w+),end \2$/);
		// These two continue as new after the first deploy. Whether the others begin before it depends on the timing.
		for (const pattern of ["mutex", "subscription"])
			expect(existsSync(join(folder, `${pattern}.audit`))).toBe(isDeploy);
	},
	180_000,
);
