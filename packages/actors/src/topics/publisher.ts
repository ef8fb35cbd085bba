/** Numbers the values that a node or program publishes, and sends them to all other nodes. A node that is new or back first gets the numbers so far. */
import { BoundedMap, type NodeView } from "@skein/kernel";
import type { Runtime } from "@skein/runtime";
import { type AddressedSpawns, callAt } from "@skein/runtime/seam";
import type { NodeNames } from "../identity/node-names.js";
import { warnOfRefusal } from "../refusals.js";
import { fitsBatch, MAX_TOPIC_BATCH_BYTES, VALUE_OVERHEAD_BYTES } from "./subscriptions.js";
import { announcePositions, deliverValue, FEED_ID, type Position } from "./topic-calls.js";

/** A topic that is evicted starts a new series with its next value. */
const MAX_TOPICS = 10_000;

interface Series {
	readonly id: string;
	readonly startedAt: number;
	sequence: number;
}

/** False for nodes of 0.3.0. */
const takesPositions = ({ functions }: NodeView): boolean => functions?.has(FEED_ID) !== false;

export class Publisher {
	readonly #runtime: Runtime;
	readonly #nodes: NodeNames;
	readonly #series = new BoundedMap<string, Series>(MAX_TOPICS);
	#lastSeries = 0;
	/** The instances of the nodes that were sent all positions so far. */
	#informed = new Set<string | undefined>();

	constructor(runtime: Runtime, nodes: NodeNames) {
		this.#runtime = runtime;
		this.#nodes = nodes;
	}

	/** Returns one promise for each node, which never rejects. */
	send(topic: string, value: Uint8Array): { readonly position: Position; readonly deliveries: Promise<void>[] } {
		if (this.#lastSeries === 0) void this.#watchNodes();
		const others = this.#informOthers();
		const series = this.#series.get(topic) ?? this.#start(topic);
		series.sequence += 1;
		const position = this.#positionOf(series);
		const deliveries = others.map((node) => {
			const more: [Position?] = takesPositions(node) ? [position] : [];
			return this.#call(node, (at) => at.spawnFn(deliverValue, topic, value, ...more).outcome(), topic);
		});
		return { position, deliveries };
	}

	async #watchNodes(): Promise<void> {
		for await (const { kind } of this.#runtime.events())
			if (kind !== "replaced" && kind !== "moved") this.#informOthers();
	}

	/** Returns the other nodes. */
	#informOthers(): NodeView[] {
		const { self } = this.#nodes;
		const members = new Set(this.#nodes.members());
		const others = this.#runtime.nodes().filter(({ instance = "" }) => instance !== self && members.has(instance));
		for (const node of others) {
			if (this.#informed.has(node.instance) || this.#series.size === 0 || !takesPositions(node)) continue;
			for (const batch of this.#batchPositions())
				void this.#call(node, (at) => at.spawnFn(announcePositions, batch).outcome());
		}
		this.#informed = new Set(others.map(({ instance }) => instance));
		return others;
	}

	/** Yields the positions of all topics, in batches that fit into any frame. */
	*#batchPositions(): Generator<(readonly [string, Position])[]> {
		let batch: (readonly [string, Position])[] = [];
		let bytes = 0;
		for (const [topic, series] of this.#series) {
			const length = Buffer.byteLength(topic) + VALUE_OVERHEAD_BYTES;
			if (!fitsBatch(bytes, length, MAX_TOPIC_BATCH_BYTES)) {
				yield batch;
				[batch, bytes] = [[], 0];
			}
			batch.push([topic, this.#positionOf(series)]);
			bytes += length;
		}
		yield batch;
	}

	/** @param topic that of the value, if the call has one */
	async #call(
		node: NodeView,
		call: (at: AddressedSpawns) => Promise<{ readonly status: string; readonly error?: unknown }>,
		topic?: string,
	): Promise<void> {
		const { status, error } = await call(callAt({ node: node.name }, { background: true }, this.#runtime.place()));
		if (status === "lost") this.#informed.delete(node.instance);
		else if (error !== undefined && topic !== undefined) warnOfRefusal(`a value of the topic ${topic}`, error);
	}

	#start(topic: string): Series {
		const series = {
			id: `${this.#nodes.self}/${++this.#lastSeries}`,
			startedAt: this.#runtime.clock.now(),
			sequence: 0,
		};
		this.#series.set(topic, series);
		return series;
	}

	#positionOf({ id, sequence, startedAt }: Series): Position {
		return [id, sequence, Math.ceil(this.#runtime.clock.now() - startedAt)];
	}
}
