// Tests that the stores mark the errors of a server that is full or cannot write, so that the gateway responds with 503.
import { startNatsServer, startRedis } from "@skein/testkit";
import { expect, it, onTestFinished } from "vitest";
import { openNatsStore } from "../src/state/nats-store.js";
import { openRedisStore } from "../src/state/redis-store.js";

it.for([
	["maxmemory", "OOM", "isActorStoreFull"],
	["min-replicas-to-write", "NOREPLICAS", "isActorStoreOutage"],
] as const)("Redis: a save that %s prevents is marked", async ([setting, code, mark], context) => {
	const redis = await startRedis();
	onTestFinished(() => redis.stop());
	if (redis.missing) context.skip(redis.missing);
	const store = await openRedisStore(redis.uri);
	onTestFinished(() => store.close());
	const { createClient } = await import("redis" as string);
	const admin = await createClient({ url: redis.uri }).connect();
	await admin.configSet(setting, "1");
	await admin.close();
	const error = await store.save("refused", Buffer.from("one"), 0).catch((thrown) => thrown);
	expect([error.message, error[mark]]).toEqual([expect.stringContaining(code), true]);
});

const ACCOUNT = "accounts { A { jetstream { max_file: 1M }, users: [{ user: a, password: a }] } }\nno_auth_user: a";

it.for([
	["the server", ""],
	["an account", ACCOUNT],
	["a bucket whose account requires one", ACCOUNT.replace("1M", "40M, max_bytes_required: true")],
] as const)("NATS: a save beyond the storage limit of %s is marked", async ([, configuration], context) => {
	const nats = await startNatsServer({ configuration });
	onTestFinished(() => nats.stop());
	if (nats.missing) context.skip(nats.missing);
	const store = openNatsStore({ address: nats.uri, login: {} });
	onTestFinished(() => store.close());
	const fill = async (): Promise<void> => {
		for (let at = 0; at < 100; at += 1) await store.save(`state${at}`, Buffer.alloc(1_000_000), 0);
	};
	await expect(fill()).rejects.toMatchObject({ name: "JetStreamApiError", isActorStoreFull: true });
});
