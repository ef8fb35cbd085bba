// Tests `skein gateway` as users have it. The command starts it, and curl and fetch send requests. The types do not
// need a build or a tsconfig.json.
import { type ChildProcess, fork } from "node:child_process";
import { once } from "node:events";
import { writeFileSync } from "node:fs";
import { request } from "node:http";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { runCommand } from "../../support/run-command.js";
import { CLI } from "../../support/start-node.js";
import { type UserProject, userProject } from "../../support/user-project.js";

const JOBS = `import { appendFileSync, existsSync } from "node:fs";
import { setTimeout } from "node:timers/promises";
import { currentTask, distributed } from "skein";

interface Order { id: bigint; day: Date; lines: { name: string; count?: number }[] }

/** Says an order back. */
export const say = distributed((order: Order): Order => order);
export const count = distributed(async function* (to: number): AsyncGenerator<number, string> {
	if (to < 0) throw new RangeError("down is not up");
	for (let n = 1; n <= to; n += 1) yield n;
	return "over";
});
export const wait = distributed(async (file: string): Promise<void> => {
	const { signal } = currentTask();
	appendFileSync(file, "begun\\n");
	await new Promise((over) => signal.addEventListener("abort", over));
	appendFileSync(file, "aborted\\n");
});
export const late = distributed({ timeout: "200ms" }, (): Promise<void> => new Promise(() => {}));
class SoldOut extends Error { name = "SoldOut"; status = 409; }
export const buy = distributed((name: string): string => { throw new SoldOut(name + " is sold out"); });
/** Ends when the file "paid" is there. */
export const charge = distributed(async (cents: number): Promise<string> => {
	const { signal } = currentTask();
	appendFileSync("charges", cents + " begun\\n");
	while (!existsSync("paid")) await setTimeout(5, undefined, { signal });
	appendFileSync("charges", cents + " paid\\n");
	if (cents < 0) throw new SoldOut("nobody pays " + cents);
	return crypto.randomUUID();
});
export const turn = distributed((bytes: Uint8Array, by = 1): Uint8Array => bytes.map((byte) => byte + by));
export const half = distributed((numbers: Float32Array): Float32Array => numbers.map((n) => n / 2));
export const far = distributed({ nodeSelector: { zone: "moon" } }, (n: number): number => n);
export const hidden = distributed((): string => "not for you");
`;

let project: UserProject;
let gateway: ChildProcess;
let origin: string;

beforeAll(async () => {
	project = userProject({ "jobs.ts": JOBS });
	const exposed = ["say", "count", "wait", "buy", "late", "charge", "turn", "half", "far"].flatMap((name) => [
		"--expose",
		`my-app/${name}`,
	]);
	gateway = fork(CLI, ["gateway", "--entry", "jobs.ts", "--http", "127.0.0.1:0", "--threads", "1", ...exposed], {
		cwd: project.folder,
		env: {
			...process.env,
			SKEIN_GATEWAY_ORIGINS: "https://shop.example",
			SKEIN_GATEWAY_MAX_BODY: "1Mi",
			// With this limit, only the client ends a call here.
			SKEIN_GATEWAY_TIMEOUT: "10m",
		},
		stdio: ["ignore", "ignore", "inherit", "ipc"],
	});
	const [{ ready }] = (await once(gateway, "message")) as [{ ready: string }];
	origin = ready;
});
afterAll(async () => {
	if (gateway.exitCode === null) {
		gateway.kill();
		await once(gateway, "exit");
	}
	project[Symbol.dispose]();
});

interface Said {
	readonly status: number;
	readonly type: string;
	readonly body: string;
}

async function curl(path: string, ...flags: string[]): Promise<Said> {
	const write = "\n%{http_code} %{content_type}";
	const { stdout } = await runCommand("curl", [
		"--silent",
		"--max-time",
		"100",
		"--write-out",
		write,
		...flags,
		origin + path,
	]);
	const [, body = "", status, type = ""] = /^([\s\S]*)\n(\d+) (.*)$/.exec(stdout) ?? [];
	return { status: Number(status), type, body };
}

const ORDER = { id: "9007199254740993", day: "2024-05-01T08:00:00.000Z", lines: [{ name: "lamp", count: 2 }] };

