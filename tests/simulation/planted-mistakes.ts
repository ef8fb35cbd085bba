/** Programs with a mistake that users make, and the same programs without it. `planted-mistakes.test.ts` explores them. */
import { actor, actorOf, actorState, distributed, isSkeinError, spawnFn } from "skein";
import { durable, sleep, step } from "skein/durable";
import { Mutex } from "skein/sync";
import type { World } from "skein/testing";
import { expect } from "vitest";

/** Whether the programs make their mistakes. */
let isWrong = false;

interface Outside {
	charge(order: string, key?: string): Promise<unknown>;
	refund(order: string): Promise<unknown>;
	reserve(order: string): Promise<unknown>;
	read(name: string): Promise<number>;
	write(name: string, value: number): Promise<unknown>;
	/** Writes only if nobody has written since, as databases can do it. */
	swap(name: string, before: number, value: number): Promise<boolean>;
}
let outside: Outside;

interface State {
	/** What each order has paid. */
	readonly paid: Map<string, number>;
	readonly refunded: Set<string>;
	readonly values: Map<string, number>;
}

/** A bank that knows the keys of payments, a warehouse in which one order cannot be reserved, and a database. */
function connect(world: World): State {
	const state: State = { paid: new Map(), refunded: new Set(), values: new Map() };
	const { paid, refunded, values } = state;
	const keys = new Set<string>();
	const read = (name: string): number => values.get(name) ?? 0;
	outside = world.service("outside", {
		charge: async (order: string, key?: string) => {
			if (key !== undefined && keys.has(key)) return;
			if (key !== undefined) keys.add(key);
			paid.set(order, (paid.get(order) ?? 0) + 1);
		},
		refund: async (order: string) => void refunded.add(order),
		reserve: async (order: string) => {
			if (order === "sold out") throw new Error("there is none left");
		},
		read: async (name: string) => read(name),
		write: async (name: string, value: number) => void values.set(name, value),
		swap: async (name: string, before: number, value: number) => {
			if (read(name) !== before) return false;
			values.set(name, value);
			return true;
		},
	});
	return state;
}

const sellTea = distributed({ idempotent: true }, async (order: string): Promise<void> => {
	await step("charge", () => outside.charge(order, isWrong ? undefined : order));
});

const chargeAgain = distributed({ idempotent: true, retries: 20 }, async (order: string): Promise<void> => {
	await outside.charge(order, isWrong ? undefined : order);
	await sleep("50ms");
});

const count = distributed({ idempotent: true, retries: 20 }, async (): Promise<void> => {
	for (;;) {
		const before = await outside.read("count");
		if (isWrong) return void (await outside.write("count", before + 1));
		if (await outside.swap("count", before, before + 1)) return;
	}
});

const chargeLater = distributed({ idempotent: true, retries: 20 }, async (order: string): Promise<void> => {
	const charged = outside.charge(order, order);
	if (!isWrong) await charged;
});

const sellOrUndo = distributed({ idempotent: true }, async (order: string): Promise<void> => {
	await step("charge", () => outside.charge(order, order));
	try {
		await step("reserve", () => outside.reserve(order));
	} catch {
		if (!isWrong) await step("refund", () => outside.refund(order));
	}
});

/** Between its two payments, the run has no journal that says which one was made. */
const payTwoBills = distributed({ idempotent: true }, async (order: string): Promise<void> => {
	const number = isWrong ? Math.random() : await step("number", () => Math.random());
	await step("charge", () => outside.charge(order, `${order} ${number}`));
});

@actor()
class TeaStock {
	readonly #sold = actorState(0);
	async sell(): Promise<number> {
		this.#sold.value += 1;
		if (!isWrong) await this.#sold.save();
		return this.#sold.value;
	}
}

const takeOne = distributed({ idempotent: true, retries: 20 }, async (): Promise<void> => {
	for (let isTaken = false; !isTaken;) {
		const { lost, release } = await lockStock();
		const left = await outside.read("left");
		await sleep("1s");
		// The lock may also be lost while the response is on its way, so the database must know what was read.
		if (isWrong) await outside.write("left", left - 1);
		isTaken = isWrong || (!lost.aborted && (await outside.swap("left", left, left - 1)));
		release();
	}
});

