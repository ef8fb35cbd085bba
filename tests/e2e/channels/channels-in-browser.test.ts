// Tests a `ws://` channel from a page in a real browser, and which pages may use it.
import { existsSync } from "node:fs";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { chromium } from "playwright-core";
import { channel, struct } from "skein/channels";
import { expect, it, vi } from "vitest";

const CHROMIUM = "/usr/bin/chromium";
const TIMEOUT_MS = 100_000;
vi.setConfig({ testTimeout: TIMEOUT_MS });
const quiet = ["--no-sandbox", "--disable-gpu", "--disable-background-networking", "--disable-component-update"];

/** Runs in the page. It doubles the prices that it reads, and closes the channel that it writes. */
const DOUBLE = `async ([source, sink]) => {
	const { channel } = await import(new URL("/channel.mjs", source.replace("ws:", "http:")));
	const chosen = { from: "start", where: { id: { min: 20n } } };
	const [prices, doubled] = await Promise.all([channel(source, chosen), channel(sink)]);
	for await (const { id, price } of prices.values()) doubled.send({ id, price: 2 * price });
	doubled.close();
}`;

it.for([false, true])(
	"a page reads and writes, and a page of another origin does neither (trace: %s)",
	async (trace, context) => {
		if (!existsSync(CHROMIUM)) context.skip("missing chromium: apt-get install chromium");
		const site = createServer((_, response) => response.end("<title>prices</title>")).listen(0, "127.0.0.1");
		const browser = await chromium.launch({ executablePath: CHROMIUM, args: quiet });
		try {
			await expect.poll(() => site.address()).not.toBeNull();
			const { port } = site.address() as AddressInfo;
			const origins = [`http://localhost:${port}`];
			const open = (address: string) =>
				channel(address, { of: struct({ price: "f32", id: "u64" }), slots: 4, origins, replay: 5, trace });
			const prices = open("ws://127.0.0.1:0/prices");
			await expect.poll(() => prices.address).not.toContain(":0/");
			const doubled = open(prices.address.replace("prices", "doubled"));
			// The page gets the last ones of these.
			for (let id = 0n; id < 25n; id++) {
				await prices.send({ id, price: Number(id) / 4 });
				await prices.receive();
			}
			const sending = (async () => {
				for (let id = 25n; id < 200n; id++) await prices.send({ id, price: Number(id) / 4 });
				prices.close();
			})();
			const page = await browser.newPage();
			const addresses = JSON.stringify([prices.address, doubled.address]);
			await page.goto(`http://127.0.0.1:${port}`);
			await expect(page.evaluate(`(${DOUBLE})(${addresses})`)).rejects.toThrow("Failed to fetch");
			const stranger = `new Promise((end) => { new WebSocket("${prices.address}").onclose = ({ code }) => end(code) })`;
			expect(await page.evaluate(stranger)).toBe(1006);

			await page.goto(`http://localhost:${port}`);
			const working = page.evaluate(`(${DOUBLE})(${addresses})`);
			const received: unknown[] = [];
			for await (const one of doubled.values()) received.push(one);
			expect(received).toEqual(Array.from({ length: 180 }, (_, at) => ({ id: BigInt(20 + at), price: 10 + at / 2 })));
			await Promise.all([working, sending]);
		} finally {
			await browser.close();
			site.close();
		}
	},
);
