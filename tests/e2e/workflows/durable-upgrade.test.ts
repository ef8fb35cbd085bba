// Tests that runs continue which 0.2.0 stored on a NATS server (docs/COMPATIBILITY.md). It wrote the fixture.
import { createHash } from "node:crypto";
import { readFileSync } from "node:fs";
import { jetstream } from "@nats-io/jetstream";
import { connect, headers } from "@nats-io/transport-node";
import { startNatsServer } from "@skein/testkit";
import { createRuntime } from "skein";
import { durable, durableRun } from "skein/durable";
import { expect, it } from "vitest";
import { fixture } from "../../support/start-node.js";
import { doubleText, refuseText, remindLater } from "../fixtures/invoices.js";

interface Message {
	readonly subject: string;
	readonly headers: Readonly<Record<string, string>>;
	readonly data: string;
}

const idOf = (key: string): string => createHash("sha256").update(key).digest("hex");

it("runs that wait, sleep, are scheduled or have ended continue after an upgrade, under their ids and their keys", async (context) => {
	const server = await startNatsServer();
	if (server.missing !== undefined) return context.skip(server.missing);
	const program = await createRuntime({ pool: { threads: 0 }, durable: { server: server.uri } });
	const made = await program.run(() => durable({ delay: "1h" }).spawnFn(doubleText, ""));
	expect(await program.run(() => made.status())).toBe("sleeping");
	const connection = await connect({ servers: server.uri });
	for (const message of JSON.parse(readFileSync(fixture("second-release-runs.json"), "utf8")) as Message[]) {
		const about = headers();
		for (const [name, value] of Object.entries(message.headers)) about.set(name, value);
		await jetstream(connection).publish(message.subject, Buffer.from(message.data, "base64"), { headers: about });
	}
	await connection.close();
	await program.run(async () => {
		const waiting = await durable({ key: "waiting" }).spawnFn(doubleText, "other ");
		expect(waiting.id).toBe(idOf("waiting"));
		const other = await durable({ key: "waiting" }).spawnFn(refuseText, "another function");
		expect(other.id).not.toBe(waiting.id);
		const schedule = await durable({ key: "schedule", cron: "0 0 1 1 *" }).spawnFn(doubleText, "year ");
		expect([schedule.id, await schedule.status()]).toEqual([idOf("schedule"), "sleeping"]);
		const node = await createRuntime({ pool: { threads: 1 }, durable: { server: server.uri } });
		expect(await waiting.result()).toBe("waiting waiting ");
		expect(await durableRun(idOf("ranked")).result()).toBe("ranked ranked ");
		expect(await (await durable({ key: "asleep" }).spawnFn(remindLater, "/dev/null", 0)).result()).toBe("reminded");
		expect(await durableRun(idOf("done")).result()).toBe("done done ");
		await expect(durableRun(idOf("failed")).result()).rejects.toThrow("there is no order 7");
		await expect(other.result()).rejects.toThrow("characters are too many");
		await node.shutdown();
	});
	await program.shutdown();
	await server.stop();
});
