/** The service by which nodes ask each other to explain a task, or to change labels and taints. `ControlHandler` handles the requests. */
import type { NodeChange } from "@skein/kernel";
import { distributed } from "@skein/registry";
import type { AddressedSpawns } from "../place/placer.js";
import { currentService } from "../service/current-service.js";
import type { ServiceOf } from "../service/node-service.js";

/** The part of the node that handles the requests. */
export interface ControlRequests {
	/** @param by the name of the node that asks for it, as it says itself */
	change(change: NodeChange, by?: string): void;
	/**
	 * Resolves with JSON, which is empty if nobody knows the task. `known` has the names of the nodes that are asked by
	 * others.
	 */
	explainFor(task: string, known: readonly string[], relayed: boolean): Promise<string>;
	/** Says how many calls the node has read from the link whose first call was this task. */
	callsRead(first: string): number;
	/** Says which of these calls have not started, and never will, by their ids. */
	callsUnbegun(first: string): readonly number[];
}

const service = "skein.node";
const own = { module: import.meta.url, service };

export class NodeControl implements ServiceOf<never> {
	readonly name: string = service;
	readonly functions: readonly string[] = [
		"$skein/changeNode",
		"$skein/explainTask",
		"$skein/callsRead",
		"$skein/callsUnbegun",
	];
	readonly runsOn = "main";
	readonly module: string = import.meta.url;
	readonly handlers: () => ControlRequests;

	constructor(handlers: () => ControlRequests) {
		this.handlers = handlers;
	}

	start(): void {}
	async drain(): Promise<void> {}
	async close(): Promise<void> {}
}

const handlers = (): ControlRequests => currentService<NodeControl>().handlers();

const changeNode = distributed({ id: "$skein/changeNode", ...own }, (change: NodeChange, by?: string): void =>
	handlers().change(change, by),
);

const explainTask = distributed(
	{ id: "$skein/explainTask", ...own },
	(task: string, known: readonly string[], relayed: boolean): Promise<string> =>
		handlers().explainFor(task, known, relayed),
);

const callsRead = distributed({ id: "$skein/callsRead", ...own }, (first: string): number =>
	handlers().callsRead(first),
);

const callsUnbegun = distributed({ id: "$skein/callsUnbegun", ...own }, (first: string): readonly number[] =>
	handlers().callsUnbegun(first),
);

/** Whether the node handles such calls. Nodes older than 0.2.0 are asked by control messages. */
export const handlesControlCalls = (offers: (id: string) => unknown): boolean =>
	offers("$skein/explainTask") !== undefined;

/** The client of this service on one node. */
export interface ControlClient {
	change(change: NodeChange, by?: string): PromiseLike<void>;
	explain(task: string, known: readonly string[], relayed: boolean): PromiseLike<string>;
	callsRead(first: string): PromiseLike<number>;
	callsUnbegun(first: string): PromiseLike<readonly number[]>;
}

export const createControlClient = (node: AddressedSpawns): ControlClient => ({
	change: (change, by) => node.spawnFn(changeNode, change, by),
	explain: (task, known, relayed) => node.spawnFn(explainTask, task, known, relayed),
	callsRead: (first) => node.spawnFn(callsRead, first),
	callsUnbegun: (first) => node.spawnFn(callsUnbegun, first),
});
