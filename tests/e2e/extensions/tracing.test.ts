// Tests calls inside a span of OpenTelemetry. The SDK of the program must get the spans of these calls, over threads
// and nodes.
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { channel, value } from "skein/channels";
import { afterAll, expect, it } from "vitest";
import { runCommand } from "../../support/run-command.js";
import { CLI, fixture, REGISTER, startNode } from "../../support/start-node.js";

const folder = mkdtempSync(join(tmpdir(), "skein-tracing-"));
afterAll(() => rmSync(folder, { recursive: true, force: true }));

interface SpanLine {
	readonly name: string;
	readonly trace: string;
	readonly span: string;
	readonly parent?: string;
	readonly pid: number;
	readonly attributes: Readonly<Record<string, unknown>>;
}

it("joins a caller, its task and the calls of that task in one trace over three nodes", async () => {
	const sdk = new URL("../fixtures/tracing-sdk.mjs", import.meta.url).href;
	const file = join(folder, "spans");
	const traced = { SPANS: file, NODE_OPTIONS: `--import ${sdk}` };
	// The nodes inherit the environment of this process.
	Object.assign(process.env, traced, { SKEIN_LOGS: "text" });
	const entry = ["--entry", fixture("traced.ts")];
	await using b = await startNode("b", `unix://${join(folder, "b")}`, ...entry);
	await using c = await startNode("c", `unix://${join(folder, "c")}`, ...entry, "--seed", b.address);
	const { stdout, stderr, code } = await runCommand(
		process.execPath,
		["--import", REGISTER, fixture("traced-program.ts")],
		{
			env: { ...traced, SKEIN_POOL_THREADS: "0", SKEIN_DISCOVERY_STATIC: `${b.address},${c.address}` },
		},
	);
	expect([stdout, stderr, code]).toEqual(["[ 'b', 'c' ]\n", "", 0]);
	const seeds = [b, c].flatMap(({ address }) => ["--seed", address]);
	const logs = await runCommand(process.execPath, [CLI, "logs", "--json", ...seeds]);
	await Promise.all([b.stop(), c.stop()]);

	const spans = readFileSync(file, "utf8")
		.trimEnd()
		.split("\n")
		.map((line) => JSON.parse(line) as SpanLine);
	expect(new Set(spans.map(({ trace }) => trace)).size).toBe(1);
	// One of the two calls of this function was made outside of any span.
	const lines = logs.stdout.split("\n").filter((line) => line.includes("skein-e2e/leaf"));
	const traceIds = lines.map((line) => (JSON.parse(line) as { traceId?: string }).traceId);
	expect(traceIds.sort()).toEqual([spans[0]?.trace, undefined]);
	expect(new Set(spans.map(({ pid }) => pid)).size).toBe(3);
	const above = ({ parent }: SpanLine): SpanLine[] => spans.filter(({ span }) => span === parent);
	const path = (span: SpanLine): string[] => [span.name, ...above(span).flatMap(path)];
	const paths = spans.map((span) => path(span).join(" < ")).sort();
	const request = "request";
	const askNext = `run skein-e2e/askNext < spawn skein-e2e/askNext < ${request}`;
	const leaf = `spawn skein-e2e/leaf < own work < ${askNext}`;
	const refuseToday = `spawn skein-e2e/refuseToday < ${request}`;
	expect(paths).toEqual(
		[
			request,
			`spawn skein-e2e/askNext < ${request}`,
			`wait skein-e2e/askNext < spawn skein-e2e/askNext < ${request}`,
			askNext,
			`own work < ${askNext}`,
			leaf,
			`wait skein-e2e/leaf < ${leaf}`,
			`run skein-e2e/leaf < ${leaf}`,
			refuseToday,
			`wait skein-e2e/refuseToday < ${refuseToday}`,
			`run skein-e2e/refuseToday < ${refuseToday}`,
		].sort(),
	);
	const failed = spans.find(({ name }) => name === "spawn skein-e2e/refuseToday");
	expect(failed?.attributes).toMatchObject({ "skein.status": "threw", "skein.node": "c" });
});

