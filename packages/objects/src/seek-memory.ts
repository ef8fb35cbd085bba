/**
 * Finds named memory, wherever in the cluster it is, and reads and writes it there.
 *
 * S1  of all callers that want the same name, one at a time looks it up and creates it. The same node gives all of them
 *     their turns.
 * S2  if several nodes have memory with that name, the newest wins.
 * S3  if the newest that anybody knows of is on a node that does not respond, none is created in its place.
 */
import { SkeinError, untilAborted } from "@skein/kernel";
import { callAt, currentService, currentTask, distributed, type NodeService } from "@skein/runtime/seam";
import { HeldCall } from "./held-call.js";
import type { MemoryAddress, MemoryNotes, PersistentMemory } from "./persistent-memory.js";
import { isLost } from "./remote-memory.js";

const origin = { module: import.meta.url, service: "objects" };

/** The part of the service that functions for named memory use. */
export interface MemoryKeeper extends NodeService {
	readonly kept: PersistentMemory;
	readonly notes: MemoryNotes;
	/** By the name of the memory: resolves when everybody who wanted it before has had a turn. */
	readonly turns: Map<string, Promise<void>>;
	keepers(): Keepers;
}

export interface Keepers {
	/** The names of the nodes that may have such memory. All nodes have them in the same order. */
	readonly nodes: readonly string[];
	/** Nodes that others cannot reach, so they must not get any. */
	readonly exclude: readonly string[];
	/** Nodes that may have such memory and do not respond now. */
	readonly silent: readonly string[];
}

/** What a node knows of named memory. */
interface MemoryResponse {
	/** The name that the node has for itself. */
	readonly self: string;
	/** When the memory was created, if the node itself has it. */
	readonly since: number | undefined;
	readonly noted: MemoryAddress | undefined;
}

/** Where named memory is, or where none may be created. */
export interface Sought {
	readonly node?: string;
	readonly exclude?: readonly string[];
}

const TIMEOUT_MS = 10_000;

/** Reports a `Sought`, and lets nobody else create memory with that name as long as the call runs. */
export const seekMemory = distributed(
	{ id: "skein/memory/seek", ...origin },
	async (name: string, isPlaced: boolean): Promise<void> => {
		const task = currentTask();
		const keepers = currentService<MemoryKeeper>().keepers();
		const call = await waitForTurn(name, keepers.nodes);
		try {
			task.report(isPlaced ? {} : await find(name, keepers));
			await untilAborted(task.signal);
		} finally {
			await call.end();
		}
	},
);

/** The first node decides, or the next one if that has just gone. */
async function waitForTurn(name: string, nodes: readonly string[]): Promise<HeldCall> {
	let failure: unknown;
	for (const node of nodes) {
		try {
			return (await HeldCall.start(callAt({ node }, { background: true }).spawnFn(takeTurn, name))).call;
		} catch (error) {
			if (!isLost(error)) throw error;
			failure = error;
		}
	}
	throw failure;
}

/** Reports when it is the caller's turn, which lasts as long as this call runs. */
const takeTurn = distributed({ id: "skein/memory/turn", ...origin }, async (name: string): Promise<void> => {
	const task = currentTask();
	const { turns } = currentService<MemoryKeeper>();
	const left = untilAborted(task.signal);
	const before = turns.get(name);
	const finished = Promise.all([before, left]).then(() => {
		if (turns.get(name) === finished) turns.delete(name);
	});
	turns.set(name, finished);
	await Promise.race([before, left]);
	task.report(task.node);
	await left;
});

const askForMemory = distributed(
	{ id: "skein/memory/ask", ...origin },
	async (name: string): Promise<MemoryResponse> => {
		const { kept, notes } = currentService<MemoryKeeper>();
		return { self: currentTask().node, since: (await kept.find(name))?.since, noted: await notes.read(name) };
	},
);

async function find(name: string, { nodes, exclude, silent: before }: Keepers): Promise<Sought> {
	const silent = [...before];
	const requests = nodes.map(async (node) => {
		try {
			return [{ node, ...(await callAt({ node }, { timeout: TIMEOUT_MS }).spawnFn(askForMemory, name)) }];
		} catch {
			silent.push(node);
			return [];
		}
	});
	const responses = (await Promise.all(requests)).flat();
	// S2
	const [newest] = responses.flatMap(({ node, since }) => (since === undefined ? [] : [{ node, since }])).sort(byAge);
	// A note about a node that is there is out of date if the node does not have the memory.
	const [noted] = responses
		.flatMap((response) => response.noted ?? [])
		.filter(({ node }) => !responses.some(({ self }) => self === node))
		.sort(byAge);
	if (newest !== undefined && newest.since >= (noted?.since ?? 0)) return { node: newest.node };
	const away = noted?.node ?? silent[0];
	// S3
	if (away !== undefined) throw memoryAway(name, away);
	return { exclude };
}

/** The newest one first. */
const byAge = (a: { readonly since: number }, b: { readonly since: number }): number => b.since - a.since;

export function memoryAway(name: string, node: string, cause?: unknown): SkeinError {
	const message = `node ${node}, which has or may have the memory "${name}", is not responding; try again when it is back, or allocate new memory on another node: place().onNode(…).allocate(…)`;
	return new SkeinError("SKEIN_MEMORY_AWAY", message, { details: { node }, cause });
}

export interface OpenedMemory extends MemoryAddress {
	readonly byteLength: number;
}

/** Creates the memory if it is not here. */
export const openMemory = distributed(
	{ id: "skein/memory/open", ...origin },
	async (name: string, size: number): Promise<OpenedMemory> => ({
		node: currentTask().node,
		...(await keeper().open(name, size)),
	}),
);

export const readKept = distributed(
	{ id: "skein/memory/read-kept", ...origin },
	(name: string, offset: number, length: number): Promise<Uint8Array> => keeper().read(name, offset, length),
);

export const writeKept = distributed(
	{ id: "skein/memory/write-kept", ...origin },
	(name: string, offset: number, bytes: Uint8Array): Promise<void> => keeper().write(name, offset, bytes),
);

export const removeMemory = distributed(
	{ id: "skein/memory/remove", ...origin },
	(name: string): Promise<void> => keeper().remove(name),
);

/** Notifies all nodes of where the memory is, or that it was freed. One that does not respond in time learns it later. */
export const announceMemory = distributed(
	{ id: "skein/memory/tell", ...origin },
	async (name: string, at: MemoryAddress, isThere: boolean): Promise<void> => {
		const { nodes } = currentService<MemoryKeeper>().keepers();
		await Promise.allSettled(
			nodes.map((node) => callAt({ node }, { timeout: TIMEOUT_MS }).spawnFn(noteMemory, name, at, isThere)),
		);
	},
);

const noteMemory = distributed(
	{ id: "skein/memory/note", ...origin },
	async (name: string, at: MemoryAddress, isThere: boolean): Promise<void> => {
		const { notes } = currentService<MemoryKeeper>();
		await (isThere ? notes.write(name, at) : notes.remove(name, at));
	},
);

const keeper = (): PersistentMemory => currentService<MemoryKeeper>().kept;
