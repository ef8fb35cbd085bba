// Tests what remains of a runtime that cannot start, and what its calls get.
import { SkeinError, type Transport } from "@skein/kernel";
import { type FunctionTable, realmFunctions, registerFunction } from "@skein/registry";
import { createSeededRandom, createVirtualClock } from "@skein/testkit";
import { expect, it } from "vitest";
import { resolveConfig } from "../src/config/resolve-config.js";
import { Runtime } from "../src/runtime.js";
import { SimulatedPool } from "./simulated-pool.js";

class WatchedPool extends SimulatedPool {
	isClosed = false;

	override async close(): Promise<void> {
		this.isClosed = true;
	}
}

it("a runtime whose address is in use says so, and closes its engine and those of its further nodes", async () => {
	const taken = new SkeinError("SKEIN_TRANSPORT_IN_USE", "memory://taken is in use");
	const listening = new Set<string>();
	const transport = {
		scheme: "memory",
		async listen(address: string) {
			if (address === "memory://taken") throw taken;
			listening.add(address);
			return { address, close: async () => void listening.delete(address) };
		},
		dial: () => Promise.reject(new SkeinError("SKEIN_TRANSPORT_UNREACHABLE", "nobody answers")),
	} satisfies Transport;
	const pools: WatchedPool[] = [];
	let listeners = 0;
	const functions: FunctionTable = {
		...realmFunctions,
		onRegistered() {
			listeners += 1;
			return () => {
				listeners -= 1;
			};
		},
	};
	const environment = {
		clock: createVirtualClock(),
		random: createSeededRandom(1),
		functions,
		transports: { get: () => transport },
		createPool() {
			pools.push(new WatchedPool(() => undefined));
			return pools.at(-1)!;
		},
	};
	const config = resolveConfig({ transport: "memory://taken", localNodes: 1 }, "test");
	await expect(new Runtime(config, environment).ready).rejects.toBe(taken);
	expect(pools.map(({ isClosed }) => isClosed)).toEqual([true, true]);
	expect([listening.size, listeners]).toEqual([0, 0]);
});

it("the error of a failed start names no item of a map, because all calls share it", async () => {
	const echo = (number: number): number => number;
	registerFunction(echo, { id: "failed-start/echo" });
	const invalid = new SkeinError("SKEIN_CONFIG_INVALID", "no such transport");
	const runtime = new Runtime(Promise.reject(invalid));
	await expect(runtime.spawnMap(echo, [1, 2])).rejects.toBe(invalid);
	await expect(runtime.spawnFn(echo, 3)).rejects.toHaveProperty("message", "no such transport");
	expect(invalid).not.toHaveProperty("itemIndex");
});
