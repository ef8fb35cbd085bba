// Tests what users notice of their stored data while processes of 0.3.0 and of the work in progress share it.
import type { ChildProcess } from "node:child_process";
import { rmSync, symlinkSync } from "node:fs";
import { join } from "node:path";
import { startNatsServer } from "@skein/testkit";
import { expect, it, onTestFinished } from "vitest";
import { builtRelease } from "../support/releases.js";
import { runCommand } from "../support/run-command.js";
import { type UserProject, userProject } from "../support/user-project.js";

/** Building a release takes minutes on a slow machine, once. */
const TIMEOUT_MS = 900_000;

async function earlierProject(files: Readonly<Record<string, string>>): Promise<UserProject> {
	const { folder } = await builtRelease("0.3.0");
	const project = userProject(files);
	rmSync(join(project.folder, "node_modules/skein"));
	symlinkSync(join(folder, "node_modules/skein"), join(project.folder, "node_modules/skein"));
	return project;
}

const cliOf = ({ folder }: UserProject): string => join(folder, "node_modules/skein/bin/skein.js");

function runApp(project: UserProject, env: Readonly<Record<string, string>>): ReturnType<typeof runCommand> {
	const options = { cwd: project.folder, env: { SKEIN_POOL_THREADS: "1", ...env } };
	return runCommand(process.execPath, [cliOf(project), "run", "app.js"], options);
}

const PAYMENT = `import { setTimeout } from "node:timers/promises";
import { distributed } from "skein";
import { durable, step, waitFor } from "skein/durable";
class Declined extends Error {
	static { this.prototype.status = 402; }
}
export const pay = distributed({ idempotent: true }, async () => {
	const error = await step("charge", () => {
		throw Object.defineProperty(new Declined(), "reason", { value: "expired" });
	}).catch((thrown) => thrown);
	const seen = () => [error.status, error.reason];
	const first = await step("note", () => [...seen(), Object.keys(error)]);
	await waitFor("go");
	return JSON.stringify([first, seen()]);
});
const run = await durable({ key: "order" }).spawnFn(pay);
if (process.env.RESUME === undefined) while ((await run.status()) !== "sleeping") await setTimeout(50);
else {
	await run.signal("go");
	console.log(await run.result());
}`;

it("0.3.0 replays the error of a step with the hidden fields that its first attempt saw", {
	timeout: TIMEOUT_MS,
}, async (context) => {
	// 0.3.0 cannot open a later directory, but shares a server.
	const { uri, missing, stop } = await startNatsServer();
	onTestFinished(stop);
	if (missing !== undefined) context.skip(missing);
	using current = userProject({ "app.js": PAYMENT });
	using earlier = await earlierProject({ "app.js": PAYMENT });
	const store = { SKEIN_DURABLE_SERVER: uri };
	expect(await runApp(current, store)).toMatchObject({ code: 0, stderr: "" });
	const { stdout } = await runApp(earlier, { ...store, RESUME: "1" });
	expect(stdout).toBe('[[402,"expired",[]],[402,"expired"]]\n');
});

const SHOP = `import { actor, actorState, distributed } from "skein";
export class Cart {
	items = actorState(0);
	add() { return this.items.update((items) => items + 1); }
}
actor(Cart);
export const sell = distributed({ idempotent: true }, () => "sold");`;

const CUSTOMER = `import { actorOf } from "skein";
import { durable } from "skein/durable";
import { Cart, sell } from "./shop.js";
await actorOf(Cart, "ann").add();
await durable().spawnFn(sell);
process.exit(0);`;

it("a node in a new directory warns that its relative stores start empty", { timeout: TIMEOUT_MS }, async () => {
	const files = { "shop.js": SHOP, "app.js": CUSTOMER };
	using earlier = await earlierProject(files);
	using current = userProject(files);
	const address = (name: string): string => `unix://${join(earlier.folder, `${name}.sock`)}`;
	await new Promise<void>((listens, fails) => {
		const flags = ["node", "--name", "old", "--entry", "shop.js", "--threads", "1", "--transport", address("old")];
		runCommand(process.execPath, [cliOf(earlier), ...flags], {
			cwd: earlier.folder,
			onStart: (child: ChildProcess) => onTestFinished(() => void child.kill("SIGKILL")),
			onOutput: () => listens(),
		}).then(({ stderr }) => fails(new Error(stderr)), fails);
	});
	const warned = async (name: string, stores: Readonly<Record<string, string>>): Promise<string[]> => {
		const node = { SKEIN_TRANSPORT: address(name), SKEIN_DISCOVERY_STATIC: address("old") };
		const { code, stderr } = await runApp(current, { ...node, ...stores });
		expect(code, stderr).toBe(0);
		return Array.from(stderr.matchAll(/(\S+) is a relative path, .* If node old,/g), ([, setting]) => setting!);
	};
	const [states, runs] = [`file:${earlier.folder}/.skein/state`, `file:${earlier.folder}/.skein/durable`];
	expect(await warned("absolute", { SKEIN_ACTORS_STORE: states, SKEIN_DURABLE_STORE: runs })).toEqual([]);
	expect(await warned("relative", {})).toEqual(["actors.store", "durable.store"]);
});
