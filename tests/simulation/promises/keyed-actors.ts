/** The promises of docs/ACTOR-SEMANTICS.md about keyed actors while nodes stop, drain, crash and join. */
import { type ActorRef, actor, actorOf, actorState, currentTask, distributed, place, tell } from "skein";
import type { World } from "skein/testing";
import { expect } from "vitest";
import {
	type Change,
	crashAndJoin,
	drain,
	hasJoined,
	NODES,
	pauseUpTo,
	pick,
	stopAndJoin,
	tolerant,
} from "./changes.js";
import { endOf, numbers, type Proofs, pause, until, withoutFaults } from "./notes.js";

const KEYS = ["a", "b", "c"];

/** What the callers of one run share. Only a simulation can do so. */
let run: { isOver: boolean; changedAt: number; readonly outdated: Outdated[]; readonly saved: Map<string, Answer> };

/** Calls `step` until the run is over: often just after a change, and when the rebalancing after a join is due, and else rarely. */
async function repeat(step: (key: string) => unknown): Promise<void> {
	await Promise.all(KEYS.map(step));
	while (!run.isOver) {
		const since = performance.now() - run.changedAt;
		if (since < 60 || Math.abs(since - 2_050) < 50 || Math.random() < 0.005) await step(pick(KEYS));
		await pause(40 * Math.random());
	}
}

/** Makes one or two changes to the cluster while the program and a task on a node that is left alone run `caller`. */
async function duringChanges(
	world: World,
	changes: readonly Change[],
	caller: (name: string) => Promise<unknown[]>,
): Promise<[inProgram: unknown, inTask: unknown]> {
	run = { isOver: false, changedAt: 0, outdated: [], saved: new Map() };
	const spared = pick(NODES);
	const change = async (): Promise<void> => {
		for (const _ of numbers(pick([1, 1, 2]))) {
			await pauseUpTo(500);
			const node = pick(NODES.filter((name) => name !== spared));
			run.changedAt = performance.now();
			await pick(changes)(world, node);
			run.changedAt = performance.now();
			await until(`${node} joins`, () => hasJoined(world, node));
			await pause(Math.random() < 0.7 ? 100 : 2_300);
		}
		run.isOver = true;
	};
	const inTask = endOf(place().onNode(spared).spawnFn(caller, "task"));
	const [inProgram] = await Promise.all([caller("program"), change()]);
	return [inProgram, await inTask];
}

/** Chooses between a reference that is retained, which has the address of an earlier activation, and a new one, which asks the directory. */
function referencesTo<T extends object>(of: new (key: string) => T): (key: string) => ActorRef<T> {
	const kept = new Map(KEYS.map((key) => [key, actorOf(of, key)]));
	return (key) => (Math.random() < 0.5 ? kept.get(key)! : actorOf(of, key));
}

interface Answer {
	readonly count: number;
	readonly node: string;
}

interface Outdated {
	readonly key: string;
	readonly saved: Answer;
	readonly answer: Answer;
}

@actor()
class Counter {
	readonly count = actorState(0);
	async add(): Promise<Answer> {
		await this.count.update((count) => count + 1);
		return this.read();
	}
	read(): Answer {
		return { count: this.count.value, node: currentTask().node };
	}
}

const readAndWrite = distributed(async (_name: string): Promise<unknown[]> => {
	const refOf = referencesTo(Counter);
	const calls: Promise<unknown>[] = [];
	await repeat((key) => calls.push(ask(key, refOf(key), pick([0, 1]))));
	return Promise.all(calls);
});

/** Notes a reply that is older than what was acknowledged before the call. Resolves with false if the call fails. */
async function ask(key: string, counter: ActorRef<Counter>, added: number): Promise<boolean> {
	const saved = run.saved.get(key);
	const outcome = await (added === 1 ? counter.add() : counter.read()).outcome();
	if (outcome.status !== "ok") return false;
	const answer = outcome.value;
	if (saved !== undefined && answer.count < saved.count + added) run.outdated.push({ key, saved, answer });
	if (answer.count > (run.saved.get(key)?.count ?? 0)) run.saved.set(key, answer);
	return true;
}

