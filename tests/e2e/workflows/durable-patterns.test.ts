// Takes the patterns of `examples/workflows` through crashes and deploys of their node, and checks what the outside world has seen.
import { spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync, mkdtempSync, readdirSync, readFileSync, statSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { ROOT } from "../../support/install-skein.js";
import { removeDirectory } from "../../support/remove-directory.js";
import { CLI } from "../../support/start-node.js";

const MAIN = join(ROOT, "examples/workflows/main.ts");
const ONCE = [
	...["book flight", "book hotel", "release yacht", "release hotel", "release flight"],
	...["ask about 500", "pay 500", "ask about 90000"],
	...["ann", "bob", "cy", "di", "ed"].map((to) => `mail ${to}`),
];

it.each(["SIGKILL", "SIGTERM"] as const)(
	"each pattern has its effects once, although its node gets %s three times",
	async (signal) => {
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
		for (const count of [2, 9, 15, undefined]) {
			const node = start(1, "node", "--quiet", "--grace", "50ms", "--entry", MAIN);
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
	},
	180_000,
);
