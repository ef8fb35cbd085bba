// Tests the store in accounts and streams that have a size limit.
import { randomBytes } from "node:crypto";
import { connect, TimeoutError } from "@nats-io/transport-node";
import { realClock } from "@skein/kernel";
import { startNatsCluster, startNatsServer, unpackNatsServer } from "@skein/testkit";
import { expect, it, onTestFinished, type TestContext, vi } from "vitest";
import { openQueue } from "../../src/jetstream/open-jetstream.js";
import type { RunQueue } from "../../src/jetstream/run-queue.js";
import { HOUR, openNats } from "../jetstream/open-nats.js";

const MIB = 1024 * 1024;

const account = (limits: string): string =>
	`accounts { A { jetstream { ${limits}, max_bytes_required: true }, users: [{ user: a, password: a }] } }\nno_auth_user: a`;

async function startAccount(context: TestContext, limits: string): Promise<string> {
	const nats = await startNatsServer({ configuration: account(limits) });
	if (nats.missing !== undefined) context.skip(nats.missing);
	onTestFinished(() => nats.stop());
	return nats.uri;
}

function recordWarnings(): () => string[] {
	const warn = vi.spyOn(process, "emitWarning").mockImplementation(() => undefined);
	onTestFinished(() => warn.mockRestore());
	return () => warn.mock.calls.map(([message]) => String(message));
}

async function expectRefusalWhenFull(queue: RunQueue): Promise<void> {
	const fill = async (): Promise<void> => {
		for (let at = 0; at < 40; at += 1)
			await queue.put("waits", `run${at}`, new Uint8Array(100_000), { due: Date.now() + HOUR });
	};
	await expect(fill()).rejects.toMatchObject({ code: "SKEIN_DURABLE_FULL" });
	expect(await queue.find("waits", "run0")).toBeDefined();
}

it("an account that requires size limits works", async (context) => {
	const warnings = recordWarnings();
	const server = await startAccount(context, `max_file: ${40 * MIB}`);
	const { queue } = await openNats(context, { server });
	const value = randomBytes(1.5 * MIB);
	for (const kind of ["arguments", "results"] as const) {
		await queue.putValue(kind, "large", value);
		expect(value.equals((await queue.getValue(kind, "large"))!)).toBe(true);
	}
	const { add, startNode } = await openNats(context, { server });
	const id = await add("a key");
	expect((await (await startNode()).begin()).run.id).toBe(id);
	await expectRefusalWhenFull(queue);
	expect(warnings()).toEqual([expect.stringMatching(/requires a size limit.* 2097152 bytes.*nats stream edit/)]);
});

it("in a cluster, the replicas of all streams fit into such an account", async (context) => {
	recordWarnings();
	const program = unpackNatsServer();
	if (program === undefined) context.skip("missing nats-server of version 2.11 or later");
	const servers = await startNatsCluster(program, account(`max_file: ${60 * MIB}`));
	onTestFinished(async () => void (await Promise.all(servers.map((server) => server.stop()))));
	const { queue } = await openNats(context, { server: servers[0]!.uri });
	expect((await queue.manager.streams.info("skein-progress")).config).toMatchObject({
		num_replicas: 3,
		max_bytes: MIB,
	});
	await expectRefusalWhenFull(queue);
}, 60_000);

it("new streams stay within the account's limit for one stream", async (context) => {
	recordWarnings();
	const limits = `max_file: ${40 * MIB}, disk_max_stream_bytes: ${MIB}`;
	const { queue } = await openNats(context, { server: await startAccount(context, limits) });
	expect((await queue.manager.streams.info("skein-steps")).config.max_bytes).toBe(MIB);
});

it("a stream to which an operator has added a size limit refuses new runs, and keeps the old ones", async (context) => {
	const { queue } = await openNats(context);
	await queue.manager.streams.update("skein-waits", { max_bytes: MIB });
	await expectRefusalWhenFull(queue);
});

it.for(["max_bytes", "max_msgs"])(
	"a stream that deletes old records at its %s causes a warning",
	async (limit, context) => {
		const warnings = recordWarnings();
		const { queue, uri } = await openNats(context);
		const name = limit === "max_bytes" ? "skein-waits" : "skein-steps";
		await queue.manager.streams.update(name, { [limit]: MIB, discard: "old" });
		await openNats(context, { server: uri });
		expect(warnings()).toEqual([expect.stringContaining(`nats stream edit ${name} --discard new`)]);
	},
);

it("a node does not look up the streams that another has just created, because a cluster would not respond yet", async (context) => {
	const { uri } = await openNats(context);
	const connection = await connect({ servers: uri });
	onTestFinished(() => connection.close());
	const request = connection.request.bind(connection);
	vi.spyOn(connection, "request").mockImplementation((subject, ...rest) =>
		subject.startsWith("$JS.API.STREAM.INFO.") ? Promise.reject(new TimeoutError()) : request(subject, ...rest),
	);
	await expect(openQueue(connection, { clock: realClock, keep: HOUR, lease: HOUR })).resolves.toBeDefined();
});
