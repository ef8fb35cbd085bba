/** `skein taint`, `label`, `cordon`, `uncordon` and `drain` change what a running node accepts. */
import { countRemains, describeUnsaved, type Remains, type Unsaved, vacateNode } from "@skein/actors/service";
import {
	type NodeChange,
	type NodeView,
	nearestName,
	parseDuration,
	realClock,
	UNSCHEDULABLE,
	wait,
} from "@skein/kernel";
import type { Runtime } from "@skein/runtime";
import { type AddressedSpawns, callAt } from "@skein/runtime/seam";
import { formatTaint } from "@skein/scheduler";
import { askCluster, CLUSTER_FLAGS } from "./ask-cluster.js";
import { parseFlags, UsageError } from "./parse-flags.js";
import { readLabels, readTaints } from "./placement-arguments.js";
import { print, printError, printJson } from "./terminal.js";

/** Reads the arguments after the node's name. Each command has a function for this. */
type Read = (words: readonly string[], usage: string) => Partial<NodeChange>;

export const taintCommand = command(
	"taint <node> key=value:Effect… ; key:Effect- or key- removes a taint",
	(words, usage) => {
		some(words, usage);
		return readTaints(words);
	},
);

export const labelCommand = command("label <node> key=value… ; key- removes a label", (words, usage) => {
	some(words, usage);
	return readLabels(words);
});

export const cordonCommand = command("cordon <node>", (words, usage) => {
	none(words, usage);
	return { addTaints: [{ key: UNSCHEDULABLE, effect: "NoSchedule" }] };
});

export const uncordonCommand = command("uncordon <node>", (words, usage) => {
	none(words, usage);
	return { removeTaints: [{ key: UNSCHEDULABLE }] };
});

function command(form: string, read: Read): (args: string[]) => Promise<number> {
	const usage = `usage: skein ${form} [options]`;
	return async (args) => {
		const { flags, positionals, help } = parseFlags(args, CLUSTER_FLAGS, usage);
		if (help !== undefined) {
			print(help);
			return 0;
		}
		const [name, ...words] = positionals;
		if (name === undefined) throw new UsageError(`missing node name\n${usage}`);
		const change = read(words, usage);
		return askCluster(flags, async ({ runtime, nodes, silence }) => {
			requireNode(name, nodes, silence);
			await runtime.changeNode(name, change);
			const { labels, taints } = runtime.nodes().find((node) => node.name === name)!;
			if (flags.json === true) printJson({ name, labels, taints });
			else {
				const words = Object.entries(labels).map(([key, value]) => `${key}=${value}`);
				print(`${name}: labels ${words.join(",") || "none"}; taints ${taints.map(formatTaint).join(",") || "none"}`);
			}
			return 0;
		});
	};
}

/** @throws UsageError */
function requireNode(name: string, nodes: readonly { readonly name: string }[], silence: string): void {
	const names = nodes.map((node) => node.name);
	if (names.includes(name)) return;
	if (names.length === 0) throw new UsageError(silence);
	const nearest = nearestName(name, names);
	const hint = nearest === undefined ? `; available nodes: ${names.join(", ")}` : `; did you mean "${nearest}"?`;
	throw new UsageError(`no node named "${name}" responded${hint}`);
}

function some(words: readonly string[], usage: string): void {
	if (words.length === 0) throw new UsageError(`nothing to change\n${usage}`);
}

function none(words: readonly string[], usage: string): void {
	if (words.length > 0) throw new UsageError(`unexpected "${words[0]}"\n${usage}`);
}

const FLAGS = {
	grace: {
		type: "string",
		help: "grace period for running calls, which are then stopped, and retried elsewhere if that is safe; default: no limit",
	},
	...CLUSTER_FLAGS,
} as const;

const USAGE = "usage: skein drain <node> [options]";

/** The interval at which to poll the node. It is longer than the interval of the node's load reports. */
const POLL_MS = 100;
/** The timeout for asking the node what still runs there. */
const REQUEST_TIMEOUT_MS = 2_000;
/** The timeout for a request that is not repeated. */
const SLOW_REQUEST_TIMEOUT_MS = 30_000;

