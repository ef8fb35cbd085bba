import { describe, expect, it } from "vitest";
import { mayDial } from "../src/engine/may-dial.js";

const config = (...seeds: string[]) => ({ listen: undefined, discovery: { static: seeds, joinTimeout: 0 } });

describe("an address that others announce", () => {
	it.each([
		["process", "memory://b", ["memory://a"], ["unix:///a.sock", "tcp://127.0.0.1:1", "tcp://10.0.0.1:1"]],
		["machine", "unix:///b.sock", ["unix:///a.sock", "tcp://127.0.0.1:1", "memory://a"], ["tcp://10.0.0.1:1"]],
		["machine, in numbers", "tcp://127.0.0.1:2", ["unix:///a.sock", "tcp://[::1]:1"], ["tcp://0.0.0.0:1", "tcp://a:1"]],
		["network", "tcp://10.0.0.2:1", ["memory://a", "unix:///a.sock", "tcp://10.0.0.1:1"], []],
	])("is announced over a link of the same %s (W121)", (_, address, near, far) => {
		for (const place of near) expect(mayDial(address, place, config()), place).toBe(true);
		for (const place of far) expect(mayDial(address, place, config()), place).toBe(false);
	});

	it("and is on a server is dialled by the nodes that use the server", () => {
		const seed = "nats://user:password@10.0.0.9:4222";
		expect(mayDial("nats://10.0.0.9:4222/b", "tcp://10.0.0.1:1", config(seed))).toBe(true);
		expect(mayDial("nats://10.0.0.8:4222/b", "tcp://10.0.0.1:1", config(seed))).toBe(false);
	});

	it("and cannot be read is not dialled", () => {
		expect(mayDial("quic://10.0.0.2:1", "tcp://10.0.0.1:1", config())).toBe(false);
		expect(mayDial("tcp://10.0.0.2:1", "", config())).toBe(false);
	});
});
