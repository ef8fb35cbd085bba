/**
 * Handles two requests of other nodes: to change this node's labels and taints, and to explain why a task runs where it does.
 *
 * A node that does not know a task forwards the request to each node that it knows and the requester does not. These do not forward it
 * again. So a request reaches the program that made the call through any node of its cluster, and each node is asked only once. Requests
 * are calls, except between nodes older than 0.2.0, which use control messages.
 */
import type { Member, Membership } from "@skein/cluster";
import {
	type Clock,
	isSkeinError,
	MAX_EXPLANATION,
	type NodeChange,
	type NodeRequest,
	type NodeUpdate,
	SkeinError,
	type Timer,
} from "@skein/kernel";
import type { TaskExplanation } from "../call/list-tasks.js";
import { type ControlClient, handlesControlCalls } from "./node-control.js";
import type { NodeLinks } from "./node-links.js";

/** The timeout of a request to another node. */
const REQUEST_TIMEOUT_MS = 2_000;
/** The timeout for a node that may have to forward the request. */
const SEARCH_TIMEOUT_MS = 5_000;
/** The maximum number of requests in flight. Further ones get an empty response at once. */
const MAX_PENDING_QUERIES = 1_000;

export interface ControlHandlerOptions {
	readonly clock: Clock;
	readonly membership: () => Membership;
	/** The name of this node. */
	readonly name?: string;
	/** Explains a call that this runtime has made. */
	readonly explain: (task: string) => TaskExplanation | undefined;
	/** Returns the control client for the node with this name. If absent, all nodes are queried with control messages. */
	readonly questions?: (node: string) => ControlClient;
	readonly links?: Pick<NodeLinks, "callsRead" | "callsUnbegun">;
	/** Changes the description of this node, and notifies all other nodes. */
	readonly change: (change: NodeChange, by?: string) => void;
}

export class ControlHandler {
	readonly #options: ControlHandlerOptions;
	readonly #pending = new Map<number, (text: string) => void>();
	/** Functions to call when a node has sent a new description of itself. */
	readonly #described = new Set<(name: string) => void>();
	#lastRequestId = 0;

	constructor(options: ControlHandlerOptions) {
		this.#options = options;
	}

	/** Returns true if it has handled the message. */
	receive(peer: Member, message: NodeUpdate | NodeRequest): message is NodeRequest {
		if (message.kind === "manage") this.change(message.change, peer.name);
		else if (message.kind === "explain") void this.#respond(peer, message);
		else if (message.kind === "explained") this.#pending.get(message.request)?.(message.text);
		else {
			message satisfies NodeUpdate;
			return false;
		}
		return true;
	}

	/** Called when new labels and taints of a node have arrived and are in the view. */
	noteDescribed(name: string): void {
		for (const onDescribed of this.#described) onDescribed(name);
	}

	/**
	 * Resolves when the node has confirmed the change.
	 * @throws SKEIN_LINK_CLOSED if there is no link to it, SKEIN_LINK_TIMEOUT if it does not respond
	 */
	async changeNode(name: string, change: NodeChange): Promise<void> {
		const peer = this.#options.membership().find(name);
		if (peer === undefined) {
			if (name === this.#options.name) {
				this.change(change, name);
				return;
			}
			const known = this.#options.membership().peers();
			const names = known.map((one) => one.name).join(", ") || "none";
			throw new SkeinError("SKEIN_LINK_CLOSED", `there is no link to a node named ${name}; linked nodes: ${names}`);
		}
		await new Promise<void>((resolve, reject) => {
			const timer = this.#options.clock.schedule(SEARCH_TIMEOUT_MS, () => {
				this.#described.delete(onDescribed);
				reject(new SkeinError("SKEIN_LINK_TIMEOUT", `node ${name} did not respond within ${SEARCH_TIMEOUT_MS} ms`));
			});
			const onDescribed = (who: string): void => {
				if (who !== name) return;
				timer.cancel();
				this.#described.delete(onDescribed);
				resolve();
			};
			const client = this.#clientFor(peer);
			if (client === undefined) {
				this.#described.add(onDescribed);
				peer.connection.tell({ kind: "manage", change });
			} else {
				// The node sends its new description before it responds. The description alone may be due to another change.
				client.change(change, this.#options.name).then(() => onDescribed(name), reject);
			}
		});
	}