describe("a function behind the gateway", () => {
	it("is called with curl, and keeps numbers and dates as they were sent", async () => {
		const sent =
			'[{ "id": 9007199254740993, "day": "2024-05-01T10:00:00+02:00", "lines": [{ "name": "lamp", "count": 2 }] }]';
		const { status, type, body } = await curl("/call/my-app/say", "--data", sent);
		expect(body).toBe(JSON.stringify(ORDER));
		expect([status, type]).toEqual([200, "application/json"]);
	});

	it.each([
		["UTF-8 with a byte-order mark", (text: string) => Buffer.from(`\uFEFF${text}`)],
		["UTF-16", (text: string) => Buffer.from(text, "utf16le")],
		["UTF-16 with its bytes the other way", (text: string) => Buffer.from(`\uFEFF${text}`, "utf16le").swap16()],
	])("reads %s", async (_name, encode) => {
		const order = { ...ORDER, lines: [{ name: "lámpara 灯" }] };
		const body = new Uint8Array(encode(JSON.stringify([order])));
		const response = await fetch(`${origin}/call/my-app/say`, { method: "POST", body });
		expect(await response.json()).toEqual(order);
	});

	it.each([
		["/call/my-app/say", '[{ "id": "1", "day": "2024-05-01" }]', 422, { pointer: "#/0/lines" }],
		["/call/my-app/say", "[]", 422, { pointer: "#/0" }],
		["/call/my-app/say", "", 422, { pointer: "#/0" }],
		["/call/my-app/say", "{}", 400, { code: "SKEIN_GATEWAY_BODY" }],
		["/call/my-app/say", "lamp", 400, { code: "SKEIN_GATEWAY_BODY" }],
		["/call/my-app/buy", '["lamp"]', 409, { name: "SoldOut", detail: "lamp is sold out", type: "about:blank" }],
		["/call/my-app/hidden", "[]", 404, { code: "SKEIN_GATEWAY_UNKNOWN" }],
		["/call/my-app/late", "[]", 504, { code: "SKEIN_TASK_DEADLINE" }],
		["/call/my-app/count", "[-1]", 500, { name: "RangeError", detail: "down is not up" }],
	])("%s responds to %s with %i", async (path, sent, status, problem) => {
		const reply = await curl(path, "--data", sent);
		expect(JSON.parse(reply.body)).toMatchObject({ status, ...problem });
		expect([reply.status, reply.type]).toEqual([status, "application/problem+json"]);
	});

	it("refuses a body that is too long or compressed, and another method", async () => {
		const long = JSON.stringify(["x".repeat(2 ** 20)]);
		const response = await fetch(`${origin}/call/my-app/buy`, { method: "POST", body: long });
		expect(response.status).toBe(413);
		expect((await curl("/call/my-app/buy", "--data", "[]", "--header", "content-encoding: gzip")).status).toBe(415);
		const got = await fetch(`${origin}/call/my-app/buy`);
		expect([got.status, got.headers.get("allow")]).toEqual([405, "POST"]);
	});

	it("takes and gives bytes as they are", async () => {
		const bytes = { "content-type": "application/octet-stream", accept: "application/octet-stream" };
		const send = (name: string, body: Uint8Array<ArrayBuffer>, headers: Record<string, string>) =>
			fetch(`${origin}/call/my-app/${name}`, { method: "POST", headers, body });
		const turned = await send("turn", Uint8Array.of(0, 10, 255), bytes);
		expect(turned.headers.get("content-type")).toBe("application/octet-stream");
		expect(new Uint8Array(await turned.arrayBuffer())).toEqual(Uint8Array.of(1, 11, 0));
		const floats = new Uint8Array(Float32Array.of(3, -0.5).buffer);
		const halves = await (await send("half", floats, bytes)).arrayBuffer();
		expect(new Float32Array(halves)).toEqual(Float32Array.of(1.5, -0.25));
		const inJson = await send("half", floats, { "content-type": bytes["content-type"] });
		expect(await inJson.json()).toEqual([1.5, -0.25]);
		const short = await send("half", Uint8Array.of(1, 2, 3), bytes);
		expect([short.status, await short.text()]).toEqual([422, expect.stringContaining("argument 1 (numbers)")]);
		const api = (await (await fetch(`${origin}/openapi.json`)).json()) as {
			paths: Record<string, { post: { requestBody: { content: object } } }>;
		};
		const types = (name: string) => Object.keys(api.paths[`/call/my-app/${name}`]!.post.requestBody.content);
		expect([types("turn"), types("say")]).toEqual([["application/json", bytes.accept], ["application/json"]]);
	});

	it("sends a stream as events", async () => {
		const { type, body } = await curl("/call/my-app/count", "--data", "[2]");
		expect(type).toBe("text/event-stream");
		expect(body).toBe('data: 1\n\ndata: 2\n\nevent: end\ndata: "over"\n\n');
	});

	it("is aborted when its caller disconnects", async () => {
		const file = join(project.folder, "waits");
		const leaving = new AbortController();
		const body = JSON.stringify([file]);
		const called = fetch(`${origin}/call/my-app/wait`, { method: "POST", body, signal: leaving.signal });
		const lines = (): string[] => {
			try {
				return project.lines("waits");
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

describe("a request with an idempotency key", () => {
	const ask = async (key: string, cents: number, signal?: AbortSignal): Promise<[number, string]> => {
		const response = await fetch(`${origin}/call/my-app/charge`, {
			method: "POST",
			headers: { "idempotency-key": key },
			body: JSON.stringify([cents]),
			...(signal === undefined ? {} : { signal }),
		});
		return [response.status, await response.text()];
	};
	const charges = (): string[] => {
		try {
			return project.lines("charges");
		} catch {
			return [];
		}
	};

	it("runs its function once, though its first client leaves, and gives later ones the same response", async () => {
		const leaving = new AbortController();
		const left = ask("order-1", 500, leaving.signal);
		await expect.poll(charges, { timeout: 60_000 }).toEqual(["500 begun"]);
		leaving.abort();
		await expect(left).rejects.toThrow();
		const other = await ask("order-1", 700);
		expect([other[0], JSON.parse(other[1]).code]).toEqual([422, "SKEIN_GATEWAY_KEY"]);
		const second = ask("order-1", 500);
		writeFileSync(join(project.folder, "paid"), "");
		const [status, answer] = await second;
		expect([status, answer]).toEqual([200, expect.stringMatching(/^"[\da-f-]{36}"$/)]);
		expect(await ask("order-1", 500)).toEqual([200, answer]);
		expect(charges()).toEqual(["500 begun", "500 paid"]);
	});

	it("leaves its key free when no node took the call", async () => {
		for (const n of [1, 2]) {
			const { status, body } = await curl("/call/my-app/far", "--data", `[${n}]`, "--header", "idempotency-key: a");
			expect([status, JSON.parse(body).code]).toEqual([503, "SKEIN_UNSCHEDULABLE"]);
		}
	});

	it("gets the same error again, and none for a stream", async () => {
		writeFileSync(join(project.folder, "paid"), "");
		const before = charges().length;
		const first = await ask("order-2", -1);
		expect([first[0], JSON.parse(first[1]).detail]).toEqual([409, "nobody pays -1"]);
		expect(await ask("order-2", -1)).toEqual(first);
		expect(charges().length - before).toBe(2);
		const stream = await curl("/call/my-app/count", "--data", "[2]", "--header", "idempotency-key: a");
		expect([stream.status, JSON.parse(stream.body).code]).toEqual([422, "SKEIN_GATEWAY_KEY"]);
	});
});

describe("the gateway", () => {
	it("describes what it offers, and nothing else", async () => {
		const { openapi, paths } = (await (await fetch(`${origin}/openapi.json`)).json()) as {
			openapi: string;
			paths: Record<string, { post: { summary: string; requestBody: object } }>;
		};
		expect(openapi).toBe("3.1.0");
		expect(Object.keys(paths)).toEqual(
			["buy", "charge", "count", "far", "half", "late", "say", "turn", "wait"].map((name) => `/call/my-app/${name}`),
		);
		const say = paths["/call/my-app/say"]!.post;
		expect(say.summary).toBe("Says an order back.");
		expect(say.requestBody).toMatchObject({
			content: {
				"application/json": { schema: { prefixItems: [{ title: "order", required: ["day", "id", "lines"] }] } },
			},
		});
	});

	it("has a page whose files are all there, and says what its codes mean", async () => {
		const page = await (await fetch(origin)).text();
		const files = [...page.matchAll(/(?:href|src)="(\/[^"]+)"/g)].map(([, file]) => file!);
		expect(files).toEqual(["/gateway.css", "/gateway.mjs"]);
		for (const file of files) expect((await fetch(origin + file)).status).toBe(200);
		expect((await curl("/errors/SKEIN_GATEWAY_BODY")).body).toMatch(/^SKEIN_GATEWAY_BODY: .*JSON/);
		expect((await curl("/errors/toString")).status).toBe(404);
	});

	it.each([
		[{ host: "another.example" }, 403],
		[{ origin: "https://another.example" }, 403],
		[{ "sec-fetch-site": "cross-site" }, 403],
		[{ host: "shop.example" }, 204],
		[{ origin: "https://shop.example", "sec-fetch-site": "cross-site" }, 204],
	] as [Record<string, string>, number][])(
		"responds to a request that has %j with status %i",
		async (headers, status) => {
			// Fetch does not allow to choose the Host header.
			const asked = request(`${origin}/call/my-app/buy`, { method: "OPTIONS", headers }).end();
			const [response] = await once(asked, "response");
			response.resume();
			expect(response.statusCode).toBe(status);
			const shared = headers.origin === "https://shop.example" ? headers.origin : undefined;
			expect(response.headers["access-control-allow-origin"]).toBe(shared);
		},
	);

	it("does not listen where other machines reach it, and offers nothing that is not exposed", async () => {
		const open = await project.skein("gateway", "--entry", "jobs.ts", "--http", "0.0.0.0:0");
		expect(open.stderr).toMatch(/--http is 0\.0\.0\.0:0, so anyone who can reach this machine/);
		expect(open.code).toBe(2);
		const none = await runCommand(process.execPath, [CLI, "gateway", "--entry", "jobs.ts", "--http", "127.0.0.1:0"], {
			cwd: project.folder,
			onOutput: (_all, child) => child.kill(),
		});
		expect(none.stdout).toMatch(
			/none of 10 functions, because none is exposed \(gateway: \{ expose: \["my-app\/\*"\] \}/,
		);
	});
});
