/**
 * Runs tasks, and owns the blocks that they leave on their nodes. `keep()` cannot do that, because it gives one object
 * for each call.
 *
 * B1  a block that was lost or freed is recomputed when a task needs it. One run restores all blocks of its task.
 * B2  blocks of two runs are used together only if both gave the same bytes.
 */
import { isDeepStrictEqual } from "node:util";
import { isSkeinError } from "@skein/kernel";
import { callerOf, openObjectStore, type Placer, place, SharedValue, type StoredObject } from "@skein/runtime/seam";
import { invalid } from "../check-arguments.js";
import { runTask } from "../task/run-task.js";
import type { Block, OfferReport, Task, TaskResult } from "../task/task.js";

/** A task that has this in its arguments gets the block. */
export type BlockReference = Block | SharedValue;

type Taken = TaskResult<Block | StoredObject>;

/** A node may be lost, or begin to drain, while it hands over a block. */
const MAX_ATTEMPTS = 4;

export class JobBlocks {
	readonly #caller = callerOf(place());
	readonly #objects = new Set<StoredObject>();

	own(object: StoredObject): StoredObject {
		this.#objects.add(object);
		return object;
	}

	async run(task: Task<BlockReference>, placer: Placer, attempt = 1): Promise<Taken> {
		const handle = placer.spawnFn(runTask, task as never);
		const outcome = handle.outcome();
		const taken = new Map<string, StoredObject>();
		try {
			for await (const report of handle.progress) {
				const offer = (report as Partial<OfferReport> | undefined)?.["skein.block"];
				if (offer === undefined) continue;
				const store = await openObjectStore();
				taken.set(offer.id, this.own(await store.take({ ...offer, owner: this.#caller.node }, placer)));
			}
		} catch (error) {
			handle.abort();
			await outcome;
			await this.free(taken.values());
			if (attempt === MAX_ATTEMPTS || !isSkeinError(error)) throw error;
			return this.run(task, placer, attempt + 1);
		}
		const result = (await handle) as TaskResult;
		const blocks = result.blocks.map(({ data, ...block }) => ({
			...block,
			data: typeof data === "string" ? taken.get(data)! : data,
		}));
		// The others are from attempts that the runtime has retried.
		for (const { data } of result.blocks) taken.delete(data as string);
		await this.free(taken.values());
		return { ...result, blocks };
	}

	async free(objects: Iterable<StoredObject> = this.#objects): Promise<void> {
		for (const object of objects) {
			this.#objects.delete(object);
			await object.free();
		}
	}
}

/** Runs a task, and runs it again if one of its blocks is needed after it is gone (B1). */
export async function withLineage(run: () => Promise<Taken>): Promise<TaskResult<BlockReference>> {
	const { blocks, ...result } = await run();
	const division = divisionOf(blocks);
	let spares = Promise.resolve(new Map<number, Block | StoredObject>());
	const rerun = async () => {
		const recomputed = (await run()).blocks;
		if (isDeepStrictEqual(divisionOf(recomputed), division))
			return new Map(recomputed.map(({ data }, at) => [at, data]));
		throw invalid("dataset", "a task gave other rows or keys in its second run; make the functions deterministic");
	};
	const recompute = async (at: number): ReturnType<SharedValue["ready"]> => {
		const seen = spares;
		const spare = (await seen).get(at);
		if (spares === seen && (spare === undefined || ("isGone" in spare && spare.isGone))) spares = rerun();
		const unused = await spares;
		const data = unused.get(at)!;
		unused.delete(at);
		return "address" in data ? { object: data } : { object: undefined, value: data, byteLength: data.bytes.length };
	};
	const refer = (object: StoredObject, at: number): SharedValue => {
		// The job stops the task, and reports its error.
		const make = () => ({ name: "a dataset's task", value: recompute(at), wanted() {}, async stop() {} });
		return new SharedValue({ object, recipe: { resources: new Set(), make } });
	};
	return {
		...result,
		blocks: blocks.map(({ data, ...block }, at) => ({ ...block, data: "address" in data ? refer(data, at) : data })),
	};
}

/** A single block has all rows of its task, whatever they are. */
const divisionOf = (blocks: Taken["blocks"]): unknown[] =>
	blocks.map(({ range, count, checksum }) => (blocks.length === 1 ? range : [range, count, checksum]));
