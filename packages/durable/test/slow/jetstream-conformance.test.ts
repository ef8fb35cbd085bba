import { startNatsServer } from "@skein/testkit";
import { afterAll } from "vitest";
import { storeConformance } from "../conformance/store-conformance.js";

// Each account has a queue of its own, and each test needs one.
const names = Array.from({ length: 150 }, (_, index) => `test${index}`);
const accounts = names.map((name) => `${name} { jetstream: enabled, users: [{ user: ${name}, password: secret }] }`);
const server = await startNatsServer({ configuration: `accounts {\n${accounts.join("\n")}\n}` });
afterAll(() => server.stop());

storeConformance({
	missing: server.missing,
	create: () => ({ server: `nats://${names.pop()}:secret@127.0.0.1:${server.port}` }),
});
