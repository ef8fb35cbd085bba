// Tests that a late message never makes the directory forget a live actor (I5). It would then activate a second one.
import { expect, it } from "vitest";
import { type ActivationAddress, Directory, type DirectoryOptions, type Entry } from "../src/identity/directory.js";
import { ownersAmong } from "../src/identity/node-names.js";

const ON_B: ActivationAddress = { host: "b", key: 0 };
const ON_C: ActivationAddress = { host: "c", key: 0 };
/** Node `a` owns it, whichever of the others are there. */
const ID = [..."klmnopqrstuvwxyz"].find((id) => ownersAmong(["a", "b", "c", "d"])(id) === "a")!;

const turn = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));

function directoryOfA(options: Partial<DirectoryOptions>): Directory {
	return new Directory({
		self: "a",
		members: () => ["a", "b", "c"],
		ask: async () => [],
		hasLeft: async () => false,
		end: () => expect.unreachable(),
		clock: { now: () => 0 },
		...options,
	});
}

const lookUp = async (directory: Directory): Promise<ActivationAddress | undefined> =>
	(await directory.find(ID, undefined, false)).spot;

it("the end of an activation does not remove its successor in the same thread", async () => {
	let isActive = false;
	const directory = directoryOfA({ hasLeft: async () => !isActive });
	const activate = async (): Promise<ActivationAddress> => {
		isActive = true;
		return ON_B;
	};
	await directory.find(ID, activate, false);
	isActive = false;
	await directory.find(ID, activate, true);
	await directory.forget(ID, ON_B);
	expect(await lookUp(directory)).toEqual(ON_B);

	isActive = false;
	await directory.forget(ID, ON_B);
	expect(await lookUp(directory)).toBeUndefined();
});

it("an outdated report does not hide the current one that arrives with it", async () => {
	const directory = directoryOfA({
		ask: async (member) => (member === "a" ? [] : [[ID, { host: member, key: 0 }]]),
		hasLeft: async (_id, { host }) => host === "b",
	});
	expect(await lookUp(directory)).toEqual(ON_C);
});

it("a late response does not remove what another owner has since activated in the same thread", async () => {
	let respond = (_hasLeft: boolean): void => undefined;
	const directory = directoryOfA({
		ask: async (member) => (member === "b" ? [[ID, ON_B]] : []),
		hasLeft: () => new Promise((resolve) => (respond = resolve)),
	});
	const missed = directory.find(ID, undefined, true);
	await turn();
	directory.invalidate();
	await directory.sync();
	respond(true);
	expect((await missed).spot).toEqual(ON_B);
});

it("a report that was requested before a node left does not count for that node's ids", async () => {
	let members = ["a", "b", "c"];
	const requests: ((entries: Entry[]) => void)[] = [];
	const directory = directoryOfA({
		members: () => members,
		ask: async (member) => (member === "b" ? new Promise((resolve) => requests.push(resolve)) : []),
	});
	void directory.sync();
	members = ["a", "b"];
	void directory.sync();
	requests.shift()!([]);
	await turn();
	members = ["a", "b", "d"];
	const found = lookUp(directory);
	await turn();
	for (const respond of requests) respond([[ID, ON_B]]);
	expect(await found).toEqual(ON_B);
});

it("a node whose suspicion overlaps a synchronization is asked once more, also if the directory is invalidated meanwhile", async () => {
	let members = ["a", "b", "c"];
	const [ofB, ofC] = [Promise.withResolvers<Entry[]>(), Promise.withResolvers<Entry[]>()];
	let requests = 0;
	const directory = new Directory({
		self: "a",
		members: () => members,
		clock: { now: () => 0 },
		hasLeft: async () => true,
		end: () => undefined,
		async ask(member) {
			if (member !== "c") return ofB.promise;
			requests += 1;
			return requests === 1 ? ofC.promise : [];
		},
	});
	const synced = directory.sync();
	members = ["a", "b"];
	ofC.reject(new Error("suspected"));
	await turn();
	members = ["a", "b", "c"];
	directory.invalidate();
	ofB.resolve([]);
	await synced;
	expect(requests).toBe(2);
});
