// Tests the gateway with the tools of others: grpcurl, a generator of clients from OpenAPI, and an SDK of OpenTelemetry.
import { once } from "node:events";
import { existsSync, writeFileSync } from "node:fs";
import { connect } from "node:http2";
import { join } from "node:path";
import { fileURLToPath, pathToFileURL } from "node:url";
import { Client, credentials } from "@grpc/grpc-js";
import { condaProgram } from "@skein/testkit";
import { afterAll, beforeAll, beforeEach, describe, expect, it, onTestFinished } from "vitest";
import { type CommandOptions, runCommand } from "../../support/run-command.js";
import { type StartedGateway, startGateway } from "../../support/start-gateway.js";
import { fixture } from "../../support/start-node.js";
import { type UserProject, userProject } from "../../support/user-project.js";

const JOBS = `import { currentTask, distributed, SkeinError } from "skein";
interface Tree { name: string; size?: number; kind: "leaf" | "branch"; children: Tree[] }
/** Adds two numbers. */
export const add = distributed((a: number, b: number): number => a + b);
export const area = distributed((box: { width: number; height: number }): number => box.width * box.height);
export const say = distributed((tree: Tree, id: bigint, more?: Map<string, Date | null>): Tree => ({ ...tree, name: tree.name + id }));
export const turn = distributed((bytes: Uint8Array): Uint8Array => bytes.reverse());
export const left = distributed((): number => currentTask().deadline ?? -1);
export const stay = distributed((): Promise<void> => new Promise((over) => currentTask().signal.addEventListener("abort", () => over())));
export const draw = distributed((name: string): string => {
	if (name === "") throw Object.assign(new Error(crypto.randomUUID()), { status: 409 });
	return crypto.randomUUID();
});
export const fail = distributed((length: number): void => { throw new Error("first " + "é😀".repeat(length) + " last"); });
let attempts = 0;
export const busy = distributed((): number => {
	attempts += 1;
	if (attempts === 1) throw new SkeinError("SKEIN_OVERLOADED", "not now");
	return attempts;
});
export const count = distributed(async function* (to: number): AsyncGenerator<number> {
	for (let n = 1; n <= to; n += 1) yield n;
});
`;
const inModules = (path: string): string => fileURLToPath(new URL(`../../../node_modules/${path}`, import.meta.url));
const GRPCURL = condaProgram("grpcurl");

let project: UserProject;
let gateway: StartedGateway;

beforeAll(async () => {
	project = userProject({ "jobs.ts": JOBS, spans: "" });
	const NODE_OPTIONS = `--import ${pathToFileURL(fixture("tracing-sdk.mjs"))}`;
	const tracing = { NODE_OPTIONS, NODE_PATH: inModules(""), SPANS: join(project.folder, "spans") };
	gateway = await startGateway(project.folder, { ...tracing, SKEIN_GATEWAY_TIMEOUT: "10m" });
});
afterAll(async () => {
	await gateway[Symbol.asyncDispose]();
	project[Symbol.dispose]();
});

const post = (name: string, args: unknown[], headers = {}, { origin } = gateway): Promise<Response> =>
	fetch(`${origin}/call/my-app/${name}`, { method: "POST", headers, body: JSON.stringify(args) });

async function grpcurl(words: string[], flags: string[] = [], to = gateway, options?: CommandOptions): Promise<string> {
	const { stdout, stderr } = await runCommand(GRPCURL, ["-plaintext", ...flags, to.grpc, ...words], options);
	return stdout + stderr;
}

const call = (name: string, data: object, ...flags: string[]): Promise<string> =>
	grpcurl([`my_app.Functions/${name}`], ["-emit-defaults", "-d", JSON.stringify(data), ...flags]);

/** Calls `add(0, 2)` as a client that was generated from the definitions of 0.2.0. */
async function addAsEarlier({ grpc }: StartedGateway): Promise<number | string> {
	const session = connect(`http://${grpc}`);
	const headers = { ":method": "POST", "content-type": "application/grpc", te: "trailers" };
	const stream = session.request({ ...headers, ":path": "/my_app.Functions/add" });
	stream.end(Buffer.from("0000000009110000000000000040", "hex"));
	const [{ "grpc-message": refusal }] = await once(stream, "response");
	const answer = Buffer.concat(await stream.toArray());
	session.close();
	return refusal === undefined ? answer.readDoubleLE(6) : decodeURIComponent(refusal);
}

