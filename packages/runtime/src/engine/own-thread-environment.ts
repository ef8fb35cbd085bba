/** The environment of a node whose calls run in this thread. Its clock, random numbers and network are given. */
import type { Clock, PoolOwner, Random, Transport } from "@skein/kernel";
import { createPool, type WorkerPool } from "@skein/pool";
import { realmFunctions } from "@skein/registry";
import type { ResolvedConfig } from "../config/resolved-config.js";
import { nameOffered } from "../find-names.js";
import { openMainChannel } from "../thread/open-main-channel.js";
// The runtime imports this module when it starts. If it is already loaded, each start takes the same number of turns.
import "./create-engine.js";
import { CallHosts } from "./call-hosts.js";
import type { Environment, TaskCalls } from "./environment.js";
import { threadOptions } from "./thread-options.js";

export interface OwnThreadOptions {
	readonly clock: Clock;
	readonly random: Random;
	readonly transport: Transport;
	readonly enter: NonNullable<Environment["enter"]>;
	/** Called when the threads get a call. */
	readonly onCall?: () => void;
}

export interface RunningCall {
	/** The id of the function, or of the class of an actor. */
	readonly id: string;
	/** Whether it is the call by which actors of that class live on the node. */
	readonly isActor: boolean;
}

export interface OwnThreadEnvironment extends Environment {
	running(): readonly RunningCall[];
	/** Releases everything that outlives the node, without notifying peers, as if its process was killed. */
	abandon(): void;
}

export function ownThreadEnvironment(
	config: ResolvedConfig,
	{ clock, random, transport, enter, onCall }: OwnThreadOptions,
): OwnThreadEnvironment {
	nameOffered();
	const forgets: (() => void)[] = [];
	let isAbandoned = false;
	const options = {
		...threadOptions(config, new Set()),
		openHere: async (opening: Parameters<typeof openMainChannel>[0]) =>
			openMainChannel({ ...opening, direct: opening.direct && { ...opening.direct, mixesPaths: true } }, clock),
		clock,
		random,
	};
	const withFunctions = (owner: TaskCalls): PoolOwner => ({
		...owner,
		function(index) {
			const { id, fullId = id, module = "" } = realmFunctions.list[index] ?? { id: `function ${index}` };
			return { id: fullId, module };
		},
	});
	let pool: WorkerPool | undefined;
	return {
		clock,
		random,
		enter,
		functions: {
			...realmFunctions,
			onRegistered(listener) {
				const forget = realmFunctions.onRegistered(listener);
				// A node may be abandoned while it starts.
				if (isAbandoned) forget();
				else forgets.push(forget);
				return forget;
			},
		},
		transports: { get: () => transport },
		createPool(owner) {
			const created = createPool(options, withFunctions(owner));
			pool = created;
			if (onCall !== undefined) {
				const submit = created.submit.bind(created);
				created.submit = (call, frame) => {
					submit(call, frame);
					onCall();
				};
			}
			return created;
		},
		createHosts: (owner, runtime, complete) =>
			new CallHosts(complete, runtime, { ...options, pool: pool! }, withFunctions(owner)),
		running: () =>
			(pool?.open() ?? []).flatMap(({ phase, target, key }) =>
				phase === "started" ? [{ id: realmFunctions.list[target]?.id ?? "", isActor: key !== undefined }] : [],
			),
		abandon() {
			isAbandoned = true;
			for (const forget of forgets) forget();
			pool?.abandon();
		},
	};
}
