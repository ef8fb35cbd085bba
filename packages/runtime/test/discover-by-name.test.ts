import { createVirtualClock } from "@skein/testkit";
import { expect, it } from "vitest";
import { discoverByName, type Names } from "../src/engine/discover-by-name.js";

const turn = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));

it("all addresses of a name are found but the node's own, and those that come later", async () => {
	const clock = createVirtualClock();
	const hosts: string[] = ["10.0.0.1", "fd00::2", "10.0.0.3"];
	const names: Names = {
		hosts: async (name) =>
			name === "skein.local" && hosts.length > 0 ? hosts : Promise.reject(new Error("no answer")),
		services: () => Promise.reject(new Error("not asked")),
	};
	const found: string[] = [];
	const discovery = { own: "tcp://10.0.0.1:7420", onFound: (address: string) => void found.push(address) };
	const end = await discoverByName("skein.local:7420", discovery, clock, names);
	expect(found.splice(0)).toEqual(["tcp://[fd00::2]:7420", "tcp://10.0.0.3:7420"]);
	const before = hosts.splice(0);
	clock.advance(30_000);
	await turn();
	expect(found).toEqual([]);
	hosts.push(...before.slice(2), "10.0.0.4");
	clock.advance(30_000);
	await turn();
	expect(found.splice(0)).toEqual(["tcp://10.0.0.3:7420", "tcp://10.0.0.4:7420"]);
	end();
	expect(clock.pending).toBe(0);
});

it("a name without a port is asked for its services, and one without a response is an error", async () => {
	const clock = createVirtualClock();
	const names: Names = {
		hosts: () => Promise.reject(new Error("no such host")),
		services: async () => [{ name: "a.example.com", port: 7421 }],
	};
	const found: string[] = [];
	const discovery = { own: "", onFound: (address: string) => void found.push(address) };
	(await discoverByName("_skein._tcp.example.com", discovery, clock, names))();
	expect(found).toEqual(["tcp://a.example.com:7421"]);
	await expect(discoverByName("a.example.com:7420", discovery, clock, names)).rejects.toThrow("no such host");
	expect(clock.pending).toBe(0);
});
