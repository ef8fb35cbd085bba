/**
 * Searches for an order of an actor's messages in which one instance that is never lost gives the same responses (linearizability).
 * This is the search of Wing and Gong: any message can be next that was sent before all the others had completed. The
 * model is the actor's own class, with its states in memory.
 *
 * L1  a class whose responses depend on more than its messages cannot be a model. Then nothing is reported.
 */
import { inspect, isDeepStrictEqual } from "node:util";
import { errorMessage, exploreWatch, isSkeinError } from "@skein/kernel";
import { copyOf, type History, type Operation, type Reply } from "./actor-histories.js";

/** The search gives up after this many method calls. */
const MAX_MODEL_CALLS = 20_000;
/** How many messages are shown. */
const MAX_SHOWN_MESSAGES = 8;

type Instance = Record<string, (...args: unknown[]) => unknown>;

/** Thrown if the check cannot decide whether the history is linearizable. */
class UndecidableError extends Error {}

/** Describes the violation. Undefined if the history is linearizable, or if that cannot be decided. */
export async function findViolation(history: History): Promise<string | undefined> {
	const search = new Search(history);
	try {
		if (await search.extend([], search.createInstance())) return undefined;
		// A module may hold state, for example.
		if (!isDeepStrictEqual(await search.replies(), await search.replies())) return undefined;
	} catch (error) {
		if (error instanceof UndecidableError) return undefined;
		throw error;
	}
	const { order, operation, reply } = search.longestPrefix!;
	const before = order
		.slice(-MAX_SHOWN_MESSAGES)
		.map((one) => `${describeCall(one)}${one.reply ? ` ${describeReply(one.reply)}` : ""}`);
	const after =
		order.length === 0
			? "As its first message"
			: `After ${order.length > MAX_SHOWN_MESSAGES ? "…, " : ""}${before.join(", ")}`;
	return `no single order of its messages explains the replies of ${history.name}. ${after}: ${describeCall(operation)} ${describeReply(operation.reply!)}, but an actor that loses nothing ${describeReply(reply)}. Save what a method changes before it replies, and do not let reentrant methods change the same data`;
}

class Search {
	/** The longest order whose responses match the model, and the next response, which does not. */
	longestPrefix:
		| { readonly order: readonly Operation[]; readonly operation: Operation; readonly reply: Reply }
		| undefined;
	readonly #history: History;
	#calls = 0;

	constructor(history: History) {
		this.#history = history;
	}

	/** Whether the other messages can follow in some order. @param given an instance that has handled those of `order` */
	async extend(order: readonly Operation[], given: Instance): Promise<boolean> {
		const done = new Set(order);
		const remaining = this.#history.operations.filter((one) => !done.has(one));
		const limit = Math.min(...remaining.map(({ repliedAt }) => repliedAt));
		if (limit === Number.POSITIVE_INFINITY) return true;
		let unused: Instance | undefined = given;
		for (const operation of remaining.filter(({ sentAt }) => sentAt < limit)) {
			const instance: Instance = unused ?? (await this.#replay(order));
			unused = undefined;
			const reply = await this.#invoke(instance, operation);
			if (operation.reply === undefined || isDeepStrictEqual(reply, operation.reply)) {
				if (await this.extend([...order, operation], instance)) return true;
			} else if (order.length > (this.longestPrefix?.order.length ?? -1))
				this.longestPrefix = { order, operation, reply };
		}
		return false;
	}

	/** The responses of a new instance, in the order in which the messages started. */
	async replies(): Promise<readonly Reply[]> {
		const instance = this.createInstance();
		const replies: Reply[] = [];
		for (const operation of this.#history.operations) replies.push(await this.#invoke(instance, operation));
		return replies;
	}

	createInstance(): Instance {
		exploreWatch.model = {};
		try {
			return this.#history.createInstance() as Instance;
		} catch {
			throw new UndecidableError();
		} finally {
			exploreWatch.model = undefined;
		}
	}

	async #replay(order: readonly Operation[]): Promise<Instance> {
		const instance = this.createInstance();
		for (const operation of order) await this.#invoke(instance, operation);
		return instance;
	}

	async #invoke(instance: Instance, { method, args }: Operation): Promise<Reply> {
		this.#calls += 1;
		let reply: Reply | undefined;
		try {
			if (this.#calls <= MAX_MODEL_CALLS) reply = copyOf(await instance[method]!(...structuredClone(args)));
		} catch (error) {
			// A SkeinError means that the method needs a real actor.
			if (!isSkeinError(error)) reply = { error: errorMessage(error) };
		}
		if (reply === undefined) throw new UndecidableError();
		return reply;
	}
}

const show = (value: unknown): string => inspect(value, { breakLength: Number.POSITIVE_INFINITY, maxArrayLength: 12 });
const describeCall = ({ method, args }: Operation): string => `${method}(${args.map(show).join(", ")})`;
const describeReply = (reply: Reply): string =>
	"error" in reply ? `throws ${show(reply.error)}` : `returns ${show(reply.value)}`;
