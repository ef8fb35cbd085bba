// Tests signals to durable runs over HTTP: with a key that may call the function, and by the link that the run has made.
import { type ChildProcess, fork } from "node:child_process";
import { once } from "node:events";
import { existsSync } from "node:fs";
import { afterAll, beforeAll, expect, it, vi } from "vitest";
import { CLI } from "../../support/start-node.js";
import { type UserProject, userProject } from "../../support/user-project.js";

const ORDERS = `import { writeFileSync } from "node:fs";
import { distributed } from "skein";
import { durable, signalLink, step, waitFor } from "skein/durable";

export const sell = distributed({ idempotent: true }, async (): Promise<unknown> => {
	writeFileSync("link", await signalLink("paid"));
	return [await waitFor("approval"), await waitFor("paid"), await waitFor("paid")];
});
export const ship = distributed({ idempotent: true }, (id: string): Promise<string> => step("ship", () => id));
export const order = distributed(async (id: string): Promise<string> => (await durable({ key: id }).spawnFn(ship, id)).id);
`;
const STORE = `import { durable } from "skein/durable";
import { sell } from "./orders.ts";

console.log((await durable({ key: "17" }).spawnFn(sell)).id);
`;
const [BOSS, SHOP] = ["the-key-of-the-boss", "the-key-of-the-shop"];
const CONFIG = {
	gateway: { expose: "my-app/*", keys: { boss: { secret: BOSS }, shop: { secret: SHOP, call: "my-app/price" } } },
};

let project: UserProject;
let gateway: ChildProcess;
let origin: string;
let stderr = "";

beforeAll(async () => {
	project = userProject({ "orders.ts": ORDERS, "store.ts": STORE, "skein.config.json": JSON.stringify(CONFIG) });
	const flags = ["--entry", "orders.ts", "--http", "127.0.0.1:0", "--threads", "1"];
	gateway = fork(CLI, ["gateway", ...flags], { cwd: project.folder, stdio: ["ignore", "ignore", "pipe", "ipc"] });
	gateway.stderr!.on("data", (chunk) => {
		stderr += chunk;
	});
	[{ ready: origin }] = (await once(gateway, "message")) as [{ ready: string }];
});
afterAll(async () => {
	gateway.kill();
	await once(gateway, "exit");
	project[Symbol.dispose]();
});

it("a run receives a signal from whoever may call its function, and by its link with any JSON or form", async () => {
	const stored = await project.skein("run", "store.ts");
	const run = stored.stdout.trim();
	const tell = async (
		path: string,
		body: string | URLSearchParams | FormData,
		headers: Record<string, string> = {},
	): Promise<number> => (await fetch(`${origin}${path}`, { method: "POST", body, headers })).status;
	const approval = `/runs/${run}/signals/approval`;
	expect(await tell(approval, "1")).toBe(401);
	expect(await tell(approval, "1", { authorization: `Bearer ${SHOP}` })).toBe(404);
	expect(await tell("/runs/none/signals/approval", "1", { authorization: `Bearer ${BOSS}` })).toBe(404);
	const json = { authorization: `Bearer ${BOSS}`, "content-type": "application/json" };
	expect(await tell(approval, "{", json)).toBe(400);
	expect(await tell(approval, "[9007199254740993]", json)).toBe(422);
	expect(await tell(approval, '{ "by": "ann" }', json)).toBe(204);
	const link = await vi.waitUntil(() => existsSync(`${project.folder}/link`) && project.lines("link")[0], 60_000);
	expect(await tell(`${link}0`, "1")).toBe(404);
	expect(await tell(link.replace("paid", "approval"), "1")).toBe(404);
	expect(await tell(link, new URLSearchParams({ euros: "20" }))).toBe(204);
	const form = new FormData();
	form.append("euros", "30");
	expect(await tell(link, form)).toBe(204);
	const shown = async () => JSON.parse((await project.skein("durable", "show", run, "--json")).stdout) as object;
	await expect.poll(shown).toMatchObject({ result: [{ by: "ann" }, { euros: "20" }, { euros: "30" }] });
	expect(await tell(link, "1")).toBe(404);
	const unheard = `the run ${run} has finished or is a schedule, so it cannot receive the signal "approval"`;
	const late = await fetch(`${origin}${approval}`, { method: "POST", body: "1", headers: json });
	expect([late.status, await late.json()]).toMatchObject([404, { detail: expect.stringContaining(unheard) }]);
	const byCommand = await project.skein("durable", "signal", "17", "approval");
	expect(byCommand).toMatchObject({ code: 2, stdout: "", stderr: expect.stringContaining(unheard) });
});

it("a plain call of a workflow gets a warning, and a function that starts a run does not", async () => {
	const request = { method: "POST", body: '["18"]', headers: { authorization: `Bearer ${BOSS}` } };
	for (const name of ["order", "ship"])
		expect((await fetch(`${origin}/call/my-app/${name}`, request)).status).toBe(200);
	await expect.poll(() => stderr).toContain("the workflow my-app/ship as a plain function");
	expect(stderr).not.toMatch(/my-app\/(?:order|sell)/);
});
