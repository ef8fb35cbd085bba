// Tests requests to the server while it cannot be reached.
import { ClosedConnectionError, RequestError, TimeoutError } from "@nats-io/transport-node";
import { SkeinError } from "@skein/kernel";
import { createSeededRandom, createVirtualClock, freePort } from "@skein/testkit";
import { expect, it, vi } from "vitest";
import type { RunStore } from "../src/run-store.js";
import { StoreConnection } from "../src/store-connection.js";

// Nobody listens at this port.
const port = await freePort();
const away = new SkeinError("SKEIN_TRANSPORT_UNREACHABLE", `cannot reach nats://127.0.0.1:${port}`);

function start() {
	const clock = createVirtualClock();
	const queue = { closed: new Promise(() => undefined) };
	const connect = vi.fn((): Promise<RunStore> => Promise.reject(away));
	const server = new StoreConnection({ clock, random: createSeededRandom(1), connect });
	const pass = async (milliseconds: number): Promise<void> => {
		for (let past = 0; past < milliseconds; past += 100) {
			clock.advance(100);
			await new Promise((turn) => setImmediate(turn));
		}
	};
	return { server, pass, comeBack: () => connect.mockResolvedValue(queue as unknown as RunStore) };
}

it("it is asked when the server is back, and the outage is reported once", async () => {
	const warn = vi.spyOn(process, "emitWarning").mockImplementation(() => undefined);
	const { server, pass, comeBack } = start();
	const asked = [1, 2, 3].map((number) => server.use(async () => number));
	await pass(20_000);
	expect(warn.mock.calls.map(([message]) => message)).toEqual([
		`workflows are waiting for their server: ${away.message}`,
	]);
	comeBack();
	await pass(2_000);
	expect(await Promise.all(asked)).toEqual([1, 2, 3]);
	warn.mockRestore();
});

it("a request whose timeout has passed gets the reason", async () => {
	const { server, pass } = start();
	const refused = expect(server.use(async () => 1, 1_000)).rejects.toBe(away);
	await pass(4_000);
	await refused;
});

it("an error about the request itself is reported at once", async () => {
	const { server, comeBack } = start();
	comeBack();
	const wrong = new SkeinError("SKEIN_DURABLE_UNKNOWN", "no run");
	await expect(server.use(() => Promise.reject(wrong))).rejects.toBe(wrong);
});

it("a stop or an abort ends the wait for an unreachable server", async () => {
	const { server, pass } = start();
	const stopping = new AbortController();
	const given = expect(server.use(async () => 1, undefined, stopping.signal)).rejects.toBe(away);
	const stopped = expect(server.use(async () => 1)).rejects.toBe(away);
	await pass(2_000);
	stopping.abort();
	await pass(2_000);
	await given;
	server.stopWaiting();
	await pass(2_000);
	await stopped;
});

it("each outage of a store that stays open is reported once", async () => {
	using warn = vi.spyOn(process, "emitWarning").mockImplementation(() => undefined);
	const { server, pass, comeBack } = start();
	comeBack();
	for (const outages of [1, 2]) {
		const write = vi.fn((): Promise<void> => Promise.reject(away));
		const asked = [server.use(write), server.use(write)];
		await pass(5_000);
		// A response to another request does not end the outage.
		await server.use(async () => undefined);
		await pass(2_000);
		expect(warn).toHaveBeenCalledTimes(outages);
		write.mockResolvedValue();
		await pass(2_000);
		await Promise.all(asked);
	}
});

it.for([TypeError, RangeError, ReferenceError, SyntaxError].map((Kind) => new Kind("wrong")))(
	"a $name fails its request, and is the cause",
	async (cause) => {
		const { server, pass, comeBack } = start();
		comeBack();
		const outcome = server
			.use(vi.fn().mockRejectedValueOnce(cause).mockResolvedValue("retried"))
			.catch((error) => error);
		await pass(1_000);
		const message = expect.stringContaining(`${cause.name}: wrong`);
		expect(await outcome).toMatchObject({ code: "SKEIN_DURABLE_FORMAT", message, cause });
	},
);

it.for([
	new ClosedConnectionError(),
	new TimeoutError(),
	new RequestError("closed", { cause: new TypeError("no socket") }),
])("a $name of the NATS client is an outage", async (error) => {
	const { server, pass, comeBack } = start();
	comeBack();
	const outcome = server.use(vi.fn().mockRejectedValueOnce(error).mockResolvedValue("retried"));
	await pass(1_000);
	expect(await outcome).toBe("retried");
});
