// Tests that `explore` lets go wrong what the declarations of a program allow, at each place, and nothing else.
import { setTimeout as pause } from "node:timers/promises";
import { actor, actorOf, currentTask, distributed, spawnFn } from "skein";
import { durable, step } from "skein/durable";
import { Mutex } from "skein/sync";
import { explore } from "skein/testing";
import { expect, it } from "vitest";

/** Explores until each of `wanted` was seen in some run, and fails if something else is. */
async function sees(wanted: readonly string[], program: (see: (what: string) => void) => Promise<unknown>) {
	const seen = new Set<string>();
	for (let seed = 1; seen.size < wanted.length && seed <= 100; seed += 1)
		await explore(() => program((what) => seen.add(what)), { runs: 10, seed });
	expect([...seen].sort()).toEqual([...wanted].sort());
}

let begun: string[] = [];
const work = async (name: string): Promise<void> => {
	begun.push(name);
	await pause(50);
};
const plain = distributed(() => work("plain"));
const idempotent = distributed({ idempotent: true }, () => work("idempotent"));

it("a function that is marked idempotent runs twice, even without retries, and no other does", () =>
	sees(["idempotent"], async (see) => {
		begun = [];
		await Promise.allSettled([spawnFn(plain), spawnFn(idempotent)]);
		for (const [at, name] of begun.entries()) if (begun.indexOf(name) < at) see(name);
	}));

/** How far the first attempt has come, and whether there was another one. */
let place = "";
let isRepeated = false;
const twoSteps = distributed({ idempotent: true }, async (): Promise<void> => {
	const { attempt } = currentTask();
	isRepeated ||= attempt > 0;
	const at = (here: string): void => {
		if (attempt === 0) place = here;
	};
	for (const name of ["a", "b"]) {
		await step(name, () => at(`in ${name}`));
		at(`behind ${name}`);
		await pause(1);
	}
});

it("a durable run loses its node in each step, and after each", () =>
	sees(["in a", "behind a", "in b", "behind b"], async (see) => {
		[place, isRepeated] = ["", false];
		await (await durable().spawnFn(twoSteps)).result();
		if (isRepeated && place !== "") see(place);
	}));

@actor()
class Tally {
	#count = 0;
	async add(): Promise<number> {
		this.#count += 1;
		return this.#count;
	}
}

it("an actor loses its node between any two messages", () =>
	sees(["before 2", "before 3", "before 4"], async (see) => {
		for (const message of [1, 2, 3, 4]) {
			const end = await actorOf(Tally, "t").add().outcome();
			if (end.status !== "ok") return;
			if (end.value < message) return see(`before ${message}`);
		}
	}));

const hold = distributed({ idempotent: true, retries: 9 }, async (): Promise<boolean> => {
	using guard = await new Mutex(undefined, { name: "stock" }).lock();
	await pause(20_000);
	return guard.lost!.aborted;
});

it("a lock is lost", () =>
	sees(["lost"], async (see) => {
		if (await spawnFn(hold)) see("lost");
	}));
