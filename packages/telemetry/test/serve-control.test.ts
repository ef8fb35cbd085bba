import { once } from "node:events";
import { type IncomingHttpHeaders, request } from "node:http";
import { connect } from "node:net";
import { createRuntime, provideControl, type Runtime } from "@skein/runtime";
import { distributed, subscribeToNodeLog } from "@skein/runtime/seam";
import { type FunctionHandler, serveControl } from "@skein/telemetry";
import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from "vitest";

interface Answer {
	readonly status: number | undefined;
	readonly headers: IncomingHttpHeaders;
	readonly body: string;
}

const NAME = `<img src=x onerror="document.title='taken'">`;
let runtime: Runtime;
let address: URL;
let cookie: string;
/** The paths of the functions that were called through the control address. */
const called: string[] = [];

/** `fetch` would not allow a Host header of the test's choice. */
async function ask(path: string, headers: Record<string, string> = {}, method = "GET"): Promise<Answer> {
	const asked = request({ host: address.hostname, port: address.port, path, method, headers }).end();
	const [response] = await once(asked, "response");
	let body = "";
	for await (const piece of response.setEncoding("utf8")) {
		body += piece;
		if (path === "/events") break;
	}
	return { status: response.statusCode, headers: response.headers, body };
}

beforeAll(async () => {
	const handler: FunctionHandler = {
		describe: async () => "{}",
		async call(path, _request, response) {
			called.push(path);
			response.writeHead(204).end();
		},
	};
	const changes = new Map([["/node", async (asked: URLSearchParams) => called.push(String(asked))]]);
	provideControl(
		async () => (observed, at) => serveControl(observed, at, { openFunctions: async () => handler, changes }),
	);
	runtime = await createRuntime({
		control: "127.0.0.1:0",
		node: { name: NAME, gpus: [{ model: "H200" }] },
		pool: { threads: 1 },
	});
	address = new URL(runtime.dashboard);
	const opened = await ask(`/${address.search}`);
	expect(opened).toMatchObject({ status: 303, headers: { location: "/" } });
	const [set = ""] = opened.headers["set-cookie"] ?? [];
	expect(set).toMatch(/; HttpOnly; SameSite=Strict$/);
	cookie = set.slice(0, set.indexOf(";"));
});
afterAll(() => runtime.shutdown());