describe("with grpcurl", () => {
	beforeEach((context) => {
		if (!existsSync(GRPCURL)) context.skip("missing grpcurl: micromamba installs it from conda-forge");
	});

	it("all services are listed, described and called", async () => {
		const services = ["grpc.health.v1.Health", "grpc.reflection.v1.ServerReflection", "my_app.Functions"];
		expect(await grpcurl(["list"])).toBe(
			`${[...services, "my_app.FunctionsV2", "skein.gateway.v1.GatewayService"].join("\n")}\n`,
		);
		expect((await grpcurl(["describe"])).match(/ is a service:/g)).toHaveLength(5);
		expect(await grpcurl(["describe", "my_app.AddRequest"])).toContain("optional double a = 1;");
		expect((await call("count", { to: 2 })).match(/\d/g)).toEqual(["1", "2"]);
		expect(JSON.parse(await grpcurl(["skein.gateway.v1.GatewayService/GetStatus"]))).toMatchObject({ functions: 10 });
	});

	it("a number that is not there is refused, and 0 is not", async () => {
		expect(JSON.parse(await call("add", { a: 0, b: 2 }))).toEqual({ result: 2 });
		expect(await call("add", { b: 2 })).toMatch(/InvalidArgument\s.*argument 1 \(a\): expected number, got nothing/);
		expect(await call("area", { box: { width: 2 } })).toMatch(/\.height: expected number, got nothing/);
		expect(await addAsEarlier(gateway)).toBe(2);
		await expect.poll(gateway.errors).toContain("/my_app.Functions/add was called without a, which defaults to 0");
	});

	it("a client that has only the file with the definitions is refused a missing number by FunctionsV2", async () => {
		writeFileSync(join(project.folder, "my_app.proto"), await (await fetch(`${gateway.origin}/my_app.proto`)).text());
		const add = (service: string, data: object): Promise<string> =>
			grpcurl([`my_app.${service}/add`], ["-proto", "my_app.proto", "-d", JSON.stringify(data)], gateway, {
				cwd: project.folder,
			});
		expect(JSON.parse(await add("FunctionsV2", { a: 0, b: 2 }))).toEqual({ result: 2 });
		expect(await add("FunctionsV2", {})).toMatch(/InvalidArgument\s.*argument 1 \(a\): expected number, got nothing/);
		expect(JSON.parse(await add("Functions", { b: 2 }))).toEqual({ result: 2 });
	});

	it("a long error arrives: its beginning, its end and an id for the rest, or all of it if the client's limit allows", async () => {
		const cut = await call("fail", { length: 20_000 });
		expect(cut).toMatch(/Code: Unknown\s+Message: first é😀.* characters omitted .*😀 last\n/u);
		expect(encodeURI(cut).length).toBeLessThan(8_192);
		const problemOf = (id: string | undefined): Promise<string> =>
			grpcurl(["skein.gateway.v1.GatewayService/GetProblem"], ["-d", JSON.stringify({ id })]);
		const { problem } = JSON.parse(await problemOf(/returns the full message for the id ([\w-]+)/.exec(cut)?.[1]));
		expect(JSON.parse(problem)).toMatchObject({ status: 500, detail: `first ${"é😀".repeat(20_000)} last` });
		expect(await problemOf("other")).toContain("NotFound");
		const whole = await call("fail", { length: 20_000 }, "-H", "skein-error-bytes: 1000000");
		expect(whole).toContain(`first ${"é😀".repeat(20_000)} last`);
	});

	it("a deadline reaches the task, over HTTP and from agents as well", async () => {
		const overHttp = await (await post("left", [], { "grpc-timeout": "100S" })).json();
		const { result } = (await askAsAgent({ name: "my-app_left" }, { "grpc-timeout": "100S" })) as {
			result: { content: [{ text: string }] };
		};
		const overGrpc = JSON.parse(await call("left", {}, "-max-time", "100")).result;
		for (const left of [overGrpc, overHttp, Number(result.content[0].text)]) {
			expect(left).toBeGreaterThan(0);
			expect(left).toBeLessThanOrEqual(101_000);
		}
		expect(await (await post("left", [], { "grpc-timeout": "99999999H" })).json()).toBeLessThanOrEqual(600_000);
		expect((await post("stay", [], { "grpc-timeout": "50m" })).status).toBe(504);
		expect(await askAsAgent({ name: "my-app_stay" }, { "grpc-timeout": "50m" })).toMatchObject({
			result: { isError: true },
		});
		expect(await (await post("left", [], { "grpc-timeout": "5s" })).text()).toContain("such as 500m");
	});

	it("an idempotency key makes the function run once, for agents as well", async () => {
		const draw = (name: string, key: string) => call("draw", { name }, "-H", `idempotency-key: ${key}`);
		const [result, error] = [await draw("a", "one"), await draw("", "two")];
		expect([result, error]).toEqual([expect.stringContaining('"result"'), expect.stringContaining("Aborted")]);
		expect([await draw("a", "one"), await draw("", "two")]).toEqual([result, error]);
		expect(await draw("b", "one")).toContain("was already used with different input");
		expect((await post("draw", ["a"], { "idempotency-key": "one" })).status).toBe(422);
		const ask = (key: string) =>
			askAsAgent({ name: "my-app_draw", arguments: { name: "a" } }, { "idempotency-key": key });
		const first = await ask("three");
		expect(await ask("three")).toEqual(first);
		expect(await ask("four")).not.toEqual(first);
	});

	it("a call belongs to the trace of its client, however it comes", async () => {
		const parent = (digit: string): string => `00-${digit.repeat(32)}-${digit.repeat(16)}-01`;
		await post("add", [1, 2], { traceparent: parent("1") });
		await call("count", { to: 1 }, "-H", `traceparent: ${parent("2")}`);
		await askAsAgent({ name: "my-app_left", _meta: { traceparent: parent("3") } });
		expect(await (await post("add", [1, 2], { traceparent: parent("0") })).json()).toBe(3);
		const spawns = (): unknown[] =>
			project
				.lines("spans")
				.map((line) => JSON.parse(line || "{}"))
				.filter(({ name }) => name?.startsWith("spawn"))
				.map(({ name, trace, parent }) => `${name} 00-${trace}-${parent}-01`);
		await expect
			.poll(spawns)
			.toEqual(["add", "count", "left"].map((name, at) => `spawn my-app/${name} ${parent(`${at + 1}`)}`));
	});

	it("a strict gateway reports its limits, and notifies health watchers when it ends", async () => {
		const env = { SKEIN_GATEWAY_CALLS_PER_SECOND: "3", SKEIN_GATEWAY_STRICT_NUMBERS: "true" };
		await using strict = await startGateway(project.folder, env);
		expect(await addAsEarlier(strict)).toMatch(/argument 1 \(a\): expected number, got nothing/);
		let refused: Response | undefined;
		while (refused === undefined) {
			const all = await Promise.all(Array.from({ length: 10 }, () => post("add", [1, 2], {}, strict)));
			refused = all.find(({ status }) => status === 429);
		}
		const limits = { "retry-after": "1", ratelimit: '"calls";r=0;t=1', "ratelimit-policy": '"calls";q=3;w=1' };
		expect(Object.fromEntries(refused.headers)).toMatchObject(limits);

		const received = new Set<string>();
		const watch = async (service: string): Promise<unknown> => {
			const onOutput = (): void => {
				if (!received.has(service) && received.add(service).size === 3) strict.child.kill();
			};
			const reply = await grpcurl(["grpc.health.v1.Health/Watch"], ["-d", JSON.stringify({ service })], strict, {
				onOutput,
			});
			return reply.match(/[A-Z_]{5,}/g);
		};
		const ends = ["SERVING", "NOT_SERVING"];
		expect(await Promise.all(["", "my_app.Functions", "other"].map(watch))).toEqual([ends, ends, ["SERVICE_UNKNOWN"]]);
	});
});

