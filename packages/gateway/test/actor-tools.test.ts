// Tests that the methods of actors have their limits over MCP too.
import { expect, it } from "vitest";
import { fakeGateway } from "./fake-gateway.js";

async function start(settings: Parameters<typeof fakeGateway>[0]) {
	const fake = await fakeGateway({ actors: { "app/Room": ["say", "visit"] }, authorize: () => "ann", ...settings });
	/** Sends a batch with one call for each argument. */
	const callTools = async (method: string, ...keys: string[]): Promise<string> => {
		const name = `app_Room_${method}`;
		const batch = keys.map((key, id) => ({
			id,
			method: "tools/call",
			params: { name, arguments: { actorKey: "a", key } },
		}));
		return JSON.stringify((await fake.ask("/api/mcp", {}, JSON.stringify(batch))).body);
	};
	return { ...fake, callTools };
}

it("refuses a call beyond maxMessage", async () => {
	const { callTools, call } = await start({ maxMessage: 200 });
	expect(await callTools("say", "a".repeat(200))).toContain("gateway.maxMessage");
	expect(call).not.toHaveBeenCalled();
});

it("counts each call of a batch until the response", async () => {
	const { callTools, call, say } = await start({ maxCalls: 2 });
	call.mockImplementationOnce(() => say() as never);
	expect(await callTools("say", "a", "b")).toContain("gateway.maxCalls");
	expect(await callTools("say", "c", "d")).not.toContain("isError");
});

it("counts a generator as a subscription, and aborts it when the gateway closes", async () => {
	const { callTools, stream, gateway } = await start({ maxSubscriptions: 1 });
	const visit = callTools("visit", "a");
	await expect.poll(() => stream).toHaveBeenCalled();
	expect(await callTools("visit", "b")).toContain("gateway.maxSubscriptions");
	await gateway.close();
	expect(await visit).toContain('"isError":true');
});
