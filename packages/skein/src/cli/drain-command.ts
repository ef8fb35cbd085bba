/** `skein drain <node>` cordons the node, moves its actors to others, and ends when nothing else runs there any more. */
import {
	type ActorView,
	countRemains,
	describeUnsaved,
	listActors,
	type Remains,
	stopForEviction,
	type Unsaved,
	vacateNode,
} from "@skein/actors/service";
import { type NodeView, parseDuration, realClock, UNSCHEDULABLE, wait } from "@skein/kernel";
import type { Runtime } from "@skein/runtime";
import { type AddressedSpawns, callAt } from "@skein/runtime/seam";
import { askCluster, JOIN_FLAGS } from "./ask-cluster.js";
import { requireNode } from "./change-commands.js";
import { reportIgnored } from "./ignored-arguments.js";
import { parseFlags, UsageError } from "./parse-flags.js";
import { print, printError } from "./terminal.js";

const FLAGS = {
	grace: {
		type: "string",
		help: "grace period for running calls, which are then stopped, and retried elsewhere if that is safe; default: no limit",
	},
	...JOIN_FLAGS,
	json: { type: "boolean", help: "has no effect" },
} as const;

const USAGE = "usage: skein drain <node> [options]";

/** The interval at which to poll the node. It is longer than the interval of the node's load reports. */
const POLL_MS = 100;
/** The timeout for asking the node what still runs there. */
const REQUEST_TIMEOUT_MS = 2_000;
/** The timeout for a request that is not repeated. */
const SLOW_REQUEST_TIMEOUT_MS = 30_000;

