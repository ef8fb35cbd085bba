// Tests functions as tools for agents. The official clients of the Model Context Protocol, that of 2025 and that of 2026,
// call them over standard input and over HTTP.
import { type ChildProcess, fork } from "node:child_process";
import { once } from "node:events";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import * as today from "@modelcontextprotocol/client";
import * as todayStdio from "@modelcontextprotocol/client/stdio";
import { Client } from "@modelcontextprotocol/sdk/client/index.js";
import { StdioClientTransport } from "@modelcontextprotocol/sdk/client/stdio.js";
import { StreamableHTTPClientTransport } from "@modelcontextprotocol/sdk/client/streamableHttp.js";
import type { Transport } from "@modelcontextprotocol/sdk/shared/transport.js";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { CLI } from "../../support/start-node.js";
import { type UserProject, userProject } from "../../support/user-project.js";

const JOBS = `import { appendFileSync, existsSync, fstatSync } from "node:fs";
import { setTimeout } from "node:timers/promises";
import { currentTask, distributed } from "skein";

/** Adds a number of days to a day. */
export const later = distributed((day: Date, days: number, ...labels: string[]): { day: Date; labels: string[] } => {
	console.log("a task prints this");
	if (!fstatSync(0).isCharacterDevice()) throw new Error("a child process would inherit the agent's requests");
	return { day: new Date(day.getTime() + days * 86_400_000), labels };
});
export const count = distributed(async function* (to: number): AsyncGenerator<string> {
	for (let n = 1; n <= to; n += 1) yield String(n);
});
export const wait = distributed(async (file: string): Promise<void> => {
	appendFileSync(file, "begun\\n");
	await new Promise((over) => currentTask().signal.addEventListener("abort", over));
	appendFileSync(file, "aborted\\n");
});
export const work = distributed(async (gate: string): Promise<string> => {
	for (const report of [{ done: 1, total: 4 }, 1, "half", 3.5]) currentTask().report(report);
	while (!existsSync(gate)) await setTimeout(5);
	return "over";
});
export const write = distributed(async function* (gate: string): AsyncGenerator<string> {
	yield* ["to", "be"];
	while (!existsSync(gate)) await setTimeout(5);
});
`;
const FLAGS = ["gateway", "--entry", "jobs.ts", "--expose", "my-app/*", "--threads", "1"];

/** Only its agent ends a call here. */
const LONG_TIMEOUTS = { SKEIN_GATEWAY_TIMEOUT: "10m" };

let project: UserProject;
let gateway: ChildProcess;
let origin: string;

beforeAll(async () => {
	project = userProject({ "jobs.ts": JOBS });
	gateway = fork(CLI, [...FLAGS, "--http", "127.0.0.1:0"], {
		cwd: project.folder,
		env: { ...process.env, ...LONG_TIMEOUTS },
		stdio: ["ignore", "ignore", "inherit", "ipc"],
	});
	const [{ ready }] = (await once(gateway, "message")) as [{ ready: string }];
	origin = ready;
});
afterAll(async () => {
	gateway.kill();
	await once(gateway, "exit");
	project[Symbol.dispose]();
});

const program = () => ({
	command: process.execPath,
	args: [CLI, ...FLAGS, "--mcp"],
	cwd: project.folder,
	env: { PATH: process.env.PATH ?? "", ...LONG_TIMEOUTS },
	stderr: "ignore" as const,
});
const INFO = { name: "test", version: "1" };

/** The tests are written for the earlier client. The later one differs only in this. */
class ClientOf2026 extends today.Client {
	constructor() {
		super(INFO, { versionNegotiation: { mode: { pin: "2026-07-28" } } });
	}

	override callTool(params: today.CallToolRequestParams, _schema?: unknown, options?: today.CallToolRequestOptions) {
		return super.callTool(params, options);
	}
}

