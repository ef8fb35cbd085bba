import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { connect } from "@nats-io/transport-node";
import { freePort, type NatsServer, startNatsCluster, startNatsServer } from "@skein/testkit";
import { expect, it, onTestFinished } from "vitest";
import { createCertificates } from "../support/certificates.js";
import { callFrame, createPair, listenTo, until } from "../support/nodes.js";

it("a link continues through a server that joined later, whose certificate is for the name that the user gave", async ({
	skip,
}) => {
	const folder = mkdtempSync(join(tmpdir(), "skein-cluster-"));
	onTestFinished(() => rmSync(folder, { recursive: true }));
	const made = createCertificates(folder, "DNS:localhost");
	if (made !== undefined) skip(made);
	const file = (name: string) => join(folder, name);
	const [firstPort, secondPort] = [await freePort(), await freePort()];
	// The servers have JetStream, which needs a route to another server from the beginning.
	const start = (name: string, port: number, other: number) =>
		startNatsServer({
			configuration: [
				`server_name: ${name}`,
				`tls { cert_file: "${file("server.pem")}", key_file: "${file("server.key")}", timeout: 30 }`,
				`cluster { name: c, listen: "127.0.0.1:${port}", routes: ["nats://127.0.0.1:${other}"] }`,
			].join("\n"),
		});
	const first = await start("first", firstPort, secondPort);
	onTestFinished(() => first.stop());
	if (first.missing !== undefined) skip(first.missing);

	const uri = `nats://localhost:${first.port}`;
	const { near, far } = await createPair(uri, {}, { tls: { ca: file("ca.pem") } });
	const [atNear, atFar] = [listenTo(near), listenTo(far)];
	const exchange = async (call: number): Promise<void> => {
		for (const link of [near, far]) link.send(callFrame(call), 0, callFrame(call).length);
		await until("both frames", () => atNear.includes(call) && atFar.includes(call));
	};
	const client = { servers: uri, tls: { caFile: file("ca.pem") } };
	const other = await connect(client);
	const second = await start("second", secondPort, firstPort);
	onTestFinished(() => second.stop());
	await until("the news of the second server", () => other.info?.connect_urls?.length === 2);
	// The first server accepts a client only when it has notified all others. The frames then arrive after the notification.
	await (await connect(client)).close();
	await exchange(1);
	await other.close();

	await first.kill();
	await exchange(2);
	expect([atNear, atFar]).toEqual([
		[1, 2],
		[1, 2],
	]);
	await Promise.all([near.close(), far.close()]);
});

it("nodes that name several servers link although the first is lost, and stay linked", async ({ skip }) => {
	const [first, second, third] = (await startNatsCluster()) as [NatsServer, NatsServer, NatsServer];
	onTestFinished(async () => void (await Promise.all([first, second, third].map((server) => server.stop()))));
	if (first.missing !== undefined) skip(first.missing);
	const probe = await connect({ servers: second.uri });
	await until("the routes between the servers", () => probe.info?.connect_urls?.length === 3);
	await probe.close();
	await first.kill();
	const { near, far } = await createPair(`${first.uri},127.0.0.1:${second.port}`);
	const atFar = listenTo(far);
	await second.kill();
	near.send(callFrame(1), 0, callFrame(1).length);
	await until("the frame", () => atFar.includes(1));
	await Promise.all([near.close(), far.close()]);
});
