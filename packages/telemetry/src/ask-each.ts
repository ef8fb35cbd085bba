/** Sends the same request to several nodes. */
import { isSkeinError } from "@skein/kernel";
import type { Runtime } from "@skein/runtime";
import { callAt, findCurrentTask, type ReturnsValue, type Spawnable } from "@skein/runtime/seam";

/** A node that does not respond within this time is left out. */
const RESPONSE_TIMEOUT_MS = 2_000;
/** A node that asks for another one uses this part of its own time, so that a frozen program does not make it look silent. */
const RELAYED_SHARE = 0.75;

export interface NodeResponse<T> {
	readonly node: string;
	readonly answer: T;
}

export interface NodeResponses<T> {
	readonly answers: readonly NodeResponse<T>[];
	/** The names of the nodes that did not respond in time, or whose release does not support the request. */
	readonly silent: readonly string[];
	/** The errors of those whose access rules denied the request. */
	readonly denials: readonly string[];
}

/** @param query a function of a service that every node has */
export async function askEach<A extends unknown[], T>(
	runtime: Runtime,
	nodes: readonly { readonly name: string }[],
	query: Spawnable<A, T> & ReturnsValue<T>,
	...args: A
): Promise<NodeResponses<Awaited<T>>> {
	const left = findCurrentTask()?.deadline ?? Number.POSITIVE_INFINITY;
	const timeout = Math.min(RESPONSE_TIMEOUT_MS, Math.ceil(RELAYED_SHARE * left));
	const outcomes = await Promise.all(
		nodes.map(async ({ name: node }) => {
			const calls = callAt({ node }, { timeout }, runtime.place());
			return { node, outcome: await calls.spawnFn(query, ...(args as never)).outcome() };
		}),
	);
	return {
		answers: outcomes.flatMap(({ node, outcome }) =>
			outcome.status === "ok" ? [{ node, answer: outcome.value }] : [],
		),
		silent: outcomes.flatMap(({ node, outcome }) => (outcome.status === "ok" ? [] : [node])),
		denials: outcomes.flatMap(({ outcome }) =>
			outcome.status === "threw" && isSkeinError(outcome.error, "SKEIN_ACCESS_DENIED") ? [outcome.error.message] : [],
		),
	};
}
