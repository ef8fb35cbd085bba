// Tests keyed actors on real nodes, which keep their states in files.
import type { ChildProcess } from "node:child_process";
import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type ActorRef, actorOf, actorsOf, createRuntime, spawnActor, supervise, tell } from "skein";
import { expect, it, onTestFinished, vi } from "vitest";
import { runCommand } from "../../support/run-command.js";
import { CLI, fixture, startNode } from "../../support/start-node.js";
import { Cart, Kiosk, StuckCart } from "../fixtures/carts.js";
import { untilAborted } from "../fixtures/functions.js";

it("lives on nodes and not in a program that uses them, and continues elsewhere with its saved state after kill -9 and `skein drain`", async () => {
	const folder = await mkdtemp(join(tmpdir(), "skein-carts-"));
	onTestFinished(() => rm(folder, { recursive: true }));
	process.env.SKEIN_ACTORS_STORE = `file:${folder}`;
	// Nodes would take so long to decide whether the network is partitioned. They know that a process of their machine has ended.
	process.env.SKEIN_LIMITS_IDLE_TIMEOUT = "10m";
	const start = (name: string, ...flags: string[]) =>
		startNode(name, "tcp://127.0.0.1:0", "--entry", fixture("carts.ts"), ...flags);
	const first = await start("first");
	const others = await Promise.all(["second", "third"].map((name) => start(name, "--seed", first.address)));
	delete process.env.SKEIN_ACTORS_STORE;
	delete process.env.SKEIN_LIMITS_IDLE_TIMEOUT;
	for (const node of others) onTestFinished(() => node.kill());
	await using runtime = await createRuntime({
		pool: { threads: 1 },
		discovery: { static: [first.address, ...others.map(({ address }) => address)] },
	});
	await runtime.run(async () => {
		const carts: ActorRef<Cart>[] = [];
		const nodes = new Set<string>();
		while (carts.length < 8 || nodes.size < 3) {
			const cart = actorOf(Cart, `cart ${carts.length}`);
			expect(await cart.add("pear")).toBe(1);
			nodes.add(await cart.node());
			carts.push(cart);
		}
		expect([...nodes].toSorted()).toEqual(["first", "second", "third"]);
		const flags = ["--class", "Cart", "--json", "--seed", others[0]!.address];
		const { stdout } = await runCommand(process.execPath, [CLI, "actors", ...flags]);
		const listed = JSON.parse(stdout) as { key: string; node: string; messages: number }[];
		expect(listed.map(({ key }) => key).toSorted()).toEqual(carts.map((_, at) => `cart ${at}`).toSorted());
		expect(new Set(listed.map(({ node }) => node))).toEqual(nodes);
		const lost = runtime.events();
		await first.kill();
		for await (const { kind } of lost) if (kind === "lost") break;
		expect(await Promise.all(carts.map((cart) => cart.add("plum")))).toEqual(carts.map(() => 2));
		expect(await Promise.all(carts.map((cart) => cart.node()))).not.toContain("first");
		// Nobody calls the carts while they move.
		await runCommand(process.execPath, [CLI, "drain", "second", "--seed", others[1]!.address]);
		const places: string[] = [];
		for await (const { node } of actorsOf(Cart)) places.push(node);
		expect(places).toEqual(carts.map(() => "third"));
		expect(await Promise.all(carts.map((cart) => cart.read()))).toEqual(carts.map(() => ["pear", "plum"]));
	});
});

