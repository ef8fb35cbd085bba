// Tests what people see of stored runs before they change the code: `skein durable replay` and `skein check --durable`.

import { once } from "node:events";
import { readFileSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { expect, it } from "vitest";
import { runCommand } from "../../support/run-command.js";
import { CLI } from "../../support/start-node.js";
import { userProject } from "../../support/user-project.js";

const FILES = {
	"src/orders.ts": `import { appendFileSync } from "node:fs";
import { distributed } from "skein";
import { durable, step, waitFor } from "skein/durable";

const note = (text: string): void => appendFileSync("log", text + "\\n");

export const double = distributed({ idempotent: true }, async (n: number): Promise<number> => {
	if (n !== 4) note("double");
	return n * 2;
});

/** It may not take long, but whoever inspects it with a debugger may. */
export const sell = distributed({ idempotent: true, timeout: "20s", memory: "1Mi" }, async (order: number): Promise<string> => {
	const card = await step("charge", () => {
		note("charge");
		throw new RangeError("declined");
	}).catch((error: Error) => error.name);
	const child = await durable().spawnFn(double, order);
	const twice = await child.result();
	debugger;
	const answer = await waitFor<string>("approval");
	await step("send", () => {
		note("send");
		if (answer !== "sent") throw new Error(answer);
	});
	return card + twice;
});

export const rate = distributed({ idempotent: true }, async (address: string): Promise<string> => {
	await fetch(address);
	return waitFor<string>("approval");
});
`,
	"tsconfig.json": JSON.stringify({
		compilerOptions: { target: "es2022", module: "nodenext", strict: true, types: ["node"], skipLibCheck: true },
		include: ["src"],
	}),
	"main.ts": `import { durable } from "skein/durable";
import { double, rate, sell } from "./src/orders.ts";

const waits = await durable({ key: "waits" }).spawnFn(sell, 17);
const fails = await durable({ key: "fails" }).spawnFn(sell, 18);
const asks = await durable({ key: "asks" }).spawnFn(rate, process.argv[2]!);
const good = await durable({ key: "good" }).spawnFn(sell, 19);
await good.signal("approval", "sent");
await good.result();
await (await durable({ key: "plain" }).spawnFn(double, 4)).result();
await fails.signal("approval", "no stock");
await fails.result().catch((error: Error) => console.log(error.message));
for (const run of [waits, asks]) while ((await run.status()) !== "sleeping") await new Promise((go) => setTimeout(go, 50));
process.exit(0);
`,
	// What a debugger does when the program stops: it reads the variables there.
	"debugger.mjs": `import { writeSync } from "node:fs";
import { Session } from "node:inspector";
import { isMainThread, Worker } from "node:worker_threads";

if (isMainThread) {
	const worker = new Worker(new URL(import.meta.url), { execArgv: [] });
	await new Promise((ready) => worker.once("message", ready));
	worker.unref();
} else {
	const { parentPort } = await import("node:worker_threads");
	const session = new Session();
	session.connectToMainThread();
	session.on("Debugger.paused", ({ params: { callFrames: [{ callFrameId }] } }) => {
		const expression = "JSON.stringify({ order, card, twice })";
		session.post("Debugger.evaluateOnCallFrame", { callFrameId, expression }, (_, { result }) => {
			writeSync(1, "stopped with " + result.value + "\\n");
			session.post("Debugger.resume");
		});
	});
	session.post("Debugger.enable", () => parentPort.postMessage("ready"));
	parentPort.on("message", () => undefined);
}
`,
};

it("a run is replayed with its errors, in a debugger too, without effects, and changed code is named before it is deployed", async () => {
	using project = userProject(FILES);
	let requests = 0;
	const server = createServer((_, response) => {
		requests += 1;
		response.end();
	}).listen(0, "127.0.0.1");
	await once(server, "listening");
	const address = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
	expect(await project.skein("run", "main.ts", "--", address)).toMatchObject({ stderr: "", stdout: "no stock\n" });
	const effects = readFileSync(`${project.folder}/log`, "utf8");
	const listed = (await project.skein("durable", "list", "--json")).stdout;
	requests = 0;

	const options = { cwd: project.folder, env: { NODE_OPTIONS: "--import ./debugger.mjs" } };
	const [waits, fails, asks, good, plain, shown] = await Promise.all([
		runCommand(process.execPath, [CLI, "durable", "replay", "waits"], options),
		project.skein("durable", "replay", "fails", "--entry", "src/orders.ts"),
		project.skein("durable", "replay", "asks"),
		project.skein("durable", "replay", "good"),
		project.skein("durable", "replay", "plain"),
		project.skein("durable", "show", "good"),
	]);
	expect([waits.code, fails.code, fails.stderr]).toEqual([0, 0, ""]);
	expect(waits.stdout).toMatch(/step charge failed with RangeError: declined\n.*call 0 returned/);
	expect(waits.stdout).toContain('stopped with {"order":17,"card":"RangeError","twice":34}');
	expect(waits.stdout).toContain('the journal ends here: the function requests signal "approval"');
	expect(fails.stdout).toContain("signal approval returned 'no stock'");
	expect(fails.stdout).toContain("the function throws Error: no stock");
	expect(asks.stdout).toContain("a replay is read-only");
	expect(requests).toBe(0);
	const timeline = /step charge failed .*call 0 returned .*signal approval returned 'sent'.*step send/s;
	expect([good.stdout, shown.stdout]).toEqual([expect.stringMatching(timeline), expect.stringMatching(timeline)]);
	expect(good.stdout).toContain("the function returns 'RangeError38'");
	expect(plain.stdout).toContain("the function returns 8");

	const source = `${project.folder}/src/orders.ts`;
	writeFileSync(source, readFileSync(source, "utf8").replace('step("charge"', 'step("pay"'));
	const [changed, checked] = await Promise.all([
		project.skein("durable", "replay", "waits"),
		project.skein("check", "--durable"),
	]);
	expect(checked.stderr).toBe(
		'my-app/sell: step "charge" is in the journal, but the function no longer requests it; stored runs that cannot resume: waits\n',
	);
	expect(changed).toMatchObject({
		code: 2,
		stderr: expect.stringContaining('the journal has step "charge", but the function asks for step "pay"'),
	});
	expect(readFileSync(`${project.folder}/log`, "utf8")).toBe(effects);
	expect((await project.skein("durable", "list", "--json")).stdout).toBe(listed);
	server.close();
});
