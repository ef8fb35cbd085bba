// Tests real actors and runs over plain HTTP: through `skein gateway`, and through the servers of examples/servers.
import { fork } from "node:child_process";
import { once } from "node:events";
import { readFileSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { startPostgres } from "@skein/testkit";
import { connect } from "skein/client";
import { createServer } from "vite";
import { expect, it, onTestFinished, vi } from "vitest";
import type { Poll } from "../../../examples/servers/poll.js";
import { ROOT } from "../../support/install-skein.js";
import { CLI } from "../../support/start-node.js";
import { userProject } from "../../support/user-project.js";

const ROOM = `import { actor, actorOf, currentActor, currentClient, distributed, place } from "skein";
import { currentRun, currentStep, durable, step, waitFor } from "skein/durable";
import { existsSync } from "node:fs";
import { setTimeout } from "node:timers/promises";

export const answer = distributed({ idempotent: true }, async (): Promise<void> => {
	await currentRun().setState({ at: new Date(0) });
	await step("model", async () => {
		await currentRun().write(\`attempt \${currentStep().attempt}\`);
		if (currentStep().attempt === 0) throw new Error("overloaded");
	}, { retries: 1, backoff: { from: 1, to: 1 } });
	if (currentRun().key === "open") await waitFor("never");
});

export class Room {
	say(text: string): void {
		currentActor().broadcast(\`\${currentClient()?.identity}: \${text}\`);
	}
	async *count(to: number): AsyncGenerator<number, string> {
		for (let at = 1; at <= to; at += 1) yield at;
		return "done";
	}
	async hold(): Promise<string> {
		this.say("holding");
		while (!existsSync("released")) await setTimeout(10);
		await actorOf(Room, "inactive").say("released");
		return "finished";
	}
	die(): void {
		process.exit(1);
	}
	async misplace(): Promise<void> {
		await place().withNodeSelector({ role: "none" }).spawnFn(answer);
	}
	async ask(key: string): Promise<string> {
		return (await durable({ key }).spawnFn(answer)).id;
	}
}
actor(Room);
`;
const HEADERS = { authorization: "Bearer ann", "content-type": "application/json" };

const post = (url: string, ...args: unknown[]): Promise<Response> =>
	fetch(url, { method: "POST", headers: HEADERS, body: JSON.stringify(args) });

const get = (url: string, after = ""): Promise<Response> =>
	fetch(url, { headers: { ...HEADERS, "last-event-id": after } });

/** Reads the first event that matches, and disconnects. */
async function firstEvent(
	response: Response,
	pattern = /id: (.*)\ndata: (.*)\n\n/,
): Promise<{ id: string; data: unknown }> {
	let text = "";
	for await (const piece of response.body!.pipeThrough(new TextDecoderStream())) {
		text += piece;
		const [, id, data] = pattern.exec(text) ?? [];
		if (id !== undefined) return { id, data: JSON.parse(data!) };
	}
	throw new Error(`there is no event in ${text}`);
}

/** Runs `skein …` in a project until it has printed its origin. */
async function start(files: Record<string, string>, ...args: string[]) {
	const project = userProject(files);
	for (const name of ["express", "fastify", "hono", "@hono", "pg"])
		symlinkSync(join(ROOT, "node_modules", name), join(project.folder, "node_modules", name));
	const env = { ...process.env, PORT: "0", SKEIN_POOL_THREADS: "1" };
	const child = fork(CLI, args, { cwd: project.folder, env, stdio: ["ignore", "pipe", "inherit", "ipc"] });
	const closed = once(child, "close");
	onTestFinished(async () => {
		child.kill();
		await closed;
		project[Symbol.dispose]();
	});
	const [line] = await Promise.race([once(createInterface(child.stdout!), "line"), closed]);
	return { child, closed, folder: project.folder, origin: /(?:http|tcp):[\w/.:]+/.exec(line)![0] };
}

it("the command serves methods, generators, events and runs, and ends their streams when it stops", async () => {
	const config = "export default { gateway: { authorize: ({ token }) => token } };";
	const { origin, child, closed, folder } = await start(
		{ "room.ts": ROOM, "skein.config.mjs": config },
		...["gateway", "--entry", "room.ts", "--http", "127.0.0.1:0", "--expose-runs", "my-app/answer"],
		...["--expose-actor", "my-app/Room#say,my-app/Room#die", "--expose-actor", "my-app/Room#count,my-app/Room#ask"],
		...["--expose-actor", "my-app/Room#hold", "--grace", "5m"],
	);
	const room = `${origin}/actors/my-app/Room/lobby`;
	const events = await get(`${room}/events`);
	await post(`${room}/say`, "one");
	const { id, data } = await firstEvent(events);
	await post(`${room}/say`, "two");
	expect([data, (await firstEvent(await get(`${room}/events`, id))).data]).toEqual(["ann: one", "ann: two"]);
	expect(await (await post(`${room}/count`, 1)).text()).toBe('data: 1\n\nevent: end\ndata: "done"\n\n');
	expect((await post(`${origin}/actors/my-app/Room/${"k".repeat(1_025)}/say`, "")).status).toBe(400);

	// A thread may die with events. Listeners that were away learn of it, whether or not their actor had a log.
	const quiet = `${origin}/actors/my-app/Room/quiet`;
	const beforeFirst = await firstEvent(await get(`${quiet}/events`), /id: (.*)\nevent: position\ndata: (.*)\n/);
	await post(`${quiet}/die`);
	for (const resumed of [await get(`${room}/events`, id), await get(`${quiet}/events`, beforeFirst.id)])
		expect((await firstEvent(resumed, /event: (dropped)\ndata: (.*)\n/)).data).toBe(1);

	const ask = async (key: string) => `${origin}/runs/${await (await post(`${room}/ask`, key)).json()}`;
	const run = await ask("short");
	expect(await firstEvent(await get(`${run}/stream`))).toEqual({ id: "0", data: "attempt 0" });
	const [, position = ""] = /^id: (0@.*)/m.exec(await (await get(`${run}/stream`)).text()) ?? [];
	expect((await get(`${run}/stream`, "0@1")).status).toBe(404);
	expect((await (await get(`${run}/stream`, position)).text()).match(/^\w.*?(?=\n\n)/gms)).toEqual([
		'id: 1\nevent: discard\ndata: {"step":"model","discardFrom":0,"offsets":[0]}',
		`id: 1${position.slice(1)}\nevent: position\ndata: null`,
		'id: 2\ndata: "attempt 1"',
		`id: 2${position.slice(1)}\nevent: position\ndata: null`,
		'event: end\ndata: {"status":"completed"}',
	]);
	expect(await (await get(`${run}/state`)).json()).toEqual({ at: "1970-01-01T00:00:00.000Z" });
	expect([(await get(`${run}/stream`, "x")).status, (await get(`${origin}/runs/x/stream`)).status]).toEqual([400, 404]);

	const open = [await get(`${await ask("open")}/stream`), await get(`${room}/events`)];
	const started = await get(`${quiet}/events`);
	const held = post(`${quiet}/hold`);
	await firstEvent(started);
	const endless = (await post(`${room}/count`, 1e15)).text();
	child.kill();
	expect((await endless).slice(-1_000)).toContain("event: error");
	for (const one of open) expect(await one.text()).not.toMatch(/event: (?:end|error)/);
	// An accepted call can still activate an actor.
	writeFileSync(join(folder, "released"), "");
	expect([await (await held).json(), await closed]).toEqual(["finished", [0, null]]);
});

it("the command gets events from a node that takes no more generators, and finishes a call there when it stops", async () => {
	const files = { "room.ts": ROOM, "skein.config.mjs": "export default { limits: { maxStreams: 0 } };" };
	const node = await start(files, "node", "--entry", "room.ts", "--transport", "tcp://127.0.0.1:0", "--insecure");
	const { origin, child, closed } = await start(
		files,
		...["gateway", "--entry", "room.ts", "--http", "127.0.0.1:0", "--expose-actor", "my-app/Room#hold"],
		...["--threads", "0", "--seed", node.origin, "--insecure", "--grace", "5m", "--expose-actor", "my-app/Room#count"],
	);
	const room = `${origin}/actors/my-app/Room/lobby`;
	expect(await (await post(`${room}/count`, 1)).text()).toContain("limits.maxStreams");
	const [started, stopped] = [await get(`${room}/events`), await get(`${room}/events`)];
	const held = post(`${room}/hold`);
	await firstEvent(started);
	child.kill();
	await stopped.text();
	writeFileSync(join(node.folder, "released"), "");
	expect([await (await held).json(), await closed]).toEqual(["finished", [0, null]]);
});

it("a client is told that it can repeat a call that only a cordoned node would take", async () => {
	const files = { "room.ts": ROOM };
	const flags = ["--entry", "room.ts", "--insecure"];
	const node = await start(files, "node", ...flags, "--name", "only", "--transport", "tcp://127.0.0.1:0");
	const { origin } = await start(
		files,
		...["gateway", ...flags, "--threads", "0", "--seed", node.origin, "--http", "127.0.0.1:0"],
		...["--expose-actor", "my-app/Room#say,my-app/Room#count,my-app/Room#misplace"],
	);
	const client = connect(origin);
	onTestFinished(() => client.close());
	let rooms = 0;
	type Room = { say(text: string): void; count(to: number): AsyncGenerator<number>; misplace(): void };
	const newRoom = () => client.actor<Room>("my-app/Room", String(rooms++));
	const error = { code: "SKEIN_UNSCHEDULABLE", status: 503 };
	await expect(newRoom().misplace()).rejects.toMatchObject({ ...error, retryable: false, mayHaveRun: true });

	using project = userProject({});
	const cordon = await project.skein("cordon", "only", "--seed", node.origin);
	expect(cordon.stderr + cordon.stdout).toContain("taints skein/unschedulable");
	const refusal = { ...error, retryable: true, mayHaveRun: false };
	await vi.waitFor(() => expect(newRoom().say("hi")).rejects.toMatchObject(refusal), 30_000);
	await expect(newRoom().count(1)[Symbol.asyncIterator]().next()).rejects.toMatchObject(refusal);
});

const CART = `import { actor, actorOf, actorState, distributed } from "skein";

export class Cart {
	readonly items = actorState(0);
	add(): Promise<void> {
		return this.items.update((items) => items + 1);
	}
}
actor(Cart);

export const order = distributed(async (): Promise<void> => {
	await actorOf(Cart, "ann").add();
});
`;

it("a function that needs an actor gets a retryable 503 while the actor store is down, as a method does", async (context) => {
	const postgres = await startPostgres();
	onTestFinished(() => postgres.stop());
	context.skip(postgres.missing !== undefined, postgres.missing);
	const { origin } = await start(
		{ "cart.ts": CART, "skein.config.mjs": `export default { actors: { store: "${postgres.uri}" } };` },
		...["gateway", "--entry", "cart.ts", "--http", "127.0.0.1:0", "--grace", "1s"],
		...["--expose", "my-app/order", "--expose-actor", "my-app/Cart#add"],
	);
	expect((await post(`${origin}/call/my-app/order`)).ok).toBe(true);
	await postgres.stop();
	for (const path of ["actors/my-app/Cart/ann/add", "call/my-app/order"])
		expect(await (await post(`${origin}/${path}`)).json()).toMatchObject({ status: 503, retryable: true });
});

it("the command refuses actors on a public address without authentication", async () => {
	using project = userProject({});
	const ended = await project.skein("gateway", "--expose-actor", "my-app/Room", "--http", "0.0.0.0:0", "--insecure");
	expect(ended.stderr).toContain("only on loopback");
});

async function startVite(target: string): Promise<string> {
	vi.stubEnv("API_ORIGIN", target);
	const { server } = (await import("../../../examples/servers/vite.config.js")).default;
	const project = userProject({});
	const vite = await createServer({
		root: project.folder,
		configFile: false,
		server: { ...server, host: "127.0.0.1", port: 0, watch: null },
	});
	onTestFinished(() => vite.close().then(project[Symbol.dispose]));
	return new URL((await vite.listen()).resolvedUrls!.local[0]!).origin;
}

it.each(["express", "fastify", "hono"])("the example for %s serves its actor and its own route", async (name) => {
	const read = (file: string) => [file, readFileSync(join(ROOT, "examples/servers", file), "utf8")];
	const started = await start(
		Object.fromEntries([`${name}.ts`, "poll.ts", "package.json"].map(read)),
		"run",
		`${name}.ts`,
	);
	const origin = name === "express" ? await startVite(started.origin) : started.origin;
	const poll = `${origin}/api/actors/polls/Poll/lunch`;
	const events = await fetch(`${poll}/events`, { headers: { origin } });
	expect((await post(`${poll}/vote`, "cake")).status).toBe(422);
	expect(await (await post(`${poll}/vote`, "soup")).json()).toBe(1);
	expect((await firstEvent(events)).data).toEqual({ choice: "soup", votes: 1 });
	const client = connect(`${origin}/api`);
	onTestFinished(() => client.close());
	expect(await client.actor<Poll>("polls/Poll", "lunch").vote("soup")).toBe(2);
	expect(await (await get(`${origin}/api/hello`)).text()).toBe("hello");
});
