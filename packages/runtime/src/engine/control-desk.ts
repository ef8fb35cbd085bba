/**
 * Answers two questions of other nodes: to change the labels and taints of this node, and why a task runs where it runs.
 *
 * A node that does not know a task asks each node that it knows and that the asker does not know. These do not ask any
 * further. So a question reaches the program that made the call through any node of its cluster, and each node is asked
 * only once. Nodes ask by calls. Those older than 0.2.0 ask by control messages, and are asked in this way.
 */
import type { Member, Membership } from "@skein/cluster";
import {
	type Clock,
	isSkeinError,
	MAX_EXPLANATION,
	type NodeChange,
	type NodeNews,
	type NodeQuestion,
	SkeinError,
	type Timer,
} from "@skein/kernel";
import type { TaskExplanation } from "../call/list-tasks.js";
import { isAskedByCalls, type Questions } from "./node-control.js";
import type { NodeLinks } from "./node-links.js";

/** The milliseconds in which another node must answer. */
const ANSWER_TIME = 2_000;
/** The same for a node that may have to ask others first. */
const SEARCH_TIME = 5_000;
/** The highest number of questions that wait for an answer. Further ones get an empty answer at once. */
const MAX_PENDING_QUERIES = 1_000;

export interface DeskOptions {
	readonly clock: Clock;
	readonly membership: () => Membership;
	/** The name of this node. */
	readonly name?: string;
	/** Explains a call that this runtime has made. */
	readonly explain: (task: string) => TaskExplanation | undefined;
	/** Returns the calls that ask the node with this name. If absent, all nodes are asked by control messages. */
	readonly questions?: (node: string) => Questions;
	readonly links?: Pick<NodeLinks, "callsRead" | "callsUnbegun">;
	/** Changes the description of this node, and tells all other nodes. */
	readonly change: (change: NodeChange, by?: string) => void;
}

export class ControlDesk {
	readonly #options: DeskOptions;
	readonly #questions = new Map<number, (text: string) => void>();
	/** Functions to call when a node has sent a new description of itself. */
	readonly #described = new Set<(name: string) => void>();
	#asked = 0;

	constructor(options: DeskOptions) {
		this.#options = options;
	}

	/** Returns true if the message was for the desk. */
	hear(peer: Member, message: NodeNews | NodeQuestion): message is NodeQuestion {
		if (message.kind === "manage") this.change(message.change, peer.name);
		else if (message.kind === "explain") void this.#answer(peer, message);
		else if (message.kind === "explained") this.#questions.get(message.request)?.(message.text);
		else {
			message satisfies NodeNews;
			return false;
		}
		return true;
	}

	/** Called when new labels and taints of a node have arrived and are in the view. */
	noteDescribed(name: string): void {
		for (const told of this.#described) told(name);
	}

	/**
	 * Resolves when the node has confirmed the change.
	 * @throws SKEIN_LINK_CLOSED if there is no link to it, SKEIN_LINK_TIMEOUT if it does not answer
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
			const timer = this.#options.clock.schedule(SEARCH_TIME, () => {
				this.#described.delete(told);
				reject(new SkeinError("SKEIN_LINK_TIMEOUT", `node ${name} did not respond within ${SEARCH_TIME} ms`));
			});
			const told = (who: string): void => {
				if (who !== name) return;
				timer.cancel();
				this.#described.delete(told);
				resolve();
			};
			const questions = this.#questionsTo(peer);
			if (questions === undefined) {
				this.#described.add(told);
				peer.connection.tell({ kind: "manage", change });
			} else {
				// The node sends its new description before it answers. The description alone may be due to another change.
				questions.change(change, this.#options.name).then(() => told(name), reject);
			}
		});
	}

	/** Explains a task of this runtime, or one that any node of the cluster knows. */
	async explain(task: string): Promise<TaskExplanation | undefined> {
		const own = this.#options.explain(task);
		if (own !== undefined) return own;
		const text = await this.#askAll(task, false, this.#options.membership().peers());
		return text === "" ? undefined : readExplanation(text);
	}

	/** Answers the same question for another node. `known` has the names of the nodes that the asker asks itself. */
	async explainFor(task: string, known: readonly string[], relayed: boolean): Promise<string> {
		const own = this.#options.explain(task);
		if (own !== undefined) return JSON.stringify(own);
		const others = this.#options.membership().peers();
		return relayed
			? ""
			: this.#askAll(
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

	/** Undefined for a node older than 0.2.0, which does not answer such calls. */
	#questionsTo(peer: Member): Questions | undefined {
		const { questions } = this.#options;
		if (questions === undefined) return undefined;
		// Only nodes of 0.2.0 and later can be members without a link.
		const isAsked = peer.connection.link === undefined || isAskedByCalls((id) => peer.offer(id));
		return isAsked ? questions(peer.name) : undefined;
	}

	async #answer(peer: Member, { request, task, relayed }: Extract<NodeQuestion, { kind: "explain" }>): Promise<void> {
		const own = this.#options.explain(task);
		const others = this.#options.membership().peers();
		const asked = others.filter((other) => other !== peer);
		const text = own !== undefined ? JSON.stringify(own) : relayed ? "" : await this.#askAll(task, true, asked);
		peer.connection.tell({ kind: "explained", request, text });
	}

	/**
	 * Resolves with the first answer that is not empty, or with an empty one if no node knows the task.
	 * @throws SKEIN_ACCESS_DENIED if this node asks for itself, no node knows the task, and some node may not tell
	 */
	#askAll(task: string, relayed: boolean, peers: readonly Member[]): Promise<string> {
		if (peers.length === 0 || this.#questions.size + peers.length > MAX_PENDING_QUERIES) return Promise.resolve("");
		const requests: number[] = [];
		const names = [this.#options.name ?? "", ...peers.map(({ name }) => name)];
		return new Promise<string>((resolve, reject) => {
			let denial: unknown;
			let left = peers.length;
			let timer: Timer | undefined;
			const over = (text: string): void => {
				timer?.cancel();
				for (const request of requests) this.#questions.delete(request);
				if (text === "" && denial !== undefined && !relayed) reject(denial);
				else resolve(text);
			};
			timer = this.#options.clock.schedule(relayed ? ANSWER_TIME : SEARCH_TIME, () => over(""));
			for (const peer of peers) {
				this.#asked = (this.#asked + 1) >>> 0;
				const request = this.#asked;
				requests.push(request);
				this.#questions.set(request, (text) => {
					left -= 1;
					if (text !== "" || left === 0) over(text);
				});
				const answer = (text: unknown): void => this.#questions.get(request)?.(isText(text) ? text : "");
				const questions = this.#questionsTo(peer);
				if (questions === undefined) peer.connection.tell({ kind: "explain", request, task, relayed });
				else
					questions.explain(task, names, relayed).then(answer, (error: unknown) => {
						if (isSkeinError(error, "SKEIN_ACCESS_DENIED")) denial ??= error;
						answer("");
					});
			}
		});
	}
}

const isText = (answer: unknown): answer is string => typeof answer === "string" && answer.length <= MAX_EXPLANATION;

/** Another node may have answered anything. */
function readExplanation(text: string): TaskExplanation | undefined {
	try {
		const said = JSON.parse(text) as Partial<TaskExplanation> | null;
		const isOne = typeof said?.task === "string" && typeof said.summary === "string";
		return isOne ? ({ scores: {}, rejections: {}, ...said } as TaskExplanation) : undefined;
	} catch {
		return undefined;
	}
}
