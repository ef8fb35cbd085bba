// Builds the recipes of docs/FRAMEWORKS.md under Wine, and asks each server from Linux.
import { mkdirSync, realpathSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { dirname, join, relative } from "node:path";
import { freePort } from "@skein/testkit";
import { expect, it, onTestFinished } from "vitest";
import { ANSWER, FRAMEWORKS, NO_TELEMETRY } from "../../release/framework-projects.js";
import { installForWindows, useWindows } from "../use-windows.js";

const { nodeWith, path } = useWindows();

it.for(Object.entries(FRAMEWORKS))(
	"a server that %s has built runs from its output alone",
	async ([name, framework]) => {
		const {
			files,
			packages,
			type = "module",
			build,
			output: [directory, entry],
		} = framework;
		const [cwd, deployed] = [path(`../${name} Café`), path(`../${name} deployed`)];
		for (const [file, text] of Object.entries({ ...files, "package.json": JSON.stringify({ name: "shop", type }) })) {
			mkdirSync(dirname(join(cwd, file)), { recursive: true });
			writeFileSync(join(cwd, file), text);
		}
		await installForWindows(cwd, "ms@2", ...packages);
		for (const [command = "", ...args] of build.map((line) => line.split(" "))) {
			// Turbopack needs a junction, which Wine 8 cannot create.
			if (command === "next") args.push("--webpack");
			const script = relative(cwd, realpathSync(join(cwd, "node_modules/.bin", command)));
			const { code, output } = await nodeWith({ cwd, env: NO_TELEMETRY }, script, ...args).ended;
			expect(code, output).toBe(0);
			expect(output).not.toMatch(/warning SKEIN_|Skein could not check/);
		}
		renameSync(join(cwd, directory), deployed);
		rmSync(cwd, { recursive: true });

		const address = { PORT: String(await freePort()), HOST: "127.0.0.1", HOSTNAME: "127.0.0.1" };
		const server = nodeWith({ cwd: deployed, env: { ...NO_TELEMETRY, ...framework.env, ...address } }, entry);
		onTestFinished(server.kill);
		await server.printed(/Listening|Ready/);
		const answer = await (await fetch(`http://127.0.0.1:${address.PORT}/`)).text();
		expect(answer, await server.printed(/.*/s)).toBe(ANSWER);
	},
);
