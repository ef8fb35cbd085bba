// Tests that `/ready` reports when a node cannot do its work.
import { once } from "node:events";
import { type AddressInfo, createServer } from "node:net";
import { createRuntime, type Runtime, type SkeinConfig } from "skein";
import type { StateStore } from "skein/extend";
import { expect, it, onTestFinished, vi } from "vitest";

async function start(config: SkeinConfig): Promise<Runtime> {
	const runtime = await createRuntime({ health: "127.0.0.1:0", pool: { threads: 1 }, ...config });
	onTestFinished(() => runtime.shutdown());
	return runtime;
}

async function readiness({ health }: Runtime): Promise<string> {
	const response = await fetch(`${health}/ready`);
	return `${response.status} ${await response.text()}`;
}

const SLOW = { timeout: 30_000 };

it("a node is not ready while it cannot reach its actor store", async () => {
	let isDown = false;
	const store: StateStore = {
		async load() {
			if (isDown) throw new Error("connection reset");
			return undefined;
		},
		save: async () => 1,
		delete: async () => true,
		close: async () => undefined,
	};
	const node = await start({ transport: "memory://with-store", actors: { store } });
	expect(await readiness(node)).toBe("200 ready\n");
	isDown = true;
	await expect.poll(() => readiness(node), SLOW).toBe("503 The node cannot reach its actor store: connection reset\n");
	isDown = false;
	await expect.poll(() => readiness(node), SLOW).toBe("200 ready\n");
});

it("a node is not ready while it cannot reach its workflow store", async () => {
	vi.spyOn(process, "emitWarning").mockReturnValue();
	const server = createServer((socket) => socket.destroy()).listen(0, "127.0.0.1");
	await once(server, "listening");
	onTestFinished(() => void server.close());
	const node = await start({ durable: { server: `nats://127.0.0.1:${(server.address() as AddressInfo).port}` } });
	await expect.poll(() => readiness(node), SLOW).toMatch(/^503 The node cannot reach its workflow store: /);
});
