// Tests what `skein durable` does if its store is unreachable between two of its requests.
import { randomUUID } from "node:crypto";
import { openStore, type RunStore } from "@skein/durable/service";
import { SkeinError } from "@skein/kernel";
import { expect, it, onTestFinished, vi } from "vitest";
import { durableCommand } from "../src/cli/durable-command.js";

const HOUR = 3_600_000;
const ID = "a".repeat(64);
const OUTAGE = new SkeinError("SKEIN_TRANSPORT_UNREACHABLE", "the server restarts");

/** A store with one sleeping run. `methods` are those of all connections, and `run` returns what a command prints. */
async function prepare(
	more = {},
): Promise<{ opened: RunStore; methods: RunStore; run: (...args: string[]) => Promise<unknown[]> }> {
	const store = `memory:${randomUUID()}`;
	const times = { idle: HOUR, lease: HOUR, keep: HOUR };
	const connection = openStore({ server: undefined, store, isChosen: true, login: {}, sync: "normal", ...times });
	onTestFinished(() => connection.close());
	const opened = await connection.use(async (one) => one);
	const head = { function: "shop/sell", key: "17", retries: 0, ...more };
	await opened.add({ id: ID, head, args: new Uint8Array(), delay: HOUR, aliases: [] });
	return {
		opened,
		methods: Object.getPrototypeOf(opened) as RunStore,
		async run(...args) {
			using log = vi.spyOn(console, "log").mockReturnValue();
			await durableCommand([...args, "--store", store]);
			return log.mock.calls.flat();
		},
	};
}

it("cancel reports its own effect after an outage that follows the commit", async () => {
	const { methods, run } = await prepare();
	const { cancel } = methods;
	using find = vi.spyOn(methods, "find");
	using _ = vi.spyOn(methods, "cancel").mockImplementationOnce(function (this: RunStore, id) {
		find.mockRejectedValueOnce(OUTAGE);
		return cancel.call(this, id);
	});
	expect(await run("cancel", ID)).toEqual([`${ID}: cancelled`]);
});

it("retry --step resumes the run after an outage that follows the removal of the step's errors", async () => {
	const { methods, run } = await prepare();
	using _step = vi.spyOn(methods, "retryStep").mockResolvedValueOnce(true);
	using _retry = vi.spyOn(methods, "retry").mockRejectedValueOnce(OUTAGE);
	expect(await run("retry", ID, "--step", "charge")).toEqual([`${ID}: retry scheduled`]);
});

it("retry --step says that it has removed the errors of a run that has then changed", async () => {
	const { opened, methods, run } = await prepare();
	using _ = vi.spyOn(methods, "retryStep").mockImplementationOnce((id) => opened.cancel(id));
	await expect(run("retry", ID, "--step", "charge")).rejects.toThrow(/"charge" were removed, but .* is cancelled/);
});

it("retry triggers a schedule once after an outage that follows the commit", async () => {
	const { opened, methods, run } = await prepare({ cron: { expression: "0 0 1 1 *", timeZone: "UTC", missed: "run" } });
	const { retry } = methods;
	using _ = vi.spyOn(methods, "retry").mockImplementationOnce(async function (this: RunStore, ...values) {
		await retry.apply(this, values);
		const triggered = Date.now();
		await vi.waitUntil(() => Date.now() > triggered, { interval: 1 });
		throw OUTAGE;
	});
	await run("retry", ID);
	expect(await opened.count()).toMatchObject({ waiting: 1, sleeping: 1 });
});
