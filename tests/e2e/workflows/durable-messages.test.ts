// Tests that programs and commands say why a run does not continue, and what they could not check.
import { startNatsServer } from "@skein/testkit";
import { expect, it } from "vitest";
import { COMPILER_OPTIONS, userProject } from "../../support/user-project.js";

const program = (body: string, settings = {}): string => `import { createRuntime, distributed } from "skein";
import { durable, step } from "skein/durable";
export const sell = distributed({ idempotent: true }, () => step("charge", () => new WeakMap()));
await (await createRuntime(${JSON.stringify(settings)})).run(async () => {
const run = await durable().spawnFn(sell);
${body}
});`;

it.concurrent("a program that only reads a run's stream is notified that the queue is drained", async () => {
	using project = userProject({
		".skein/durable/.keep": "",
		"main.ts": program('process.on("warning", () => process.exit(0));\nfor await (const item of run.stream());'),
	});
	expect((await project.skein("durable", "drain")).code).toBe(0);
	expect((await project.skein("run", "main.ts")).stderr).toMatch(/still waiting for the run .* the queue is drained/);
});

it.concurrent("a drain ends after a node was killed, and says that its run is left", async () => {
	using project = userProject({
		"skein.config.json": JSON.stringify({ durable: { lease: "1s" } }),
		"main.ts": `import { distributed } from "skein";
import { durable } from "skein/durable";
export const crash = distributed({ idempotent: true }, () => process.kill(process.pid, "SIGKILL"));
await (await durable().spawnFn(crash)).result();`,
	});
	expect((await project.skein("run", "main.ts")).code).toBe(137);
	expect(await project.skein("durable", "drain")).toMatchObject({
		code: 0,
		stderr: expect.stringContaining("their leases have expired; they continue after `skein durable resume`"),
	});
});

it.concurrent.for([
	{ settings: { functions: { "my-app/sell": { nodeSelector: { zone: "eu" } } } }, cause: "zone" },
	{ settings: { pool: { threads: 0 } }, cause: "no worker threads" },
])("a program learns why no node takes its run: $cause", async ({ settings, cause }) => {
	using project = userProject({
		"main.ts": program(`process.on("warning", () => process.exit(0));\nawait run.result();`, settings),
	});
	expect((await project.skein("run", "main.ts")).stderr).toMatch(new RegExp(`still waiting for the run .*${cause}`));
});

it("the setting `functions` shortens and extends the timeout of a run, and needs whole ids", async () => {
	using project = userProject({
		"skein.config.ts":
			'export default { functions: { "my-app/short": { timeout: 20 }, "my-app/long": { timeout: "1h" }, plain: { timeout: 1 } } };',
		"main.ts": `import { setTimeout } from "node:timers/promises";
import { distributed } from "skein";
import { durable } from "skein/durable";
export const short = distributed({ idempotent: true }, () => setTimeout(10_000, "done", { ref: false }));
export const long = distributed({ idempotent: true, timeout: 1 }, () => setTimeout(50, "done"));
export const plain = distributed({ idempotent: true }, () => "done");
for (const fn of [short, long, plain]) console.log(await (await durable().spawnFn(fn)).result().catch(({ code }) => code));`,
	});
	expect(await project.skein("run", "main.ts")).toMatchObject({
		stdout: "SKEIN_TASK_DEADLINE\ndone\ndone\n",
		stderr: expect.stringContaining('"plain" do not apply to my-app/plain'),
	});
});

it("the error for a result that cannot be stored names the step, and says that it has run", async () => {
	using project = userProject({
		"main.ts": program("await run.result().catch((error) => console.log(error.code, error.message));"),
	});
	expect((await project.skein("run", "main.ts")).stdout).toMatch(/^SKEIN_CODEC_\w+ the step "charge" has run.*WeakMap/);
});

it("check --durable says that it has found no store", async () => {
	using project = userProject({
		"tsconfig.json": JSON.stringify({ compilerOptions: COMPILER_OPTIONS, include: ["src"] }),
		"src/main.ts": "export {};",
	});
	expect((await project.skein("check", "--durable")).stderr).toMatch(/no stored runs were checked.*durable/);
});

it("calls that a replay would repeat, wrong times, a blocked step and a misspelled option get warnings", async () => {
	using project = userProject({
		"main.ts": `import { actor, actorOf, distributed, spawnFn, tell } from "skein";
import { durable, sleep, sleepUntil, step } from "skein/durable";
@actor({ idleTimout: 1 }) export class Account { add() {} }
export const mail = distributed(() => 1);
export const square = distributed({ idempotent: true }, () => 1);
export const calls = distributed({ idempotent: true }, async () => { await actorOf(Account, "a").add(); await sleep(1); });
// The step is stored before the first actor of the program has an address.
export const tells = distributed({ idempotent: true }, async () => { await sleep(1); tell(actorOf(Account, "b")).add(); await step("next", () => 1); });
export const spawns = distributed({ idempotent: true }, async () => { await spawnFn(mail); await sleep(1); });
export const right = distributed({ idempotent: true }, async () => {
	await spawnFn(square);
	await step("add", () => actorOf(Account, "c").add());
	await spawnFn(mail);
});
export const reads = distributed({ idempotent: true }, async () => { await (await durable().spawnFn(square)).status(); await sleep(1); });
await sleepUntil(Date.now() / 1000);
for (const fn of [tells, calls, spawns, reads, right]) await (await durable().spawnFn(fn)).result();
await step("block", () => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 1_050), { timeout: 1 });
durable({ delay: Date.now() });
await step("charge", Promise.resolve()).catch((error) => console.error(error.message));`,
	});
	const { stderr } = await project.skein("run", "main.ts");
	expect.soft(stderr.match(/\w+(?= calls .+ outside of a step)/g)).toEqual(["tells", "calls", "spawns", "reads"]);
	expect.soft(stderr).toContain("has outlasted its timeout");
	expect.soft(stderr).toContain("the sleep ends at once");
	expect.soft(stderr).toContain("delay: the number looks like a timestamp");
	expect.soft(stderr).toContain('did you mean "idleTimeout"');
	expect.soft(stderr).toContain('step("charge"): the body must be a function');
});

it.for(["a directory", "NATS"])(
	"a key that starts no run, or replaces one, gets a warning in %s",
	async (kind, context) => {
		const server = kind === "NATS" ? await startNatsServer() : undefined;
		if (server?.missing !== undefined) return context.skip(server.missing);
		context.onTestFinished(() => server?.stop());
		using project = userProject({
			"skein.config.json": JSON.stringify({ durable: { server: server?.uri } }),
			"main.ts": `import { distributed } from "skein";
import { durable } from "skein/durable";
export const job = distributed({ idempotent: true }, () => 1);
export const poll = distributed({ idempotent: true }, async () => (await durable({ key: "poll" }).spawnFn(poll)).result());
await (await durable({ key: "report" }).spawnFn(job)).result();
await durable({ key: "report", cron: "0 0 29 2 *" }).spawnFn(job);
await durable({ key: "report" }).spawnFn(job);
for (const delay of ["1d", "2d"]) await (await durable({ key: "remind", delay }).spawnFn(job)).cancel();
await (await durable({ key: "poll" }).spawnFn(poll)).result().catch(({ message }) => console.log(message));`,
		});
		const { stdout, stderr } = await project.skein("run", "main.ts");
		expect(stdout).toContain("waits for its own result");
		expect(stderr.match(/(?<=belong\w+ to )[^,]+/g)).toEqual([
			"a completed run",
			"a schedule",
			"a cancelled run",
			"the calling run itself",
		]);
	},
);
