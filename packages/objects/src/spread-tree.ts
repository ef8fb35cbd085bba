/**
 * Decides from which node each node fetches an object, so that no node has to send it to very many others.
 *
 * T1  each node, including the owner's, sends at most two copies, as long as nobody leaves.
 */
const FAN_OUT = 2;

/** The node is given by its name. */
export type HolderChange = { readonly joined: string } | { readonly left: string };

interface Sender {
	/** Undefined for the owner's node, because each of the other nodes knows it by another name. */
	readonly node: string | undefined;
	readonly from: Sender | undefined;
	copies: number;
}

export class SpreadTree {
	/** The nodes in the order in which they joined, because the first ones have the bytes first. */
	readonly #senders: Sender[] = [{ node: undefined, from: undefined, copies: 0 }];

	readonly #changed: (change: HolderChange) => void;

	/** @param changed called for each node that gets a copy or releases it */
	constructor(changed: (change: HolderChange) => void) {
		this.#changed = changed;
	}

	/** The names of the nodes that have copies. */
	get nodes(): string[] {
		return this.#senders.flatMap(({ node }) => node ?? []);
	}

	/** @returns the name of the node that sends `node` its copy; undefined if the owner does */
	join(node: string): string | undefined {
		const from = this.#senders.find(({ copies }) => copies < FAN_OUT)!;
		from.copies += 1;
		this.#senders.push({ node, from, copies: 0 });
		this.#changed({ joined: node });
		return from.node;
	}

	leave(node: string): void {
		const at = this.#senders.findIndex((sender) => sender.node === node);
		const [left] = this.#senders.splice(at, 1);
		left!.from!.copies -= 1;
		this.#changed({ left: node });
	}
}
