// Builds a server with each framework, removes the project, and asks the server. The frameworks come from a registry.
import { existsSync, mkdtempSync, readFileSync, renameSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { delimiter, dirname, join } from "node:path";
import { freePort } from "@skein/testkit";
import { expect, it, onTestFinished } from "vitest";
import { ROOT, run } from "../support/install-skein.js";
import { runCommand } from "../support/run-command.js";
import { userProject } from "../support/user-project.js";
import { ANSWER, FRAMEWORKS, type FrameworkProject, NO_TELEMETRY, STORED } from "./framework-projects.js";

it.for(Object.entries(FRAMEWORKS))(
	"a server that %s has built runs from its output alone, resumes a workflow without a request, and handles queued tells at SIGTERM",
	{ timeout: 1_200_000 },
	async ([, framework]) => {
		const page = readFileSync(join(ROOT, "docs/FRAMEWORKS.md"), "utf8");
		for (const command of framework.build) expect(page).toContain(command);
		const cwd = mkdtempSync(join(tmpdir(), "skein-server-"));
		onTestFinished(() => rmSync(cwd, { recursive: true }));
		await build(framework, cwd);
		const PORT = String(await freePort());
		const address = { PORT, HOST: "127.0.0.1", HOSTNAME: "127.0.0.1" };
		const env = { ...NO_TELEMETRY, ...framework.env, ...address, SKEIN_POOL_THREADS: "1" };
		const get = async (path: string): Promise<string> => (await fetch(`http://127.0.0.1:${PORT}${path}`)).text();
		let missing: string | undefined;
		let stored: string | undefined;
		const pages: string[] = [];
		let answer: Promise<string> | undefined;
		const { stderr } = await runCommand(process.execPath, [framework.output[1]], {
			cwd,
			env,
			onOutput(output, server) {
				if (!/Listening|Ready/.test(output)) return;
				answer ??= (async () => {
					if (framework.missing !== undefined) missing = await get(framework.missing);
					if (framework.storage !== undefined) stored = await get(framework.storage);
					for (const path of framework.pages ?? []) pages.push(await get(path));
					return get("/");
				})().finally(() => server.kill("SIGKILL"));
			},
		});
		expect({ answer: await answer, stderr }).toEqual({ answer: ANSWER, stderr: "" });
		if (missing !== undefined) expect(JSON.parse(missing)).toMatchObject({ statusCode: 404, message: "no such order" });
		if (stored !== undefined) expect(JSON.parse(stored)).toEqual(STORED);
		for (const html of pages) expect(html).toContain("<p>9ms in a thread</p>");
		let queued: Promise<string> | undefined;
		const restarted = await runCommand(process.execPath, [framework.output[1]], {
			cwd,
			env: { ...env, RESTARTED: "1" },
			onOutput(output, server) {
				if (output.includes("resumed") && /Listening|Ready/.test(output))
					queued ??= get("/").finally(() => server.kill("SIGTERM"));
			},
		});
		expect(restarted.stdout, restarted.stderr).toContain("resumed");
		expect({ answer: await queued, stderr: restarted.stderr }).toEqual({ answer: "queued", stderr: "" });
		expect(readFileSync(join(cwd, "disposed"), "utf8")).toBe("visit 11");
	},
);

async function build({ files, packages, type, build: commands, output }: FrameworkProject, out: string): Promise<void> {
	using project = userProject({ ...files, "package.json": JSON.stringify({ name: "shop", type: type ?? "module" }) });
	const cwd = project.folder;
	rmSync(join(cwd, "node_modules"), { recursive: true });
	const options = ["--prefer-offline", "--ignore-scripts", "--no-audit", "--no-update-notifier"];
	await run(cwd, "npm", "install", ...options, join(ROOT, "node_modules/skein.tgz"), "ms@2", ...packages);
	const PATH = [join(cwd, "node_modules/.bin"), dirname(process.execPath), process.env.PATH].join(delimiter);
	const env = { ...NO_TELEMETRY, PATH, NODE_ENV: "production", TEST: undefined, VITEST: undefined };
	for (const [command, ...args] of commands.map((line) => line.split(" "))) {
		const { code, stdout, stderr } = await runCommand(command!, args, { cwd, env });
		expect(code, stdout + stderr).toBe(0);
		expect(stdout + stderr).not.toMatch(/warning SKEIN_|Skein could not check/);
	}
	// A build that has started Skein would also run the workflows in a shared store.
	expect(existsSync(join(cwd, "started"))).toBe(false);
	renameSync(join(cwd, output[0]), out);
}
