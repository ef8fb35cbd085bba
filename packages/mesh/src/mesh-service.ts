/** What a node does for jobs: it takes batches from neighbours, and starts the jobs of its own program. */
import { realClock, realRandom, SkeinError } from "@skein/kernel";
import { type AnyFunction, findFunctionById, nameFunctions } from "@skein/registry";
import { type Runtime, spawnFn } from "@skein/runtime";
import {
	callAt,
	currentCaller,
	currentService,
	currentTask,
	distributed,
	type NodeService,
	serviceFunctions,
} from "@skein/runtime/seam";
import type { Batch, JobFunctions, Part } from "./batch.js";
import { type BatchHost, BatchSpread, type Work } from "./batch-spread.js";
import { MeshNode, type MeshView, WorkFlow } from "./mesh-node.js";
import { Neighbours, takesWork } from "./neighbours.js";
import { KnownData, PieceData, packBatch, type SentBatch, unpackBatch } from "./sent-batch.js";

/** How many pieces may be in flight for each thread, so that the next one is ready when one ends. */
const PIECES_PER_THREAD = 2;
/** For this long after its first job, a node with too few neighbours for a vote waits for more. */
const SETTLING_MS = 2_000;
/** How long a neighbour may take to say how much work it has. */
const TIMEOUT = "1s";

export class MeshService implements NodeService {
	readonly name = "mesh";
	readonly functions = serviceFunctions.mesh;
	readonly runsOn = "main";
	readonly module = import.meta.url;
	readonly #neighbours = new Neighbours(realRandom, realClock, () => this.#runtime!.nodes());
	readonly #flow = new WorkFlow(realClock, {
		neighbours: () => this.#neighbours.names,
		requestLevel: (name, onLevel) => void this.#requestLevel(name).then(onLevel),
	});
	#runtime: Runtime | undefined;
	#settledAt = 0;
	node = new MeshNode(0);
	readonly known = new KnownData(realClock);
	readonly #isWrong: () => boolean;
	/** The result of the piece before, which a node that calculates wrongly gives instead of the right one. */
	#before: unknown;

	/** `isWrong` says whether the node calculates wrongly at the moment, to test jobs. Default: never. */
	constructor(isWrong = () => false) {
		this.#isWrong = isWrong;
	}

	start(runtime: Runtime): void {
		this.#runtime = runtime;
		this.#settledAt = realClock.now() + SETTLING_MS;
		const capacity = (runtime.nodes()[0]?.threads ?? 0) * PIECES_PER_THREAD;
		this.node = new MeshNode(capacity, () => this.#flow.start(this.node));
	}

	/** How many pieces this node has not done. The result is undefined if it takes none. */
	get level(): number | undefined {
		const [here] = this.#runtime!.nodes();
		return here !== undefined && takesWork(here) ? this.node.level : undefined;
	}

	/** The node asks for itself and for all of its jobs, so the call does not end with one of them. */
	async #requestLevel(name: string): Promise<number | undefined> {
		const requestedAt = realClock.now();
		const calls = callAt({ node: name }, { timeout: TIMEOUT, background: true }, this.#runtime!.place());
		const level = await Promise.resolve(calls.spawnFn(levelHere)).catch(() => undefined);
		if (level === undefined) this.#neighbours.lose(name);
		else this.#neighbours.note(name, realClock.now() - requestedAt);
		return level;
	}

	/** This must be called in the task of a batch, so that the calls which it makes end with it. */
	hostOf(job: JobFunctions): BatchHost {
		const caller = currentCaller();
		for (const id of [job.work, job.merge]) caller.checkCall(id);
		const name = currentTask().node;
		const here = callAt({ node: name });
		const [work, merge] = [functionOf(job.work), functionOf(job.merge)];
		// A program without threads can run only what its services handle.
		const mergesHere = this.node.hasThreads || findFunctionById(job.merge)?.service !== undefined;
		return {
			name,
			node: this.node,
			clock: realClock,
			settledAt: this.#settledAt,
			work: (data) => this.#maybeWrong(here.spawnFn(work, (data as PieceData).value)),
			merge: (one, other) => (mergesHere ? here.spawnFn(merge, one, other) : spawnFn(merge, one, other)),
			neighbours: () => this.#neighbours.names,
			give: (to, batch) => lateStream(giveTo(to, job, batch)),
			requestVote: (from, data) => callAt({ node: from }).spawnFn(voteHere, job, (data as PieceData).value),
		};
	}

	#maybeWrong(right: Work): Work {
		if (!this.#isWrong()) return right;
		const result = right.then((value) => {
			const before = this.#before ?? value;
			this.#before = value;
			return before;
		});
		// biome-ignore lint/suspicious/noThenProperty: a call is a promise that can be aborted.
		return { then: result.then.bind(result), abort: () => right.abort() } as Work;
	}

	/** Nobody has to wait here: if a result has not arrived, other nodes do its pieces again. */
	async drain(): Promise<void> {}

	async close(): Promise<void> {
		this.known.clear();
	}
}

