/** Learns which code of a class each node has, and when that node started. `outdatedNodes` decides from that. */
import { isClusterNode, type NodeView, wait } from "@skein/kernel";
import type { Runtime } from "@skein/runtime";
import { callAt } from "@skein/runtime/seam";
import { type ActorEntry, learnClass } from "../actor-call.js";
import { outdatedNodes, type Release } from "./outdated-nodes.js";

/** How long the first activation of a class waits for a node's response. A later response counts for later activations. */
const RESPONSE_TIMEOUT_MS = 2_000;
/** After a request has failed, the first activation after this time repeats it, and does not wait for the response. */
const RETRY_DELAY_MS = 5_000;
const QUERY = { timeout: "30s", background: true } as const;

interface ClassReleases {
	/** By instance. */
	readonly asked: Map<string, Promise<unknown>>;
	readonly known: Map<string, Release>;
	readonly failedAt: Map<string, number>;
}

export class Releases {
	readonly #runtime: Runtime;
	readonly #byClass = new Map<string, ClassReleases>();

	constructor(runtime: Runtime) {
		this.#runtime = runtime;
	}

	/** Resolves with the names of the nodes that have an earlier release of the class. Each node is asked until it has responded. */
	async outdated(entry: string, module: string | undefined): Promise<string[]> {
		const nodes = this.#runtime.nodes().filter((node) => isClusterNode(node) && node.silent !== true);
		const releases = this.#byClass.get(entry) ?? { asked: new Map(), known: new Map(), failedAt: new Map() };
		const { asked, known, failedAt } = releases;
		this.#byClass.set(entry, releases);
		const present = new Set(nodes.map(({ instance }) => instance));
		for (const map of [asked, known, failedAt]) for (const node of map.keys()) if (!present.has(node)) map.delete(node);
		// Only threads load the class. A node that would not run it is not asked, so that it need not load it.
		const hosts = nodes.filter(
			({ threads, taints, functions }) => threads > 0 && taints.length === 0 && (functions?.has(entry) ?? true),
		);
		if (hosts.length > 1) {
			const fn = learnClass(entry, module).fn as ActorEntry;
			const now = this.#runtime.clock.now();
			for (const node of hosts) {
				if (!asked.has(node.instance!)) asked.set(node.instance!, this.#ask(node, fn, releases));
				else if (now - (failedAt.get(node.instance!) ?? now) >= RETRY_DELAY_MS) void this.#ask(node, fn, releases);
			}
			await Promise.all(asked.values());
		}
		return outdatedNodes(this.#runtime.nodes(), entry, known);
	}

	#ask({ name, instance = "" }: NodeView, fn: ActorEntry, { asked, known, failedAt }: ClassReleases): Promise<unknown> {
		failedAt.delete(instance);
		const learn = async (): Promise<void> => {
			const outcome = await callAt({ node: name }, QUERY, this.#runtime.place()).spawnFn(fn, ["release"]).outcome();
			// Nodes of 0.3.0 respond with undefined.
			if (outcome.status === "ok" && outcome.value !== undefined) known.set(instance, outcome.value as Release);
			else if (outcome.status === "lost") asked.delete(instance);
			else if (outcome.status !== "ok") failedAt.set(instance, this.#runtime.clock.now());
		};
		return Promise.race([learn(), wait(this.#runtime.clock, RESPONSE_TIMEOUT_MS)]);
	}
}
