/** Checks a peer's requests against the access rules. For calls without a claim, the decision is cached per function. */
import { type CallClaim, type NodeDescription, SkeinError, UNSCHEDULABLE } from "@skein/kernel";
import type { CallerAccess } from "@skein/node";
import type { RegisteredFunction } from "@skein/registry";
import type { AccessRule } from "./access-rule.js";
import { decideAccess, describeOperation, type Operation } from "./decide-access.js";

export interface LinkAccessOptions {
	readonly rules: readonly AccessRule[];
	/** The identity that the peer has proved. */
	readonly identity: string | undefined;
	/** Returns the node as it is now, because its taints change. */
	readonly node: () => Pick<NodeDescription, "name" | "taints">;
	/** Whether a service checks itself which of its parts a peer may use. */
	readonly hasParts: (service: string) => boolean;
}

/** The permission that a peer needs for a function whose id begins with `$skein/`. Nodes use such functions to query each other. */
const verbOf = (id: string): "change" | "read" => (CHANGING.has(id) ? "change" : "read");
const CHANGING: ReadonlySet<string> = new Set(["$skein/changeNode", "$skein/stopCalls", "$skein/stopSpawned"]);

/** The task of `skein/data` opens the files and calls the functions that its caller names, so `call: "*"` must not allow it. */
const DATASET_TASK = "skein/data/run";
const USE_DATA = { verb: "use", what: "data" } as const;

export class LinkAccess implements CallerAccess {
	readonly #options: LinkAccessOptions;
	/** The functions that the peer may call without a claim. This set is emptied when the node's taints change. */
	#allowed = new Set<RegisteredFunction>();
	#taints: NodeDescription["taints"] | undefined;

	constructor(options: LinkAccessOptions) {
		this.#options = options;
	}

	/** @throws SKEIN_ACCESS_DENIED */
	check(entry: RegisteredFunction, claim: CallClaim | undefined): void {
		const { taints } = this.#options.node();
		if (taints !== this.#taints) {
			this.#taints = taints;
			this.#allowed = new Set();
		}
		if (claim === undefined && this.#allowed.has(entry)) return;
		const { id, service } = entry;
		const verb = id.startsWith("$skein/") ? verbOf(id) : service === undefined ? "call" : "use";
		const limits = { priority: claim?.priority, gpus: claim?.amounts?.gpu };
		// Taints do not apply to calls that a service handles, if the caller already holds something here.
		const isPlaced = service === undefined || claim?.amounts !== undefined;
		const isForSomePart = service !== undefined && this.#options.hasParts(service);
		const operation: Operation = id === DATASET_TASK ? USE_DATA : { verb, what: service ?? id };
		this.#require({ ...operation, isForSomePart, ...limits, taints: isPlaced ? keysOf(taints) : [] });
		if (claim === undefined) this.#allowed.add(entry);
	}

	checkCall(id: string): void {
		this.#require(id === DATASET_TASK ? USE_DATA : { verb: "call", what: id });
	}

	checkPart(service: string, part: string, purpose?: "write"): void {
		this.#require({ verb: "use", what: service, part, isWrite: purpose === "write" });
	}

	mayUsePart(service: string, part: string): boolean {
		return this.#decide({ verb: "use", what: service, part }).allowed;
	}

	/** Whether the peer may send a message that needs this permission. */
	may(verb: "change" | "read"): boolean {
		return this.#decide({ verb }).allowed;
	}

	/** Returns why nothing may be reserved for a call with this many GPUs. Undefined if some rule allows such a call. */
	findGpuProblem(gpus: number | undefined = 0): string | undefined {
		const { rules, identity = "" } = this.#options;
		const limited = rules.map(({ call = [], use = [], ...rule }) => ({
			...rule,
			call: [call, use].flat().length > 0 ? "*" : [],
		}));
		const { allowed, why } = decideAccess(limited, identity, { verb: "call", what: "", gpus });
		return allowed ? undefined : why;
	}

	#require(operation: Operation): void {
		const { allowed, why } = this.#decide(operation);
		if (allowed) return;
		const { identity = "an unauthenticated peer", node } = this.#options;
		const what = describeOperation(operation);
		const message = `"${identity}" may not ${what} on node ${node().name}: ${why}`;
		throw new SkeinError("SKEIN_ACCESS_DENIED", message, { details: { identity, operation: what } });
	}

	#decide(operation: Operation): ReturnType<typeof decideAccess> {
		const { rules, identity } = this.#options;
		if (identity === undefined) return { allowed: false, why: "it is not authenticated" };
		return decideAccess(rules, identity, operation);
	}
}

/** The taint of a cordoned node does not count here: every caller knows it, and calls that were sent before it may still arrive. */
const keysOf = (taints: NodeDescription["taints"]): string[] =>
	taints.flatMap(({ key, effect }) => (effect === "PreferNoSchedule" || key === UNSCHEDULABLE ? [] : [key]));