	/** Explains a task of this runtime, or one that any node of the cluster knows. */
	async explain(task: string): Promise<TaskExplanation | undefined> {
		const own = this.#options.explain(task);
		if (own !== undefined) return own;
		const text = await this.#queryAll(task, false, this.#options.membership().peers());
		return text === "" ? undefined : readExplanation(text);
	}

	/** Handles the same request for another node. `known` has the names of the nodes that the requester asks itself. */
	async explainFor(task: string, known: readonly string[], relayed: boolean): Promise<string> {
		const own = this.#options.explain(task);
		if (own !== undefined) return JSON.stringify(own);
		const others = this.#options.membership().peers();
		return relayed
			? ""
			: this.#queryAll(
					task,
					true,
					others.filter(({ name }) => !known.includes(name)),
				);
	}

	callsRead(first: string): number {
		return this.#options.links?.callsRead(first) ?? 0;
	}

	callsUnbegun(first: string): readonly number[] {
		return this.#options.links?.callsUnbegun(first) ?? [];
	}

	/** Called when another node asks for the change. */
	change(change: NodeChange, by?: string): void {
		this.#options.change(change, by);
	}

	/** Undefined for a node older than 0.2.0, which does not handle such calls. */
	#clientFor(peer: Member): ControlClient | undefined {
		const { questions } = this.#options;
		if (questions === undefined) return undefined;
		// Only nodes of 0.2.0 and later can be members without a link.
		const usesCalls = peer.connection.link === undefined || handlesControlCalls((id) => peer.offer(id));
		return usesCalls ? questions(peer.name) : undefined;
	}

	async #respond(peer: Member, { request, task, relayed }: Extract<NodeRequest, { kind: "explain" }>): Promise<void> {
		const own = this.#options.explain(task);
		const others = this.#options.membership().peers();
		const recipients = others.filter((other) => other !== peer);
		const text = own !== undefined ? JSON.stringify(own) : relayed ? "" : await this.#queryAll(task, true, recipients);
		peer.connection.tell({ kind: "explained", request, text });
	}

	/**
	 * Resolves with the first response that is not empty, or with an empty one if no node knows the task.
	 * @throws SKEIN_ACCESS_DENIED if this node asks for itself, no node knows the task, and some node denies access
	 */
	#queryAll(task: string, relayed: boolean, peers: readonly Member[]): Promise<string> {
		if (peers.length === 0 || this.#pending.size + peers.length > MAX_PENDING_QUERIES) return Promise.resolve("");
		const requests: number[] = [];
		const names = [this.#options.name ?? "", ...peers.map(({ name }) => name)];
		return new Promise<string>((resolve, reject) => {
			let denial: unknown;
			let left = peers.length;
			let timer: Timer | undefined;
			const over = (text: string): void => {
				timer?.cancel();
				for (const request of requests) this.#pending.delete(request);
				if (text === "" && denial !== undefined && !relayed) reject(denial);
				else resolve(text);
			};
			timer = this.#options.clock.schedule(relayed ? REQUEST_TIMEOUT_MS : SEARCH_TIMEOUT_MS, () => over(""));
			for (const peer of peers) {
				this.#lastRequestId = (this.#lastRequestId + 1) >>> 0;
				const request = this.#lastRequestId;
				requests.push(request);
				this.#pending.set(request, (text) => {
					left -= 1;
					if (text !== "" || left === 0) over(text);
				});
				const respond = (text: unknown): void => this.#pending.get(request)?.(isText(text) ? text : "");
				const client = this.#clientFor(peer);
				if (client === undefined) peer.connection.tell({ kind: "explain", request, task, relayed });
				else
					client.explain(task, names, relayed).then(respond, (error: unknown) => {
						if (isSkeinError(error, "SKEIN_ACCESS_DENIED")) denial ??= error;
						respond("");
					});
			}
		});
	}
}

const isText = (response: unknown): response is string =>
	typeof response === "string" && response.length <= MAX_EXPLANATION;

/** The response of another node is untrusted input. */
function readExplanation(text: string): TaskExplanation | undefined {
	try {
		const parsed = JSON.parse(text) as Partial<TaskExplanation> | null;
		const isOne = typeof parsed?.task === "string" && typeof parsed.summary === "string";
		return isOne ? ({ scores: {}, rejections: {}, ...parsed } as TaskExplanation) : undefined;
	} catch {
		return undefined;
	}
}
