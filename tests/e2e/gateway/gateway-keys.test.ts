// Tests a gateway with keys. Each kind of client needs one, and finds what its key allows.
import { type ChildProcess, fork } from "node:child_process";
import { once } from "node:events";
import { fileURLToPath } from "node:url";
import { Client } from "@modelcontextprotocol/sdk/client/index.js";
import { StreamableHTTPClientTransport } from "@modelcontextprotocol/sdk/client/streamableHttp.js";
import type { Transport } from "@modelcontextprotocol/sdk/shared/transport.js";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { hasPythonGrpc, PYTHON } from "../../support/python-grpc.js";
import { runCommand } from "../../support/run-command.js";
import { CLI } from "../../support/start-node.js";
import { type UserProject, userProject } from "../../support/user-project.js";

const JOBS = `import { distributed } from "skein";
export const price = distributed({ resources: { till: 1 }, pendingTimeout: "50ms" }, (cents: number): number => cents * 2);
export const salary = distributed((name: string): string => name);
`;
const [WEB, BROKE] = ["key-of-the-web-shop", "key-of-a-tenant-that-may-hold-nothing"];
const CONFIG = {
	node: { resources: { till: 1 } },
	tenants: { broke: { quota: { till: 0 } } },
	gateway: {
		expose: "my-app/*",
		keys: { web: { secret: WEB, call: "my-app/price" }, broke: { secret: BROKE, tenant: "broke" } },
	},
};
const CLIENT = fileURLToPath(new URL("../../../clients/python", import.meta.url));

let project: UserProject;
let gateway: ChildProcess;
let origin: string;
let grpc: string;

beforeAll(async () => {
	project = userProject({ "jobs.ts": JOBS, "skein.config.json": JSON.stringify(CONFIG) });
	const flags = ["--entry", "jobs.ts", "--http", "127.0.0.1:0", "--grpc", "127.0.0.1:0", "--threads", "1"];
	gateway = fork(CLI, ["gateway", ...flags], { cwd: project.folder, stdio: ["ignore", "ignore", "inherit", "ipc"] });
	[{ ready: origin, grpc }] = (await once(gateway, "message")) as [{ ready: string; grpc: string }];
});
afterAll(async () => {
	gateway.kill();
	await once(gateway, "exit");
	project[Symbol.dispose]();
});

async function call(id: string, key?: string): Promise<[status: number, answer: unknown]> {
	const headers = key === undefined ? {} : { authorization: `Bearer ${key}` };
	const response = await fetch(`${origin}/call/${id}`, { method: "POST", headers, body: "[2]" });
	const body = (await response.json()) as { code?: string };
	return [response.status, response.ok ? body : body.code];
}

describe("a gateway with keys", () => {
	it("responds to each client over HTTP as its key allows", async () => {
		expect(await call("my-app/price")).toEqual([401, "SKEIN_GATEWAY_ACCESS"]);
		expect(await call("my-app/price", "another-key-than-those")).toEqual([401, "SKEIN_GATEWAY_ACCESS"]);
		expect(await call("my-app/price", WEB)).toEqual([200, 4]);
		expect(await call("my-app/salary", WEB)).toEqual([404, "SKEIN_GATEWAY_UNKNOWN"]);
		// Its tenant may hold nothing of what the function needs.
		expect(await call("my-app/price", BROKE)).toEqual([503, expect.stringMatching(/^SKEIN_/)]);
		expect((await fetch(`${origin}/openapi.json`)).status).toBe(401);
		expect((await fetch(origin)).status).toBe(200);
	});

	it("shows an agent the tools of its key", async () => {
		const connect = async (headers: Record<string, string>): Promise<Client> => {
			const agent = new Client({ name: "test", version: "1" });
			await agent.connect(
				new StreamableHTTPClientTransport(new URL(`${origin}/mcp`), { requestInit: { headers } }) as Transport,
			);
			return agent;
		};
		await expect(connect({})).rejects.toThrow(/SKEIN_GATEWAY_ACCESS/);
		const agent = await connect({ authorization: `Bearer ${WEB}` });
		const { tools } = await agent.listTools();
		expect(tools.map(({ name }) => name)).toEqual(["my-app_price"]);
		await agent.close();
	});

	it("is used by the client for web pages with a key", async () => {
		const { connect } = await import(
			`data:text/javascript,${encodeURIComponent(await (await fetch(`${origin}/client.mjs`)).text())}`
		);
		expect(await connect(origin, { key: WEB }).call("my-app/price", 2)).toBe(4);
		await expect(connect(origin).call("my-app/price", 2)).rejects.toMatchObject({ status: 401 });
	});

	it("is used by Python with a key", async (context) => {
		if (!hasPythonGrpc()) context.skip("missing python3-grpcio: apt-get install python3-grpcio python3-numpy");
		const script = `import skein, sys
for key in (None, "${WEB}"):
    for function in ("my-app/price", "my-app/salary"):
        try:
            print(skein.connect(sys.argv[1], key).call(function, 2))
        except skein.SkeinError as error:
            print(error.status)
try:
    skein.function("my-app/served")(print)
    skein.serve(sys.argv[1], key="${WEB}")
except skein.SkeinError as error:
    print(error.code)`;
		const env = { PYTHONPATH: CLIENT, PYTHONDONTWRITEBYTECODE: "1" };
		const { stdout, stderr } = await runCommand(PYTHON, ["-c", script, grpc], { env });
		expect([stderr, stdout.split("\n")]).toEqual(["", ["401", "401", "4", "404", "SKEIN_ACCESS_DENIED", ""]]);
	});
});