it("moves with what its new instance has changed, if it is replaced while `skein drain` waits for it, and the command reports a killed sibling", async () => {
	const folder = await mkdtemp(join(tmpdir(), "skein-carts-"));
	onTestFinished(() => rm(folder, { recursive: true }));
	const start = (name: string, ...addresses: string[]) =>
		createRuntime({
			node: { name },
			transport: "tcp://127.0.0.1:0",
			pool: { threads: 1 },
			actors: { store: `file:${folder}` },
			discovery: { static: addresses },
		});
	await using first = await start("first");
	const cart = first.run(() => actorOf(StuckCart, "ann"));
	await cart.add("pear");
	const [hung, put] = [cart.hang(), cart.put("fig")];
	await using second = await start("second", first.address);
	const look = async () => (await second.run(() => actorsOf(StuckCart).next())).value;
	await vi.waitFor(async () => expect(await look()).toMatchObject({ waiting: 2 }), { timeout: 30_000 });
	const drained = runCommand(process.execPath, [CLI, "drain", "first", "--seed", first.address], {
		onStart: (child) => onTestFinished(() => void child.kill()),
	});
	// The request to move waits like a message.
	await vi.waitFor(async () => expect(await look()).toMatchObject({ waiting: 3 }), { timeout: 30_000 });
	hung.abort();
	await put;
	expect(await drained).toMatchObject({ code: 0 });
	expect([await cart.node(), await cart.read()]).toEqual(["second", ["pear", "fig"]]);

	// The children start on `second`, because `first` is cordoned.
	const children = { idle: [Kiosk], busy: { actor: [Kiosk], shutdown: "10ms" } } as const;
	const { busy } = first.run(() => supervise({ strategy: "oneForAll", children })).children;
	await busy.open();
	for (let told = 0; told < 3; told += 1) tell(busy).jam();
	const countMessages = async (): Promise<number> => {
		let waiting = 0;
		for await (const kiosk of actorsOf(Kiosk)) waiting += kiosk.waiting;
		return waiting;
	};
	await vi.waitFor(async () => expect(await second.run(countMessages)).toBe(3), { timeout: 30_000 });
	await first.changeNode("first", { removeTaints: [{ key: "skein/unschedulable" }] });
	await vi.waitFor(() => expect(first.nodes()[0]!.taints).toEqual([]), { timeout: 30_000 });
	const lossy = await runCommand(process.execPath, [CLI, "drain", "second", "--seed", second.address]);
	expect(lossy).toMatchObject({ code: 1, stdout: "", stderr: expect.stringContaining("This dropped 2 queued tells") });
});

it("settles the calls that had not begun when its thread ended, even if the next thread has the same number", async () => {
	await using runtime = await createRuntime({ pool: { threads: 1 }, actors: { store: "memory:stuck" } });
	const cart = runtime.run(() => actorOf(StuckCart, "ann"));
	await cart.add("pear");
	const [ending, ...waiting] = [cart.endThread(), cart.add("fig"), cart.add("plum")];
	expect(await ending.outcome()).toMatchObject({ status: "lost" });
	expect(await Promise.all(waiting)).toEqual([2, 3]);
});

it("stays where it is if no other node takes it, and `skein drain` waits only for the other calls", async () => {
	vi.stubEnv("SKEIN_ACTORS_STORE", "memory:");
	await using node = await startNode("only", "tcp://127.0.0.1:0", "--entry", fixture("carts.ts")).finally(() =>
		vi.unstubAllEnvs(),
	);
	await using runtime = await createRuntime({ pool: { threads: 0 }, discovery: { static: [node.address] } });
	await runtime.run(async () => {
		const carts = ["one", "two"].map((key) => actorOf(Cart, key));
		for (const cart of carts) await cart.add("pear");
		const call = runtime.spawnFn(untilAborted);
		const seen = () => runtime.nodes().find(({ name }) => name === "only")!;
		await vi.waitFor(() => expect(seen().running).toBe(2), { timeout: 30_000 });
		const drain = (...flags: string[]) =>
			runCommand(process.execPath, [CLI, "drain", "only", "--seed", node.address, ...flags], {
				onStart: (child) => onTestFinished(() => void child.kill()),
			});
		const drained = drain().then((result) => ({ ...result, wasEarly: !call.isFinished() }));
		await vi.waitFor(() => expect(seen().taints).toHaveLength(1), { timeout: 30_000 });
		// The command has time to end too early.
		await runCommand(process.execPath, [CLI, "nodes", "--seed", node.address]);
		call.abort();
		await call.outcome();
		const stdout =
			"only accepts no new calls, but still has 2 actors that no other node can take; undo this with `skein uncordon only`\n";
		expect(await drained).toMatchObject({ code: 0, stdout, stderr: "", wasEarly: false });
		expect(await drain("--grace", "1h")).toMatchObject({ code: 0, stdout });
		expect(await Promise.all(carts.map((cart) => cart.add("plum")))).toEqual([2, 2]);

		// A spawned actor that cannot move is named, and so is what its eviction drops.
		await runtime.changeNode("only", { removeTaints: [{ key: "skein/unschedulable" }] });
		await vi.waitFor(() => expect(seen().taints).toEqual([]), { timeout: 30_000 });
		const kiosk = spawnActor(Kiosk);
		await kiosk.open();
		for (let told = 0; told < 3; told += 1) tell(kiosk).jam();
		const evicted = await drain("--grace", "100ms");
		expect(evicted).toMatchObject({ code: 1, stdout: "" });
		expect(evicted.stderr).toMatch(
			/^waiting for spawned actors on only \(.*Kiosk\)\..*\n.*stopping \d+ calls? on only.*\n.*This dropped 2 queued tells/,
		);
	});
});

