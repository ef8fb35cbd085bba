// Tests several channels at one port. All ends are in this program, and those that connect do so over a proxy.
import { type Channel, type ChannelOptions, channel, vector } from "@skein/channels";
import { afterEach, expect, it } from "vitest";
import { createProxy, type PortProxy } from "./create-proxy.js";

const of = vector("f64", 10_000);
/** They need more memory than there is between two ends. */
const MESSAGES = 40;
const opened: { close(): void }[] = [];
afterEach(() => {
	for (const one of opened.splice(0)) one.close();
});

type Numbers = Channel<Float64Array>;
function open(address: string, options: Partial<ChannelOptions<Float64Array>> = {}): Numbers {
	const one = channel(address, { of, slots: 4, ...options });
	opened.push(one);
	return one;
}

const numbers = (n: number): number[] => Array.from({ length: 10_000 }, () => n);
async function portOf(one: Numbers): Promise<string> {
	await expect.poll(() => one.address).not.toContain(":0/");
	return one.address.replace(/\/[^/]*$/, "");
}

async function proxyFor(port: string): Promise<PortProxy> {
	const proxy = await createProxy(port);
	opened.push(proxy);
	return proxy;
}

it.each(["tcp", "ws"])(
	"%s: two programs have one connection for all channels, and a slow one stops no other",
	async (scheme) => {
		const slow = open(`${scheme}://127.0.0.1:0/slow`);
		const port = await portOf(slow);
		const [up, down] = [open(`${port}/up`), open(`${port}/down`)];
		const proxy = await proxyFor(port);
		const there = proxy.address.replace("tcp", scheme);
		const [slowThere, upThere, downThere] = [open(`${there}/slow`), open(`${there}/up`), open(`${there}/down`)];
		// Nobody reads these, until they fill everything between the two ends.
		let isSent = false;
		const filling = (async () => {
			for (let n = 0; n < MESSAGES; n++) await slowThere.send(numbers(n));
			isSent = true;
		})();
		for (let n = 0; n < MESSAGES; n++) {
			await Promise.all([upThere.send(numbers(n)), down.send(numbers(-n))]);
			expect((await up.receive())![999]).toBe(n);
			expect((await downThere.receive())![0]).toBe(-n);
		}
		expect(isSent).toBe(false);
		for (let n = 0; n < MESSAGES; n++) expect((await slow.receive())![500]).toBe(n);
		await filling;
		expect(proxy.connections()).toBe(1);
		slowThere.close();
		expect(await slow.receive()).toBeUndefined();
		await upThere.send(numbers(1));
		expect((await up.receive())![0]).toBe(1);
	},
);

it("a program can open a channel at the port of another one", async () => {
	const first = open("tcp://127.0.0.1:0/first");
	const port = await portOf(first);
	const proxy = await proxyFor(port);
	const [writer, reader] = [
		open(`${proxy.address}/second`),
		open(`${proxy.address.replace("127.0.0.1", "localhost")}/second`),
	];
	await writer.send(numbers(7));
	expect((await reader.receive())![0]).toBe(7);
	const own = open(`${port}/second`);
	await own.send(numbers(8));
	expect((await reader.receive())![0]).toBe(8);
	const other = channel(`${port}/second`.replace("127.0.0.1", "localhost"), { of: vector("f32", 1) });
	await expect(other.receive()).rejects.toMatchObject({ code: "SKEIN_CHANNEL_TYPE" });
	const huge = channel(`${proxy.address}/huge`, { of: vector("f64", 2 ** 26), slots: 2 ** 10 });
	await expect(huge.receive()).rejects.toMatchObject({ code: "SKEIN_CHANNEL_INVALID" });
});

it("what was sent arrives, though the channel is closed at once", async () => {
	const host = open("tcp://127.0.0.1:0/all");
	const port = await portOf(host);
	const there = open(`${(await proxyFor(port)).address}/all`);
	const reading = (async () => {
		let count = 0;
		for await (const one of there.values()) expect(one[0]).toBe(count++);
		return count;
	})();
	for (let n = 0; n < 50; n++) await host.send(numbers(n));
	host.close();
	expect(await reading).toBe(50);
});

it.each(["", "/named"])("a reader whose connection broke resumes at its position (tcp://HOST:PORT%s)", async (name) => {
	const options = { replay: 100 };
	const host = open(`tcp://127.0.0.1:0${name}`, options);
	await expect.poll(() => host.address).not.toMatch(/:0(\/|$)/);
	const proxy = await proxyFor(host.address.replace(name, ""));
	const sending = (async () => {
		for (let n = 0; n < 30; n++) await host.send(numbers(n));
		host.close();
	})();
	const received: number[] = [];
	for (let from = 0; received.length < 30;) {
		const there = open(`${proxy.address}${name}`, { ...options, from });
		expect(there.position).toBe(from);
		try {
			for await (const one of there.values()) {
				received.push(one[0]!);
				if (received.length === 7) proxy.cut();
			}
		} catch (error) {
			expect(error).toMatchObject({ code: "SKEIN_CHANNEL_LOST" });
		}
		from = there.position!;
	}
	expect(received).toEqual(Array.from({ length: 30 }, (_, n) => n));
	await sending;
});
