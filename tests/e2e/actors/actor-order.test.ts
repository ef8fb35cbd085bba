// Messages of one caller keep their order, also when one of them carries something that is not ready yet.
import { type ActorRef, actor, currentTask, distributed, spawnActor, stopActor, tell } from "skein";
import { createTestCluster } from "skein/testing";
import { expect, it } from "vitest";
import { Loan } from "../fixtures/value-kinds.js";

@actor()
class Notes {
	readonly #notes: unknown[] = [];
	note(note: unknown): void {
		this.#notes.push(typeof note === "object" ? typeof note : note);
	}
	async *noteAndGive(note: unknown): AsyncGenerator<unknown> {
		this.note(note);
		yield* this.#notes;
	}
	async noteAll(notes: AsyncIterable<unknown>): Promise<void> {
		for await (const note of notes) this.note(note);
	}
	node(): string {
		return currentTask().node;
	}
	notes(): unknown[] {
		return this.#notes;
	}
}

@actor()
class Telling {
	readonly #to: ActorRef<Notes>;
	constructor(to: ActorRef<Notes>) {
		this.#to = to;
	}
	async note(note: unknown): Promise<void> {
		await this.#to.note(note);
	}
	node(): string {
		return currentTask().node;
	}
}

const inCluster = async (test: (notes: ActorRef<Notes>) => Promise<void>): Promise<void> => {
	await using cluster = createTestCluster({ nodes: 2, seed: 3 });
	await cluster.program.run(async () => {
		const notes = spawnActor(Notes);
		await notes.note(0);
		await test(notes);
	});
};

it("a call with a reference to an actor that starts is not overtaken by later ones", () =>
	inCluster(async (notes) => {
		void notes.note(spawnActor(Notes));
		void notes.note(1);
		tell(notes).note({ of: [spawnActor(Notes)] });
		tell(notes).note(2);
		const seen: unknown[] = [];
		for await (const note of notes.noteAndGive(spawnActor(Notes))) seen.push(note);
		expect(seen).toEqual([0, "object", 1, "object", 2, "object"]);
		expect(await notes.notes()).toEqual(seen);
	}));

it("actors that get each other's references while they start do not wait forever", () =>
	inCluster(async (notes) => {
		const [a, b] = [spawnActor(Notes), spawnActor(Notes)];
		await Promise.all([a.note(b), b.note(a), notes.note([a, b]), a.note(1), b.note(1)]);
		expect([await a.notes(), await b.notes()]).toEqual([
			["object", 1],
			["object", 1],
		]);
	}));

it("a call whose arguments take time to read is not overtaken by later ones", () =>
	inCluster(async (notes) => {
		void notes.note(new Loan("lent"));
		void notes.note(1);
		tell(notes).note([new Loan("lent, too")]);
		const failing = notes.note(new Loan("lost"));
		tell(notes).note(2);
		await expect(failing).rejects.toThrow("what was lent is lost");
		expect(await notes.notes()).toEqual([0, "lent", 1, "object", 2]);
		const other = spawnActor(Notes);
		void other.note(new Loan("lent"));
		expect(await other.notes()).toEqual(["lent"]);
	}));

it("an actor that still starts takes a stream", () =>
	inCluster(async () => {
		const notes = spawnActor(Notes);
		async function* give(): AsyncGenerator<number> {
			yield 1;
			yield 2;
		}
		void notes.noteAll(give());
		expect(await notes.notes()).toEqual([1, 2]);
	}));

const noteMany = distributed(async (notes: ActorRef<Notes>): Promise<void> => {
	await Promise.all(Array.from({ length: 50 }, (_, n) => notes.note(n)));
});

it("the calls of a task keep their order, also from a node that does not know the one of the actor yet", async () => {
	await using cluster = createTestCluster({ nodes: 3, seed: 11 });
	await cluster.program.run(async () => {
		const notes = spawnActor(Notes);
		const node = await notes.node();
		const others = cluster.program.nodes().flatMap(({ name }) => (/^node/.test(name) && name !== node ? [name] : []));
		for (const other of others) await cluster.program.place().onNode(other).spawnFn(noteMany, notes);
		const all = Array.from({ length: 50 }, (_, n) => n);
		expect(await notes.notes()).toEqual(others.flatMap(() => all));
	});
});

const noteAndStop = distributed(async (notes: ActorRef<Telling>): Promise<void> => {
	tell(notes).note("before");
	await stopActor(notes, { drain: true });
});

it("a caller that drains an actor has all replies that were asked for before, from any node", async () => {
	await using cluster = createTestCluster({ nodes: 3, seed: 3 });
	await cluster.program.run(async () => {
		const received = spawnActor(Notes);
		const notes = spawnActor(Telling, received);
		const node = await notes.node();
		const other = ["node-1", "node-2", "node-3"].find((name) => name !== node)!;
		cluster.delay(node, other, "1s");
		await cluster.program.place().onNode(other).spawnFn(noteAndStop, notes);
		expect(await received.notes()).toEqual(["before"]);
	});
});
