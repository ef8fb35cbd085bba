// Tests durable calls while the disk of their server is full. The disk is a small one in memory, which only root can make.
import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { startNatsServer, startPostgres } from "@skein/testkit";
import pg from "pg";
import { createRuntime } from "skein";
import { durable } from "skein/durable";
import { expect, it } from "vitest";
import { runCommand } from "../../support/run-command.js";
import { CLI } from "../../support/start-node.js";
import { userProject } from "../../support/user-project.js";
import { doubleText } from "../fixtures/invoices.js";
import { echoAsChild, signalInStep } from "../fixtures/keyed-runs.js";

const MEGABYTE = 1_000_000;
const LATER = { delay: "1h" } as const;

/** Returns the path of an empty disk, which is there until `end` is called. Undefined if this process may not make one. */
async function mountDisk(): Promise<{ readonly path: string; readonly end: () => void } | undefined> {
	const folder = mkdtempSync(join(tmpdir(), "skein-disk-"));
	const script = 'mount -t tmpfs -o size=16m none "$1" && echo mounted && exec sleep infinity';
	const holder = spawn("unshare", ["--mount", "sh", "-c", script, "sh", folder]);
	const end = (): void => {
		holder.kill("SIGKILL");
		rmSync(folder, { recursive: true, force: true });
	};
	const isThere = await Promise.race([
		once(holder.stdout, "data").then(() => true),
		once(holder, "error").then(() => false),
		once(holder, "exit").then(() => false),
	]);
	if (isThere) return { path: `/proc/${holder.pid}/root${folder}`, end };
	end();
	return undefined;
}

it("no stored call is lost when the server's disk is full, and calls continue when it has space again", async (context) => {
	const disk = await mountDisk();
	if (disk === undefined) return context.skip("missing: the right to mount a disk");
	context.onTestFinished(disk.end);
	const store = join(disk.path, "store");
	const server = await startNatsServer({ configuration: `jetstream { store_dir: "${store}", max_file: 64M }` });
	if (server.missing !== undefined) return context.skip(server.missing);
	const runtime = await createRuntime({ pool: { threads: 1 }, durable: { server: server.uri } });
	await runtime.run(async () => {
		const before = await durable({ delay: "1s" }).spawnFn(doubleText, "before ");
		const fill = join(disk.path, "fill");
		expect(() => writeFileSync(fill, Buffer.alloc(20 * MEGABYTE))).toThrow("ENOSPC");
		const warned = once(process, "warning");
		const text = "x".repeat(MEGABYTE / 10);
		const calls = Array.from({ length: 10 }, () => durable().spawnFn(doubleText, text));
		// Some servers refuse the calls, and others no longer respond.
		await Promise.race([warned, Promise.all(calls).catch(() => undefined)]);
		rmSync(fill);
		await server.kill();
		await server.restart();
		expect(await before.result()).toBe("before before ");
		for (const call of await Promise.allSettled(calls))
			if (call.status === "fulfilled") expect(await call.value.result()).toBe(text + text);
			else expect(call.reason).toMatchObject({ code: "SKEIN_DURABLE_FULL" });
		expect(await (await durable().spawnFn(doubleText, "after ")).result()).toBe("after after ");
	});
	await runtime.shutdown();
	await server.stop();
});

it("the errors of SQLite stores name a disk that is full", async (context) => {
	const disk = await mountDisk();
	if (disk === undefined) return context.skip("missing: the right to mount a disk");
	disk.end();
	using project = userProject({ "disk/.keep": "" });
	// SQLite resolves the links in a path, so it must run in the namespace of the mount.
	const script = `mount -t tmpfs -o size=64k none disk && head -c 64k /dev/zero > disk/fill && touch disk/states || exit
"$@" durable list --store file:./disk
"$@" actors export --store sqlite:./disk/states`;
	const args = ["--mount", "sh", "-c", script, "sh", process.execPath, CLI];
	const { stderr } = await runCommand("unshare", args, { cwd: project.folder });
	expect(stderr).toMatch(/workflow store.*disk has no free space/);
	expect(stderr).toMatch(/actor store.*disk has no free space/);
});

it.for([
	{ what: "child", table: "runs", when: "true", start: () => durable(LATER).spawnFn(echoAsChild, "text") },
	{
		what: "signal",
		table: "items",
		when: "NEW.kind = 1",
		start: async () => durable(LATER).spawnFn(signalInStep, (await durable(LATER).spawnFn(doubleText, "")).id, "text"),
	},
])("a workflow waits for the space that its $what needs", async ({ table, when, start }, context) => {
	const server = await startPostgres();
	if (server.missing !== undefined) return context.skip(server.missing);
	context.onTestFinished(() => server.stop());
	await using runtime = await createRuntime({ pool: { threads: 1 }, durable: { store: server.uri } });
	const parent = await runtime.run(start);
	const client = new pg.Client(server.uri);
	await client.connect();
	// A sequence also counts in transactions that fail.
	await client.query(`CREATE SEQUENCE public.tries;
		CREATE FUNCTION no_space() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN
			IF nextval('public.tries') <= 2 THEN RAISE disk_full; END IF;
			RETURN NEW;
		END $$;
		CREATE TRIGGER no_space BEFORE INSERT ON skein.${table} FOR EACH ROW WHEN (${when}) EXECUTE FUNCTION no_space()`);
	await client.end();
	await runtime.run(() => parent.retry!());
	expect(await runtime.run(() => parent.result())).toBe("text");
});
