// Tests who may do what. Programs with certificates call a node with rules, over real links.
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type NatsServer, startNatsServer } from "@skein/testkit";
import { actorOf, createRuntime, killActor, type Runtime, spawnActor, stopActor, topic } from "skein";
import { durable } from "skein/durable";
import { callAt } from "skein/extend";
import { openFile, writeFile } from "skein/files";
import { functionWithId } from "../../support/dial-stranger.js";
import { makeAuthority } from "../../support/make-authority.js";
import "skein/objects";
import "skein/process";
import { afterAll, beforeAll, describe, expect, it, vi } from "vitest";
import { runCommand } from "../../support/run-command.js";
import { CLI, fixture, type NodeProcess, startNode } from "../../support/start-node.js";
import { Cart } from "../fixtures/carts.js";
import { add, careful, echo } from "../fixtures/functions.js";
import { Counter } from "../fixtures/rooms.js";

const PEERS = ["web", "ops", "eye", "shop", "spiffe://acme/batch"];
const folder = mkdtempSync(join(tmpdir(), "skein-access-"));
const config = join(folder, "skein.config.json");
const programs = new Map<string, Runtime>();
let node: NodeProcess;
let queue: NatsServer;

beforeAll(async () => {
	queue = await startNatsServer();
	const authority = await makeAuthority(folder);
	mkdirSync(join(folder, "data"));
	writeFileSync(join(folder, "data/a.txt"), "read");
	mkdirSync(join(folder, "logs"));
	writeFileSync(join(folder, "logs/a.txt"), "read");
	const access = [
		{ identity: "web", call: "*/add", place: { maxPriority: 5 } },
		{ identity: "ops", use: ["files", "process"], change: true, read: true },
		{ identity: "shop", call: ["*/Cart", "*/echo"], use: ["actors", "mesh", "durable"] },
		{ identity: "spiffe://acme/*", call: "*", use: ["actors", "mesh", "memory", "files/logs"] },
		{ identity: "eye", read: true },
		{ identity: "shop", use: "files/results:write" },
	];
	const files = { data: "data", logs: { folder: "logs", write: true }, results: { folder: "data", write: true } };
	const settings = { tls: await authority.issue("guarded"), access, files, processes: { allow: ["*"] } };
	const durable = queue.missing === undefined ? { durable: { server: queue.uri } } : {};
	Object.assign(settings, { actors: { store: "memory:" }, ...durable });
	writeFileSync(config, JSON.stringify(settings));
	const entries = ["carts.ts", "rooms.ts"].flatMap((name) => ["--entry", fixture(name)]);
	node = await startNode("guarded", "tcp://127.0.0.1:0", "--config", config, ...entries);
	for (const peer of PEERS) {
		const tls = await authority.issue(peer);
		const options = { tls, pool: { threads: 0 }, discovery: { static: [node.address] }, ...durable };
		const program = await createRuntime(options);
		await program.ready;
		programs.set(peer, program);
	}
});
afterAll(async () => {
	await Promise.all([...programs.values()].map((program) => program.shutdown()));
	await node?.kill();
	await queue.stop();
	rmSync(folder, { recursive: true });
});

/** Asks a service of the node, as another node does. */
function ask(program: Runtime, id: string, ...args: unknown[]): PromiseLike<unknown> {
	return callAt({ node: "guarded" }, {}, program.place()).spawnFn(functionWithId(id), ...args);
}
const [ADD, ECHO] = ["skein-e2e/add", "skein-e2e/echo"];

/** Each with the peers that may. */
const operations: readonly (readonly [string, (program: Runtime) => PromiseLike<unknown>, readonly string[]])[] = [
	["call one function", (program) => program.spawnFn(add, 1, 2), ["web", "spiffe://acme/batch"]],
	["call another function", (program) => program.spawnFn(echo, 1), ["shop", "spiffe://acme/batch"]],
	[
		"call with a high priority",
		(program) => program.place().withPriority(6).spawnFn(add, 1, 2),
		["spiffe://acme/batch"],
	],
	["start a program", (program) => program.place().spawnProcess("true"), ["ops"]],
	[
		"read a file",
		async (program) => (await program.run(() => openFile("skein://guarded/data/a.txt"))).read(0, 4),
		["ops"],
	],
	["write a file", (program) => program.run(() => writeFile("skein://guarded/results/b.txt", "b")), ["shop"]],
	["write where it may read", (program) => program.run(() => writeFile("skein://guarded/logs/b.txt", "b")), []],
	[
		"read a file of one folder",
		async (program) => (await program.run(() => openFile("skein://guarded/logs/a.txt"))).read(0, 4),
		["ops", "spiffe://acme/batch"],
	],
	[
		"use an actor of one class",
		(program) => program.run(() => actorOf(Cart, "ann").node()),
		["shop", "spiffe://acme/batch"],
	],
	[
		"make an actor of another class",
		async (program) => {
			const counter = program.run(() => spawnActor(Counter, 1));
			await counter.add(1);
			await stopActor(counter);
		},
		["spiffe://acme/batch"],
	],
	[
		"have a piece of a job done",
		(program) => ask(program, "skein/mesh/vote", { work: ECHO, merge: ADD }, 1),
		["spiffe://acme/batch"],
	],
	[
		"have memory",
		async (program) => (await program.place().onNode("guarded").allocate("1Ki")).free(),
		["spiffe://acme/batch"],
	],
	["see tasks of others", (program) => program.explainTask("0-0"), ["ops", "eye"]],
	["change the node", (program) => program.changeNode("guarded", { setLabels: { seen: "yes" } }), ["ops"]],
];

