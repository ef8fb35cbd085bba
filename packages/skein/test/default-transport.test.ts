import type { SkeinConfig } from "@skein/runtime";
import { resolveConfig } from "@skein/runtime/config";
import { expect, it } from "vitest";
import { withDefaultTransport } from "../src/cli/deploy/default-transport.js";

const TAKEN_PORT = 9000;
const secret = "a secret of three machines";
const seeded = (seed: string): SkeinConfig => ({ secret, discovery: { static: [seed] } });

it.for<[string, string | undefined, SkeinConfig]>([
	["no secret", undefined, { insecure: true }],
	["a secret", "tcp://0.0.0.0:7420", { secret }],
	["a transport", "tcp://127.0.0.1:1", { secret, transport: "tcp://127.0.0.1:1" }],
	["a seed", "tcp://0.0.0.0:8000", seeded("tcp://10.0.0.1:8000")],
	["a seed whose port is taken here", "tcp://0.0.0.0:0", seeded(`tcp://10.0.0.1:${TAKEN_PORT}`)],
	["a seed on loopback", "tcp://[::1]:8000", seeded("tcp://[::1]:8000")],
	["a seed of another transport", undefined, seeded("unix:///run/a.sock")],
	["a DNS name", "tcp://0.0.0.0:8000", { secret, discovery: { dns: ["skein.test:8000"] } }],
])("the node of an executable with %s listens on %s", async ([, listen, config]) => {
	const chosen = await withDefaultTransport(resolveConfig(config, "test"), async (_, port) => port === TAKEN_PORT);
	expect(chosen.listen).toBe(listen);
});
