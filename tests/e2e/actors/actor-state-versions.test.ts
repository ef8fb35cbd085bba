// Tests states whose shape changes between releases. `release` stands for the code that the simulated nodes have.
import { type ActorStateOptions, actor, actorOf, actorState, currentTask, stopActor } from "skein";
import { createTestCluster } from "skein/testing";
import { expect, it } from "vitest";

interface Account {
	balance: number;
	bookings?: number[];
}

let release: ActorStateOptions<Account> = {};
const migrations: number[] = [];
const SECOND: ActorStateOptions<Account> = {
	version: 2,
	migrate(old, from) {
		migrations.push(from);
		return { ...old, bookings: [] };
	},
};

@actor()
class OneState {
	readonly account = actorState<Account>({ balance: 0 }, release);
	async pay(amount: number): Promise<void> {
		await this.account.update((account) => {
			account.balance += amount;
			account.bookings?.push(amount);
			if (account.balance < 0) throw new RangeError("not enough money");
		});
	}
	read(): Account {
		return this.account.value;
	}
}

/** Its constructor reads the state, which has a name in the store. */
@actor()
class TwoStates extends OneState {
	readonly note = actorState("none");
	readonly first = this.account.value;
}

/** It never reads the state that it saves. */
@actor()
class BlindWriter {
	async overwrite(): Promise<void> {
		const account = actorState<Account>({ balance: 0 }, release);
		account.value = { balance: 1 };
		await account.save();
	}
}

async function deploy(of: new () => object, options: ActorStateOptions<Account>): Promise<void> {
	await stopActor(actorOf(of, "ann"));
	release = options;
	migrations.length = 0;
}

it.for([
	["a single state", OneState],
	["one of two states", TwoStates],
] as const)("%s is migrated once, and an earlier release leaves it alone", async ([, of]) => {
	await using cluster = createTestCluster({ nodes: 1 });
	await cluster.program.run(async () => {
		const ann = actorOf(of, "ann");
		await deploy(of, {});
		await ann.pay(10);
		await deploy(of, SECOND);
		await expect(ann.pay(-50)).rejects.toThrow("not enough money");
		await ann.pay(-1);
		expect([await ann.read(), migrations]).toEqual([{ balance: 9, bookings: [-1] }, [1]]);
		await deploy(of, {});
		await expect(ann.pay(5)).rejects.toMatchObject({
			code: "SKEIN_ACTOR_STATE_FORMAT",
			message: expect.stringContaining("is stored with version 2, but this release of the program has version 1"),
		});
		await deploy(of, SECOND);
		expect([await ann.read(), migrations]).toEqual([{ balance: 9, bookings: [-1] }, []]);
	});
});

it("a state that a method declares does not overwrite a later version", async () => {
	await using cluster = createTestCluster({ nodes: 1 });
	await cluster.program.run(async () => {
		await deploy(BlindWriter, SECOND);
		await actorOf(BlindWriter, "ann").overwrite();
		await deploy(BlindWriter, {});
		await expect(actorOf(BlindWriter, "ann").overwrite()).rejects.toThrow("is stored with version 2");
	});
});

it("a migration that is missing, fails or is asynchronous leaves the stored state as it is", async () => {
	await using cluster = createTestCluster({ nodes: 1 });
	await cluster.program.run(async () => {
		const ann = actorOf(OneState, "ann");
		await deploy(OneState, {});
		await ann.pay(10);
		const cases = [
			[undefined, "version 2 has no migrate function"],
			[() => JSON.parse("{"), "its migration to version 2 failed"],
			[() => Promise.reject(new Error("late")), "migrate must be synchronous"],
		] as const;
		for (const [migrate, message] of cases) {
			await deploy(OneState, { version: 2, migrate } as never);
			await expect(ann.pay(1)).rejects.toThrow(message);
		}
		await deploy(OneState, { version: 3, migrate: (old) => void Object.assign(old, { bookings: [10] }) });
		expect(await ann.read()).toEqual({ balance: 10, bookings: [10] });
	});
});

it("options that cannot work are rejected", () => {
	for (const version of [0, 1.5, "2"]) expect(() => actorState(0, { version } as never)).toThrow("an integer from 1");
	expect(() => actorState(0, { migrate: () => 1 })).toThrow("migrate would never run");
});

/** Only node-3 has version 2 of the state. */
@actor()
class Mixed {
	readonly account = actorState<Account>(
		{ balance: 0 },
		release.version === 2 || currentTask().node === "node-3" ? SECOND : {},
	);
	async save(): Promise<string> {
		await this.account.save();
		return currentTask().node;
	}
}

it("an actor with a later state is activated on the node that can read it", async () => {
	await using cluster = createTestCluster({ nodes: 3 });
	await cluster.program.run(async () => {
		const all = ["a", "b", "c", "d", "e", "f"].map((key) => actorOf(Mixed, key));
		release = SECOND;
		expect(new Set(await Promise.all(all.map((one) => one.save()))).size).toBeGreaterThan(1);
		await Promise.all(all.map((one) => stopActor(one)));
		release = {};
		expect(new Set(await Promise.all(all.map((one) => one.save())))).toEqual(new Set(["node-3"]));
	});
});
