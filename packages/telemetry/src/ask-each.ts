/** Sends the same request to several nodes. */
import { isSkeinError } from "@skein/kernel";
import type { Runtime } from "@skein/runtime";
import { callAt, type GivesValue, type Spawnable } from "@skein/runtime/seam";

/** A node that does not respond within this time is left out. */
const RESPONSE_TIMEOUT = "2s";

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
	query: Spawnable<A, T> & GivesValue<T>,
	...args: A
): Promise<NodeResponses<Awaited<T>>> {
	const outcomes = await Promise.all(
		nodes.map(async ({ name: node }) => {
			const calls = callAt({ node }, { timeout: RESPONSE_TIMEOUT }, runtime.place());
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