describe("the control address of a node", () => {
	it("serves its health and metrics without a token", async () => {
		expect(await ask("/health")).toMatchObject({ status: 200, body: "ok\n" });
		expect(await ask("/ready")).toMatchObject({ status: 200, body: "ready\n" });
		const { status, body } = await ask("/metrics");
		expect(status).toBe(200);
		expect(body).toContain("# TYPE skein_threads gauge\nskein_threads 1\n");
		expect(body).toContain('skein_gpu_held_ratio{gpu="0",model="H200"} 0\n');
		for (const line of body.trimEnd().split("\n")) expect(line).toMatch(/^(# (HELP|TYPE) )?skein_\w+(\{.+\})? /);
	});

	it("counts calls by function and outcome, and times them", async () => {
		const fn = distributed({ id: 'test/"a\\b"', module: import.meta.url }, () => 1);
		const call = runtime.place().inZone("mars").waitForNodes().spawnFn(fn);
		call.abort();
		await call.outcome();
		const { body } = await ask("/metrics");
		expect(body).toMatch(/^skein_calls_total\{function="test\/\\"a\\\\b\\"",outcome="\w+"\} 1$/m);
		expect(body).toMatch(
			/^skein_call_run_seconds_bucket\{le="\+Inf"\} (\d+)\nskein_call_run_seconds_sum [\d.]+\nskein_call_run_seconds_count \1$/m,
		);
		expect(body).toMatch(/^skein_loop_delay_seconds\{quantile="0\.99"\} [\d.]+$/m);
	});

	it.each(["/", "/events", "/task?id=a", "/tasks", "/openapi.json", "/dashboard.mjs", "/nothing", "/?token=wrong"])(
		"wants the token for %s",
		async (path) => {
			expect((await ask(path)).status).toBe(401);
			expect((await ask(path, { cookie: `${cookie}x` })).status).toBe(401);
		},
	);

	it("serves the page under a strict policy, each file that it names too", async () => {
		const page = await ask("/", { cookie });
		expect(page.status).toBe(200);
		expect(page.headers["content-security-policy"]).toMatch(
			/^default-src 'none'; script-src 'self'; style-src 'self';/,
		);
		const files = [...page.body.matchAll(/(?:href|src)="(\/[^"]+)"/g)].map(([, file]) => file!);
		expect(files).toHaveLength(3);
		for (const file of files) {
			const { status, body } = await ask(file, { cookie });
			expect(status).toBe(200);
			for (const [, imported] of body.matchAll(/from "(\/[^"]+)"/g))
				expect((await ask(imported!, { cookie })).status).toBe(200);
		}
	});

	it("sends which actors did not respond and are restarted", async () => {
		runtime.noteReplaced("b", "Cart restarts");
		const { body } = await ask("/events", { cookie });
		const { replaced } = JSON.parse(body.slice("data: ".length)) as { replaced: object[] };
		expect(replaced).toEqual([{ time: expect.any(String), node: "b", reason: "Cart restarts" }]);
	});

	it.each(["/metrics", "/events"])("serves %s while the process has no free file descriptor", async (path) => {
		using _rss = vi.spyOn(process.memoryUsage, "rss").mockImplementation(() => {
			throw new Error("EMFILE: too many open files, uv_resident_set_memory");
		});
		expect((await ask(path, { cookie })).body).toContain("memory");
	});

	it("sends names as data, never as a part of the page", async () => {
		const { headers, body } = await ask("/events", { cookie });
		expect(headers["content-type"]).toBe("text/event-stream");
		const { nodes } = JSON.parse(body.replace(/^data: /, ""));
		expect(nodes).toMatchObject([{ name: NAME, threads: 1, running: 0 }]);
		expect((await ask("/", { cookie })).body).not.toContain("onerror");
	});

	it.each([
		{ host: "attacker.example" },
		{ host: "127.0.0.1.attacker.example" },
		{ host: "localhost.attacker.example:80" },
		{ origin: "https://attacker.example" },
		{ origin: "null" },
		{ origin: "http://localhost:1" },
		{ "sec-fetch-site": "cross-site" },
		{ "sec-fetch-site": "same-site" },
		{ host: "attacker.example", connection: "Upgrade", upgrade: "websocket" },
	] as Record<string, string>[])("refuses a request from elsewhere, whatever its method: %j", async (headers) => {
		for (const method of ["GET", "POST", "PUT", "DELETE", "OPTIONS", "PATCH", "TRACE"]) {
			expect((await ask("/health", { ...headers, cookie }, method)).status).toBe(403);
			expect((await ask("/call/test/called", { ...headers, cookie }, method)).status).toBe(403);
			expect((await ask("/node?label=a=b", { ...headers, cookie }, method)).status).toBe(403);
		}
		expect(called).toEqual([]);
	});

	it("refuses to be a proxy", async () => {
		const socket = connect(Number(address.port), address.hostname);
		socket.write("CONNECT attacker.example:80 HTTP/1.1\r\nhost: attacker.example:80\r\n\r\n");
		const [answer] = await once(socket, "data");
		expect(String(answer)).toMatch(/^HTTP\/1\.1 403 /);
		socket.destroy();
	});

	it("calls functions and changes nodes for its own page only, and only by POST", async () => {
		expect((await ask("/", { cookie }, "POST")).status).toBe(405);
		expect((await ask("/call/test/called", {}, "POST")).status).toBe(401);
		expect((await ask("/call/test/called", { cookie })).status).toBe(404);
		expect((await ask("/node?label=a=b", {}, "POST")).status).toBe(401);
		expect((await ask("/node?label=a=b", { cookie })).status).toBe(404);
		expect(called).toEqual([]);
		const logged: string[] = [];
		const leave = subscribeToNodeLog(NAME, ({ message }) => logged.push(message));
		expect((await ask("/call/test/called", { cookie }, "POST")).status).toBe(204);
		expect((await ask("/node?label=a", { cookie }, "POST")).status).toBe(200);
		leave();
		expect(called).toEqual(["/call/test/called", "label=a"]);
		const who = `dashboard of ${NAME}: 127.0.0.1 requested`;
		expect(logged).toEqual([`${who} /call/test/called`, `${who} /node?label=a`]);
	});

	it("responds to a call with 503 if the code that calls functions cannot be loaded", async () => {
		const openFunctions = () => Promise.reject(new Error("too many open files"));
		const server = await serveControl(runtime, "127.0.0.1:0", { openFunctions });
		onTestFinished(() => server.close());
		const { origin, port, searchParams } = new URL(server.dashboard);
		const headers = { cookie: `skein-${port}=${searchParams.get("token")}` };
		const response = await fetch(`${origin}/call/test/called`, { method: "POST", headers });
		expect([response.status, await response.json()]).toEqual([503, { detail: "too many open files" }]);
	});

	it.each([
		["0.0.0.0:0", "SKEIN_TRANSPORT_INSECURE"],
		["[::]:0", "SKEIN_TRANSPORT_INSECURE"],
		["node.example:7400", "SKEIN_TRANSPORT_INSECURE"],
		["7400", "SKEIN_CONFIG_INVALID"],
	])("does not start at %s", async (control, code) => {
		await expect(createRuntime({ control, pool: { threads: 0 } })).rejects.toMatchObject({ code });
	});

	it("says that a port is taken", async () => {
		const taken = createRuntime({ control: address.host, pool: { threads: 0 } });
		await expect(taken).rejects.toMatchObject({ code: "SKEIN_TRANSPORT_IN_USE" });
	});
});