/** `skein drain <node>` cordons the node, moves its keyed actors to others, and ends when nothing else runs there any more. */
export async function drainCommand(args: string[]): Promise<number> {
	const { flags, positionals, help } = parseFlags(args, FLAGS, USAGE);
	if (help !== undefined) {
		print(help);
		return 0;
	}
	const [name, ...rest] = positionals;
	if (name === undefined || rest.length > 0) {
		throw new UsageError(`${name === undefined ? "missing node name" : `unexpected "${rest[0]}"`}\n${USAGE}`);
	}
	const grace = flags.grace === undefined ? undefined : parseDuration(flags.grace as string, "--grace");
	return askCluster(flags, async ({ runtime, nodes, silence }) => {
		requireNode(name, nodes, silence);
		await runtime.changeNode(name, { addTaints: [{ key: UNSCHEDULABLE, effect: "NoSchedule" }] });
		const node = new DrainedNode(runtime, name);
		const moved = node.moveActors(grace);
		const isIdle = await node.isIdle(grace);
		// The taint below would end the actors, so it waits for their saves.
		const unsaved = isIdle || (await node.honorsGrace()) ? await moved : undefined;
		if (unsaved !== undefined && unsaved.states > 0) {
			printError(`${name} is not drained, because ${describeUnsaved(unsaved)}`);
			return 1;
		}
		if (!isIdle) {
			await runtime.changeNode(name, { addTaints: [{ key: UNSCHEDULABLE, effect: "NoExecute" }] });
			await node.isIdle(undefined);
		}
		print(describeEnd(name, node.actors));
		return 0;
	});
}

function describeEnd(name: string, actors: number): string {
	if (actors === 0) return `${name} is drained and accepts no new calls; undo this with \`skein uncordon ${name}\``;
	const kept = `${actors} ${actors === 1 ? "actor" : "actors"} that no other node can take`;
	return `${name} accepts no new calls, but still has ${kept}; undo this with \`skein uncordon ${name}\``;
}

class DrainedNode {
	/** The number of keyed actors that stay on the node. */
	actors = 0;
	readonly #runtime: Runtime;
	readonly #name: string;
	#haveActorsMoved = false;

	constructor(runtime: Runtime, name: string) {
		this.#runtime = runtime;
		this.#name = name;
	}

	async moveActors(grace: number | undefined): Promise<Unsaved | undefined> {
		// Nodes older than 0.3.0 cannot do this.
		if (this.#view()?.functions?.has("skein/actors/vacate") === false) return undefined;
		try {
			const unsaved = await this.#calls().spawnFn(vacateNode, grace);
			this.#haveActorsMoved = true;
			return unsaved;
		} catch (error) {
			printError(`could not move the actors of ${this.#name}, if it has any: ${(error as Error).message}`);
			return undefined;
		}
	}

	/** Whether `moveActors` stops waiting for busy actors when the grace period is over. */
	async honorsGrace(): Promise<boolean> {
		const answer = await this.#calls(SLOW_REQUEST_TIMEOUT_MS).spawnFn(countRemains).outcome();
		return answer.status === "ok" && answer.value.honorsGrace === true;
	}

	/** Whether the node stopped running calls, or left, within the time. */
	async isIdle(milliseconds: number | undefined): Promise<boolean> {
		const start = realClock.now();
		for (let idle = false; ; ) {
			const { actors, calls } = await this.#remains();
			this.actors = actors;
			// One check is not enough, because a call that was placed earlier may still have been on its way.
			if (calls <= 0 && idle) return true;
			idle = calls <= 0;
			if (!idle && milliseconds !== undefined && realClock.now() - start >= milliseconds) return false;
			await wait(realClock, POLL_MS);
		}
	}

	/** The load that a node reports includes its actors. Only the node can tell them from its other calls. */
	async #remains(): Promise<Remains> {
		const reported = { actors: 0, calls: this.#view()?.running ?? 0 };
		if (reported.calls === 0 || !this.#haveActorsMoved) return reported;
		const answer = await this.#calls(REQUEST_TIMEOUT_MS).spawnFn(countRemains).outcome();
		// A node that is busy or leaving does not respond. The request is repeated.
		return answer.status === "ok" ? answer.value : reported;
	}

	#view(): NodeView | undefined {
		return this.#runtime.nodes().find(({ name }) => name === this.#name);
	}

	#calls(timeout?: number): AddressedSpawns {
		return callAt({ node: this.#name }, { background: true, ...(timeout && { timeout }) }, this.#runtime.place());
	}
}
