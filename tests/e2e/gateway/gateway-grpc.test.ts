// Tests functions over gRPC. Debian's Python calls them with a tool that asks the server for its functions, and with
// the client in `clients/python`.
import { type ChildProcess, fork } from "node:child_process";
import { once } from "node:events";
import { fileURLToPath } from "node:url";
import { afterAll, beforeAll, beforeEach, describe, expect, it } from "vitest";
import { hasPythonGrpc, PYTHON } from "../../support/python-grpc.js";
import { runCommand } from "../../support/run-command.js";
import { CLI, fixture } from "../../support/start-node.js";
import { type UserProject, userProject } from "../../support/user-project.js";

const JOBS = `import { distributed } from "skein";
export const double = distributed((numbers: Float32Array): Float32Array => numbers.map((one) => one * 2));
export const rows = distributed((rows: Float64Array[]): number[] => rows.map((row) => row.reduce((sum, one) => sum + one, 0)));
export const sum = distributed((numbers: number[]): number => numbers.reduce((sum, one) => sum + one, 0));
export const reverse = distributed((bytes: Uint8Array): Uint8Array => bytes.toReversed?.() ?? Uint8Array.from(bytes).reverse());
export const later = distributed((day: Date, days: number): Date => new Date(day.getTime() + days * 86_400_000));
export const count = distributed(async function* (to: number): AsyncGenerator<number> {
	for (let n = 1; n <= to; n += 1) yield n;
});
export const buy = distributed((name: string): string => {
	throw Object.assign(new RangeError(name + " is sold out"), { status: 409, code: "SOLD_OUT" });
});
export interface Image { width: number; height?: number; tags: string[]; mime_type: "png" | "jpeg"; more: unknown; parts?: { at: number }[] }
export const resize = distributed(({ width, ...image }: Image, scale = 2): Image => ({ ...image, width: width * scale, parts: [{ at: 1 }, { at: 2 }] }));
export const wait = distributed((): Promise<void> => new Promise(() => {}));
`;
const CLIENT = fileURLToPath(new URL("../../../clients/python", import.meta.url));

let project: UserProject;
let gateway: ChildProcess;
let address: string;

beforeAll(async () => {
	project = userProject({ "jobs.ts": JOBS });
	const flags = ["--entry", "jobs.ts", "--expose", "my-app/*", "--http", "127.0.0.1:0", "--grpc", "127.0.0.1:0"];
	gateway = fork(CLI, ["gateway", ...flags, "--threads", "1"], {
		cwd: project.folder,
		stdio: ["ignore", "ignore", "inherit", "ipc"],
	});
	const [{ grpc }] = (await once(gateway, "message")) as [{ grpc: string }];
	address = grpc;
});
afterAll(async () => {
	gateway.kill();
	await once(gateway, "exit");
	project[Symbol.dispose]();
});
beforeEach((context) => {
	if (!hasPythonGrpc())
		context.skip("missing python3-grpcio: apt-get install python3-grpcio python3-protobuf python3-numpy");
});

async function python(script: string, ...args: string[]): Promise<Record<string, unknown>> {
	const env = { PYTHONDONTWRITEBYTECODE: "1" };
	const { stdout, stderr } = await runCommand(PYTHON, [fixture(script), address, ...args], { env });
	expect(stderr).toBe("");
	return JSON.parse(stdout);
}

describe("skein gateway --grpc", () => {
	it("reports to tools what it has, and takes and gives what JSON has", async () => {
		expect(await python("reflecting_client.py")).toEqual({
			services: [
				"skein.gateway.v1.GatewayService",
				"grpc.health.v1.Health",
				"grpc.reflection.v1.ServerReflection",
				"my_app.Functions",
				"my_app.FunctionsV2",
			],
			methods: ["buy", "count", "double", "later", "resize", "reverse", "rows", "sum", "wait"],
			imports: ["google.protobuf"],
			later: { result: "2024-03-01T00:00:00.000Z" },
			count: [1, 2, 3].map((result) => ({ result })),
			double: { result: [2, 5] },
			resize: {
				result: { width: 6, tags: ["a"], mime_type: "png", more: { any: [null] }, parts: [{ at: 1 }, { at: 2 }] },
			},
			health: [8, 1],
		});
	});

	it("is called by the client for Python", async () => {
		expect(await python("python_client.py", CLIENT)).toEqual({
			double: ["ndarray", [2, 4, 7]],
			numpy: [0, 2, 4],
			rows: [2, 8],
			sum: 499_500,
			status: { functions: 9, nodes: 1, running: expect.any(Number) },
			nodes: [{ name: expect.any(String), threads: 1, running: expect.any(Number), draining: false }],
			bytes: "cba",
			later: "2024-03-01T08:00:00.000Z",
			together: [0, 1, 2],
			count: [1, 2, 3],
			first: 1,
			wrong: [
				"SKEIN_CONTRACT_VIOLATION",
				null,
				422,
				"#/1",
				'my-app/later: argument 2 (days): expected number, got string "2"',
			],
			thrown: ["SOLD_OUT", "RangeError", 409, null, "lamp is sold out"],
			large: ["SKEIN_GATEWAY_SIZE", null, 413],
			unknown: ["SKEIN_GATEWAY_UNKNOWN"],
			late: ["DEADLINE_EXCEEDED"],
			streamed: ["SKEIN_STREAM_EXPECTED"],
			aio: [
				[1, 2, 3],
				[1, 2],
			],
		});
	});
});
