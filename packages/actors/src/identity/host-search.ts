/**
 * Finds an active actor without the directory, by asking the nodes which of them runs it. In a partial partition, the owner of an id may be
 * unreachable, or unable to synchronize, although the node of the actor can be reached.
 *
 * H1  a search activates nothing and changes no entry. An actor that it does not find may live on the unreachable node.
 * H2  the directory has not ruled out a duplicate, so an actor that is found checks its revision before its next message.
 * H3  a request to an unreachable node fails only after a dial has timed out. So for a while after a failure, lookups for that owner
 *     begin with the search.
 */
import { type Clock, isSkeinError, SkeinError, waitAtMost } from "@skein/kernel";
import type { OwnerResponse } from "./directory.js";
import { identityOf } from "./identity.js";
import { type ActorLookup, findHosted } from "./identity-calls.js";
import type { NodeNames } from "./node-names.js";

type AskOwner = (lookup: ActorLookup) => PromiseLike<OwnerResponse>;

/** The names of two nodes, of which the first could not send a request of the directory to the second. */
interface Outage {
	readonly from: string;
	readonly to: string;
}

/** How long a failure counts. A success does not end it, because an owner responds in the moments in which it suspects the other node. */
const OUTAGE_TTL_MS = 30_000;
/** How long a search may delay the request to the owner, which may be reachable again. */
const EARLY_SEARCH_MS = 1_000;

export class HostSearch {
	readonly #nodes: NodeNames;
	readonly #clock: Clock;
	/** The last failure of each owner, by its instance. */
	readonly #outages = new Map<string, Outage & { readonly until: number }>();
	/** The owners to which a probe is in flight. */
	readonly #probed = new Set<string>();

	constructor(nodes: NodeNames, clock: Clock) {
		this.#nodes = nodes;
		this.#clock = clock;
	}

	/** Resolves with the response of the owner, or with the result of a search if an unreachable node prevents that. */
	async ask(owner: string, lookup: ActorLookup, askOwner: AskOwner): Promise<OwnerResponse> {
		for (const [one, { until }] of this.#outages) if (until < this.#clock.now()) this.#outages.delete(one);
		const known = this.#outages.get(owner);
		if (known !== undefined) {
			void this.#probe(owner, () => askOwner({ ...lookup, isMissed: false, isSought: true }));
			const found = await waitAtMost(this.#clock, EARLY_SEARCH_MS, this.#search(lookup, known));
			if (found) return found;
		}
		try {
			return await askOwner(lookup);
		} catch (error) {
			const outage = this.#noteOutage(owner, error);
			if (outage === undefined) throw error;
			const found = await this.#search(lookup, outage);
			if (found !== undefined) return found;
			throw notFound(lookup.id, outage, error);
		}
	}

	/** Renews the outage while it lasts. No caller waits for this request, so its other errors do not matter. */
	async #probe(owner: string, request: () => PromiseLike<unknown>): Promise<void> {
		if (this.#probed.has(owner)) return;
		this.#probed.add(owner);
		await request().then(undefined, (error: unknown) => this.#noteOutage(owner, error));
		this.#probed.delete(owner);
	}

	/** Returns undefined for any other error. Only the message distinguishes them, also on nodes of 0.3.0. */
	#noteOutage(owner: string, error: unknown): Outage | undefined {
		if (!isSkeinError(error, "SKEIN_UNSCHEDULABLE")) return undefined;
		const [, request, to] =
			/^skein\/actors\/(own|give|has-left): node (.+) cannot be reached,/.exec(error.message) ?? [];
		if (to === undefined) return undefined;
		const sender = request === "own" ? this.#nodes.self : owner;
		const outage = { from: this.#nodes.nameOf(sender) ?? sender, to, until: this.#clock.now() + OUTAGE_TTL_MS };
		this.#outages.set(owner, outage);
		return outage;
	}

	/** Nodes that do not respond count as not having the actor, and so do those of 0.3.0, which do not know the request. */
	#search({ id, isMissed }: ActorLookup, { from, to }: Outage): Promise<OwnerResponse | undefined> {
		const nodes = this.#nodes;
		const unreachable = from === nodes.nameOf(nodes.self) ? nodes.instanceOf(to) : undefined;
		const hosts = nodes.members().filter((host) => host !== unreachable);
		const found = Promise.withResolvers<OwnerResponse>();
		const requests = hosts.map(async (host) => {
			const outcome = await nodes.at(host).spawnFn(findHosted, id, isMissed).outcome();
			if (outcome.status === "ok" && outcome.value !== undefined)
				found.resolve({ isOwner: true, spot: { host, key: outcome.value } });
		});
		return Promise.race([found.promise, Promise.all(requests).then(() => undefined)]);
	}
}

function notFound(id: string, { from, to }: Outage, cause: unknown): SkeinError {
	const { entry, key } = identityOf(id)!;
	return new SkeinError(
		"SKEIN_UNSCHEDULABLE",
		`cannot locate the actor ${entry} "${key}": node ${from} cannot reach node ${to}, although other nodes report that it is alive. No other node reports the actor, and activating it could create a duplicate. Repair the network between the two nodes, and retry the call`,
		{ cause, details: { node: to } },
	);
}