describe.each(operations)("to %s", (_, attempt, allowed) => {
	it.each(PEERS)("%s is allowed or refused as the rules say", async (peer) => {
		const outcome = await Promise.resolve(attempt(programs.get(peer)!)).then(
			() => "allowed",
			(error: Error & { code?: string; cause?: { code?: string } }) => `${error.code} ${error.message}`,
		);
		if (allowed.includes(peer)) expect(outcome).toBe("allowed");
		else expect(outcome).toMatch(new RegExp(`SKEIN_ACCESS_DENIED.*"${peer}" may not .* on node guarded`));
	});
});

it.each<[string, ...unknown[]]>([
	["skein/mesh/vote", { work: ADD, merge: ECHO }, 1],
	["skein/durable/store", "run", { function: ADD }, new Uint8Array(), 0],
	["skein/durable/add-statement", "run", { function: ADD }, new Uint8Array(), {}],
	["skein/durable/store", "0".repeat(64), { function: ECHO }, new Uint8Array(), { isDebounced: true, aliases: [ADD] }],
	["skein/durable/find-by-key", "key", [ADD]],
	["skein/durable/list", "failed", [ADD]],
	["skein/actors/make", { id: "x", entry: ADD, words: {} }],
	["skein/actors/supervise", "x", {}, { children: [{ children: [{ entry: ADD }] }] }],
	["skein/actors/own", { id: `${ADD}\nann` }],
	["skein/actors/activate", `${ADD}\nann`],
	["skein/actors/find-hosted", `${ADD}\nann`],
	["skein/actors/end-double", `${ADD}\nann`],
])(
	"%s does nothing with what its caller may not call, although the caller may use the service",
	async (id, ...args) => {
		await expect(ask(programs.get("shop")!, id, ...args)).rejects.toThrow(`"shop" may not call ${ADD} on node guarded`);
	},
);

it.each([
	["a value of the topic prices", () => topic("prices").publish(1)],
	["killActor", () => killActor(actorOf(Cart, "ann"))],
])("%s causes a warning if it is refused, because its caller gets no error", async (what, attempt) => {
	await programs.get("shop")!.run(() => actorOf(Cart, "ann").node());
	using warn = vi.spyOn(process, "emitWarning").mockReturnValue();
	await programs.get("web")!.run<unknown>(attempt);
	await expect.poll(() => warn.mock.calls.join()).toContain(`${what} was refused: "web" may not`);
});

it("a peer that may read one directory sees no other, and no function of the service reveals more", async () => {
	const program = programs.get("spiffe://acme/batch")!;
	expect(await ask(program, "skein/files/list", "")).toMatchObject([{ name: "logs" }]);
	const order = { version: "", offset: 0, length: 1 };
	for (const name of ["stat", "list", "read", "hash"])
		for (const path of ["data/a.txt", "logs/../data/a.txt", "none", "data"])
			await expect(ask(program, `skein/files/${name}`, path, order), `${name} ${path}`).rejects.toThrow(
				path.startsWith("logs") ? "EACCES" : /may not use files\/(data|none) on node guarded: access\[3\]/,
			);
});

it("no function of the service changes a directory for a peer that may read all directories", async () => {
	for (const name of ["begin", "write", "store", "discard", "change", "hasLink"])
		await expect(ask(programs.get("ops")!, `skein/files/${name}`, "logs/a.txt"), name).rejects.toThrow(
			"may not use files/logs:write",
		);
	const rename = { what: "rename", to: "logs/moved" };
	await expect(ask(programs.get("shop")!, "skein/files/change", "results/a.txt", rename)).rejects.toThrow(
		"may not use files/logs",
	);
});

it("a peer that may only inspect tasks sees durable runs, and cancels none", async (context) => {
	if (queue.missing !== undefined) context.skip(queue.missing);
	const [eye, shop] = [programs.get("eye")!, programs.get("shop")!];
	const run = await shop.run(() => durable({ delay: "1h" }).spawnFn(careful, 1));
	const seen = async () => (await ask(eye, "$skein/runs")) as { readonly runs: readonly { readonly id: string }[] };
	expect((await seen()).runs).toMatchObject([{ id: run.id, status: "sleeping" }]);
	for (const how of ["cancel", "retry"]) {
		await expect(ask(eye, "skein/durable/change", run.id, how)).rejects.toThrow(
			'"eye" may not use the service durable on node guarded',
		);
	}
	expect((await seen()).runs).toHaveLength(1);
	// This peer may use the service, but may not call the function.
	expect(await ask(shop, "skein/durable/list", "sleeping")).toMatchObject({ runs: [] });
	for (const id of ["skein/durable/retry", "skein/durable/change"])
		await expect(ask(shop, id, run.id, "retry")).rejects.toThrow('"shop" may not call skein-e2e/careful');
	await ask(shop, "skein/durable/change", run.id, "cancel");
	expect((await seen()).runs).toEqual([]);
});

it("`skein access test` says which rule decides", async () => {
	const test = (...args: string[]) =>
		runCommand(process.execPath, [CLI, "access", "test", "--config", config, "--identity", ...args]);
	expect(await test("web", "call", "my-app/add")).toMatchObject({ code: 0, stdout: "allowed: access[0] allows it\n" });
	const high = await test("web", "call", "my-app/add", "--priority", "9");
	expect(high).toMatchObject({ code: 1, stdout: "refused: access[0] allows it up to priority 5, but not with 9\n" });
	const logs = await test("spiffe://acme/batch", "use", "files/logs");
	expect([logs.stdout, (await test("spiffe://acme/batch", "use", "files")).code]).toEqual([
		"allowed: access[3] allows it\n",
		1,
	]);
	expect(await test("nobody", "change")).toMatchObject({
		code: 1,
		stdout: expect.stringMatching(/no rule .* names "nobody"/),
	});
});
