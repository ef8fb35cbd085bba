/**
 * What a node advertises about itself: its hello on each new link, and each change on all links. The hello has the state at
 * the start of the handshake. A change during the handshake does not reach the new link, so it is sent there
 * afterwards.
 */

import type { Fits } from "@skein/cluster";
import type {
	Clock,
	ControlMessage,
	Hello,
	LinkLimits,
	NodeDescription,
	NodeState,
	OfferedFunction,
} from "@skein/kernel";
import { type FunctionTable, isOnlyNamed, matchContract, type RegisteredFunction } from "@skein/registry";
import { PROTOCOL_VERSION } from "@skein/transport";

export interface IntroductionOptions {
	readonly clock: Clock;
	readonly limits: Pick<LinkLimits, "maxFrame" | "handshakeTimeout">;
	/** The number of calls in flight that the node accepts over one link. */
	readonly window: number;
	readonly node: { readonly description: NodeDescription; state(): NodeState };
	readonly functions: Pick<FunctionTable, "list">;
	/** By default there are none. */
	readonly services?: readonly { readonly name: string }[] | undefined;
	readonly instance: string;
	/** The address at which others dial this node. Empty if it does not listen. */
	readonly address: () => string;
	/** Sends the message over all links. */
	readonly broadcast: (message: ControlMessage) => void;
}

interface Registered {
	readonly offered: OfferedFunction;
	readonly index: number;
	readonly at: number;
}

export class Introduction {
	readonly #options: IntroductionOptions;
	/** The number of functions that every hello contains. */
	readonly #knownAtStart: number;
	#registered: Registered[] = [];
	#statedAt = Number.NEGATIVE_INFINITY;
	#describedAt = Number.NEGATIVE_INFINITY;

	constructor(options: IntroductionOptions) {
		this.#options = options;
		this.#knownAtStart = options.functions.list.length;
	}

	/** Returns the present state. */
	hello(): Hello {
		const { node, limits, window, instance, address } = this.#options;
		return {
			protocol: PROTOCOL_VERSION,
			features: [],
			...this.describe(),
			state: node.state(),
			instance,
			maxFrame: limits.maxFrame,
			address: address(),
			window,
			tellsMembers: true,
			dialsLate: true,
			enforcesRunTimeout: true,
		};
	}

	/** What nodes need to know that have no link to this one. */
	describe(): { readonly node: NodeDescription; readonly functions: readonly OfferedFunction[] } {
		const { node, functions, services } = this.#options;
		return { node: node.description, functions: functions.list.map((one) => offer(one, services)) };
	}

	/** Called when a function was registered. */
	registered(added: RegisteredFunction): void {
		const offered = offer(added, this.#options.services);
		const [oldest] = this.#registered;
		if (oldest !== undefined && !this.#isRecent(oldest.at)) this.#registered = this.#missed();
		this.#registered.push({ offered, index: added.index, at: this.#options.clock.now() });
		this.#options.broadcast({ kind: "functions", functions: [offered], first: added.index });
	}

	/** Called when the calls that run here have changed. */
	stated(): void {
		const { clock, node, broadcast } = this.#options;
		this.#statedAt = clock.now();
		broadcast({ kind: "state", state: node.state() });
	}

	/** Called when the labels or taints of the node have changed. */
	described(): void {
		const { clock, node, broadcast } = this.#options;
		this.#describedAt = clock.now();
		broadcast({ kind: "description", node: node.description });
	}

	/**
	 * The messages that must be sent over a new link before anything else. A peer ignores functions that it already
	 * knows.
	 */
	sinceHello(): readonly ControlMessage[] {
		const { node } = this.#options;
		const missed = this.#missed();
		const messages: ControlMessage[] = [];
		if (this.#isRecent(this.#statedAt)) messages.push({ kind: "state", state: node.state() });
		if (missed.length > 0)
			messages.push({ kind: "functions", functions: missed.map(({ offered }) => offered), first: missed[0]!.index });
		if (this.#isRecent(this.#describedAt)) messages.push({ kind: "description", node: node.description });
		return messages;
	}

	/** The messages that resynchronize a peer, which may have missed updates when its link was lost. */
	everything(): readonly ControlMessage[] {
		const { node, functions, services } = this.#options;
		// One message with all functions could exceed the peer's `maxFrame`.
		const late = functions.list
			.slice(this.#knownAtStart)
			.map((one): ControlMessage => ({ kind: "functions", functions: [offer(one, services)], first: one.index }));
		return [{ kind: "state", state: node.state() }, ...late, { kind: "description", node: node.description }];
	}

	#missed(): Registered[] {
		return this.#registered.filter(({ at }) => this.#isRecent(at));
	}

	#isRecent(at: number): boolean {
		const { clock, limits } = this.#options;
		return clock.now() - at <= limits.handshakeTimeout;
	}
}

/**
 * Returns what a node advertises about one of its functions. If the node cannot load the function, or lacks its service, it keeps
 * its index but gets a name that nobody asks for.
 * @param services the services of the node
 */
function offer(entry: RegisteredFunction, services: readonly { readonly name: string }[] = []): OfferedFunction {
	const { id, fullId = id, contract, serves, service, options } = entry;
	if (isOnlyNamed(entry) || (service !== undefined && !services.some(({ name }) => name === service))) {
		return { id: `$none/${id}`, contract: "", serves: [], aliases: [] };
	}
	const aliases = options.aliases ?? [];
	return { id, contract, serves, aliases: fullId === id ? aliases : [...aliases, fullId] };
}

/**
 * Whether calls of this node fit a function that another node offers. They never do if this node does not know the
 * function. Ids that begin with `$` are for calls between nodes: users do not see them, and they do not influence where
 * calls run.
 */
export function fitsIn(functions: FunctionTable): Fits {
	const fits = (id: string, offered: OfferedFunction): boolean => {
		if (id.startsWith("$")) return false;
		const entry = functions.findById(id);
		return entry === undefined || (isSameFile(entry, offered) && matchContract(entry, offered) !== "incompatible");
	};
	return Object.assign(fits, { find: functions.findById });
}

/**
 * Whether both are the default export of one file. If the nodes run different builds, the file may be in another directory.
 * Nodes older than 0.3.0 do not say which file it is.
 */
function isSameFile({ id, fullId }: RegisteredFunction, offered: OfferedFunction): boolean {
	if (fullId === undefined || offered.id !== id) return true;
	const [before, last] = [id.slice(0, id.lastIndexOf("/") + 1), id.slice(id.lastIndexOf("/"))];
	const files = offered.aliases
		.filter((name) => name !== id && name.startsWith(before) && name.endsWith(last))
		.map((name) => name.split("/").at(-2));
	return files.length === 0 || files.includes(fullId.split("/").at(-2));
}