const origin = { module: import.meta.url, service: "mesh" };

/** Runs the whole job for the program of this node. */
export const startJob = distributed(
	{ id: "skein/mesh/start", ...origin },
	async (job: JobFunctions, pieces: readonly unknown[], energy: number, replicas: number): Promise<Part> => {
		const batch = { pieces: pieces.map((data, number) => ({ number, data: new PieceData(data) })), energy, replicas };
		const spread = new BatchSpread(batch, currentService<MeshService>().hostOf(job), true);
		for await (const part of spread.parts()) return part;
		throw new SkeinError("SKEIN_MESH_INVALID", "the job has no pieces");
	},
);

const spreadBatch = distributed(
	{ id: "skein/mesh/spread", ...origin },
	async function* (job: JobFunctions, batch: SentBatch): AsyncGenerator<Part, void, undefined> {
		const service = currentService<MeshService>();
		yield* new BatchSpread(unpackBatch(batch, service.known), service.hostOf(job)).parts();
	},
);

/** Returns those of the names whose values this node has. */
const knownHere = distributed({ id: "skein/mesh/known", ...origin }, (names: readonly string[]): string[] => {
	const { known } = currentService<MeshService>();
	return names.filter((name) => known.find(name) !== undefined);
});

async function giveTo(node: string, job: JobFunctions, batch: Batch): Promise<AsyncIterableIterator<Part>> {
	const findKnown = (names: readonly string[]): Promise<readonly string[] | undefined> =>
		Promise.resolve(callAt({ node }, { timeout: TIMEOUT }).spawnFn(knownHere, names)).catch(() => undefined);
	return callAt({ node }).spawnStream(spreadBatch, job, await packBatch(batch, findKnown));
}

/** Does not wait for a slot as pieces do: if it did, two nodes could wait for each other's votes forever. */
const voteHere = distributed(
	{ id: "skein/mesh/vote", ...origin },
	async (job: JobFunctions, data: unknown): Promise<unknown> => {
		const service = currentService<MeshService>();
		service.node.add(1);
		try {
			return await service.hostOf(job).work(new PieceData(data));
		} finally {
			service.node.add(-1);
		}
	},
);

const levelHere = distributed(
	{ id: "skein/mesh/level", ...origin },
	(): number | undefined => currentService<MeshService>().level,
);

/** For people who inspect the mesh. */
export const inspectMesh = distributed(
	{ id: "$skein/mesh", ...origin },
	(): MeshView => currentService<MeshService>().node.view,
);

/** @throws SKEIN_FUNCTION_UNKNOWN if this node was started without the module of the function */
function functionOf(id: string): AnyFunction {
	if (findFunctionById(id) === undefined) nameFunctions();
	const known = findFunctionById(id);
	if (known !== undefined) return known.fn;
	throw new SkeinError("SKEIN_FUNCTION_UNKNOWN", `${currentTask().node} does not have the function ${id}`);
}

/** Reads a stream that does not exist yet. Unlike an async generator, it can be ended while a value is waited for. */
function lateStream<T>(stream: Promise<AsyncIterableIterator<T>>): AsyncIterableIterator<T> {
	return {
		[Symbol.asyncIterator]() {
			return this;
		},
		next: async () => (await stream).next(),
		return: async () => (await (await stream).return?.()) ?? { done: true, value: undefined },
	};
}