async function lockStock() {
	for (;;) {
		try {
			const guard = await new Mutex(undefined, { name: "stock" }).lock();
			return { lost: guard.lost!, release: () => guard[Symbol.dispose]() };
		} catch (error) {
			// A node that is cut off gets no locks.
			if (!isSkeinError(error, "SKEIN_CLUSTER_SPLIT")) throw error;
			await sleep("1s");
		}
	}
}

export interface Mistake {
	readonly name: string;
	readonly program: (world: World) => Promise<void>;
}

export const MISTAKES: readonly Mistake[] = [
	{
		name: "a step that charges again when its node is lost",
		async program(world) {
			const { paid } = connect(world);
			await (await durable({ key: "tea" }).spawnFn(sellTea, "tea")).result();
			expect(paid.get("tea")).toBe(1);
		},
	},
	{
		name: "a call that is retried and charges again",
		async program(world) {
			const { paid } = connect(world);
			await spawnFn(chargeAgain, "tea");
			expect(paid.get("tea")).toBe(1);
		},
	},
	{
		name: "a lost update",
		async program(world) {
			const { values } = connect(world);
			await Promise.all([spawnFn(count), spawnFn(count)]);
			expect(values.get("count")).toBeGreaterThanOrEqual(2);
		},
	},
	{
		name: "a missing await",
		async program(world) {
			const { paid } = connect(world);
			await spawnFn(chargeLater, "tea");
			expect(paid.get("tea")).toBe(1);
		},
	},
	{
		name: "a saga that does not undo",
		async program(world) {
			const { paid, refunded } = connect(world);
			await (await durable({ key: "1" }).spawnFn(sellOrUndo, "sold out")).result();
			expect([paid.get("sold out"), refunded.has("sold out")]).toEqual([1, true]);
		},
	},
	{
		name: "chance outside of a step",
		async program(world) {
			const { paid } = connect(world);
			await (await durable({ key: "tea" }).spawnFn(payTwoBills, "tea")).result();
			expect(paid.get("tea")).toBe(1);
		},
	},
	{
		name: "a state that is not saved",
		async program() {
			const seen: number[] = [];
			for (let sale = 0; sale < 5; sale += 1) {
				await sleep("200ms");
				// A sale whose node is lost may have been saved.
				const { status, value } = (await actorOf(TeaStock, "tea").sell().outcome()) as {
					status: string;
					value?: number;
				};
				if (status === "ok") seen.push(value!);
			}
			expect(seen).toEqual([...new Set(seen)].sort((one, other) => one - other));
		},
	},
	{
		name: "a call without a second try",
		async program(world) {
			const { paid } = connect(world);
			await Promise.all(
				["tea", "milk"].map((order) => (isWrong ? spawnFn(chargeOnce, order) : spawnFn(chargeAgain, order))),
			);
			expect([...paid.values()]).toEqual([1, 1]);
		},
	},
	{
		name: "answers that are taken for the order of the questions",
		async program(world) {
			connect(world);
			const done: string[] = [];
			const orders = ["tea", "milk", "salt"];
			const answers = orders.map(async (order) => {
				await spawnFn(chargeAgain, order);
				done.push(order);
				return order;
			});
			const all = await Promise.all(answers);
			expect(isWrong ? done : all).toEqual(orders);
		},
	},
	{
		name: "a lock that is used after its loss",
		async program(world) {
			const { values } = connect(world);
			values.set("left", 2);
			await Promise.all([spawnFn(takeOne), spawnFn(takeOne)]);
			expect(values.get("left")).toBeLessThanOrEqual(0);
		},
	},
];

const chargeOnce = distributed(async (order: string): Promise<void> => void (await outside.charge(order, order)));

export const setWrong = (value: boolean): void => {
	isWrong = value;
};