describe.each([
	["2025 over standard input", () => new StdioClientTransport(program())],
	["2025 over HTTP", () => new StreamableHTTPClientTransport(new URL("/mcp", origin))],
	["2026 over standard input", () => new todayStdio.StdioClientTransport(program())],
	["2026 over HTTP", () => new today.StreamableHTTPClientTransport(new URL("/mcp", origin))],
] as [string, () => object][])("an agent of %s", (name, connect) => {
	const agent = name.startsWith("2025") ? new Client(INFO) : (new ClientOf2026() as unknown as Client);
	const wrong: Error[] = [];
	beforeAll(async () => {
		agent.onerror = (error) => wrong.push(error);
		await agent.connect(connect() as Transport);
	});
	afterAll(async () => {
		await agent.close();
		expect(wrong).toEqual([]);
	});

	it("learns the tools with their descriptions and types", async () => {
		const { tools } = await agent.listTools(undefined, { timeout: 100_000 });
		expect(tools.map((tool) => tool.name)).toEqual(
			["count", "later", "wait", "work", "write"].map((one) => `my-app_${one}`),
		);
		expect(tools[1]).toMatchObject({
			title: "my-app/later",
			description: expect.stringMatching(/^Adds a number of days to a day\.\n\n\(day: Date, days: number/),
			inputSchema: {
				type: "object",
				properties: {
					day: { type: "string", format: "date-time" },
					days: { type: "number" },
					labels: { type: "array", items: { type: "string" } },
				},
				required: ["day", "days"],
			},
		});
	});

	it("calls them by the names of their parameters, whatever tasks print or read", async () => {
		const given = { days: 2, day: "2024-02-28", labels: ["a", "b"] };
		const { content, isError } = await agent.callTool({ name: "my-app_later", arguments: given });
		expect(isError).toBeUndefined();
		expect(content).toEqual([{ type: "text", text: '{"day":"2024-03-01T00:00:00.000Z","labels":["a","b"]}' }]);
		const counted = await agent.callTool({ name: "my-app_count", arguments: { to: 2 } });
		expect(counted.content).toEqual(["1", "2"].map((text) => ({ type: "text", text })));
	});

	it("reads what is wrong with its arguments, and can correct them", async () => {
		const textOf = async (given: Record<string, unknown>): Promise<unknown> => {
			const { content, isError } = await agent.callTool({ name: "my-app_later", arguments: given });
			expect(isError).toBe(true);
			return (content as { text: string }[])[0]!.text;
		};
		expect(await textOf({ day: "2024-02-28", days: "2" })).toMatch(
			/argument 2 \(days\): expected number, got string "2"/,
		);
		expect(await textOf({ day: "2024-02-28" })).toMatch(/argument 2 \(days\): expected number, got nothing/);
		expect(await textOf({ day: "2024-02-28", dyas: 2 })).toMatch(
			/unknown argument "dyas"; the arguments are day, days, labels/,
		);
		await expect(agent.callTool({ name: "my-app_nothing" })).rejects.toThrow(/unknown tool my-app_nothing/);
	});

	it("receives what a task reports, and each value of a stream, before the result", async () => {
		const receive = async (tool: string, expected: object[]): Promise<unknown> => {
			const gate = `${tool} of ${name}`;
			const received: object[] = [];
			const onprogress = (progress: object): void => void received.push(progress);
			const called = agent.callTool({ name: `my-app_${tool}`, arguments: { gate } }, undefined, { onprogress });
			await expect.poll(() => received).toEqual(expected);
			writeFileSync(join(project.folder, gate), "");
			return ((await called).content as { text: string }[]).map(({ text }) => text);
		};
		const reports = [{ progress: 1, total: 4 }, { progress: 2, message: "half" }, { progress: 3.5 }];
		expect(await receive("work", reports)).toEqual(["over"]);
		const values = ["to", "be"].map((message, at) => ({ progress: at + 1, message }));
		expect(await receive("write", values)).toEqual(["to", "be"]);
	});

	it("takes a call back", async () => {
		const file = `waits of ${name}`;
		const leaving = new AbortController();
		const called = agent.callTool({ name: "my-app_wait", arguments: { file } }, undefined, { signal: leaving.signal });
		const lines = (): string[] => {
			try {
				return project.lines(file);
			} catch {
				return [];
			}
		};
		await expect.poll(lines, { timeout: 60_000 }).toEqual(["begun"]);
		leaving.abort();
		await expect(called).rejects.toThrow();
		await expect.poll(lines, { timeout: 60_000 }).toEqual(["begun", "aborted"]);
	});
});

describe("a request over HTTP", () => {
	const SUPPORTED = ["2026-07-28", "2025-11-25", "2025-06-18", "2025-03-26", "2024-11-05"];
	const of = (version: string): object => ({
		_meta: { "io.modelcontextprotocol/protocolVersion": version, "io.modelcontextprotocol/clientCapabilities": {} },
	});
	async function ask(method: string, params: object | null, version: string, more = {}): Promise<object> {
		const headers = { "mcp-protocol-version": version, "mcp-method": method, ...more };
		const body = JSON.stringify({ jsonrpc: "2.0", id: 1, method, params });
		const response = await fetch(`${origin}/mcp`, { method: "POST", headers, body });
		return { status: response.status, ...((await response.json()) as object) };
	}

	it("of an unknown version gets a list of the known ones", async () => {
		const error = { code: -32_022, data: { supported: SUPPORTED, requested: "2099-01-01" } };
		for (const params of [of("2099-01-01"), null])
			expect(await ask("tools/list", params, "2099-01-01")).toMatchObject({ status: 400, id: 1, error });
		const greeting = await ask("initialize", { protocolVersion: "2099-01-01" }, "2099-01-01");
		expect(greeting).toMatchObject({ result: { protocolVersion: "2025-11-25" } });
	});

	it.each([
		["tools/list", of("2026-07-28"), "2025-11-25", {}, 400, -32_020],
		["tools/list", of("2026-07-28"), "2026-07-28", { "mcp-method": "tools/call" }, 400, -32_020],
		["tools/call", { ...of("2026-07-28"), name: "my-app_count" }, "2026-07-28", { "mcp-name": "other" }, 400, -32_020],
		["tools/list", {}, "2026-07-28", {}, 400, -32_602],
		["prompts/list", of("2026-07-28"), "2026-07-28", {}, 404, -32_601],
	])(
		"that is not valid is refused as the protocol says: %s (%#)",
		async (method, params, version, more, status, code) => {
			expect(await ask(method, params, version, more)).toMatchObject({ status, error: { code } });
		},
	);
});