it("a client of gRPC with a policy for retries waits as long as the gateway says", async () => {
	// Without the gateway's word, it would wait for an hour.
	const pauses = { initialBackoff: "3600s", maxBackoff: "3600s", backoffMultiplier: 1 };
	const retryPolicy = { ...pauses, maxAttempts: 2, retryableStatusCodes: ["UNAVAILABLE"] };
	const config = JSON.stringify({ methodConfig: [{ name: [{ service: "my_app.FunctionsV2" }], retryPolicy }] });
	const client = new Client(gateway.grpc, credentials.createInsecure(), { "grpc.service_config": config });
	onTestFinished(() => client.close());
	const same = (bytes: Buffer): Buffer => bytes;
	const answer = await new Promise<Buffer | undefined>((resolve, reject) => {
		client.makeUnaryRequest("/my_app.FunctionsV2/busy", same, same, Buffer.alloc(0), (error, bytes) =>
			error === null ? resolve(bytes) : reject(error),
		);
	});
	expect(answer?.readDoubleLE(1)).toBe(2);
});

async function askAsAgent(params: object, headers = {}): Promise<unknown> {
	const body = JSON.stringify({ jsonrpc: "2.0", id: 1, method: "tools/call", params });
	return (await fetch(`${gateway.origin}/mcp`, { method: "POST", headers, body })).json();
}

it("a generator makes a client of the OpenAPI document without a warning, and that client calls", async () => {
	const compilerOptions = {
		strict: true,
		module: "nodenext",
		moduleResolution: "nodenext",
		outDir: "out",
		rootDir: ".",
	};
	writeFileSync(join(project.folder, "tsconfig.json"), JSON.stringify({ compilerOptions, include: ["use.ts"] }));
	const generator = inModules("@hey-api/openapi-ts/bin/run.js");
	const config = { input: `${gateway.origin}/openapi.json`, output: { path: "client", module: { extension: ".js" } } };
	writeFileSync(join(project.folder, "openapi-ts.config.mjs"), `export default ${JSON.stringify(config)}`);
	const made = await project.node(generator, "--no-log-file");
	expect([made.code, made.stderr, made.stdout]).toEqual([0, "", expect.not.stringMatching(/warn|error/i)]);
	const program = `import { myAppAdd, myAppSay } from "./client/index.js";
const sum: number | undefined = (await myAppAdd({ body: [1, 2] })).data;
const { data } = await myAppSay({ body: [{ name: "a", kind: "branch", children: [{ name: "b", kind: "leaf", children: [] }] }, "7", []] });
const names: (string | undefined)[] = [data?.name, data?.children[0]?.name];
console.log(sum, ...names);
// @ts-expect-error
export const wrong = () => myAppAdd({ body: [1, "2"] });
`;
	writeFileSync(join(project.folder, "use.ts"), program);
	expect(await project.node(inModules("typescript7/bin/tsc"))).toMatchObject({ stdout: "" });
	expect(await project.node("out/use.js")).toMatchObject({ stderr: "", stdout: "3 a7 b\n" });
});