async function expectNoOutdatedAnswers(world: World): Promise<void> {
	await duringChanges(world, [stopAndJoin, drain, crashAndJoin].map(tolerant), readAndWrite);
	for (const key of KEYS) await until(`${key} answers`, () => ask(key, actorOf(Counter, key), 0));
	// The docs name these exceptions.
	const wasCutOff = ({ node }: Answer): boolean =>
		world.faults().some((fault) => fault.node === node && (fault.kind === "partition" || fault.kind === "freeze"));
	expect(run.outdated.filter(({ saved, answer }) => !wasCutOff(saved) && !wasCutOff(answer))).toEqual([]);
}

type Messages = Record<string, number[]>;

/** The key to which an inbox passes on its messages. They form a ring. */
const nextKey = (key: string): string => KEYS[(KEYS.indexOf(key) + 1) % KEYS.length]!;

/** Its messages do not save, so it depends on the save before a move, and on its disposer when it is idle. */
@actor({ idleTimeout: "1s" })
class Inbox {
	readonly received = actorState<Messages>({});
	readonly #key: string;
	constructor(key: string) {
		this.#key = key;
	}
	async add(sender: string, message: number): Promise<void> {
		this.note(sender, message);
		if (Math.random() < 0.5) await pause(100 * Math.random());
		tell(actorOf(inboxClass, nextKey(this.#key))).note(`${sender} via ${this.#key}`, message);
	}
	note(sender: string, message: number): void {
		this.received.value[sender] = [...(this.received.value[sender] ?? []), message];
	}
	from(sender: string): number[] {
		return this.received.value[sender] ?? [];
	}
	async [Symbol.asyncDispose](): Promise<void> {
		await this.received.save();
		// Meanwhile the tells of two activations of another inbox may wait for this one.
		await pause(pick([0, 100, 300]));
	}
}

/** Its timeout is shorter than many messages take, so ends and activations overlap all the time. */
@actor({ idleTimeout: "20ms" })
class BriefInbox extends Inbox {}

let inboxClass = Inbox;

/** Sends calls and tells without waiting for them. Resolves with what went wrong. */
const sendInOrder = distributed(async (sender: string): Promise<unknown[]> => {
	const refOf = referencesTo(inboxClass);
	const sent = new Map<string, number>();
	const calls: Promise<unknown>[] = [];
	await repeat((key) => {
		for (const _ of numbers(pick([1, 1, 3]))) {
			const message = (sent.get(key) ?? 0) + 1;
			sent.set(key, message);
			if (Math.random() < 0.5) tell(refOf(key)).add(sender, message);
			else calls.push(endOf(refOf(key).add(sender, message)));
		}
	});
	const wrong = [...sent].map(async ([key, count]) => {
		const received = await refOf(key).from(sender);
		if (String(received) !== String(numbers(count))) return `${key} got ${received} of ${count}`;
		const readPassedOn = () => refOf(nextKey(key)).from(`${sender} via ${key}`);
		await until(`the tells of ${key} arrive`, async () => (await readPassedOn()).length >= count);
		const passedOn = await readPassedOn();
		return String(passedOn) === String(received) ? undefined : `${key} passed on ${passedOn} of ${count}`;
	});
	return (await Promise.all([...calls, ...wrong])).filter((end) => end !== undefined);
});

/** Lets the callers start first, so that the inboxes are busy. */
const delayed =
	(change: Change): Change =>
	async (world, node) => {
		await pause(pick([0, 30, 50]));
		run.changedAt = performance.now();
		await change(world, node);
	};

const expectAllInOrder = (of: typeof Inbox) =>
	withoutFaults(async (world) => {
		inboxClass = of;
		expect(await duringChanges(world, [stopAndJoin, drain].map(delayed), sendInOrder)).toEqual([[], []]);
	});

export const KEYED_ACTOR_PROOFS: Proofs = {
	"No outdated answers": expectNoOutdatedAnswers,
	"Planned moves": expectAllInOrder(Inbox),
	"Planned moves: a short idle timeout": expectAllInOrder(BriefInbox),
};