it("a message of a channel carries its trace into another program", async () => {
	const sdk = new URL("../fixtures/tracing-sdk.mjs", import.meta.url).href;
	const env = { SPANS: join(folder, "spans of messages"), NODE_OPTIONS: `--import ${sdk}` };
	// This program has the rings, and knows nothing of the traces.
	const channels = [`ipc://${join(folder, "copied")}`, `ipc://${join(folder, "in-place")}`, "tcp://127.0.0.1:0"].map(
		(address) => channel(address, { of: value<number>(16), trace: true }),
	);
	await expect.poll(() => channels.at(-1)!.address).not.toMatch(/:0$/);
	const addresses = channels.map(({ address }) => address);
	const run = (does: string) =>
		runCommand(process.execPath, ["--import", REGISTER, fixture("traced-channel.ts"), does, ...addresses], { env });
	const reading = run("read");
	expect(await run("write")).toMatchObject({ code: 0, stderr: "" });
	expect(await reading).toMatchObject({ code: 0, stderr: "" });

	const lines = readFileSync(env.SPANS, "utf8").trimEnd().split("\n");
	const spans = lines.map((line) => JSON.parse(line) as SpanLine);
	const above = ({ parent, trace }: SpanLine) => spans.find((one) => one.span === parent && one.trace === trace)?.name;
	expect(spans.filter(({ name }) => name.startsWith("use")).map((span) => [span.name, above(span)])).toEqual(
		[0, 1, 2].flatMap((at) => [0, 1, 2].map((n) => [`use ${at} ${n}`, n === 1 ? undefined : `send ${at} ${n}`])),
	);
});

it.each([
	["in memory", "1m"],
	["by a replay", "0s"],
])("a run that continues %s stays in the trace of its caller", async (how, idle) => {
	const sdk = new URL("../fixtures/tracing-sdk.mjs", import.meta.url).href;
	const settings = { SKEIN_POOL_THREADS: "1", SKEIN_DURABLE_STORE: "memory:", SKEIN_DURABLE_IDLE: idle };
	const env = { ...settings, SPANS: join(folder, how), NODE_OPTIONS: `--import ${sdk}` };
	const args = ["--import", REGISTER, fixture("traced-workflow.ts")];
	expect(await runCommand(process.execPath, args, { env })).toMatchObject({ code: 0 });

	const lines = readFileSync(env.SPANS, "utf8").trimEnd().split("\n");
	const spans = lines.map((line) => JSON.parse(line) as SpanLine);
	expect(spans.map(({ name }) => name)).toEqual(expect.arrayContaining(["request", "before", "after"]));
	expect(new Set(spans.map(({ trace }) => trace)).size).toBe(1);
	const wakes = spans.filter(({ name }) => name === "spawn skein-e2e/approve");
	expect(wakes.length).toBeGreaterThan(1);
	expect(wakes.filter(({ attributes }) => attributes["skein.status"] !== "ok")).toEqual([]);
});

it("messages between actors of one thread stay in the trace of their sender", async () => {
	const sdk = new URL("../fixtures/tracing-sdk.mjs", import.meta.url).href;
	const env = { SKEIN_POOL_THREADS: "1", SPANS: join(folder, "spans of actors"), NODE_OPTIONS: `--import ${sdk}` };
	const args = ["--import", REGISTER, fixture("traced-actors.ts")];
	expect(await runCommand(process.execPath, args, { env })).toMatchObject({ code: 0, stderr: "" });

	const lines = readFileSync(env.SPANS, "utf8").trimEnd().split("\n");
	const spans = lines.map((line) => JSON.parse(line) as SpanLine);
	const request = spans.find(({ name }) => name === "request")!;
	const areInRequest = (name: string) =>
		spans.filter((span) => span.name === name).map(({ trace }) => trace === request.trace);
	expect(areInRequest("outside")).toEqual(Array(100).fill(false));
	expect(areInRequest("inside")).toEqual(Array(100).fill(true));
});
