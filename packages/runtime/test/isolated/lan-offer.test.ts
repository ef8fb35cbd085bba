import { createVirtualClock } from "@skein/testkit";
import { expect, it, vi } from "vitest";
import { discoverOnLan } from "../../src/engine/discover-on-lan.js";

const publish = vi.hoisted(() => vi.fn());

vi.mock("bonjour-service", () => ({
	default: class {
		publish = publish;
		find(): void {}
	},
}));
vi.mock("node:os", async (load) => ({
	...(await load<object>()),
	networkInterfaces: () => ({ eth0: [{ family: "IPv4", internal: false, address: "192.0.2.1" }] }),
}));
vi.mock("node:dgram", () => {
	const ignored = ["once", "off", "addMembership", "setMulticastInterface", "setMulticastTTL", "unref"];
	const methods = Object.fromEntries(ignored.map((name) => [name, () => undefined]));
	return { createSocket: () => ({ ...methods, bind: (_: number, bound: () => void) => bound() }) };
});

it("an offer has its own host name, because macOS renames a computer whose name is claimed", async () => {
	const offer = await new Promise((resolve, reject) => {
		publish.mockImplementation(resolve);
		discoverOnLan("skein", { own: "tcp://192.0.2.1:7000" } as never, createVirtualClock()).catch(reject);
	});
	expect(offer).toMatchObject({ host: "192-0-2-1-7000.local" });
});