it("saves its state before `skein drain` evicts it from the only node", async () => {
	vi.stubEnv("SKEIN_ACTORS_STORE", "memory:");
	await using node = await startNode("only", "tcp://127.0.0.1:0", "--entry", fixture("carts.ts")).finally(() =>
		vi.unstubAllEnvs(),
	);
	await using runtime = await createRuntime({ pool: { threads: 0 }, discovery: { static: [node.address] } });
	const cart = runtime.run(() => actorOf(StuckCart, "ann"));
	await cart.put("pear");
	await runtime.place().spawnActor(Kiosk).open();
	const drained = await runCommand(process.execPath, [
		CLI,
		"drain",
		"only",
		"--seed",
		node.address,
		"--grace",
		"100ms",
	]);
	expect(drained).toMatchObject({ code: 0, stdout: expect.stringContaining("only is drained") });
	await runtime.changeNode("only", { removeTaints: [{ key: "skein/unschedulable" }] });
	await vi.waitFor(() => expect(runtime.nodes().flatMap(({ taints }) => taints)).toEqual([]), { timeout: 30_000 });
	expect(await cart.read()).toEqual(["pear"]);
});

it("stays if its state cannot be saved, and `skein drain` and the stopping node exit with 1 and name the count", async () => {
	const folder = await mkdtemp(join(tmpdir(), "skein-carts-"));
	onTestFinished(() => rm(folder, { recursive: true }));
	const store = `file:${folder}`;
	vi.stubEnv("SKEIN_ACTORS_STORE", store);
	const flags = ["--entry", fixture("carts.ts"), "--grace", "1s"];
	await using node = await startNode("first", "tcp://127.0.0.1:0", ...flags).finally(() => vi.unstubAllEnvs());
	const discovery = { static: [node.address] };
	await using program = await createRuntime({ pool: { threads: 0 }, discovery });
	const cart = program.run(() => actorOf(Cart, "ann"));
	await cart.read();
	// A file in place of the directory makes every save fail.
	await rm(folder, { recursive: true });
	await writeFile(folder, "");
	await expect(cart.add("pear")).rejects.toThrow();
	await using _ = await createRuntime({
		transport: "tcp://127.0.0.1:0",
		pool: { threads: 1 },
		actors: { store },
		discovery,
	});
	const count = "the changed state of 1 actor could not be saved";
	const drained = await runCommand(process.execPath, [
		CLI,
		"drain",
		"first",
		"--seed",
		node.address,
		"--grace",
		"100ms",
	]);
	expect(drained).toMatchObject({ code: 1, stderr: expect.stringContaining(`first is not drained, because ${count}`) });
	expect([await cart.node(), await cart.read()]).toEqual(["first", ["pear"]]);
	expect(await node.stop()).toBe(1);
});

it.each([
	["drops tells exits with 1 and names their number", "hang", "1s", 1, "skein: node a dropped 3 messages to actors"],
	["handles all tells exits with 0", "read", "1m", 0, /^$/],
] as const)("a stopping node that %s", async (_, first, grace, code, message) => {
	const folder = await mkdtemp(join(tmpdir(), "skein-carts-"));
	onTestFinished(() => rm(folder, { recursive: true }));
	const address = `unix://${join(folder, "a")}`;
	const flags = ["--name", "a", "--transport", address, "--entry", fixture("carts.ts"), "--threads", "1"];
	let node: ChildProcess | undefined;
	let output = "";
	const ended = runCommand(process.execPath, [CLI, "node", ...flags, "--grace", grace], {
		env: { SKEIN_ACTORS_STORE: "memory:" },
		onStart: (child) => (node = child),
		onOutput: (all) => (output = all),
	});
	onTestFinished(() => void node?.kill("SIGKILL"));
	await expect.poll(() => output, { timeout: 60_000 }).toContain("node a runs");
	await using program = await createRuntime({ pool: { threads: 0 }, discovery: { static: [address] } });
	await program.run(async () => {
		const cart = actorOf(StuckCart, "ann");
		await cart.add("pear");
		tell(cart)[first]();
		for (let count = 0; count < 3; count += 1) tell(cart).read();
		if (first === "read") await cart.read();
		else
			await expect
				.poll(async () => (await actorsOf(StuckCart).next()).value, { timeout: 60_000 })
				.toMatchObject({ waiting: 4 });
	});
	node!.kill("SIGTERM");
	expect(await ended).toMatchObject({ code, stderr: expect.stringMatching(message) });
});
