// What a node does about events that fall between the commit of its exchange and the reply, and about exchanges that fail.
import { SkeinError } from "@skein/kernel";
import { expect, it, onTestFinished, vi } from "vitest";
import { SqliteHost } from "../../src/sqlite/sqlite-host.js";
import { until } from "./fake-node.js";
import { simulate } from "./simulate.js";
import { DAY } from "./store-under-test.js";

const LEASE = 10_000;
const OUTAGE = new SkeinError("SKEIN_TRANSPORT_UNREACHABLE", "the server restarts");

function spyOnExchanges() {
	const exchange = vi.spyOn(SqliteHost.prototype, "exchange");
	onTestFinished(() => exchange.mockRestore());
	return exchange;
}

/** Holds the reply to the next exchange. Resolves after its commit, with a function that lets the reply pass. */
function holdNextReply(): Promise<() => void> {
	return new Promise((committed) => {
		const exchange = spyOnExchanges().mockImplementationOnce(async function (this: SqliteHost, sent) {
			exchange.mockRestore();
			const outcome = await this.exchange(sent);
			return new Promise((reply) => committed(() => reply(outcome)));
		});
	});
}

it("a run that is cancelled before its node has learned of the claim is aborted", () =>
	simulate(async (world) => {
		const id = await world.add();
		const [reply, node] = await Promise.all([holdNextReply(), world.node()]);
		await world.store.cancel(id);
		reply();
		await until(() => node.cancels.length > 0);
		expect(node.cancels).toEqual([id]);
	}));

it("a run that is stored while the node learns that there are none is claimed", () =>
	simulate(async (world) => {
		const [reply, node] = await Promise.all([holdNextReply(), world.node()]);
		const id = await world.add();
		reply();
		await world.expectNext(node, id);
	}));

it("each stop waits until the node has got the runs that are being claimed", () =>
	simulate(async (world, pass) => {
		await world.add();
		const [reply, node] = await Promise.all([holdNextReply(), world.node()]);
		const stops = [node.claims.stop(), node.claims.stop()].map((stop) => stop.then(() => node.claimed.length));
		await pass(0);
		reply();
		expect(await Promise.all(stops)).toEqual([1, 1]);
	}));

it("a node whose exchange has failed claims again by itself", () =>
	simulate(async (world, pass) => {
		const id = await world.add();
		const exchange = spyOnExchanges().mockRejectedValueOnce(OUTAGE);
		const node = await world.node();
		await until(() => exchange.mock.settledResults[0]?.type === "rejected");
		await pass(500);
		await world.expectNext(node, id);
	}));

it("a node that could not reach the store gives the others a lease to renew theirs", () =>
	simulate(
		async (world, pass) => {
			const holder = await world.node();
			const { id } = await world.start(holder);
			const other = await world.node();
			holder.freeze();
			await pass(LEASE - 1, other);
			spyOnExchanges().mockRejectedValueOnce(OUTAGE);
			await expect(other.store.setDrained(false)).rejects.toBe(OUTAGE);
			for (let second = 0; second < 9; second += 1) await pass(1_000, other);
			expect(other.claimed).toEqual([]);
			await pass(2_000, other);
			await world.expectNext(other, id);
		},
		DAY,
		LEASE,
	));

it("a node that has released its last run renews no lease", () =>
	simulate(
		async (world, pass) => {
			const node = await world.node();
			await (await world.start(node)).complete();
			await pass(LEASE, node);
			const exchange = spyOnExchanges();
			await pass(LEASE);
			expect(exchange).not.toHaveBeenCalled();
		},
		DAY,
		LEASE,
	));