/** Returns the exit code, which is 1 if the drain has lost data or cannot be confirmed. */
export async function drainCommand(args: string[]): Promise<number> {
	const parsed = parseFlags(args, FLAGS, USAGE);
	const { flags, positionals } = parsed;
	const [name, ...rest] = positionals;
	if (name === undefined || rest.length > 0) {
		throw new UsageError(`${name === undefined ? "missing node name" : `unexpected "${rest[0]}"`}\n${USAGE}`);
	}
	reportIgnored("drain", parsed, { flags: ["grace", ...Object.keys(JOIN_FLAGS)] });
	const grace = flags.grace === undefined ? undefined : parseDuration(flags.grace as string, "--grace");
	return askCluster(flags, async ({ runtime, nodes, silence }) => {
		requireNode(name, nodes, silence);
		let isLost = false;
		void (async () => {
			for await (const event of runtime.events()) isLost ||= event.kind === "lost" && event.node === name;
		})();
		await runtime.changeNode(name, { addTaints: [{ key: UNSCHEDULABLE, effect: "NoSchedule" }] });
		const node = new DrainedNode(runtime, name);
		const moved = node.moveActors(grace);
		const explained = moved.then(() => node.explainWait(grace));
		const isIdle = await node.isIdle(grace);
		// The taint below would end the actors, so it waits for their saves.
		const unsaved = isIdle || (await node.honorsGrace()) ? await moved : undefined;
		if (unsaved !== undefined && unsaved.states > 0) {
			printError(`${name} is not drained, because ${describeUnsaved(unsaved)}`);
			return 1;
		}
		if (unsaved !== undefined) await explained;
		const failure = isIdle ? undefined : await node.evict();
		if (failure !== undefined) {
			printError(failure);
			return 1;
		}
		if (node.hasDroppedTells) return 1;
		if (isLost) {
			printError(`${name} may not be drained, because the connection to it was lost; drain it again`);
			return 1;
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

const count = (number: number, what: string): string => `${number} ${what}${number === 1 ? "" : "s"}`;

/** Undefined if nothing is lost. */
function describeLoss({ tells = 0, states, isPartial }: Unsaved): string | undefined {
	const losses = [
		tells > 0 && count(tells, "queued tell"),
		states > 0 && `the unsaved changes of ${count(states, "actor")}`,
		isPartial === true && "any messages and changes in a thread that did not respond",
	];
	return losses.filter(Boolean).join(", and ") || undefined;
}

class DrainedNode {
	/** The number of keyed actors that stay on the node. */
	actors = 0;
	/** True if moving the actors has lost messages. This has been printed. */
	hasDroppedTells = false;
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
			for (const problem of unsaved?.problems ?? []) printError(problem);
			const loss = unsaved?.dropped && describeLoss(unsaved.dropped);
			this.hasDroppedTells = loss !== undefined;
			if (loss !== undefined)
				printError(
					`supervisors restarted the siblings of actors on ${this.#name}, and killed those that exceeded their \`shutdown\` time. This dropped ${loss}`,
				);
			return unsaved;
		} catch (error) {
			printError(`could not move the actors of ${this.#name}, if it has any: ${(error as Error).message}`);
			return undefined;
		}
	}

	/** Names the spawned actors that have not moved, because they may never end by themselves. */
	async explainWait(grace: number | undefined): Promise<void> {
		const spawned = this.#haveActorsMoved ? await this.#listSpawned() : [];
		if (spawned.length === 0) return;
		const classes = [...new Set(spawned.map((actor) => actor.class))].join(", ");
		const why = this.#canMoveSpawned
			? "An actor moves after its queued messages, and only if it has `restart` or a supervisor, and another node takes it"
			: "Its release of Skein moves them only at SIGTERM";
		const end = grace === undefined ? "Stop them, or use --grace" : "They are stopped after the grace period";
		printError(`waiting for spawned actors on ${this.#name} (${classes}). ${why}. ${end}`);
	}

	/** Stops what is left after the grace period. Resolves with a message if that is not a success. */
	async evict(): Promise<string | undefined> {
		const name = this.#name;
		let loss: string | undefined;
		if (this.#canMoveSpawned) {
			const left = await this.#calls(SLOW_REQUEST_TIMEOUT_MS).spawnFn(stopForEviction).outcome();
			// The node may have stopped meanwhile.
			if (this.#view() === undefined) return undefined;
			if (left.status === "ok") loss = describeLoss(left.value);
			else if ((await this.#listSpawned()).length > 0) loss = describeLoss({ states: 0, isPartial: true });
		} else if ((await this.#listSpawned()).some(({ messages }) => messages > 1))
			return `${name} is not drained, because its spawned actors have queued messages. Stop it with SIGTERM, which lets them handle these`;
		const { calls } = await this.#remains();
		if (calls > 0)
			printError(
				`the grace period is over; stopping ${count(calls, "call")} on ${name}. Those that are not idempotent are lost`,
			);
		await this.#runtime.changeNode(name, { addTaints: [{ key: UNSCHEDULABLE, effect: "NoExecute" }] });
		await this.isIdle(undefined);
		return loss && `the grace period was over, so the actors on ${name} were evicted. This dropped ${loss}`;
	}

	/** Nodes older than 0.4.0 cannot. */
	get #canMoveSpawned(): boolean {
		return this.#view()?.functions?.has("skein/actors/movable") !== false;
	}

	/** The busiest ones of each thread. Empty if the node does not say. */
	async #listSpawned(): Promise<readonly ActorView[]> {
		const list = await this.#calls(SLOW_REQUEST_TIMEOUT_MS).spawnFn(listActors).outcome();
		return list.status === "ok" ? list.value.actors.filter(({ key }) => key === undefined) : [];
	}

	/** Whether `moveActors` stops waiting for busy actors when the grace period is over. */
	async honorsGrace(): Promise<boolean> {
		const response = await this.#calls(SLOW_REQUEST_TIMEOUT_MS).spawnFn(countRemains).outcome();
		return response.status === "ok" && response.value.honorsGrace === true;
	}

	/** Whether the node stopped running calls, or left, within the time. */
	async isIdle(milliseconds: number | undefined): Promise<boolean> {
		const start = realClock.now();
		for (let idle = false; ;) {
			const { actors, calls } = await this.#remains();
			this.actors = actors;
			// One check is not enough, because a call that was placed earlier may still have been in flight.
			if (calls <= 0 && idle) return true;
			idle = calls <= 0;
			if (!idle && milliseconds !== undefined && realClock.now() - start >= milliseconds) return false;
			await wait(realClock, POLL_MS);
		}
	}

	/** The load that a node reports includes its actors. Only the node can distinguish them from its other calls. */
	async #remains(): Promise<Remains> {
		const reported = { actors: 0, calls: this.#view()?.running ?? 0 };
		if (reported.calls === 0 || !this.#haveActorsMoved) return reported;
		const response = await this.#calls(REQUEST_TIMEOUT_MS).spawnFn(countRemains).outcome();
		// A node that is busy or leaving does not respond. The request is repeated.
		return response.status === "ok" ? response.value : reported;
	}

	#view(): NodeView | undefined {
		return this.#runtime.nodes().find(({ name }) => name === this.#name);
	}

	#calls(timeout?: number): AddressedSpawns {
		return callAt({ node: this.#name }, { background: true, ...(timeout && { timeout }) }, this.#runtime.place());
	}
}
