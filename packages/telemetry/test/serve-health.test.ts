import { once } from "node:events";
import { request } from "node:http";
import { createRuntime, provideControl, type Runtime } from "@skein/runtime";
import { serveControl, serveHealth } from "@skein/telemetry";
import { afterAll, beforeAll, expect, it, vi } from "vitest";

let runtime: Runtime;
beforeAll(async () => {
	provideControl(
		async () => serveControl as never,
		async () => serveHealth,
	);
	runtime = await createRuntime({ health: "127.0.0.1:0", pool: { threads: 0 } });
});
afterAll(() => runtime.shutdown());

/** Asks as a machine does that knows the node by the name of its service. */
async function ask(path: string, method = "GET"): Promise<string> {
	const headers = { host: "skein-0.skein.default.svc:7401", origin: "https://elsewhere.example" };
	const { hostname: host, port } = new URL(runtime.health);
	const [answer] = await once(request({ host, port, path, method, headers }).end(), "response");
	let body = "";
	for await (const piece of answer.setEncoding("utf8")) body += piece;
	return `${answer.statusCode} ${body}`;
}

it("the health address responds to any client, under any host name", async () => {
	expect(await ask("/health")).toBe("200 ok\n");
	expect(await ask("/ready?verbose")).toBe("200 ready\n");
	expect(await ask("/metrics")).toMatch(/^200 # HELP skein_.*\nskein_threads 0\n.*[^\n]\n$/s);
});

it("a node that is cut off is not ready", async () => {
	const nodes = vi.spyOn(runtime, "nodes");
	const [self] = runtime.nodes();
	nodes.mockReturnValue([{ ...self!, standing: "cut-off" }]);
	expect(await ask("/ready")).toMatch(/^503 The node is cut off from the surviving side of a network partition/);
	nodes.mockReturnValue([{ ...self!, standing: "unsure" }]);
	expect(await ask("/ready")).toBe("200 ready\n");
	nodes.mockRestore();
});

it("the health address has nothing else, and changes nothing", async () => {
	for (const path of ["/", "/tasks", "/events", "/dashboard.mjs", "/call/skein/add", "/health/x", "//health"])
		expect(await ask(path)).toBe("404 This address serves /health, /ready and /metrics.\n");
	for (const method of ["POST", "PUT", "DELETE", "OPTIONS"])
		expect(await ask("/health", method)).toBe("405 Only GET is allowed.\n");
});

it("says that the health address is in use", async () => {
	const taken = createRuntime({ health: new URL(runtime.health).host, pool: { threads: 0 } });
	await expect(taken).rejects.toMatchObject({ code: "SKEIN_TRANSPORT_IN_USE" });
});

it("a service whose metrics or check throw fails the request, and does not end the process", async () => {
	const fail = (): never => {
		throw new Error("a secret");
	};
	using _ = vi.spyOn(runtime, "metrics").mockImplementation(fail);
	using __ = vi
		.spyOn(runtime, "serviceChecks", "get")
		.mockReturnValue({ problems: fail, measure: async () => undefined });
	using warn = vi.spyOn(process, "emitWarning").mockImplementation(() => undefined);
	for (const path of ["/metrics", "/ready"]) expect(await ask(path)).toMatch(/^503 (?!.*secret)/);
	expect(warn.mock.calls.map(([message]) => message)).toEqual(Array(2).fill(expect.stringContaining("a secret")));
});
