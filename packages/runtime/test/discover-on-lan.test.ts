// Tests the configuration of `discovery.lan`. tests/hosts/joining.test.ts tests the search itself.
import { expect, it } from "vitest";
import { configFromEnvironment } from "../src/config/environment.js";
import { resolveConfig } from "../src/config/resolve-config.js";
import type { SkeinConfig } from "../src/config/skein-config.js";

const discovery = { lan: true };
const tls = { ca: "ca.pem", cert: "a.pem", key: "a.key" };
const resolve = (config: SkeinConfig) => resolveConfig(config, "my.json");

it("is refused without a secret or certificates, also with `insecure`", () => {
	const code = "SKEIN_TRANSPORT_INSECURE";
	const message = expect.stringContaining("my.json: discovery.lan finds nodes on other machines");
	for (const config of [{ discovery }, { discovery, insecure: true }])
		expect(() => resolve(config)).toThrow(expect.objectContaining({ code, message }));
});

it("looks for the nodes of the cluster with the configured name", () => {
	expect(resolve({ discovery, tls })).toMatchObject({ discovery: { lan: "skein" }, leavesMachine: true });
	const named = { discovery, secret: "a secret of all nodes", cluster: { name: "prod" } };
	expect(resolve(named).discovery.lan).toBe("prod");
	expect(resolve({ discovery: { lan: false } }).discovery).not.toHaveProperty("lan");
	expect(configFromEnvironment({ SKEIN_DISCOVERY_LAN: "1" }, (text) => expect.unreachable(text))).toEqual({
		discovery,
	});
});
