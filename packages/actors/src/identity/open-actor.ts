/** Calls a keyed actor for the clients of a gateway, whose thread may not have loaded the class. */
import { realDate } from "@skein/kernel";
import { findActorClass, type RegisteredFunction } from "@skein/registry";
import type { JoinHandle, Placer, StreamHandle } from "@skein/runtime";
import { withOptions } from "@skein/runtime/seam";
import { type ActorEntry, type ActorHead, learnClass } from "../actor-call.js";
import type { CurrentClient } from "../current-client.js";
import { type CallLimits, callLimits } from "../message-limits.js";
import { IdentityActor } from "./actor-of.js";
import { idOf } from "./identity.js";

export interface ServedActor {
	/** Resolves when calls have the time limits of the class, and not the defaults. Rejects if no node has the class. */
	readonly ready: Promise<void>;
	/** @param client what `currentClient()` returns in this message */
	call(method: string, args: readonly unknown[], client: CurrentClient): JoinHandle<unknown>;
	stream(method: string, args: readonly unknown[], client: CurrentClient): StreamHandle<unknown, unknown>;
}

interface Target {
	/** The id of the class. */
	readonly actor: string;
	readonly key: string;
	/** The URL of the module that declares the class. */
	readonly module?: string | undefined;
}

type StreamEntry = (head: ActorHead, ...args: unknown[]) => AsyncIterable<unknown, unknown, never>;

/** A rolling update may change the limits of a class. */
const LIMITS_TTL_MS = 60_000;
const LIMITS_QUERY = { timeout: "30s" } as const;
const cachedLimits = new WeakMap<RegisteredFunction, { at: number; limits: Promise<unknown> }>();

/**
 * Activates nothing. The calls through one result stay in order.
 * @throws SKEIN_ACTOR_KEY
 */
export function openActor(by: Placer, { actor, key, module }: Target): ServedActor {
	const id = idOf({ entry: actor, key });
	const entry = learnClass(actor, module);
	const of = findActorClass(actor);
	const options = { id, entry: entry.fn, streams: [], by };
	let remote = new IdentityActor({ ...options, limits: of && callLimits(of) });
	const learnLimits = async (): Promise<void> => {
		if (of === undefined) remote = new IdentityActor({ ...options, limits: await askLimits(by, entry) });
	};
	const ready = learnLimits();
	// A caller that does not wait gets the error from its calls.
	ready.catch(() => undefined);
	return {
		ready,
		call(method, args, client) {
			const calls = remote.limits?.reentrant?.includes(method) ? remote.others : remote.senderFor(method).calls;
			return calls.spawnFn(remote.entryOf(method), ["call", id, method, undefined, client], ...args);
		},
		stream: (method, args, client) =>
			remote.others.spawnStream(
				remote.entryOf(method) as StreamEntry,
				["stream", id, method, undefined, client],
				...args,
			),
	};
}

/** The query needs a free thread, so only the first one is waited for. If a later one fails, the known limits stay. */
function askLimits(by: Placer, entry: RegisteredFunction): Promise<CallLimits | undefined> {
	const ask = () => withOptions(by, LIMITS_QUERY).spawnFn(entry.fn as ActorEntry, ["limits"]);
	const cached = cachedLimits.get(entry) ?? { at: realDate(), limits: Promise.resolve(ask()) };
	cachedLimits.set(entry, cached);
	cached.limits.catch(() => cachedLimits.delete(entry));
	if (Math.abs(realDate() - cached.at) > LIMITS_TTL_MS) {
		cached.at = realDate();
		void ask()
			.outcome()
			.then((response) => {
				if (response.status === "ok") cached.limits = Promise.resolve(response.value);
			});
	}
	return cached.limits as Promise<CallLimits | undefined>;
}
