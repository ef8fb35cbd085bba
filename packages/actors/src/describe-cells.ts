/** The registry of the actors in this thread, and their description for diagnostics. */
import { distributed } from "@skein/registry";
import { findCurrentTask, type RunningTask } from "@skein/runtime/seam";
import type { ActorCell } from "./actor-cell.js";
import { ByClock } from "./by-clock.js";
import { identityOf } from "./identity/identity.js";

export interface CellView {
	/** The id of the actor, which no other one in the cluster has. */
	readonly id: string;
	/** The id of its class. */
	readonly class: string;
	/** The key of a keyed actor. Absent for an actor from `spawnActor`. */
	readonly key?: string;
	/** The name of the node that supervises the actor. */
	readonly home: string;
	/** The number of messages that run or wait. */
	readonly messages: number;
	readonly restarts: number;
}

export interface CellList {
	readonly count: number;
	/** The running and queued messages of all actors. */
	readonly messages: number;
	/** The actors with the most messages, the busiest first. */
	readonly busiest: readonly CellView[];
}

/**
 * The actors are grouped by node, because the nodes of a simulated cluster share this thread. There, each start of a node has a
 * clock of its own, so that it does not find the actors that an earlier start had.
 */
const nodes = new ByClock<NodeCells[]>();

interface NodeCells {
	readonly node: string;
	readonly cells: Map<string, ActorCell>;
}

export function cellsOn({ clock, node }: Pick<RunningTask, "clock" | "node">): Map<string, ActorCell> {
	// The list nearly always has one entry.
	const first = nodes.get(clock)?.[0];
	return first?.node === node ? first.cells : findCells(clock, node);
}

function findCells(clock: RunningTask["clock"], node: string): Map<string, ActorCell> {
	const here = nodes.get(clock) ?? nodes.set(clock, []);
	for (const known of here) if (known.node === node) return known.cells;
	const cells = new CellTable();
	here.push({ node, cells });
	return cells;
}

/** Caches the last actor that was found, because the sender of a direct message looks it up, and then its task does. */
class CellTable extends Map<string, ActorCell> {
	#id = "";
	#cell: ActorCell | undefined;

	override get(id: string): ActorCell | undefined {
		if (id === this.#id) return this.#cell;
		this.#id = id;
		this.#cell = super.get(id);
		return this.#cell;
	}

	override set(id: string, cell: ActorCell): this {
		this.#forget();
		return super.set(id, cell);
	}

	override delete(id: string): boolean {
		this.#forget();
		return super.delete(id);
	}

	override clear(): void {
		this.#forget();
		super.clear();
	}

	#forget(): void {
		this.#id = "";
		this.#cell = undefined;
	}
}

/** The main thread of the node calls this function. A thread that has actors has loaded it already. */
export const describeCells = distributed(
	{ id: "$skein/actors/cells", module: import.meta.url },
	(limit: number): CellList => {
		const cells = [...cellsOn(findCurrentTask()!).values()];
		const busiest = cells.sort((one, other) => other.messages - one.messages).slice(0, limit);
		const messages = cells.reduce((sum, cell) => sum + cell.messages, 0);
		return { count: cells.length, messages, busiest: busiest.map(describe) };
	},
);

function describe({ id, name, generation, messages, stay }: ActorCell): CellView {
	const key = identityOf(id)?.key;
	return {
		id,
		class: name,
		...(key === undefined ? {} : { key }),
		home: stay.home,
		messages,
		restarts: generation - 1,
	};
}
